package fleetwide

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"muster/agent/control"
	"muster/internal/rollout"
)

func TestAMomentWithoutAnswerIsNoLostQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		outage, read time.Duration // how long the cluster does not answer, and how long a failed read takes
		refused      bool
	}{
		"it answers":              {},
		"one read is late":        {time.Millisecond, 2 * time.Second, false},
		"the only voter restarts": {2 * time.Second, 0, false},
		"the quorum is lost":      {time.Hour, 2 * time.Second, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			_, err := statusWithMembers(t.Context(), func(context.Context) (s control.Status, err error) {
				if time.Since(began) >= c.outage {
					s.Members = []control.Member{{}}
				} else {
					time.Sleep(c.read)
				}
				return s, nil
			})
			if (err != nil) != c.refused || time.Since(began) > 5*time.Second {
				t.Errorf("%s: %v after %v", name, err, time.Since(began))
			}
		})
	}
}

func TestABoardThatLagsEndsNoWait(t *testing.T) {
	edition := func(id string, number int64, state string) control.Rollout {
		return control.Rollout{Newest: &rollout.EditionState{ID: id, Number: number, State: state}}
	}
	ended := WatchEdition("ours")
	if ended(t.Context(), edition("ours", 2, "open")) || ended(t.Context(), edition("former", 1, "done")) {
		t.Error("the wait ends although the edition is open")
	}
	if !ended(t.Context(), edition("rival", 2, "open")) {
		t.Error("the wait goes on although another edition has won")
	}
}
