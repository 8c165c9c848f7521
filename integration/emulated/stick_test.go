package emulated

import (
	"os"
	"strings"
	"testing"
)

// stickCommands returns what the manual tells an owner to type for a USB stick with this file system.
func stickCommands(t *testing.T, fileSystem string) []string {
	t.Helper()
	page, err := os.ReadFile(root + "/docs/operate/backup.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "### Mount a USB stick\n")
	section, _, _ = strings.Cut(section, "\n###")
	var all []string
	for line := range strings.Lines(strings.ReplaceAll(section, "/dev/sda1", stickDevice)) {
		if command, ok := strings.CutPrefix(strings.TrimRight(line, "\n"), "    # "); ok {
			all = append(all, command)
		}
	}
	if len(all) != 7 {
		t.Fatalf("the manual has other commands for a USB stick now: %q", all)
	}
	if fileSystem == "ext4" {
		return all[:6]
	}
	mkdir, reload, mount, withOwner := all[1], all[3], all[4], all[6]
	// The stick was sold with this file system, and keeps it.
	asSold := "mkfs." + fileSystem + " " + stickDevice
	return []string{asSold, mkdir, strings.Replace(withOwner, " exfat ", " "+fileSystem+" ", 1), reload, mount}
}

// mountStick follows the manual, on a board whose agent is running.
func (m *Machine) mountStick(t *testing.T, fileSystem string) {
	t.Helper()
	// An emulated machine can take longer to find a device than systemd waits by default.
	m.Must(`printf 'DefaultDeviceTimeoutSec=10min\n' >>/etc/systemd/system.conf`)
	for _, command := range stickCommands(t, fileSystem) {
		m.Must(command)
	}
	m.Must("sync")
}

// wantCopyOnStick takes a snapshot. That command fails if the agent cannot copy it to backup.to.
func (m *Machine) wantCopyOnStick(fileSystem string) {
	m.t.Helper()
	m.Must("systemctl is-system-running --wait")
	m.want("the stick", "findmnt --noheadings --output FSTYPE /mnt/backup", fileSystem)
	m.Must("agent snapshot save")
	m.Must("gzip --test /mnt/backup/$(hostname)/*.db.gz")
}
