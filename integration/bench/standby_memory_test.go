package bench

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

const (
	standbyLimit = 128 << 20
	// ownBinary is a copy that no other board maps, so that its pages are charged to the standby's cgroup.
	ownBinary = "/var/lib/agent"
	// standbyRest is how long a standby idles before a step. It asks the cluster every five seconds.
	standbyRest = 6 * time.Second
)

// neighbour takes one MiB after the other, and prints their number, until the kernel kills it.
const neighbour = `echo 1000 >/proc/self/oom_score_adj && exec awk 'BEGIN {
	for (mib = "x"; length(mib) < 2^20;) mib = mib mib
	for (n = 1; n <= 1024; n++) { held[n] = mib n; print n; fflush() } }'`

// standbyCase is what is done to an idle standby before it has to take a seat.
type standbyCase struct {
	name      string
	gogc      string
	pageOut   bool // the binary's pages are given back, as madvise after the start would do
	neighbour bool
}

// BenchmarkStandbyMemory shows what an idle standby would gain by giving memory back. Each case has a board of its own
// in a memory cgroup. It reports the resident memory, how much another program can take, and what the board must read
// from its card to become a voter afterwards.
func BenchmarkStandbyMemory(b *testing.B) {
	cases := []standbyCase{
		{name: "as it is", gogc: "100"},
		{name: "binary paged out", gogc: "100", pageOut: true},
		{name: "as it is, neighbour", gogc: "100", neighbour: true},
		{name: "binary paged out, neighbour", gogc: "100", pageOut: true, neighbour: true},
		{name: "GOGC=10, neighbour", gogc: "10", neighbour: true},
	}
	f := fleet.NewAlone(b, 3+len(cases))
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, f.Pick(1, 2, 3)...)
	rows := [][]string{{"MB", "resident", "anonymous", "binary in use", "neighbour got", "resident then", "6 s later",
		"seat: major faults", "read"}}
	for i, k := range cases {
		standby := f.Board(4 + i)
		pid := startLimited(f, standby, p, k.gogc)
		f.Await("it stands by", append(c.Voters, standby), outside.Settled(3, 1))
		row := append([]string{k.name}, k.idle(f, standby, pid)...)

		faults, read := pagedIn(b, standby)
		leaver := c.Followers[0]
		f.Must(leaver, "agent", "leave", "--yes")
		leaver.PowerCut()
		// Asked from another board: a command on the standby would count.
		stay := fleet.Without(c.Voters, leaver)
		f.AwaitMembers("the standby votes", stay[0], fleet.VotersAre(3), fleet.Lists(standby))
		faultsNow, readNow := pagedIn(b, standby)
		rows = append(rows, append(row, fmt.Sprint(faultsNow-faults), inMegabytes(readNow-read)))
		c = f.AwaitRoles("three voters", append(stay, standby), outside.Settled(3, 0))
	}
	b.Logf("an idle standby with %d MiB:\n%s", standbyLimit>>20, table(rows...))
	b.ReportMetric(0, "ns/op")
}

func inMegabytes(bytes int64) string { return fmt.Sprintf("%.1f", megabytes(bytes)) }

// startLimited starts the daemon from a copy of the binary that is not in the page cache, and returns its process ID.
func startLimited(f *fleet.Fleet, on *boards.Board, p fleet.Profile, gogc string) (pid int) {
	f.Must(on, "sh", "-c", `cp "$(command -v agent)" "$0" && sync "$0" && dd if="$0" iflag=nocache count=0`, ownBinary)
	on.LimitMemory(standbyLimit)
	on.WriteFile("/etc/muster/profile.yaml", p.YAML(), 0o600)
	on.StartCommand("env", "GOGC="+gogc, ownBinary, "run")
	f.Poll(50*time.Millisecond, func() bool {
		for id, line := range on.Processes() {
			if line == ownBinary+" run" {
				pid = id
			}
		}
		return pid != 0
	})
	return pid
}

// idle lets the standby idle before and after the case's step, and returns the cells from "resident" to "6 s later".
func (k standbyCase) idle(f *fleet.Fleet, on *boards.Board, pid int) []string {
	// Clearing the marks of use also makes pages easier to reclaim, so the cases with a neighbour go without it.
	if !k.neighbour {
		if err := os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("1"), 0); err != nil {
			f.T.Fatal(err)
		}
	}
	time.Sleep(standbyRest)
	m, used, got := memoryOf(f.T, pid), "-", "-"
	mapped, referenced := binaryIn(f.T, pid)
	if k.pageOut {
		if err := pageOut(pid, mapped); err != nil {
			f.T.Fatalf("page out the binary: %v", err)
		}
	}
	if k.neighbour {
		out, errs, _ := on.Exec(f.T.Context(), "sh", "-c", neighbour)
		if kills := on.OOMKills(); kills != 1 {
			f.T.Fatalf("the kernel killed %d processes, want only the neighbour: %s", kills, errs)
		}
		got = inMegabytes(int64(strings.Count(out, "\n")) << 20)
	} else {
		used = inMegabytes(referenced)
	}
	then := memoryOf(f.T, pid)
	time.Sleep(standbyRest)
	return []string{inMegabytes(m.resident), inMegabytes(m.anonymous), used, got, inMegabytes(then.resident),
		inMegabytes(memoryOf(f.T, pid).resident)}
}

// mapping is a range of another process's addresses, laid out as struct iovec.
type mapping struct{ start, size uintptr }

// binaryIn returns where a process maps the binary, and how many of these bytes are marked as used.
func binaryIn(t testing.TB, pid int) (mapped []mapping, referenced int64) {
	smaps, err := os.ReadFile(fmt.Sprintf("/proc/%d/smaps", pid))
	inside := false
	for line := range strings.Lines(string(smaps)) {
		var start, end uintptr
		var kib int64
		if _, err := fmt.Sscanf(line, "%x-%x", &start, &end); err == nil {
			if inside = strings.HasSuffix(line, "/agent\n"); inside {
				mapped = append(mapped, mapping{start, end - start})
			}
		} else if _, err := fmt.Sscanf(line, "Referenced: %d", &kib); err == nil && inside {
			referenced += kib << 10
		}
	}
	if len(mapped) == 0 {
		t.Fatalf("process %d does not map the binary: %v", pid, err)
	}
	return mapped, referenced
}

// pageOut has the kernel unmap and free pages of a process.
func pageOut(pid int, ranges []mapping) error {
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return err
	}
	defer unix.Close(process)
	if _, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(process), uintptr(unsafe.Pointer(&ranges[0])),
		uintptr(len(ranges)), unix.MADV_PAGEOUT, 0, 0); errno != 0 {
		return errno
	}
	return nil
}

// pagedIn returns the major page faults of a board's processes, and the bytes that they have read from the disk.
func pagedIn(b *testing.B, on *boards.Board) (faults, read int64) {
	const majflt, cmajflt = 12, 13
	for pid := range on.Processes() {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			b.Fatal(err)
		}
		faults += statField(b, string(stat), majflt) + statField(b, string(stat), cmajflt)
		read += procFigure(b, pid, "io", "read_bytes:")
	}
	return faults, read
}

// procFigure returns the number that follows a label in a file of /proc/PID.
func procFigure(t testing.TB, pid int, file, label string) int64 {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	_, rest, found := strings.Cut(string(text), label)
	if !found {
		t.Fatalf("process %d has no %s in %s: %v", pid, label, file, err)
	}
	n, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
