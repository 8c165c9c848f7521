package etcd

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// TestNextLearner grows a cluster from one voter to three. The second learner is added at the first request, however
// young the second voter is.
func TestNextLearner(t *testing.T) {
	t.Parallel()
	cs := members(t, 3, certificates(t))
	initial := cs[0].Name + "=" + cs[0].PeerURL
	cs[0].InitialCluster = initial
	for i := range cs {
		cs[i].Election = 10 * time.Second // leadership stays
	}
	join := func(c Config, id string) *Child {
		t.Helper()
		initial += fmt.Sprintf(",%s=%s", c.Name, c.PeerURL)
		c.State, c.WantMember, c.InitialCluster = "existing", id, initial
		children, _ := spawnAll(t, []Config{c})
		return children[0]
	}
	spawnAll(t, cs[:1])
	c := dial(t, cs[0])
	second, err := c.AddLearner(t.Context(), cs[1].PeerURL)
	if err != nil {
		t.Fatal(err)
	}
	begun := time.Now()
	join(cs[1], second)
	promoted(t, c, second)

	// With a URL that is taken, these change nothing even on a machine so slow that etcd's interval is over.
	_, plain := c.AddLearner(t.Context(), cs[1].PeerURL)
	_, taken := c.AddLearner(AfterPromotion(t.Context(), second), cs[1].PeerURL)
	if time.Since(begun) < HealthInterval {
		wants(t, "a request without the exception", ErrUnhealthy, plain)
		wants(t, "a URL that is taken", ErrUnhealthy, taken)
	}
	third, err := c.AddLearner(AfterPromotion(t.Context(), second), cs[2].PeerURL)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(membersOf(t, c), func(m Member) bool { return m.ID == third && m.Learner }) {
		t.Fatalf("no learner %s in %+v", third, membersOf(t, c))
	}
	if _, err := c.AddLearner(AfterPromotion(t.Context(), second), cs[2].ClientURL); err == nil {
		t.Error("a second learner was added")
	}
	join(cs[2], third)
	promoted(t, c, third)
	put(t, dial(t, cs[1]), "key", "value")
}

func TestOnlyNewVoterIsYoung(t *testing.T) {
	old, young := link{member: "a", up: true, age: HealthInterval}, link{member: "b", up: true}
	for _, tt := range []struct {
		name  string
		links []link
		want  bool
	}{
		{"the second voter", []link{young}, true},
		{"beside an old one", []link{old, young}, true},
		{"another voter has just come back", []link{{member: "a", up: true}, young}, false},
		{"another voter is down", []link{{member: "a", age: time.Hour}, young}, false},
		{"the new voter is down", []link{old, {member: "b"}}, false},
		{"there is a learner", []link{young, {member: "c", up: true, age: time.Hour, learner: true}}, false},
	} {
		if got := onlyNewVoterIsYoung(tt.links, "b"); got != tt.want {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
}
