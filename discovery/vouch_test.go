package discovery

import (
	"errors"
	"net/netip"
	"slices"
	"testing"

	"github.com/hashicorp/memberlist"
)

// TestVouched: a node needs not be asked if a board says that this life of it is at this address, with a badge that is
// not newer than the one that is shown.
func TestVouched(t *testing.T) {
	at, elsewhere := netip.MustParseAddrPort("10.0.0.2:7946"), netip.MustParseAddrPort("10.0.0.3:7946")
	const life, another = "aaaaaaaaaaaaaaaa", "bbbbbbbbbbbbbbbb"
	name := nodeName(boardID(2), at)
	for what, c := range map[string]struct {
		voucher voucher
		want    bool
	}{
		"the same badge":  {voucher{markOf(name, life), 5}, true},
		"a newer one":     {voucher{markOf(name, life), 4}, true},
		"an older one":    {voucher{markOf(name, life), 6}, false},
		"another life":    {voucher{markOf(name, another), 5}, false},
		"another address": {voucher{markOf(nodeName(boardID(2), elsewhere), life), 5}, false},
		"another board":   {voucher{markOf(nodeName(boardID(3), at), life), 5}, false},
	} {
		v := newView(boardID(1), "self")
		node := &memberlist.Node{Name: name, Addr: at.Addr().AsSlice(), Port: at.Port(),
			Meta: worn(Badge{Board: boardID(2), Life: life, Seq: 5}).Text()}
		if _, err := v.put(node); !errors.Is(err, errUnproven) {
			t.Fatal(err)
		}
		if len(v.vouchers()) != 0 {
			t.Errorf("%s: this board vouches for one that nobody has heard", what)
		}
		if news := v.vouched([]voucher{{}, c.voucher}); news != c.want || v.waits(name) == c.want {
			t.Errorf("%s: news: %v, to be asked: %v", what, news, v.waits(name))
		}
		if vouchers := v.vouchers(); c.want && (len(vouchers) != 1 || vouchers[0] != (voucher{markOf(name, life), 5})) {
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
	dead := a.config.Badge
	dead.Board = boardID(9)
	replay(t, a, dead, nobody)
	frame := func(question nonce) []byte {
		from := netip.AddrPortFrom(freshAddress(), testPort)
		mark := markOf(nodeName(dead.Board, nobody), dead.Life)
		return frameOf(frameVouch, boardID(2), from, voucher{mark, 0}.add(question[:]))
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

// TestVouchedNodeHasItsLatestBadge: memberlist tells of each badge once, also while its node waits for a question.
func TestVouchedNodeHasItsLatestBadge(t *testing.T) {
	where, v := at("10.0.0.2:7946"), newView(boardID(1), "self")
	name := nodeName(boardID(2), where)
	for _, b := range []Badge{{Name: "first", Seq: 5}, {Name: "latest", Seq: 5}, {Name: "recorded", Seq: 4}} {
		b.Board, b.Life = boardID(2), "a1"
		node := &memberlist.Node{Name: name, Addr: where.Addr().AsSlice(), Port: where.Port(), Meta: worn(b).Text()}
		if news, _ := v.put(node); news {
			t.Fatalf("badge %q counts before anybody answered", b.Name)
		}
	}
	v.vouched([]voucher{{markOf(name, "a1"), 5}})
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

// TestNobodyVouchesForThisBoardsOwnID: the others take a board's former address for alive until gossip buries it.
func TestNobodyVouchesForThisBoardsOwnID(t *testing.T) {
	former, v := at("10.0.0.2:7946"), newView(boardID(1), nodeName(boardID(1), at("10.0.0.3:7946")))
	name, badge := nodeName(boardID(1), former), worn(Badge{Board: boardID(1), Life: "a1", Seq: 5})
	node := &memberlist.Node{Name: name, Addr: former.Addr().AsSlice(), Port: former.Port(), Meta: badge.Text()}
	if _, err := v.put(node); !errors.Is(err, errUnproven) {
		t.Fatal(err)
	}
	if v.vouched([]voucher{{markOf(name, "a1"), 5}}) || len(v.shadows()) > 0 {
		t.Fatalf("a twin by hearsay: %+v", v.shadows())
	}
	if !v.proved(name, badge) || len(v.shadows()) != 1 {
		t.Errorf("a twin that answers is not seen: %+v", v.shadows())
	}
}

// TestPossibleTwinIsAskedFirst: nobody vouches for it, and etcd may start until it has answered.
func TestPossibleTwinIsAskedFirst(t *testing.T) {
	l, twin := &liveness{board: boardID(1)}, nodeName(boardID(1), at("10.0.1.1:1"))
	for i := range 200 {
		if i == 100 {
			l.prove(unproven{name: twin})
		}
		l.prove(unproven{name: nodeName(boardID(i+2), at("10.0.0.2:1"))})
	}
	if n, _ := l.next(); n.name != twin {
		t.Errorf("%s is asked first", n.name)
	}
}
