package disks

import (
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// spoil changes a bit in the middle of a file.
func spoil(b *boards.Board, name string) {
	b.Edit(name, func(data []byte) []byte { data[len(data)/2] ^= 1; return data })
}

// TestDamaged_EpochKeepsTheSecret loses epoch.json after a rotation. The former secret must stay dead, whichever secret
// the installed profile has.
func TestDamaged_EpochKeepsTheSecret(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := f.Board(1)
	f.ChangeSecret(b, "rotate", "--yes", "--out", "/etc/new.yaml")
	f.ChangeSecret(b, "rotate", "--finish", "--yes")
	renewed, err := b.ReadFile("/etc/new.yaml")
	if err != nil {
		t.Fatal(err)
	}
	b.PowerCut()
	spoil(b, fleet.EpochFile)
	// The first start renames the file, so the second finds none.
	for _, installed := range [][]byte{p.YAML(), renewed} {
		f.Run(installed, b)
		f.Await("it works", f.Boards(), outside.Whole(1, 0))
		inForce := f.Must(b, "sh", "-c", "agent profile show --full --out /run/now.yaml && cat /run/now.yaml")
		if strings.Contains(inForce, p.Secret) {
			t.Fatal("the board is back at the former secret")
		}
		b.PowerCut()
	}
}

// TestDamaged_OnlyBoardReportsItsLosses spoils the files that a board would otherwise relearn from the others.
func TestDamaged_OnlyBoardReportsItsLosses(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := f.Board(1)
	f.Must(b, "agent", "cert", "issue", "web", "--out", "/run/web")
	b.PowerCut()
	spoil(b, fleet.StateDir+"certs.json")
	b.WriteFile(fleet.StateDir+"rollout.json", make([]byte, 512), 0o600)
	f.Start(b)
	f.Await("it names both files", f.Pick(b.Index), outside.HasQuorum, outside.HealthIs("weak"),
		diagnosis.Warns("record/certificates", "certs.json"), diagnosis.Warns("record/settings", "rollout.json"),
		outside.Advises("agent rotate", "agent profile apply"))
}

// TestDamaged_IdentityOfAMajority follows the hints from a damaged board.json to the cluster as it was.
func TestDamaged_IdentityOfAMajority(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.Etcdctl(c.Leader, "put", "kept", "yes")
	before := f.Members(c.Leader)
	f.PowerCut()
	for _, b := range c.Followers {
		spoil(b, fleet.StateDir+"board.json")
		b.PowerOn()
		_, said, _ := b.Run(t.Context(), "join", "--foreground", "--profile", fleet.ProfilePath)
		if !strings.Contains(said, "move the file elsewhere") {
			t.Error(said)
		}
	}
	f.Run(p.YAML(), f.Boards()...)
	f.Await("the way on", c.Followers, outside.Reports("data/identity"))
	for _, b := range c.Followers {
		if text, _, _ := b.Run(t.Context(), "status"); strings.Contains(text, "has not joined a fleet") {
			t.Error(text)
		}
		b.Remove(fleet.StateDir + "board.json")
	}
	f.Await("how to keep the data", c.Followers, outside.Advises("agent claim"))
	f.Await("the third voter sends its owner there", []*boards.Board{c.Leader},
		outside.Reports("quorum/idle"), outside.SaysNothingOf("permanently lost"))
	for _, b := range c.Followers {
		f.Must(b, "agent", "claim", "--yes")
	}
	f.Await("all are back", f.Boards(), outside.Whole(3, 0))
	f.AwaitMembers("the same", c.Leader, fleet.SameIDs(before))
	f.MustHold(c.Followers[0], "kept", "yes")
	f.MustKeep(0, f.Boards()...)
}

// TestDamaged_SnapshotIsRefused recovers from a stored snapshot that has rotted since it was verified.
func TestDamaged_SnapshotIsRefused(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := f.Board(1)
	name, _, _ := strings.Cut(f.Must(b, "agent", "snapshot", "save"), ":")
	spoil(b, fleet.StateDir+"snapshots/"+name+".db.gz")
	_, said, code := b.Run(t.Context(), "recover", "--check", "--replace", "--from", name)
	if code == 0 || !strings.Contains(said, "choose another snapshot") {
		t.Errorf("exit %d: %s", code, said)
	}
}
