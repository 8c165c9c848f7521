package containers

import (
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/internal/testtier"
)

// prepareSigning powers the fleet on, and gives the laptop the program, a signing key and the profile that it returns.
func (o cardOwner) prepareSigning(f *Fleet, size string) []byte {
	o.laptop.Flash(Image{over: laptopSystem})
	o.laptop.CopyFile("/root/muster.deb", debPath(o.t, firstVersion), 0o644)
	f.PowerOn()
	keys := o.types("dpkg-deb --extract muster.deb unpacked", "install unpacked/usr/bin/agent /usr/local/bin",
		"agent owner new --no-passphrase")
	profile := fmt.Appendf(nil, "cluster: lab\nsecret: mst1-%s\n%s\nrollout: {healthy_for: 1s}\n%s\n",
		secretOf(newProfile(o.t, f.Board(1))), size, keys)
	o.laptop.WriteFile("/root/.config/muster/profile.yaml", profile, 0o600)
	return profile
}

// TestOneBoardFromALaptop renames, reboots and retires a board through root's unit.
func TestOneBoardFromALaptop(t *testing.T) {
	testtier.Extended(t)
	boards.Require(t, Needed())
	t.Parallel()
	f := New(t, 3, installed(t, suite(t)))
	voter, standby, o := f.Board(1), f.Board(2), cardOwner{t: t, laptop: f.Board(3)}
	profile := o.prepareSigning(f, "boards: 1")
	for _, b := range []*Board{voter, standby} {
		b.WriteFile("/root/lab.yaml", profile, 0o600)
		must(t, b, "agent", "join", "--profile", "/root/lab.yaml")
		profile = append(profile, "founding: never\n"...)
	}
	nameOf := func(b *Board) string { return strings.TrimSpace(must(t, b, "hostname")) }
	refuses := func(command, why string) {
		t.Helper()
		o.runsCommand(command + " 2>errors && exit 1 || test $? = 5; cat errors; grep -q '" + why + "' errors")
	}

	refuses("agent hostname "+nameOf(voter)+" --yes --board "+nameOf(standby), "already named")
	o.runsCommand("agent hostname shelf-left --yes --board " + nameOf(standby) +
		"; agent status --board " + standby.Address() + " | grep shelf-left")
	if got := nameOf(standby); got != "shelf-left" {
		t.Fatalf("the host name is %s", got)
	}
	awaitShell(t, voter, "agent status | grep shelf-left")

	boot := standby.Boot()
	finishDpkg := startDpkg(t, standby)
	o.runsCommand(`agent reboot --yes --board shelf-left >out 2>&1 &
		until grep -q Waiting out; do kill -0 $!; sleep 0.1; done
		kill -INT $!; wait $! || true; cat out; grep -q 'shelf-left will not reboot' out`)
	awaitShell(t, standby, "! systemctl is-active muster-action")
	finishDpkg()
	o.runsCommand("agent reboot --yes --timeout 2m --board shelf-left")
	standby.must(standby.AwaitReboot(boot, upgradeLimit))

	refuses("agent leave --yes --board "+nameOf(voter), "only")
	must(t, voter, "systemctl", "is-enabled", "muster")
	o.runsCommand("agent leave --yes --board shelf-left >left; cat left; grep 'no longer listed' left")
	must(t, standby, "sh", "-c", "! systemctl is-enabled muster && ! systemctl is-active muster")
	o.runsCommand("agent status >status; ! grep shelf-left status")
	o.runsCommand(`$(grep -o 'agent expel [0-9a-f]*' left) --yes`)
}
