package restarts

import (
	"slices"
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// Each board has another fault, so the cluster is gone after the power cut if two of them drop out.
func TestProfile_BoardsInAFleetOutliveTheirProfiles(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.Etcdctl(c.Leader, "put", "before", "1")
	f.Board(1).WriteFile(fleet.InstalledProfile, append(p.YAML(), "future_key: 1\n"...), 0o600)
	f.Board(2).WriteFile(fleet.InstalledProfile, append(p.YAML(), "storage: [\n"...), 0o600)
	f.Must(f.Board(3), "rm", fleet.InstalledProfile)
	codes := []string{"profile/unknown-key", "profile/mistakes", "profile/deleted"}
	facts := []string{"future_key", "YAML", fleet.InstalledProfile}
	warned := func(moment string) {
		wants := []diagnosis.Want{diagnosis.Count("broken", 0)}
		for i, b := range f.Boards() {
			f.Await(moment, f.Pick(b.Index), diagnosis.Warns(codes[i], facts[i]))
			wants = append(wants, diagnosis.Finds(codes[i], facts[i]))
		}
		diagnosis.Await(f.Within(fleet.UntilTold), moment, f.Pick(1), wants...)
	}
	warned("they warn while they run")

	f.PowerCut()
	for _, b := range f.Boards() {
		b.Start("run")
	}
	f.Await("all are back", f.Boards(), outside.Settled(3, 0))
	warned("they warn after the power cut")
	for _, b := range f.Boards() {
		f.MustHold(b, "before", "1")
		said := f.Must(b, "agent", "profile", "show") + f.Must(b, "agent", "env") + f.Must(b, "agent", "status", "-v")
		if !strings.Contains(said, `cluster: "lab"`) || strings.Contains(said, p.Secret) {
			t.Errorf("%s says:\n%s", b.Hostname, said)
		}
	}

	f.Board(1).WriteFile(fleet.InstalledProfile, p.YAML(), 0o600)
	f.Board(2).WriteFile(fleet.InstalledProfile, append(p.YAML(), "storage: {endurance: 30TB}\n"...), 0o600)
	f.Await("a corrected profile ends the warning", f.Pick(1), outside.SaysNothingOf("future_key"))
	f.Await("a changed one needs a restart", f.Pick(2), outside.Advises("agent service restart"))

	left := f.Board(3)
	f.Must(left, "agent", "leave", "--yes")
	f.StopAgent(left)
	left.Start("run")
	f.Await("a board that left stays out", f.Pick(3), outside.InState("idle/no-profile"))
	if files := strings.Fields(f.Must(left, "ls", "/var/lib/muster")); slices.Contains(files, "profile.json") {
		t.Error("the board that left keeps a copy of the profile")
	}
}
