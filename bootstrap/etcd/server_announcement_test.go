package etcd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

// TestLearnerIsReadyWithoutATimeout: without the leader's help, most learners that need its database time out once.
func TestLearnerIsReadyWithoutATimeout(t *testing.T) {
	t.Parallel()
	files := certificates(t)
	first := members(t, 1, files)[0]
	spawnAll(t, []Config{first})
	c := dial(t, first)
	for i := range 1200 { // until the leader has dropped the beginning of its log
		put(t, c, "key", fmt.Sprint(i))
	}
	for round := range 6 {
		learner := members(t, 2, files)[1]
		id, err := c.AddLearner(t.Context(), learner.PeerURL)
		if err != nil {
			t.Fatal(err)
		}
		learner.State, learner.WantMember, learner.LogLevel = "existing", id, "debug"
		learner.InitialCluster = first.InitialCluster + "," + learner.Name + "=" + learner.PeerURL
		log := &logs{}
		child, err := Spawn(childArgs(), learner, zerolog.New(log))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = child.Stop(t.Context()) })
		next(t, child, EventStarted)
		next(t, child, EventReady)
		eventually(t, "the log shows the announcement", func() bool { return strings.Contains(log.String(), "published local member") })
		if said := log.String(); !strings.Contains(said, "applied snapshot") || strings.Contains(said, "failed to publish") {
			t.Fatalf("round %d: want a learner that gets the database and does not time out:\n%s", round, said)
		}
		kill(t, child)
		if err := c.Remove(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
}
