package releases

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// Halfway through an upgrade, the board that the laptop asked last still runs 0.3.0, whose restore deletes leased keys.
func TestRestore_AvoidsABoardWith030(t *testing.T) {
	testtier.Long(t)
	f, upgrade := fleet.NewFrom(t, testbuild.Release(t, "571f567", "0.3.0"), 3)
	profile, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1}, f.Pick(1, 2)...)
	old, upgraded := c.Leader, c.Standbys[0]
	f.Eventually("a key is written", f.Accepts(old, "key", "saved"))
	stored, _, _ := strings.Cut(f.Must(old, "agent", "snapshot", "save"), ":")
	upgrade()
	f.StopAgent(upgraded)
	f.Start(upgraded)
	f.Await("it is back", f.Pick(1, 2), outside.Settled(1, 1))

	laptop := terminal.NewLaptop(f, f.Board(3), profile)
	const fleetFlag = " --profile lab.yaml"
	askOld := "agent status" + fleetFlag + " --board " + old.Address() + " >/dev/null; "
	laptop.Says(askOld+"agent snapshot save lab.db"+fleetFlag, 0, "lab.db")
	f.Etcdctl(old, "put", "key", "later")
	lease := strings.Fields(f.Etcdctl(old, "lease", "grant", "3600"))[1]
	f.Etcdctl(old, "put", "lock", "held", "--lease", lease)

	warning := "warning: " + old.Hostname + " runs Muster 0.3.0"
	laptop.Says(askOld+"agent restore --check "+stored+fleetFlag, 0, warning, "remove 1 newer key")
	laptop.Says("agent restore --check lab.db"+fleetFlag+" --board "+old.Hostname, 0, warning)
	laptop.Says(askOld+"agent restore --check lab.db"+fleetFlag, 0, "asking "+upgraded.Hostname+" instead")

	out, errs, code := laptop.Exec(t.Context(), "sh", "-c", terminal.Env+askOld+"agent restore --yes lab.db"+fleetFlag)
	if code != 0 || strings.Contains(errs, "warning") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
	f.MustHold(old, "key", "saved")
	f.MustHold(old, "lock", "held")

	f.StopAgent(upgraded)
	f.Etcdctl(old, "put", "key", "later")
	laptop.Says("agent restore --check lab.db"+fleetFlag, 0, warning)
}
