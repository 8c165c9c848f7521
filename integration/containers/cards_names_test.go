package containers

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"muster/integration/boards"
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
	if os.Getenv("MUSTER_CARDS") != "1" {
		t.Skip("set MUSTER_CARDS=1, or run make cards")
	}
	boards.Require(t, Needed())
	unnamed := bytes.Replace(laptopProfile(t, furtherDeb(t, firstVersion)), []byte("boards: 3"), []byte("boards: 2"), 1)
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
		t.Log(must(t, two, "sudo", "agent", "join", "--profile", labProfile, "--no-wait"))
		mustBeCalled(t, two, second, one)
	})
	step("a later boot", func(t *testing.T) {
		cutAndBoot(t, one)
		mustBeCalled(t, one, first, two)
	})
	step("the owner's name", func(t *testing.T) {
		must(t, two, "hostnamectl", "set-hostname", "kitchen")
		cutAndBoot(t, two)
		mustBeCalled(t, two, "kitchen", one)
	})
	step("doctor's hint", func(t *testing.T) {
		two.PowerCut()
		flashPi(t, two, unnamed)
		must(t, one, "hostname", "raspberrypi")
		eventually(t, "doctor sees equal names", func(ctx context.Context) error {
			out, _, _ := two.Exec(ctx, "agent", "doctor")
			if !strings.Contains(out, "agent hostname NAME") {
				return fmt.Errorf("it says: %s", out)
			}
			t.Log(out)
			return nil
		})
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
	copyCard(b, cardPath(firstVersion))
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
