package etcd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

// TestLearnerIsReadyWithoutATimeout: without the repetition, most learners that need its database time out once.
func TestLearnerIsReadyWithoutATimeout(t *testing.T) {
	t.Parallel()
	files := certificates(t)
	first := members(t, 1, files)[0]
	spawnAll(t, []Config{first})
	c := dial(t, first)
	for i := range 1200 { // until the leader has dropped the beginning of its log
		put(t, c, "key", fmt.Sprint(i))
	}
	for range 6 {
		learner := members(t, 2, files)[1]
		id, err := c.AddLearner(t.Context(), learner.PeerURL)
		if err != nil {
			t.Fatal(err)
		}
		learner.State, learner.WantMember = "existing", id
		learner.InitialCluster = first.InitialCluster + "," + learner.Name + "=" + learner.PeerURL
		child := readyAtOnce(t, learner)
		kill(t, child)
		if err := c.Remove(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
}

// TestReturningVoterIsReadyWithoutATimeout has a voter miss so much that it needs the leader's database.
func TestReturningVoterIsReadyWithoutATimeout(t *testing.T) {
	t.Parallel()
	// A leader keeps its whole log for half a minute after it has sent a database, so each round needs a new cluster.
	for round := range 2 {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			cs := patientMembers(t)
			for i := range cs {
				cs[i].BoardMemory = 256 << 20 // for a short log
			}
			children, _ := spawnAll(t, cs)
			if err := children[2].Stop(soon(t)); err != nil {
				t.Fatal(err)
			}
			c := dial(t, cs[:2]...)
			for i := range 700 {
				put(t, c, "key", fmt.Sprint(i))
			}
			readyAtOnce(t, restarted(cs[2]))
		})
	}
}

// readyAtOnce starts a member that must get the leader's database, and must become ready with its first announcement.
func readyAtOnce(t *testing.T, c Config) *Child {
	t.Helper()
	c.LogLevel = "debug"
	log := &logs{}
	child, err := Spawn(childArgs(), c, zerolog.New(log))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = child.Stop(t.Context()) })
	next(t, child, EventStarted)
	next(t, child, EventReady)
	eventually(t, "the log shows the announcement", func() bool { return strings.Contains(log.String(), "published local member") })
	if said := log.String(); !strings.Contains(said, "applied snapshot") || strings.Contains(said, "failed to publish") {
		t.Fatalf("want a member that gets the database and does not time out:\n%s", said)
	}
	return child
}
