package emulated

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
)

// imagerUserData names the board and makes a user, as an imager does. runcmd runs after the installation.
const imagerUserData = `#cloud-config
hostname: raspberrypi
manage_etc_hosts: true
users: [{name: pi}]
locale: false
runcmd: [hostname >/root/name]
`

// piName has the first digits of the board ID that follows from the serial number of the first StockPi.
const piName = "lab-e1f6c1"

// TestBoard is the life of one Raspberry Pi in short, with no clock and 512 MB: a stock card with the three files, a
// power cut during the installation, a cluster of one, a write, another cut, and all of it there again.
func TestBoard(t *testing.T) {
	requireMachines(t)
	p := buildPackage(t)
	m := New(t, 1, StockPi(), Since1970())[0]
	profile := p.newProfile(t, "--boards", "1", "--voters", "1", "--hostname", "lab-{id}")
	watch := newStopwatch(t)
	m.prepareCard(p, profile)
	m.cutWhileUnpacking()
	watch.done("power cut in the first boot")

	m.boot()
	m.want("the machine", "uname -m", "aarch64")
	m.want("the year", "date +%Y", "1970")
	m.checkInstalled()
	watch.done("booted again, package installed: %s", m.Must("uname -r"))
	founded := awaitCluster(t, "a cluster of one", m)
	m.checkIdentity(founded)
	watch.done("cluster of one founded: %s", founded.Board.Why)

	m.put("greeting", "hello")
	m.wantValue("what was written", "greeting", "hello")
	m.setClock(2026)
	watch.done("put and get, and the clock is set")
	m.checkMemory()
	m.checkLimits()
	m.checkNoFailures()
	m.squeeze()
	m.wantValue("what was written before memory ran out", "greeting", "hello")
	watch.done("memory ran out, and the cluster is there again")

	// At once: what etcd has acknowledged and what the agent has written must be on the card by themselves.
	m.put("greeting", "hello again")
	m.PowerCut()
	m.checkNoSecret(profile)
	m.wantOnBoot("meta-data", "muster.yaml.imported", "user-data", "vendor-data")
	watch.done("power cut")

	m.boot()
	again := awaitCluster(t, "after the power cut", m)
	if again.ClusterID() != founded.ClusterID() {
		t.Errorf("cluster %s after the power cut, before %s", again.ClusterID(), founded.ClusterID())
	}
	m.checkIdentity(again)
	m.wantValue("what was written before the power cut", "greeting", "hello again")
	m.want("the year", "date +%Y", "1970")
	m.checkNoFailures()
	watch.done("cluster there again: %s", again.Board.Why)
}

// prepareCard writes what an imager leaves on the boot partition, and the three files.
func (m *Machine) prepareCard(p debianPackage, profile []byte) {
	m.t.Helper()
	m.WriteBoot("meta-data", []byte("instance-id: pi\ndsmode: local\n"))
	m.WriteBoot("user-data", []byte(imagerUserData))
	m.copyToBoot(p, "muster.deb")
	m.copyToBoot(p, "vendor-data")
	m.WriteBoot("muster.yaml", profile)
}

// copyToBoot copies a file of the package's card folder.
func (m *Machine) copyToBoot(p debianPackage, name string) {
	m.t.Helper()
	data, err := os.ReadFile(filepath.Join(p.card, name))
	if err != nil {
		m.t.Fatal(err)
	}
	m.WriteBoot(name, data)
}

// cutWhileUnpacking boots a new card, and cuts the power when dpkg has written the first bytes of the program.
func (m *Machine) cutWhileUnpacking() {
	m.t.Helper()
	PowerOn(m)
	const unpacking = "[ -s /usr/bin/agent.dpkg-new ]"
	// cloud-init writes its result after the installation, or without one.
	if _, stderr, code := m.Exec(m.t.Context(),
		"until "+unpacking+"; do [ ! -e /run/cloud-init/result.json ] || exit 1; sleep 0.3; done"); code != 0 {
		m.t.Fatalf("dpkg did not unpack the package: %s\n%s", stderr, m.journal())
	}
	m.PowerCut()
	m.wantOnBoot("meta-data", "muster.deb", "muster.log", "muster.yaml", "user-data", "vendor-data")
	if log := m.ReadBoot("muster.log"); !strings.Contains(log, "was interrupted") {
		m.t.Errorf("muster.log says %q", log)
	}
}

func (m *Machine) wantOnBoot(names ...string) {
	m.t.Helper()
	if got := m.ListBoot(); !slices.Equal(got, names) {
		m.t.Errorf("the boot partition holds %q, want %q", got, names)
	}
}

// checkInstalled looks at what the card has made of the package and of the owner's user-data.
func (m *Machine) checkInstalled() {
	m.t.Helper()
	m.want("the boot partition", "findmnt -no SOURCE,FSTYPE /boot/firmware", "/dev/mmcblk0p1 vfat")
	m.want("what dpkg finds fault with", "dpkg --audit; dpkg --verify muster", "")
	m.want("the service at boot", "systemctl is-enabled muster", "enabled")
	m.want("the owner's user", "id -un pi", "pi")
	m.want("the name that the owner's runcmd saw", "cat /root/name", piName)
}

// checkIdentity holds the board's name and its nameplate against the device tree and the network adapter.
func (m *Machine) checkIdentity(s outside.Status) {
	m.t.Helper()
	m.want("the host name", "hostname; cat /etc/hostname", piName+"\n"+piName)
	if s.Board.Name != piName || len(s.Members) != 1 || s.Members[0].Name != piName {
		m.t.Errorf("the board is %s and the members are %+v, want %s", s.Board.Name, s.Members, piName)
	}
	if len(s.Boards) != 1 || s.Boards[0].Model != "Raspberry Pi 3 Model A+" || s.Boards[0].HardwareID != m.MAC() {
		m.t.Errorf("the status shows %+v, want the Pi's model and %s", s.Boards, m.MAC())
	}
}

// setClock sets the machine's own clock, as NTP does some time after a boot without one: the cluster goes on, and
// nothing that was before is fifty years old.
func (m *Machine) setClock(year int) {
	m.t.Helper()
	m.Must(fmt.Sprintf("date --set '%d-07-01 12:00'", year))
	m.put("greeting", "hello")
	m.want("the year", "date +%Y", fmt.Sprint(year))
	awaitCluster(m.t, "with its clock set", m)
	// The status is that of the agent's last pass, which may have come before the step.
	outside.Eventually(m.t, "its times follow the clock", patience, func(ctx context.Context) error {
		s, err := m.view(ctx)
		if b := s.Board; err == nil && (b.Since.Year() != year || b.AgentSince.Year() != year) {
			return fmt.Errorf("its state is since %v, its agent since %v", b.Since, b.AgentSince)
		}
		return err
	})
}

// checkNoFailures looks for units that failed.
func (m *Machine) checkNoFailures() {
	m.t.Helper()
	if failed := m.Must("systemctl --failed --no-legend"); failed != "" {
		m.t.Errorf("machine %d: %s\n%s", m.Board.Index, failed, m.journal())
	}
}

// checkNoSecret looks for the fleet's secret in every byte of the boot partition, which who finds the card can read.
func (m *Machine) checkNoSecret(profile []byte) {
	m.t.Helper()
	_, rest, found := bytes.Cut(profile, []byte("mst1-"))
	if !found {
		m.t.Fatal("the profile has no secret")
	}
	if bytes.Contains(m.ReadBootPartition(), rest[:20]) {
		m.t.Error("the secret is still on the boot partition")
	}
}
