package recovery

import (
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestRecover_AllCardsLost_ProfileOfALaterBoard: the backup of the profile was made on a board that only ever joins.
func TestRecover_AllCardsLost_ProfileOfALaterBoard(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	first, later := f.Board(1), f.Board(2)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, first)
	p.JoinOnly = true
	f.Join(p.YAML(), later)
	f.Await("the later board stands by", f.Boards(), outside.Settled(1, 1))
	f.Eventually("a key is written", f.Accepts(first, "app/old", "of before"))
	backup := f.Must(later, "agent", "profile", "show", "--full", "--out", "-")
	l := &lostFleet{Fleet: f}
	l.lose(first)

	first.WriteFile(restoreFile, l.snapshot, 0o640)
	f.Join([]byte(backup), first)
	f.Await("the restored cluster", f.Pick(1), outside.Settled(1, 0))
	f.MustHold(first, "app/old", "of before")
}

// TestRecover_AllCardsLost_JoinOnlyProfile follows the boards' advice when the only profile left has `founding: never`,
// as in a backup that 0.4.0 made on a later board.
func TestRecover_AllCardsLost_JoinOnlyProfile(t *testing.T) {
	testtier.Extended(t)
	l := loseAllCards(t, 3, 3)
	l.profile.JoinOnly = true
	for _, b := range l.Boards() {
		b.WriteFile(restoreFile, l.snapshot, 0o640)
	}
	l.Join(l.profile.YAML(), l.Boards()...)
	views := l.Await("every board says what to do", l.Boards(), outside.SeesAlive(3), outside.Reports("restore/file"),
		outside.Advises("agent recover"))
	l.Show("while nothing is restored", l.Boards()...)
	l.Must(l.Board(1), "sh", "-c", diagnosis.Command(views[0].Steps(), "agent recover --from "+restoreFile)+" --yes")
	l.mustBeBack()
	l.Await("the warning ends", l.Boards(), diagnosis.Lacks("restore/file"))
}
