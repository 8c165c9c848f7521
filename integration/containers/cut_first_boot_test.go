package containers

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// holdOnce stands before a program that dpkg calls with this first argument. The power then fails at the worst moment:
// cloud-init has noted what it did with the user-data, and the journal of ext4 is committed.
const holdOnce = `#!/bin/sh
[ "$1" = FIRST ] || PATH=/usr/bin:/bin exec "${0##*/}" "$@"
until systemctl -q is-active cloud-config; do sleep 0.1; done
rm "$0"; sync "${0%/*}"; touch /run/held; sleep infinity
`

func TestCardsCutInTheFirstBoot(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	boards.Require(t, Needed())
	profile := strings.Replace(string(laptopProfile(t, debPath(t, secondVersion))), "boards: 3", "boards: 1", 1)
	b := New(t, 1, Image{over: stockSystem}).Board(1)
	makeStock(t, b)
	copyCard(b, cardPath(t))
	b.WriteFile(bootProfile, []byte(profile), 0o644)
	b.WriteFile(bootFolder+"user-data", []byte(strings.Replace(ownersUserData, "users: []",
		`users: [{name: pi, sudo: "ALL=(ALL) NOPASSWD:ALL"}]`, 1)), 0o644)
	holds := map[string]string{"dpkg-deb": "--fsys-tarfile", "systemd-sysusers": "muster.conf",
		"deb-systemd-invoke": "start"}
	for program, first := range holds {
		b.WriteFile("/usr/local/bin/"+program, []byte(strings.Replace(holdOnce, "FIRST", first, 1)), 0o755)
	}
	b.GiveCard()
	for range holds {
		p, err := b.plugIn()
		b.must(err)
		outside.Eventually(t, "dpkg is held", cloudBootLimit, func(context.Context) error {
			_, err := os.Stat(fmt.Sprintf("/proc/%d/root/run/held", initBelow(p.unshare.Process.Pid)))
			return err
		})
		b.PowerCut()
	}
	bootStock(t, b)
	for name, want := range map[string]string{"/root/note": "mine", "/root/version": firstVersion,
		"/etc/sudoers.d/90-cloud-init-users": "NOPASSWD", "/etc/needrestart/conf.d/muster.conf": "override_rc"} {
		if got, _ := b.ReadFile(name); !strings.Contains(string(got), want) {
			t.Errorf("%s holds %q, want %q", name, got, want)
		}
	}
	// The package has left the boot partition, so nothing would repeat the installation.
	b.PowerCut()
	bootStock(t, b)
	awaitPlaces(t, "founded", 1, b)
	mustHaveFailed(t, b)
	if got := must(t, b, "sh", "-c", "dpkg --audit; dpkg --verify muster"); got != "" {
		t.Errorf("dpkg finds fault: %s", got)
	}
	must(t, b, "dpkg-deb", "--info", upgradeDir+"/muster_"+firstVersion+".deb")
}
