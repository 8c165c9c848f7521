package containers

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/internal/testtier"
)

// imagerUserData names the board as Raspberry Pi Imager does. runcmd runs in cloud-final.service.
const imagerUserData = `#cloud-config
hostname: raspberrypi
manage_etc_hosts: true
users: []
locale: false
runcmd: [hostname >/root/name]
`

// TestCardsNames follows the names of two cards with Debian's cloud-init, Avahi and sudo.
func TestCardsNames(t *testing.T) {
	testtier.Extended(t)
	boards.Require(t, Needed())
	unnamed := bytes.Replace(laptopProfile(t, debPath(t, firstVersion)), []byte("boards: 3"), []byte("boards: 2"), 1)
	named := append([]byte("hostname: lab-{id}\n"), unnamed...)
	f := New(t, 2, Image{over: debian{suite: newest, with: "names",
		more: []string{"cloud-init", "avahi-daemon", "libnss-mdns", "sudo"}}})
	one, two := f.Board(1), f.Board(2)
	step := func(name string, run func(*testing.T)) {
		if !t.Run(name, run) {
			t.FailNow()
		}
	}
	var first, second string

	step("first boot", func(t *testing.T) {
		flashPi(t, one, named)
		flashPi(t, two, unnamed)
		first, second = nameByID(t, one), nameByID(t, two)
		mustBeCalled(t, one, first, two)
		if got := must(t, one, "cat", "/root/name"); got != first {
			t.Errorf("the owner's runcmd saw the name %s, want %s", got, first)
		}
		mustBeCalled(t, two, "raspberrypi", one)
	})
	step("join", func(t *testing.T) {
		two.WriteFile(labProfile, named, 0o600)
		t.Log(must(t, two, "sudo", "agent", "join", "--profile", labProfile))
		mustBeCalled(t, two, second, one)
	})
	step("a clock that was never set", func(t *testing.T) { mustTellOfUnsetClock(t, one, two) })
	step("a later boot", func(t *testing.T) {
		mustShowHardwareWhenOff(t, one, two)
		bootStock(t, one)
		mustBeCalled(t, one, first, two)
	})
	step("the owner's name", func(t *testing.T) {
		must(t, two, "hostnamectl", "set-hostname", "kitchen")
		cutAndBoot(t, two)
		mustBeCalled(t, two, "kitchen", one)
		awaitPrinted(t, two, "journalctl -b -u muster-hostname", "pattern lab-{id} is not applied")
	})
	step("doctor's hint", func(t *testing.T) {
		two.PowerCut()
		flashPi(t, two, unnamed)
		must(t, one, "hostname", "raspberrypi")
		awaitPrinted(t, two, "agent doctor", "agent hostname NAME")
		must(t, one, "hostname", first)
		must(t, two, "agent", "hostname", "shelf")
		mustBeCalled(t, two, "shelf", one)
		cutAndBoot(t, two)
		mustBeCalled(t, two, "shelf", one)
	})
	step("a clone", func(t *testing.T) {
		one.PowerCut()
		two.PowerCut()
		two.Wipe()
		// A container has no serial number, so its machine-id stands in for one.
		machine := onCard(t, two, "/etc/machine-id")
		two.must(sh(`cp -a "$1/." "$2"`, one.upper(""), two.upper("")))
		two.WriteFile("/etc/machine-id", machine, 0o444)
		bootStock(t, two)
		bootStock(t, one)
		mustBeCalled(t, two, second, one)
		mustBeCalled(t, one, first, two)
	})
	step("purge", func(t *testing.T) {
		must(t, one, "dpkg", "--purge", "muster")
		if left := must(t, one, "find", "/etc", "-name", "*muster*"); left != "" {
			t.Errorf("left behind: %s", left)
		}
		must(t, one, "getent", "-s", "files", "hosts", must(t, one, "hostname"))
	})
}

// flashPi gives a board that is off a new card with the name raspberrypi, and boots it.
func flashPi(t *testing.T, b *Board, profile []byte) {
	t.Helper()
	b.Wipe()
	makeStock(t, b)
	b.WriteFile("/etc/hostname", []byte("raspberrypi\n"), 0o644)
	b.WriteFile(bootFolder+"meta-data", []byte("instance-id: pi\nlocal-hostname: raspberrypi\ndsmode: local\n"), 0o644)
	b.WriteFile(bootFolder+"user-data", []byte(imagerUserData), 0o644)
	b.WriteFile(bootProfile, profile, 0o644)
	copyCard(b, cardPath(t))
	bootStock(t, b)
}

func cutAndBoot(t *testing.T, b *Board) {
	t.Helper()
	b.PowerCut()
	bootStock(t, b)
}

func nameByID(t *testing.T, b *Board) (name string) {
	t.Helper()
	eventually(t, "the agent answers", func(ctx context.Context) error {
		s, err := view(ctx, b)
		if err == nil {
			name = "lab-" + s.Board.ID[:6]
		}
		return err
	})
	return name
}

// mustBeCalled asks the kernel, the files, sudo, the agent, and Avahi from another board.
func mustBeCalled(t *testing.T, b *Board, name string, other *Board) {
	t.Helper()
	got := must(t, b, "sh", "-c", "sudo hostname 2>&1; cat /etc/hostname")
	if got != name+"\n"+name {
		t.Fatalf("board %d is called %q, want %s\n%s", b.Index, got, name,
			must(t, b, "journalctl", "--no-pager", "-b", "-u", "muster-hostname"))
	}
	mustHaveFailed(t, b)
	must(t, b, "getent", "-s", "files", "hosts", name)
	eventually(t, "the agent and Avahi announce "+name, func(ctx context.Context) error {
		if s, err := view(ctx, b); err != nil || s.Board.Name != name {
			return fmt.Errorf("the agent says %+v, %v", s, err)
		}
		found, err := try(ctx, other, "getent", "-s", "mdns4_minimal", "ahostsv4", name+".local")
		if err == nil && !strings.HasPrefix(found, b.Address()+" ") {
			err = fmt.Errorf("it resolves to %s", found)
		}
		return err
	})
}

// awaitPrinted waits until the output of a script matches, whatever its exit code.
func awaitPrinted(t *testing.T, b *Board, script, pattern string) {
	t.Helper()
	eventually(t, script+" prints "+pattern, func(ctx context.Context) error {
		out, stderr, _ := b.Exec(ctx, "bash", "-c", script)
		if !regexp.MustCompile(pattern).MatchString(out + stderr) {
			return fmt.Errorf("it prints: %s%s", out, stderr)
		}
		return nil
	})
}

// mustShowHardwareWhenOff cuts the power of a board, and looks for its MAC address on another.
func mustShowHardwareWhenOff(t *testing.T, b, other *Board) {
	mac := b.wired.MAC
	awaitPrinted(t, other, "agent status -v", mac)
	if strings.Contains(must(t, other, "bash", "-o", "pipefail", "-c", "agent report - | tar -xzO"), mac) {
		t.Error("a bug report holds the MAC address")
	}
	b.PowerCut()
	awaitPrinted(t, other, "agent status -v", `(?s)\nx .*`+mac)
	t.Log(must(t, other, "agent", "status"))
	awaitPrinted(t, other, "agent status -o json", `"hardware_id": "`+mac)
	awaitPrinted(t, other, `python3 -c 'import urllib.request as r; print(r.urlopen("http://127.0.0.1:7980").read())'`, mac)
}

// mustTellOfUnsetClock makes the files of systemd-timesyncd, which does not run in a container.
func mustTellOfUnsetClock(t *testing.T, b, other *Board) {
	if _, err := os.Stat("/sys/class/rtc/rtc0"); err == nil {
		t.Skip("the boards see this machine's hardware clock")
	}
	const count = "agent doctor -o json >/root/found && grep -c clock/unset /root/found"
	awaitPrinted(t, other, count, "^0")
	must(t, b, "mkdir", "-m", "755", "/run/systemd/timesync")
	awaitPrinted(t, other, count, "^1")
	t.Log(must(t, other, "agent", "doctor"))
	must(t, b, "touch", "/run/systemd/timesync/synchronized")
	awaitPrinted(t, other, count, "^0")
}
