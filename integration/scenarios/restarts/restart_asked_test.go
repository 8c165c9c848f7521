package restarts

import (
	"fmt"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestRestartAsked_AllAtOnce asks all boards of a fleet to restart in the same second, as an upgrade does, while a
// client writes: one voter after the other goes, and who leads goes last.
func TestRestartAsked_AllAtOnce(t *testing.T) {
	limits := testtier.Timed(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	before := f.Members(c.Leader)
	since := map[int]time.Time{}
	for i, s := range f.Await("before", f.Boards(), outside.Settled(3, 1)) {
		since[f.Boards()[i].Index] = s.Board.AgentSince
	}
	w := f.Write(c.Voters...)
	for _, b := range f.Boards() {
		f.Must(b, "agent", "service", "restart", "--no-wait")
	}
	f.Await("all restarted", f.Boards(), outside.Settled(3, 1), func(views []outside.Status) error {
		for i, s := range views {
			if b := f.Boards()[i]; !s.Board.AgentSince.After(since[b.Index]) || s.Board.RestartAsked != nil {
				return fmt.Errorf("%s runs since %v and is to restart since %v", s.Board.Name, s.Board.AgentSince,
					s.Board.RestartAsked)
			}
		}
		last := views[0]
		for i, s := range views {
			if f.Boards()[i] == c.Leader {
				last = s
			}
		}
		for _, s := range views {
			if s.Board.AgentSince.After(last.Board.AgentSince) {
				return fmt.Errorf("%s restarted after %s, which led", s.Board.Name, last.Board.Name)
			}
		}
		return nil
	})
	r := w.Stop()
	t.Logf("while all boards restarted: %v; errors: %q", r, r.Errors)
	limits.AtMost("the longest gap in writes", r.Gap, fleet.PutLimit+time.Second) // a retry within a second succeeds
	f.MustHaveHandedOver(c)
	f.AwaitMembers("the same", c.Leader, fleet.SameIDs(before))
	f.SameData(c.Leader)
}
