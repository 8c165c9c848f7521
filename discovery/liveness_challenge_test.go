package discovery

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/hashicorp/memberlist"
)

// meets waits until this board and another have seen each other: the first one to see the other must not leave before
// it has answered.
func meets(t *testing.T, g *Gossip, other int) {
	t.Helper()
	eventually(t, waitLimit, "the other board is seen", sees(g, other))
	metadata := withText(g.config.Metadata, `"s":"met"`)
	g.SetMetadata(metadata)
	eventually(t, waitLimit, "the other board has seen this one", func() bool {
		p := peer(t, g, other)
		return strings.Contains(p.text, "met") || !p.Alive
	})
}

// replay lets memberlist tell what it would if somebody played a recorded packet again.
func replay(t *testing.T, g *Gossip, c Metadata, at netip.AddrPort) {
	t.Helper()
	g.seen(&memberlist.Node{Name: nodeName(c.Board, at), Addr: at.Addr().AsSlice(), Port: at.Port(),
		Meta: withText(c).Text()})
}

// TestReplayedGossipIsIgnored: no board lives, none changes its life, and none is a twin by a packet that
// anybody could have recorded.
func TestReplayedGossipIsIgnored(t *testing.T) {
	a := start(t, config(t, 1))
	b := start(t, config(t, 2, a.config.Address))
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	present := peer(t, a, 2)
	nobody := netip.AddrPortFrom(freshAddress(), testPort)

	dead := b.config.Metadata
	dead.Board = boardID(9)
	replay(t, a, dead, nobody)
	twin := a.config.Metadata
	twin.Life = "ffffffffffffffff"
	replay(t, a, twin, nobody)
	former := b.config.Metadata
	former.Life, former.Seq = "eeeeeeeeeeeeeeee", former.Seq+7
	replay(t, a, former, netip.AddrPortFrom(b.config.Address, testPort))

	// The question about b's former life is answered, with its current metadata.
	eventually(t, waitLimit, "b has answered", func() bool {
		return !a.view.waits(nodeName(boardID(2), netip.AddrPortFrom(b.config.Address, testPort)))
	})
	if p := a.Peers(); len(p) != 1 || p[0].Life != present.Life || !p[0].Alive {
		t.Errorf("a sees %+v, saw %+v", p, present)
	}
	if s := a.Shadows(); len(s) != 0 {
		t.Errorf("a twin that does not exist: %+v", s)
	}
	// What memberlist buries is asked no longer.
	delegate{a}.NotifyLeave(&memberlist.Node{Name: nodeName(boardID(9), nobody)})
	if a.view.waits(nodeName(boardID(9), nobody)) {
		t.Error("a buried board is asked still")
	}
}

// TestVersionsThatDoNotAnswerCount: a board that is too old to answer is listed, so that the agent can warn about it.
// Once a board has answered, metadata alone cannot make it count as such a board again.
func TestVersionsThatDoNotAnswerCount(t *testing.T) {
	v := newView(boardID(1), "self")
	old := Metadata{Board: boardID(2), Life: "aaaaaaaaaaaaaaaa", Seq: 3}
	at := netip.MustParseAddrPort("10.0.0.2:7946")
	shows := func(c Metadata, plain bool) error {
		metadata := withText(c)
		if plain {
			metadata = withPlainText(c)
		}
		_, err := v.put(&memberlist.Node{Name: nodeName(c.Board, at), Addr: at.Addr().AsSlice(), Port: at.Port(),
			Meta: metadata.Text()})
		return err
	}
	if err := shows(old, true); err != nil || len(v.peers()) != 1 {
		t.Fatalf("a version without answers is not seen: %v", err)
	}
	v.gone(nodeName(old.Board, at))
	if err := shows(old, false); err != errUnproven || v.peers()[0].Alive {
		t.Errorf("it comes as one that answers: %v", err)
	}
	v.proved(nodeName(old.Board, at), old)
	if !v.peers()[0].Alive {
		t.Error("it has answered, and is not alive")
	}
	v.gone(nodeName(old.Board, at))
	if err := shows(old, true); err != errUnproven || v.peers()[0].Alive {
		t.Errorf("metadata from before its upgrade brings it back: %v", err)
	}
}

// TestAnotherBoardAnswers: two boards have one address, and the network delivers what is for it to either.
func TestAnotherBoardAnswers(t *testing.T) {
	v := newView(boardID(1), "self")
	at := netip.MustParseAddrPort("10.0.0.2:7946")
	first, second := Metadata{Board: boardID(2), Life: "aaaaaaaaaaaaaaaa"}, Metadata{Board: boardID(3),
		Life: "bbbbbbbbbbbbbbbb"}
	name := nodeName(second.Board, at)
	node := &memberlist.Node{Name: name, Addr: at.Addr().AsSlice(), Port: at.Port(), Meta: withText(second).Text()}
	if _, err := v.put(node); err != errUnproven {
		t.Fatal(err)
	}
	if len(v.contested()) != 0 {
		t.Error("nobody has answered yet")
	}
	if !v.proved(name, first) || v.proved(name, first) {
		t.Error("that another board answers is news, once")
	}
	both := v.contested()
	if len(both) != 2 || both[0].Board != second.Board || both[1].Board != first.Board || both[0].Address != at.Addr() {
		t.Errorf("they share an address: %+v", both)
	}
	if len(v.peers()) != 0 || !v.waits(name) {
		t.Error("the answer of another board proves nothing of this one")
	}
	v.gone(name)
	if len(v.contested()) != 0 {
		t.Error("it is said to be dead, and contested still")
	}
}

// TestSlowAnswerDoesNotReplaceNewerMetadata: memberlist reports each update only once, so nothing would correct the
// older one.
func TestSlowAnswerDoesNotReplaceNewerMetadata(t *testing.T) {
	where := at("10.0.0.2:7946")
	name := nodeName(boardID(2), where)
	metadata := func(name, life string, seq uint64) Metadata {
		return withText(Metadata{Board: boardID(2), Name: name, Life: life, Seq: seq})
	}
	first, second := metadata("first", "a1", 5), metadata("second", "a1", 5)
	restarted, reborn := metadata("restarted", "a1", 6), metadata("reborn", "b2", 6)
	for what, c := range map[string]struct {
		gossip, answers []Metadata
		want            Metadata
	}{
		"the answer is ahead":      {[]Metadata{first}, []Metadata{second}, second},
		"gossip overtakes it":      {[]Metadata{first, second}, []Metadata{first}, second},
		"a restart overtakes both": {[]Metadata{first, second}, []Metadata{restarted}, restarted},
		"a new life begins":        {[]Metadata{first, reborn}, []Metadata{first, reborn}, reborn},
		"another life is replayed": {[]Metadata{first, reborn}, []Metadata{first, first}, first},
	} {
		v := newView(boardID(1), "self")
		for _, b := range c.gossip {
			_, _ = v.put(&memberlist.Node{Name: name, Addr: where.Addr().AsSlice(), Port: where.Port(), Meta: b.Text()})
		}
		for _, b := range c.answers {
			v.proved(name, b)
		}
		if peers := v.peers(); len(peers) != 1 || peers[0].Metadata != c.want {
			t.Errorf("%s: %+v, want the metadata of %q", what, peers, c.want.Name)
		}
	}
}
