package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// limit is for what takes a second or two on an idle machine. Like the other deadlines here, it only ends a test that
// hangs: `make speed` has the limits on speed.
const limit = 3 * time.Minute

// must runs a command that must succeed on the board.
func must(t testing.TB, b *Board, name string, args ...string) string {
	t.Helper()
	out, err := try(t.Context(), b, name, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func try(ctx context.Context, b *Board, name string, args ...string) (string, error) {
	return tryWithin(ctx, limit, b, name, args...)
}

// tryWithin is try for a command that takes longer, such as an upgrade.
func tryWithin(ctx context.Context, limit time.Duration, b *Board, name string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	stdout, stderr, code := b.Exec(ctx, name, args...)
	if code != 0 {
		return "", fmt.Errorf("board %d: %s %s: exit %d: %s%s", b.Index, name, strings.Join(args, " "), code, stdout,
			stderr)
	}
	return strings.TrimSpace(stdout), nil
}

// eventually waits until probe returns nil and prints how long that took.
func eventually(t testing.TB, what string, probe func(context.Context) error) {
	t.Helper()
	outside.Eventually(t, what, limit, probe)
}

func TestBoardsBoot(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f := New(t, 2, suite(t).bare())
	begin := time.Now()
	f.PowerOn()
	t.Logf("two boards on: %v", time.Since(begin).Round(time.Millisecond))
	one, two := f.Board(1), f.Board(2)
	for _, b := range f.Boards() {
		if got := must(t, b, "hostname"); got != b.Hostname() {
			t.Errorf("host name %q, want %q", got, b.Hostname())
		}
		if got := must(t, b, "cat", "/etc/machine-id"); got != fmt.Sprintf("77%030x", b.Index) {
			t.Errorf("machine-id %q", got)
		}
		if got, _, _ := b.Exec(t.Context(), "systemctl", "is-system-running"); got != "running\n" {
			t.Errorf("board %d is %s: %s", b.Index, got, must(t, b, "systemctl", "--failed", "--no-legend"))
		}
		if got := must(t, b, "ip", "-4", "-o", "addr", "show", "dev", "eth0"); !strings.Contains(got,
			b.Address()+"/16") {
			t.Errorf("eth0 has %q, want %s", got, b.Address())
		}
		if got := must(t, b, "cat", "/sys/class/net/eth0/address"); got != fmt.Sprintf("02:77:00:00:00:%02x", b.Index) {
			t.Errorf("eth0 has the hardware address %s", got)
		}
		if got := must(t, b, "cat", "/proc/1/comm"); got != "systemd" {
			t.Errorf("PID 1 is %s", got)
		}
	}
	one.WriteFile("/root/note", []byte("one"), 0o640)
	if _, _, code := two.Exec(t.Context(), "cat", "/root/note"); code == 0 {
		t.Error("two boards share a disk")
	}
	if got := must(t, one, "stat", "-c", "%a %U", "/root/note"); got != "640 root" {
		t.Errorf("the file is %s", got)
	}

	mustKeepOnlyItsDisk(t, one)
	one.PowerCut()
	one.Wipe()
	one.PowerOn()
	if _, _, code := one.Exec(t.Context(), "test", "-e", "/root/note"); code == 0 {
		t.Error("a wiped board holds a file")
	}
}

// mustKeepOnlyItsDisk takes a board with a note on its disk through all that ends a boot. It has booted once.
func mustKeepOnlyItsDisk(t *testing.T, one *Board) {
	for _, event := range []struct {
		name string
		does func()
	}{
		{"reboot", one.Reboot},
		{"power cut", func() { one.PowerCut(); one.PowerOn() }},
		{"off and on", func() { one.ShutDown(); one.PowerOn() }},
	} {
		before, begin := must(t, one, "cat", "/proc/sys/kernel/random/boot_id")+must(t, one, "stat", "-c", "%Y",
			"/proc/1"), time.Now()
		must(t, one, "touch", "/run/volatile")
		event.does()
		t.Logf("%s: %v", event.name, time.Since(begin).Round(time.Millisecond))
		if _, _, code := one.Exec(t.Context(), "test", "-e", "/run/volatile"); code == 0 {
			t.Errorf("%s (%s): /run is still there", event.name, before)
		}
		if got := must(t, one, "cat", "/root/note"); got != "one" {
			t.Errorf("%s: the disk holds %q", event.name, got)
		}
	}
	// Newer ones print a heading.
	list := must(t, one, "journalctl", "--list-boots", "--no-pager")
	if got := regexp.MustCompile(`(?m)^\s*-?\d+ [0-9a-f]{32} `).FindAllString(list, -1); len(got) != 4 {
		t.Errorf("want the journal of four boots:\n%s", list)
	}
}

func TestBoardsCannotSetTheClock(t *testing.T) {
	t.Parallel()
	f := New(t, 1, suite(t).bare())
	f.PowerOn()
	b := f.Board(1)
	// CapEff as the kernel prints it: bit 16 sys_module, 17 sys_rawio, 25 sys_time (capability.h).
	for _, process := range []string{"self", "1"} {
		line := must(t, b, "grep", "CapEff", "/proc/"+process+"/status")
		var capabilities uint64
		if _, err := fmt.Sscanf(line, "CapEff:\t%x", &capabilities); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		for _, bit := range []int{16, 17, 25} {
			if capabilities&(1<<bit) != 0 {
				t.Errorf("process %s of a board has capability %d", process, bit)
			}
		}
	}
}

// What a test leaves behind stays on the machine for ever, so the bed's own end is looked at from outside.
func TestNothingIsLeft(t *testing.T) {
	testtier.Long(t)
	var dir, network string
	var groups []string
	t.Run("boards", func(t *testing.T) {
		f := New(t, 1, suite(t).bare())
		f.PowerOn()
		b := f.Board(1)
		dir, network = b.dir, b.wired.Namespace()
		var err error
		if groups, err = b.wired.Cgroups(); err != nil || len(groups) == 0 {
			t.Fatalf("cgroups %v, %v", groups, err)
		}
	})
	for _, path := range append([]string{dir, network}, groups...) {
		if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s is left: %v", path, err)
		}
	}
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(mounts), dir) {
		t.Errorf("mounts are left:\n%s", mounts)
	}
}
