package containers

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"muster/integration/boards"
	"muster/integration/outside"
)

const (
	// bootLimit is for what takes a second on an idle machine.
	bootLimit  = 3 * time.Minute
	consoleLog = "console"
)

// boot turns the board on: $1 the board's directory, $2 what its disk lies over, $3 its network, $4 its
// name, the rest its cgroups. It is PID 1 of a PID namespace around the container, so that its death is a power cut,
// and it ends when its standard input does, i.e. with the test process. All mounts are its own and go with it.
//
// Status 133 means that the board wants to boot again: with --keep-unit systemd-nspawn leaves that to its caller.
const boot = `set -e
dir=$1 base=$2 network=$3 name=$4
shift 4
for group; do echo 0 >"$group/cgroup.procs"; done
card=$dir
[ ! -e "$dir/volume.img" ] || { card=$dir/volume; mount -o loop,noinit_itable "$dir/volume.img" "$card"; }
mount -t overlay overlay -o lowerdir="$base",upperdir="$card/upper",workdir="$card/work" "$dir/root"
[ ! -e "$dir/disk" ] || mount -o loop,X-mount.mkdir "$dir/disk" "$dir/root/var/lib/muster"
[ ! -e "$dir/stick" ] || mount -o loop,X-mount.mkdir "$dir/stick" "$dir/root` + stickDir + `"
mount --bind "$network" "$dir/network"
mount -t tmpfs -o mode=755 tmpfs /run
export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 SYSTEMD_NSPAWN_LOCK=0
exec 3<&0
(
	while :; do
		status=0
		systemd-nspawn --quiet --directory="$dir/root" --boot --machine="$name" --register=no --keep-unit \
			--network-namespace-path="$dir/network" --link-journal=no --resolv-conf=off --timezone=off \
			--console=passive --kill-signal=SIGRTMIN+3 3<&- </dev/null >>"$dir/` + consoleLog + `" 2>&1 || status=$?
		# A machine flushes its disks when it shuts down, and a container does not.
		[ "$card" = "$dir" ] || sync -f "$card" "$dir/root/var/lib/muster" 2>/dev/null || :
		[ "$status" = 133 ] || break
	done
	echo "off $status"
) &
cat <&3 >/dev/null &
wait $!
`

// power is a board that is on.
type power struct {
	unshare *exec.Cmd
	cord    io.Closer
	off     chan struct{} // closed when the container has ended by itself
	status  string        // how; to be read when off is closed

	init int // PID 1 of the container, as the host counts
}

func (b *Board) powerOn() error {
	p, err := b.plugIn()
	if p == nil || err != nil {
		return err
	}
	return b.awaitBoot(0, bootLimit)
}

// plugIn starts the container if the board is off; then it returns its power.
func (b *Board) plugIn() (*power, error) {
	groups, err := b.wired.Cgroups()
	if err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.scrapped {
		return nil, errors.New("the lab is gone")
	}
	if b.power != nil {
		return nil, nil
	}
	if err := b.pack(); err != nil {
		return nil, err
	}
	name := "muster-" + b.Hostname()
	// From within the board's network, because the /sys that a container sees is that of the network it was started
	// from.
	args := append([]string{"--net=" + b.wired.Namespace(), "--", "unshare", "--mount", "--pid", "--fork",
		"--kill-child", "--mount-proc",
		"sh", "-c", boot, "boot", b.dir, b.base, b.wired.Namespace(), name}, groups...)
	cmd := exec.Command("nsenter", args...)
	// Ctrl-C on the terminal is for the test, which then sees to its boards.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Env = environment()
	log, err := os.OpenFile(filepath.Join(b.dir, consoleLog), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd.Stderr = log
	cord, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	said, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &power{unshare: cmd, cord: cord, off: make(chan struct{})}
	go func() {
		defer close(p.off)
		line, _ := bufio.NewReader(said).ReadString('\n')
		p.status = strings.TrimSpace(line)
	}()
	b.power = p
	return p, nil
}

// awaitBoot waits until a container whose PID 1 is another than before has booted.
func (b *Board) awaitBoot(before int, limit time.Duration) error {
	begin, deadline := time.Now(), time.After(limit)
	b.mu.Lock()
	p := b.power
	b.mu.Unlock()
	if p == nil {
		return errors.New("is off")
	}
	state := "has no new PID 1"
	for {
		if pid := initBelow(p.unshare.Process.Pid); pid != 0 && pid != before {
			b.mu.Lock()
			p.init = pid
			b.mu.Unlock()
			out, _, _ := b.Exec(b.t.Context(), "systemctl", "is-system-running")
			switch state = strings.TrimSpace(out); state {
			case "running", "degraded":
				return nil
			}
		}
		select {
		case <-p.off:
			console, _ := os.ReadFile(filepath.Join(b.dir, consoleLog))
			return errors.Join(fmt.Errorf("does not boot (%s): %s", p.status, lastLines(string(console), 20)),
				b.powerCut())
		case <-deadline:
			return fmt.Errorf("has not booted after %v: %s", limit, state)
		case <-time.After(outside.Pause(time.Since(begin))):
		}
	}
}

func (b *Board) shutDown() error {
	if !b.isOn() {
		return nil
	}
	if _, stderr, code := b.Exec(b.t.Context(), "systemctl", "poweroff"); code != 0 {
		return fmt.Errorf("poweroff: exit %d: %s", code, stderr)
	}
	return b.awaitOff()
}

func (b *Board) awaitOff() error {
	b.mu.Lock()
	p := b.power
	b.mu.Unlock()
	if p == nil {
		return nil
	}
	select {
	case <-p.off:
		return b.powerCut()
	case <-time.After(bootLimit):
		return errors.Join(fmt.Errorf("has not shut down after %v", bootLimit), b.powerCut())
	}
}

func (b *Board) reboot() error {
	before := b.init()
	if _, stderr, code := b.Exec(b.t.Context(), "systemctl", "reboot"); code != 0 {
		return fmt.Errorf("reboot: exit %d: %s", code, stderr)
	}
	return b.awaitBoot(before, bootLimit)
}

func (b *Board) kill() error {
	b.mu.Lock()
	p := b.power
	b.power = nil
	b.mu.Unlock()
	if p == nil {
		return nil
	}
	// The kernel ends all that is in a PID namespace, and in those below it, with its init: the one child of unshare,
	// which returns when that is done.
	if below := boards.Descendants(p.unshare.Process.Pid); len(below) > 0 {
		_ = syscall.Kill(below[0], syscall.SIGKILL)
	}
	_ = p.unshare.Wait() // "signal: killed", as intended
	_ = p.cord.Close()
	<-p.off
	return nil
}

// scrap cuts the power for good.
func (b *Board) scrap() error {
	b.mu.Lock()
	b.scrapped = true
	b.mu.Unlock()
	return b.kill()
}

func (b *Board) init() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.power == nil {
		return 0
	}
	return b.power.init
}
