package containers

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"muster/internal/testtier"
)

// TestFleetAtAnotherSite follows docs/operate/remote-site.md from the installation to a board's retirement. The laptop
// reaches only the first board's ssh, and the test touches a board only to crash it and to check results. The scenarios
// TestLaptop_Via… have the commands that need no systemd.
func TestFleetAtAnotherSite(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	newPackage := debPath(t, secondVersion)
	o := newSSHOwner(t, 4)
	host, crashing, retiring := o.boards[0], o.boards[1], o.boards[2]
	o.configure("Host pi1\n  ControlMaster auto\n  ControlPath ~/.ssh/shared\n  ControlPersist 1h\n  RequestTTY force\n" +
		"  RemoteCommand tmux attach\n  LocalForward 8080 127.0.0.1:80\n")
	hosts := ""
	for _, b := range o.boards {
		hosts += " pi@" + b.Address()
		if b != host {
			must(t, o.laptop, "ip", "route", "add", "prohibit", b.Address())
		}
	}
	for _, port := range []int{2379, 7946} {
		o.lab.Drop(o.laptop.Index, host.Index, port)
	}
	nameOf := func(b *Board) string { return strings.TrimSpace(must(t, b, "hostname")) }
	says := func(command string, words ...string) { mustContain(t, o.types(command), words...) }
	reboots := func(command string, on ...*Board) {
		var waits []func() error
		for _, b := range on {
			boot := b.Boot()
			waits = append(waits, func() error { return b.AwaitReboot(boot, rebootLimit) })
		}
		o.types(command)
		for i, wait := range waits {
			on[i].must(wait())
		}
	}

	o.types("agent init --cluster shop --boards 4 --no-passphrase && cp " + ownersProfile + " before.yaml")
	o.start("agent install"+hosts+" --via pi1").answerSudo().confirm().ends(0, "All 4 boards have their roles")
	awaitPlaces(t, "three voters and a standby", 3, o.boards...)
	says("agent status", "connecting through pi1", "All is well")
	o.types("agent profile set rollout.healthy_for=2s --yes")

	// The laptop's profile is from before that change, so the card can have it only from the fleet.
	o.laptop.CopyFile(laptopHome+"/card.deb", debPath(t, firstVersion), 0o644)
	o.types("cp before.yaml " + ownersProfile + "; mkdir card; echo '#cloud-config' >card/user-data; touch card/meta-data\n" +
		"agent card card --yes --package card.deb && grep 'healthy_for: 2s' card/muster.yaml")

	says("agent etcdctl put key value && agent snapshot save shop.db && agent snapshot verify shop.db", "verified")

	// The host that upgrades or reboots is also the one that carries the connection.
	o.laptop.CopyFile(laptopHome+"/new.deb", newPackage, 0o644)
	o.types("agent upgrade new.deb --all --yes")
	awaitUpgraded(t, secondVersion, o.boards...)
	reboots("agent reboot --all --yes && agent etcdctl get key", o.boards...)

	log := o.start("agent logs -f --board " + nameOf(crashing)).await(" INFO ")
	must(t, crashing, "systemctl", "kill", "--kill-whom=main", "--signal=ABRT", "muster")
	log.await("SIGABRT").press("\x03").ends(0)
	says("agent logs --previous --board "+nameOf(crashing), "SIGABRT")
	awaitPlaces(t, "the board is back", 3, o.boards...)

	o.start("agent hostname shelf-left --board "+nameOf(host)).confirm().ends(0, "shelf-left")
	reboots("agent reboot --board shelf-left --yes", host)
	awaitPlaces(t, "the host is back", 3, o.boards...)

	retired := nameOf(retiring)
	o.start("agent leave --board "+retired).confirm().ends(0, "no longer listed", "still holds the fleet's secret")
	awaitPlaces(t, "three voters", 3, host, crashing, o.boards[3])
	if status := o.types("agent status"); strings.Contains(status, retired) || !strings.Contains(status, "shelf-left") {
		t.Errorf("the status should list shelf-left, but not %s", retired)
	}

	eventually(t, "no process or socket is left on the laptop", func(ctx context.Context) error {
		left, _, _ := o.laptop.Exec(ctx, "sh", "-c",
			"pgrep -au "+laptopUser+"; find /tmp "+laptopHome+" -type s -o -name 'muster-ssh-*'")
		if left != "" {
			return fmt.Errorf("left: %s", left)
		}
		return nil
	})
}
