package containers

import (
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/internal/testtier"
)

// TestRolloutFromALaptopNeedsFromOnlyOnce deletes each package after its upgrade, so that the next upgrade can only use
// the copy that the laptop has kept. The last package is broken, and the board must roll back to that copy.
func TestRolloutFromALaptopNeedsFromOnlyOnce(t *testing.T) {
	testtier.Extended(t)
	boards.Require(t, Needed())
	t.Parallel()
	f := New(t, 2, installed(t, suite(t)))
	board, o := f.Board(1), cardOwner{t: t, laptop: f.Board(2)}
	o.laptop.Flash(Image{over: laptopSystem})
	for _, version := range []string{firstVersion, secondVersion, thirdVersion, crashesVersion} {
		o.laptop.CopyFile("/root/"+version+".deb", debPath(t, version), 0o644)
	}
	f.PowerOn()
	keys := o.types("dpkg-deb --extract "+firstVersion+".deb unpacked", "install unpacked/usr/bin/agent /usr/local/bin",
		"agent owner new --no-passphrase")
	profile := fmt.Appendf(nil, "cluster: lab\nsecret: mst1-%s\nboards: 1\nrollout: {healthy_for: 1s, timeout: 40s}\n%s\n",
		secretOf(newProfile(t, board)), keys)
	o.laptop.WriteFile("/root/.config/muster/profile.yaml", profile, 0o600)
	board.WriteFile("/root/lab.yaml", profile, 0o600)
	must(t, board, "sh", "-ec", "agent join --profile /root/lab.yaml; agent etcdctl put key value")

	upgrade := func(version string) string { return "agent upgrade --all --yes " + version + ".deb" }
	if _, err := o.try(t.Context(), upgrade(secondVersion)); err == nil || !strings.Contains(err.Error(), "--from") {
		t.Fatalf("the first upgrade must ask for --from: %v", err)
	}
	o.runsCommand(upgrade(secondVersion) + " --from " + firstVersion + ".deb")
	o.types("rm " + firstVersion + ".deb " + secondVersion + ".deb")
	o.runsCommand(upgrade(thirdVersion))
	awaitUpgraded(t, thirdVersion, board)

	o.types("rm " + thirdVersion + ".deb")
	o.runsCommand(upgrade(crashesVersion) + " 2>&1 | tee /dev/stderr | grep 'version " + crashesVersion + " failed on '")
	await(t, "the board has rolled back", []*Board{board}, runs(thirdVersion))
	o.runsCommand("agent wait && agent etcdctl get key | grep -x value")
	// These have restarted with each attempt to start the broken agent. The next upgrade needs the first one.
	awaitShell(t, board, "systemctl is-active muster-upgrade.path && systemctl is-active muster-reboot.timer")
}
