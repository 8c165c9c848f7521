package fleet

import (
	"testing"

	"muster/integration/boards"
)

// ThreeVoters is the profile of three boards that all vote.
var ThreeVoters = Profile{Cluster: "lab", Boards: 3, Voters: 3}

// DiskSize, in MiB, has room for a member and its log.
const DiskSize = 256

// NewWithDisks is a fleet of boards that have disks of their own.
func NewWithDisks(t *testing.T, n int) *Fleet {
	t.Helper()
	f := New(t, n)
	for _, b := range f.Boards() {
		b.PowerCut()
		b.GiveDisk(DiskSize)
		b.PowerOn()
	}
	return f
}

// SmallBoard is the memory of a small board, in bytes.
const SmallBoard = 512 << 20

// MustNotRunOutOfMemory ends the test if the kernel has killed a process on any board.
func (f *Fleet) MustNotRunOutOfMemory(when string) {
	f.T.Helper()
	for _, b := range f.Boards() {
		if kills := b.OOMKills(); kills > 0 {
			f.T.Fatalf("%s: the kernel killed %d processes on %s", when, kills, b.Hostname)
		}
	}
}

// FakeSensors gives a board the files of a Raspberry Pi's sensors, in its own mount namespace.
const FakeSensors = `mkdir -p /tmp/class && cd /tmp/class && mkdir -p hwmon/hwmon1 thermal/thermal_zone0 &&
	cp -a /sys/class/net . && echo rpi_volt >hwmon/hwmon1/name && echo 0 >hwmon/hwmon1/in0_lcrit_alarm &&
	echo 61500 >thermal/thermal_zone0/temp && mount --bind /tmp/class /sys/class`

// VoltageDip is a script that reports under-voltage on a board with FakeSensors.
const VoltageDip = "echo 1 >/sys/class/hwmon/hwmon1/in0_lcrit_alarm"

// CutAll cuts the power of all boards at once, and starts those that are named.
func (f *Fleet) CutAll(start ...*boards.Board) {
	f.T.Helper()
	f.PowerCut()
	f.Return(start...)
}
