package etcd

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

// etcd refuses the next learner while a voter is new. The agent asks again, and the cluster grows.
func TestGrowthWaitsForTheYoungVoter(t *testing.T) {
	t.Parallel()
	cs := members(t, 3, certificates(t))
	initial := cs[0].Name + "=" + cs[0].PeerURL
	cs[0].InitialCluster = initial
	spawnAll(t, cs[:1])
	c := dial(t, cs[0])
	join := func(m Config, id string) {
		t.Helper()
		initial += fmt.Sprintf(",%s=%s", m.Name, m.PeerURL)
		m.State, m.WantMember, m.InitialCluster = "existing", id, initial
		spawnAll(t, []Config{m})
		promoted(t, c, id)
	}
	second, err := c.AddLearner(t.Context(), cs[1].PeerURL)
	if err != nil {
		t.Fatal(err)
	}
	begun := time.Now()
	join(cs[1], second)

	var third string
	eventually(t, "etcd accepts the next learner", func() bool {
		third, err = c.AddLearner(t.Context(), cs[2].PeerURL)
		return !errors.Is(err, ErrUnhealthy)
	})
	if took := time.Since(begun); err != nil || took < HealthInterval {
		t.Fatalf("the request ended with %v when the second voter was at most %v old", err, took)
	}
	join(cs[2], third)
	put(t, dial(t, cs[2]), "key", "value")
}
