package discovery

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

// TestVouched: a node need not be asked if a board says that this life of it is at this address, with metadata that is
// not newer than what gossip shows.
func TestVouched(t *testing.T) {
	at, elsewhere := netip.MustParseAddrPort("10.0.0.2:7946"), netip.MustParseAddrPort("10.0.0.3:7946")
	const life, another = "aaaaaaaaaaaaaaaa", "bbbbbbbbbbbbbbbb"
	name := nodeName(boardID(2), at)
	for what, c := range map[string]struct {
		voucher voucher
		want    bool
	}{
		"the same update": {voucher{digestOf(name, life), 5}, true},
		"a newer one":     {voucher{digestOf(name, life), 4}, true},
		"an older one":    {voucher{digestOf(name, life), 6}, false},
		"another life":    {voucher{digestOf(name, another), 5}, false},
		"another address": {voucher{digestOf(nodeName(boardID(2), elsewhere), life), 5}, false},
		"another board":   {voucher{digestOf(nodeName(boardID(3), at), life), 5}, false},
	} {
		v := newView(boardID(1), "self")
		node := &memberlist.Node{Name: name, Addr: at.Addr().AsSlice(), Port: at.Port(),
			Meta: withText(Metadata{Board: boardID(2), Life: life, Seq: 5}).Text()}
		if _, err := v.put(node); !errors.Is(err, errUnproven) {
			t.Fatal(err)
		}
		if len(v.vouchers()) != 0 {
			t.Errorf("%s: this board vouches for one that nobody has heard", what)
		}
		if news := v.vouched([]voucher{{}, c.voucher}); news != c.want || v.waits(name) == c.want {
			t.Errorf("%s: news: %v, to be asked: %v", what, news, v.waits(name))
		}
		if vouchers := v.vouchers(); c.want && (len(vouchers) != 1 || vouchers[0] != (voucher{digestOf(name, life), 5})) {
			t.Errorf("%s: this board vouches on for %v", what, vouchers)
		}
		if v.vouched([]voucher{c.voucher}) {
			t.Errorf("%s: news for the second time", what)
		}
	}
}

// TestVouchForARecordedQuestion: only what answers a question of this moment counts.
func TestVouchForARecordedQuestion(t *testing.T) {
	a := start(t, config(t, 1))
	nobody := netip.AddrPortFrom(freshAddress(), testPort)
	dead := a.config.Metadata
	dead.Board = boardID(9)
	replay(t, a, dead, nobody)
	frame := func(question nonce) []byte {
		from := netip.AddrPortFrom(freshAddress(), testPort)
		digest := digestOf(nodeName(dead.Board, nobody), dead.Life)
		return frameOf(frameVouch, boardID(2), from, voucher{digest, 0}.add(question[:]))
	}
	if !a.liveness.hear(frame(nonce{1})) || !a.view.waits(nodeName(dead.Board, nobody)) {
		t.Error("a board was believed to live by an answer to no question")
	}
	a.liveness.mu.Lock()
	a.liveness.questions[nonce{2}] = "a board that lives"
	a.liveness.mu.Unlock()
	if !a.liveness.hear(frame(nonce{2})) || a.view.waits(nodeName(dead.Board, nobody)) {
		t.Error("a board that was asked is not believed")
	}
}

// TestVouchedNodeHasItsLatestMetadata: memberlist reports each update only once, also while its node waits for a
// question.
func TestVouchedNodeHasItsLatestMetadata(t *testing.T) {
	where, v := at("10.0.0.2:7946"), newView(boardID(1), "self")
	name := nodeName(boardID(2), where)
	for _, b := range []Metadata{{Name: "first", Seq: 5}, {Name: "latest", Seq: 5}, {Name: "recorded", Seq: 4}} {
		b.Board, b.Life = boardID(2), "a1"
		node := &memberlist.Node{Name: name, Addr: where.Addr().AsSlice(), Port: where.Port(), Meta: withText(b).Text()}
		if news, _ := v.put(node); news {
			t.Fatalf("metadata %q counts before anybody answered", b.Name)
		}
	}
	v.vouched([]voucher{{digestOf(name, "a1"), 5}})
	if peers := v.peers(); len(peers) != 1 || peers[0].Name != "latest" {
		t.Errorf("%+v", peers)
	}
}

func TestQueueSkipsNodesThatWereVouchedFor(t *testing.T) {
	l, vouched := &liveness{}, make(chan struct{})
	l.prove(unproven{name: "new", at: at("10.0.0.2:1")})
	l.prove(unproven{name: "silent", at: at("10.0.0.3:1"), tries: 1})
	l.prove(unproven{name: "vouched for", at: at("10.0.0.4:1"), settled: vouched})
	close(vouched)
	if got := l.unasked(); len(got) != 1 || got[0] != at("10.0.0.2:1") {
		t.Errorf("not asked yet: %v", got)
	}
	var asked []string
	for n, ok := l.next(); ok; n, ok = l.next() {
		asked = append(asked, n.name)
	}
	if slices.Sort(asked); !slices.Equal(asked, []string{"new", "silent"}) {
		t.Errorf("asked %q", asked)
	}
}

// TestWhoMustAnswerItself: the others take a node for alive until gossip buries it, some ten seconds after it has gone.
func TestWhoMustAnswerItself(t *testing.T) {
	here, there := at("10.0.0.3:7946"), at("10.0.0.2:7946")
	other := Metadata{Board: boardID(2), Life: "a1", Seq: 5}
	for what, c := range map[string]struct {
		metadata  Metadata
		at        netip.AddrPort
		meanwhile func(v *view, node *memberlist.Node)
	}{
		"this board's former address": {metadata: withText(Metadata{Board: boardID(1), Life: "a1", Seq: 5}), at: there},
		"the host of a member":        {metadata: withText(other, `"m":"7"`), at: there},
		"one at this board's address": {metadata: withText(other), at: here},
		"one for which another board answered": {withText(other), there, func(v *view, node *memberlist.Node) {
			v.proved(node.Name, Metadata{Board: boardID(3)})
		}},
		"one that was shown in another life": {withText(other), there, func(v *view, node *memberlist.Node) {
			node.Meta = withText(Metadata{Board: boardID(2), Life: "b2", Seq: 1}).Text()
			_, _ = v.put(node)
		}},
	} {
		v, name := newView(boardID(1), nodeName(boardID(1), here)), nodeName(c.metadata.Board, c.at)
		node := &memberlist.Node{Name: name, Addr: c.at.Addr().AsSlice(), Port: c.at.Port(), Meta: c.metadata.Text()}
		if _, err := v.put(node); !errors.Is(err, errUnproven) {
			t.Fatal(err)
		}
		if c.meanwhile != nil {
			c.meanwhile(v, node)
		}
		if v.vouched([]voucher{{digestOf(name, "a1"), 5}}) || v.lives(name) {
			t.Errorf("%s lives by hearsay", what)
		} else if !v.proved(name, c.metadata) || !v.lives(name) {
			t.Errorf("%s has answered, and does not count", what)
		}
	}
}

// TestNodesThatNobodyVouchesForAreAskedFirst, also when the first question was lost.
func TestNodesThatNobodyVouchesForAreAskedFirst(t *testing.T) {
	l := &liveness{}
	for i := range 200 {
		l.prove(unproven{name: boardID(i), tries: 1, urgent: i == 100})
	}
	if n, _ := l.next(); n.name != boardID(100) {
		t.Errorf("%s is asked first", n.name)
	}
}

// TestPossibleTwinIsAskedAtFullRate: a board that has seen no twin for two seconds starts its member.
func TestPossibleTwinIsAskedAtFullRate(t *testing.T) {
	l := &liveness{board: boardID(1), slower: 2, view: newView(boardID(1), "self")}
	for i := range 50 {
		l.view.shown[boardID(i)] = &shown{}
	}
	for _, c := range []struct {
		board, tries int
		way          byte
		wait         time.Duration
	}{
		{1, 0, byDatagram, proofFirst},
		{1, 1, byStream, proofAgain},
		{2, 0, byDatagram, 7 * proofFirst},
		{2, 1, byDatagram, 7 * 2 * proofFirst},
		{2, 3, byStream, 7 * proofAgain},
	} {
		n := unproven{name: nodeName(boardID(c.board), at("10.0.0.2:1")), tries: c.tries}
		if way, wait := l.howToAsk(n, true); way != c.way || wait != c.wait {
			t.Errorf("%+v: way %d, waits %v", c, way, wait)
		}
	}
}
