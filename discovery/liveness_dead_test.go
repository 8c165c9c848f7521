package discovery

import (
	"testing"

	"github.com/hashicorp/memberlist"
)

// TestWhoAnswersIsNotDead: memberlist buries a living board where datagrams are lost. The others go on seeing it, until
// it does not answer either.
func TestWhoAnswersIsNotDead(t *testing.T) {
	a := start(t, config(t, 1))
	b := start(t, config(t, 2, a.config.Address))
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	eventually(t, waitLimit, "b sees a", sees(b, 1))
	since, name := peer(t, a, 2).Since, nodeName(boardID(2), b.config.self())
	a.SetShared([]byte("from a"))
	delegate{a}.NotifyLeave(&memberlist.Node{Name: name})
	for range 3 {
		// After each answer the two exchange their states.
		receive(t, b, func(m Message) bool { return m.Shared && string(m.Payload) == "from a" })
		if p := peer(t, a, 2); !p.Alive || p.Since != since {
			t.Fatalf("b has answered, and counts as dead: %+v", p)
		}
	}
	b.halt()
	eventually(t, waitLimit, "a sees that b is gone", func() bool { return !peer(t, a, 2).Alive })
}

// TestWhoLeavesSaysSo: its last answer has no metadata, and nobody waits for more.
func TestWhoLeavesSaysSo(t *testing.T) {
	a := start(t, config(t, 1))
	b := start(t, config(t, 2, a.config.Address))
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	eventually(t, waitLimit, "b sees a", sees(b, 1))
	b.background.end() // as Close does first
	name := nodeName(boardID(2), b.config.self())
	// The question of confirmDead without its timeout, so that only the answer can end the wait.
	a.view.markDead(name)
	forget, err := a.liveness.sendChallenge(name, b.config.self(), byStream)
	defer forget()
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, waitLimit, "a knows that b leaves", func() bool { return !peer(t, a, 2).Alive })
}
