package containers

import (
	"testing"

	"muster/internal/testtier"
)

// TestInstallAndUpgradeViaSSH has the commands that need systemd on the boards. The laptop reaches only the first
// board's ssh. The scenarios TestLaptop_Via… have the other commands.
func TestInstallAndUpgradeViaSSH(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	newPackage := debPath(t, secondVersion)
	o := newSSHOwner(t, 3)
	o.configure("Host *\n  User root\n")
	for _, b := range o.boards[1:] {
		must(t, o.laptop, "ip", "route", "add", "prohibit", b.Address())
	}
	for _, port := range []int{2379, 7946} {
		o.lab.Drop(o.laptop.Index, 1, port)
	}

	o.types("agent init --boards 3 --no-passphrase && cp " + ownersProfile + " before.yaml")
	o.types("agent install pi1 pi2 pi3 --yes --via pi1")
	awaitPlaces(t, "three voters", 3, o.boards...)
	o.types("agent profile set rollout.healthy_for=2s --yes --via pi1")

	// The laptop's profile is from before that change, so the card can have it only from the fleet.
	o.laptop.CopyFile(laptopHome+"/card.deb", debPath(t, firstVersion), 0o644)
	o.types("cp before.yaml " + ownersProfile + "; mkdir card; echo '#cloud-config' >card/user-data; touch card/meta-data\n" +
		"agent card card --yes --package card.deb && grep 'healthy_for: 2s' card/muster.yaml")

	// The host that reboots or upgrades is also the one that carries the connection.
	o.laptop.CopyFile(laptopHome+"/new.deb", newPackage, 0o644)
	o.types("agent upgrade new.deb --all --yes")
	awaitUpgraded(t, secondVersion, o.boards...)
	o.types("agent reboot --all --yes && agent etcdctl put key value")
}
