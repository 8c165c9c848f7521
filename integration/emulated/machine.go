package emulated

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/integration/boards"
)

const (
	// agentAddress is where qemu offers the guest agent, on the loopback of the board that the machine hangs on.
	agentAddress = "127.0.0.1:7000"
	// On the board's disk, which outlasts its power.
	cardFile = "/var/lib/machine/card.img"
	treeFile = "/var/lib/machine/pi.dtb"
	// An empty second disk of the model virt, and its name on the machine.
	stickFile, stickDevice = "/var/lib/machine/stick.img", "/dev/vdb"
	// The boot partition's place on the card, as image/disk.sh makes it.
	bootStart, bootSize = 4 << 20, 64 << 20

	// MemoryMB is what each machine has: that of a Raspberry Pi 3 A+ or Zero 2 W, the smallest boards that run arm64.
	MemoryMB = 512

	// bootLimit is for a machine with much else to do. With the processors for itself it boots within minutes.
	bootLimit = 20 * time.Minute
	// answerLimit is how long one question to the guest agent may take until another is asked.
	answerLimit = 5 * time.Second
)

// assemble makes the board's network interface the uplink of a machine, and flashes the image $1 to its card.
const assemble = `set -e
ip link add br0 type bridge mcast_snooping 0 stp_state 0 forward_delay 0
ip tuntap add tap0 mode tap
ip link set tap0 master br0 up
ip link set eth0 master br0
ip link set br0 up
mkdir -p /var/lib/machine
truncate --size 256M ` + stickFile + `
cp --sparse=always "$1" ` + cardFile

var bootForMtools = fmt.Sprintf("%s@@%d", cardFile, bootStart)

// Machine is one arm64 machine. It hangs on its Board: whatever befalls that board's cable befalls it.
type Machine struct {
	Board   *boards.Board
	Address string // of its eth0

	t      testing.TB
	lab    *boards.Lab
	system system
	model  func(*Machine) hardware
	clock  string // kernel argument
	talk   sync.Mutex
	qemu   *boards.Process // nil: never on
}

// Option changes what machines are like.
type Option func(*Machine)

// Since1970 gives machines no clock that outlasts a power cut: each boot begins a day into 1970.
func Since1970() Option {
	// systemd sets a clock that is older than itself to its own time of build; this argument comes after it. The
	// kernel refuses a time that is less than its uptime.
	return func(m *Machine) { m.clock = "systemd.clock_usec=86400000000" }
}

// New makes n machines, off, with empty boot partitions. They are removed when the test ends. The test is skipped, with
// the reason, where no machines can be made.
func New(t testing.TB, n int, options ...Option) []*Machine {
	t.Helper()
	requireEmulation(t)
	boards.Require(t, Needed())
	s := debian(t)
	lab := boards.New(t, n)
	var machines []*Machine
	for _, b := range lab.Boards() {
		m := &Machine{Board: b, Address: b.Address(), t: t, lab: lab, system: s, model: virt}
		for _, option := range options {
			option(m)
		}
		b.RemoveAddresses()
		m.onBoard("", "sh", "-c", assemble, "assemble", s.image)
		machines = append(machines, m)
	}
	return machines
}

// onBoard runs a program on the board below the machine. The machine itself stays off if it is.
func (m *Machine) onBoard(stdin, name string, args ...string) string {
	m.t.Helper()
	m.Board.PowerOn()
	stdout, stderr, code := m.Board.ExecInput(m.t.Context(), stdin, name, args...)
	if code != 0 {
		m.t.Fatalf("%s %v: exit %d: %s", name, args, code, stderr)
	}
	return stdout
}

// WriteBoot writes a file of the boot partition of a machine that is off.
func (m *Machine) WriteBoot(name string, data []byte) {
	m.t.Helper()
	m.onBoard(string(data), "mcopy", "-o", "-i", bootForMtools, "-", "::"+name)
}

// ReadBoot reads a file of the boot partition of a machine that is off.
func (m *Machine) ReadBoot(name string) string {
	m.t.Helper()
	return m.onBoard("", "mtype", "-i", bootForMtools, "::"+name)
}

// ListBoot lists the files on the boot partition of a machine that is off, in alphabetical order.
func (m *Machine) ListBoot() []string {
	m.t.Helper()
	names := strings.Fields(strings.ReplaceAll(m.onBoard("", "mdir", "-a", "-b", "-i", bootForMtools), "::/", ""))
	slices.Sort(names)
	return names
}

// ReadBootPartition is the whole boot partition of a machine that is off, as who takes the card out can read it.
func (m *Machine) ReadBootPartition() []byte {
	m.t.Helper()
	return []byte(m.onBoard("", "dd", "if="+cardFile, "bs=1M", "iflag=skip_bytes,count_bytes",
		fmt.Sprint("skip=", bootStart), fmt.Sprint("count=", bootSize)))
}

// PowerOn boots machines at the same time, and returns when all of them take commands.
func PowerOn(machines ...*Machine) {
	for _, m := range machines {
		m.t.Helper()
		m.start()
	}
	for _, m := range machines {
		m.awaitBoot()
	}
}

// PowerCut ends everything on the machine at once. What was written and not synced is lost.
func (m *Machine) PowerCut() { m.Board.PowerCut() }

func (m *Machine) start() {
	m.t.Helper()
	h := m.model(m)
	kernel := append(h.kernel, "quiet", "net.ifnames=0", "systemd.show_status=0", "mitigations=off", "apparmor=0",
		"selinux=0", "audit=0", fmt.Sprintf("ip=%s::10.77.0.1:255.255.0.0::eth0:off", m.Address), m.clock)
	m.qemu = m.Board.StartCommand("qemu-system-aarch64", append(h.qemu,
		"-m", fmt.Sprint(MemoryMB), "-nographic", "-nodefaults", "-no-user-config",
		"-kernel", m.system.kernel, "-initrd", m.system.initrd, "-append", strings.Join(kernel, " "),
		"-netdev", "tap,id=cable,ifname=tap0,script=no,downscript=no",
		"-chardev", "socket,id=agent,server=on,wait=off,host=127.0.0.1,port=7000",
		"-chardev", "stdio,id=console,signal=off")...)
}

// Dial connects to a port of the machine from the switch that it is plugged into.
func (m *Machine) Dial(ctx context.Context, port int) (net.Conn, error) {
	deadline, _ := ctx.Deadline()
	return m.lab.Dial(net.Dialer{Deadline: deadline}, "tcp", net.JoinHostPort(m.Address, fmt.Sprint(port)))
}

func (m *Machine) awaitBoot() {
	m.t.Helper()
	ctx, cancel := context.WithTimeoutCause(m.t.Context(), bootLimit, errors.New("no boot in time"))
	defer cancel()
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		_, _, _, err := m.exec(ctx, "true", answerLimit)
		if err == nil {
			return
		}
		select {
		case <-tick.C:
		case <-m.qemu.Done():
			m.t.Fatalf("machine %d: qemu ended; see its output below", m.Board.Index)
		case <-ctx.Done():
			m.t.Fatalf("machine %d: %v: %v", m.Board.Index, context.Cause(ctx), err)
		}
	}
}

// Exec runs a shell command on the machine as root to its end. It needs no network.
func (m *Machine) Exec(ctx context.Context, command string) (stdout, stderr string, code int) {
	stdout, stderr, code, err := m.exec(ctx, command, bootLimit)
	if err != nil {
		return stdout, fmt.Sprintf("%s\nmachine %d: %v", stderr, m.Board.Index, err), -1
	}
	return stdout, stderr, code
}

// Must is Exec of a command that must succeed; it returns its output without blanks around it.
func (m *Machine) Must(command string) string {
	m.t.Helper()
	stdout, stderr, code := m.Exec(m.t.Context(), command)
	if code != 0 {
		m.t.Fatalf("machine %d: %s: exit %d\n%s%s", m.Board.Index, command, code, stdout, stderr)
	}
	return strings.TrimSpace(stdout)
}

func (m *Machine) exec(ctx context.Context, command string, limit time.Duration) (stdout, stderr string, code int,
	err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errors.New("no answer in time"))
	defer cancel()
	m.talk.Lock()
	defer m.talk.Unlock()
	conn, err := m.Board.Dial(net.Dialer{Timeout: answerLimit}, "tcp", agentAddress)
	if err != nil {
		return "", "", -1, err
	}
	defer conn.Close()
	return runOn(ctx, conn, command)
}
