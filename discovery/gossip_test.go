package discovery

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

func TestThreeBoardsMeetThroughOneSeed(t *testing.T) {
	a := start(t, config(t, 1))
	b := start(t, config(t, 2, a.config.Address))
	c := start(t, config(t, 3, a.config.Address))
	eventually(t, waitLimit, "a sees b and c", sees(a, 2, 3))
	eventually(t, waitLimit, "b sees a and c", sees(b, 1, 3))
	eventually(t, waitLimit, "c sees a and b", sees(c, 1, 2))
	p := peer(t, a, 2)
	if p.Address != b.config.Address || p.Port != testPort || p.Since.IsZero() || p.Name != "raspberrypi" {
		t.Errorf("peer is %+v", p)
	}
	select {
	case <-a.Changed():
	default:
		t.Error("no signal of a change")
	}
	if s := a.Shadows(); len(s) != 0 {
		t.Errorf("shadows: %+v", s)
	}
}

func TestSeedThatStartsLaterIsFound(t *testing.T) {
	late := config(t, 1)
	b := start(t, config(t, 2, freshAddress(), late.Address))
	a := start(t, late)
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	eventually(t, waitLimit, "b sees a", sees(b, 1))
}

func TestOtherKeyAndOtherClusterStayOut(t *testing.T) {
	a := start(t, config(t, 1))
	wrongKey := config(t, 2, a.config.Address)
	wrongKey.Secrets.Used.Key = testKey(8)
	wrongName := config(t, 3, a.config.Address)
	wrongName.Cluster = "home"
	k, n := start(t, wrongKey), start(t, wrongName)

	rejected := func(g *Gossip, from netip.Addr, why string) func() bool {
		return func() bool {
			return slices.ContainsFunc(g.Rejected(), func(r Rejection) bool {
				return r.Address == from && strings.Contains(r.Why, why) && r.Count > 0 && !r.Last.IsZero()
			})
		}
	}
	eventually(t, waitLimit, "a rejects the other key", rejected(a, k.config.Address, AnotherSecret))
	eventually(t, waitLimit, "a rejects the other cluster", rejected(a, n.config.Address,
		`different cluster name: "home"`))
	eventually(t, waitLimit, "the board with the other key learns it too", rejected(k, a.config.Address,
		AnotherSecret))
	for _, g := range []*Gossip{a, k, n} {
		if p := g.Peers(); len(p) != 0 {
			t.Errorf("board %s sees %+v", g.config.Metadata.Board, p)
		}
	}
}

func TestCardChangeIsSeen(t *testing.T) {
	a := start(t, config(t, 1))
	b := start(t, config(t, 2, a.config.Address))
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	metadata := b.config.Metadata
	metadata.Seq = 2
	metadata = withText(metadata, `"r":"voter"`)
	b.SetMetadata(metadata)
	eventually(t, 3*time.Second, "a sees the new metadata", func() bool { return peer(t, a, 2).Metadata == metadata })

	foreign := metadata
	foreign.Board = boardID(9)
	b.SetMetadata(withText(foreign))
	metadata = withText(metadata, `"r":"learner"`)
	b.SetMetadata(metadata)
	eventually(t, 3*time.Second, "another board's metadata is refused, the next update is seen",
		func() bool { return peer(t, a, 2).Metadata == metadata })
}

func TestMovedBoardIsSeenAtItsNewPlace(t *testing.T) {
	a := start(t, config(t, 1))
	old := config(t, 2, a.config.Address)
	b := start(t, old)
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	b.halt()
	moved := old
	moved.Address = freshAddress()
	moved.Metadata.Seq = 2
	moved.Metadata = withText(moved.Metadata)
	begun := time.Now()
	b2 := start(t, moved)
	eventually(t, 2*time.Second, "a sees b at its new place", func() bool {
		p := peer(t, a, 2)
		return p.Alive && p.Address == moved.Address
	})
	t.Logf("seen at the new address after %v", time.Since(begun))
	eventually(t, waitLimit, "b sees a from there", sees(b2, 1))
	if s := b2.Shadows(); len(s) != 0 {
		t.Errorf("its own past is taken for a twin: %+v", s)
	}
	if p := a.Peers(); len(p) != 1 || p[0].Address != moved.Address {
		t.Errorf("a sees %+v", p)
	}
}

func TestCloseSaysGoodBye(t *testing.T) {
	a := start(t, config(t, 1))
	b := start(t, config(t, 2, a.config.Address))
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	eventually(t, waitLimit, "b sees a", sees(b, 1))
	begun := time.Now()
	if err := b.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(begun); took > 2*time.Second {
		t.Errorf("close took %v", took)
	}
	eventually(t, 3*time.Second, "a sees b gone", func() bool { return !peer(t, a, 2).Alive })
	if err := a.Send(boardID(2), nil); !errors.Is(err, ErrNotAlive) {
		t.Errorf("send to a board that left: %v", err)
	}
	again := start(t, b.config)
	eventually(t, waitLimit, "a sees b back", sees(a, 2))
	eventually(t, waitLimit, "b sees a again", sees(again, 1))
}

func TestLastMetadataArrivesBeforeTheGoodBye(t *testing.T) {
	a := start(t, config(t, 1))
	b := start(t, config(t, 2, a.config.Address))
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	eventually(t, waitLimit, "b sees a", sees(b, 1))
	last := withText(b.config.Metadata, `"po":true`)
	b.SetMetadata(last)
	if err := b.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	eventually(t, waitLimit, "a sees b gone", func() bool { return !peer(t, a, 2).Alive })
	if got := peer(t, a, 2).Metadata; got != last {
		t.Errorf("a keeps the metadata %s, want %s", got.Text(), last.Text())
	}
}

func TestMessages(t *testing.T) {
	a := start(t, config(t, 1))
	b := start(t, config(t, 2, a.config.Address))
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	for _, payload := range [][]byte{[]byte("prepare"), {}, bytes.Repeat([]byte("plan"), 50_000)} {
		if err := a.Send(boardID(2), payload); err != nil {
			t.Fatal(err)
		}
		m := receive(t, b, func(m Message) bool { return !m.Shared })
		if m.From != boardID(1) || !bytes.Equal(m.Payload, payload) {
			t.Errorf("got %d bytes from %s", len(m.Payload), m.From)
		}
	}
	if err := a.Send(boardID(9), nil); !errors.Is(err, ErrNotAlive) {
		t.Errorf("send to nobody: %v", err)
	}
}

// A board that has just come is known to whom it asks by its message alone.
func TestAnswerReachesABoardThatGossipDoesNotShowYet(t *testing.T) {
	a, b := start(t, config(t, 1)), start(t, config(t, 2))
	if err := a.Send(boardID(2), nil); !errors.Is(err, ErrNotAlive) {
		t.Fatalf("they know each other already: %v", err)
	}
	b.inbox.hear(boardID(1), a.config.self()) // as by a push/pull that a has not finished
	if err := b.Send(boardID(1), []byte("prepare")); err != nil {
		t.Fatal(err)
	}
	receive(t, a, func(m Message) bool { return m.From == boardID(2) && string(m.Payload) == "prepare" })
	if err := a.Send(boardID(2), []byte("promise")); err != nil {
		t.Fatalf("the answer is lost: %v", err)
	}
	receive(t, b, func(m Message) bool { return m.From == boardID(1) && string(m.Payload) == "promise" })
}

func TestFrameRefusesWhatIsCutOff(t *testing.T) {
	whole := frame(boardID(2), netip.MustParseAddrPort("[fd77::1]:7946"), []byte("x"))
	if board, at, payload, err := unframe(whole); err != nil || board != boardID(2) || at.Port() != 7946 ||
		string(payload) != "x" {
		t.Errorf("got %s %v %q, %v", board, at, payload, err)
	}
	for n := range len(whole) - 1 {
		if _, _, _, err := unframe(whole[:n]); err == nil {
			t.Errorf("%d of %d bytes pass", n, len(whole))
		}
	}
}

func TestSharedStateIsHandedToEveryBoard(t *testing.T) {
	a := start(t, config(t, 1))
	a.SetShared([]byte("the plan"))
	b := start(t, config(t, 2, a.config.Address))
	m := receive(t, b, func(m Message) bool { return m.Shared })
	if m.From != boardID(1) || string(m.Payload) != "the plan" {
		t.Errorf("got %q from %s", m.Payload, m.From)
	}
	b.SetShared([]byte("another"))
	c := start(t, config(t, 3, b.config.Address))
	m = receive(t, c, func(m Message) bool { return m.Shared })
	if m.From != boardID(2) || string(m.Payload) != "another" {
		t.Errorf("got %q from %s", m.Payload, m.From)
	}
}

func TestMessageQueueDropsTheOldest(t *testing.T) {
	a := start(t, config(t, 1))
	for i := range maxMessages + 5 {
		a.inbox.receive(frame(boardID(2), a.config.self(), []byte{byte(i), byte(i >> 8)}), false)
	}
	if first := <-a.Messages(); first.Payload[0] != 5 {
		t.Errorf("first message is %d", first.Payload[0])
	}
	a.inbox.receive(frame(boardID(1), a.config.self(), nil), false)
	a.inbox.receive([]byte("junk"), false)
	if n := len(a.Messages()); n != maxMessages-1 {
		t.Errorf("%d messages wait: our own or junk was let in", n)
	}
}

func TestKnownPeersReplaceSeeds(t *testing.T) {
	file := filepath.Join(t.TempDir(), "peers.json")
	a := start(t, config(t, 1))
	c := config(t, 2, a.config.Address)
	c.KnownFile, c.Write = file, os.WriteFile
	b := start(t, c)
	eventually(t, waitLimit, "b sees a", sees(b, 1))
	if err := b.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.Seeds, c.Metadata.Seq = nil, 2
	c.Metadata = withText(c.Metadata)
	b = start(t, c)
	eventually(t, waitLimit, "b finds a without a seed", sees(b, 1))
}

func TestStartRefuses(t *testing.T) {
	taken := start(t, config(t, 1))
	for name, c := range map[string]struct {
		change func(*Config)
		want   string
	}{
		"port taken": {func(c *Config) { c.Address = taken.config.Address },
			fmt.Sprintf("address %s port %d", taken.config.Address, testPort)},
		"not our own": {func(c *Config) { c.Address = netip.MustParseAddr("192.0.2.1") }, "192.0.2.1"},
		"no address":  {func(c *Config) { c.Address = netip.Addr{} }, "no address"},
		"no port":     {func(c *Config) { c.Port = 0 }, "port 0"},
		"no cluster":  {func(c *Config) { c.Cluster = "" }, "cluster name"},
		"short key":   {func(c *Config) { c.Secrets.Used.Key = c.Secrets.Used.Key[:16] }, "must be 32"},
		"bad board":   {func(c *Config) { c.Metadata.Board = "xyz" }, "board ID"},
	} {
		t.Run(name, func(t *testing.T) {
			config := config(t, 2)
			c.change(&config)
			g, err := Start(t.Context(), config)
			if err == nil {
				_ = g.Close(t.Context())
				t.Fatal("started")
			}
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%q does not name %q", err, c.want)
			}
		})
	}
}

func TestTwinIsAShadow(t *testing.T) {
	a := start(t, config(t, 1))
	one := start(t, config(t, 2, a.config.Address))
	two := start(t, config(t, 2, a.config.Address))
	for _, pair := range [][2]*Gossip{{one, two}, {two, one}} {
		eventually(t, waitLimit, "a twin sees the other", func() bool {
			s := pair[0].Shadows()
			return len(s) == 1 && s[0].Address == pair[1].config.Address
		})
	}
	if p := a.Peers(); len(p) != 1 {
		t.Errorf("a third board sees %+v", p)
	}
}

func TestCloseLeavesNoGoroutine(t *testing.T) {
	a := start(t, config(t, 1))
	c := config(t, 2, a.config.Address, freshAddress())
	c.MDNS, c.KnownFile, c.Write = true, filepath.Join(t.TempDir(), "peers.json"), os.WriteFile
	b := start(t, c)
	eventually(t, waitLimit, "b sees a", sees(b, 1))
	for _, g := range []*Gossip{b, a} {
		if err := g.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	var left string
	limit := time.After(15 * time.Second)
	for {
		if left = ourGoroutines(); left == "" {
			return
		}
		select {
		case <-limit:
			t.Fatalf("still running:\n%s", left)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// broadcasts is memberlist's queue, which it does not export.
func broadcasts(g *Gossip) *memberlist.TransmitLimitedQueue {
	field := reflect.ValueOf(g.list).Elem().FieldByName("broadcasts")
	return reflect.NewAt(field.Type().Elem(), field.UnsafePointer()).Interface().(*memberlist.TransmitLimitedQueue)
}

// TestMetadataUpdatesAtOneTimeAllArrive provokes memberlist's reuse of broadcast IDs: see spreadMetadata.
func TestMetadataUpdatesAtOneTimeAllArrive(t *testing.T) {
	t.Parallel()
	all := []*Gossip{start(t, config(t, 1))}
	for n := 2; n <= 3; n++ {
		all = append(all, start(t, config(t, n, all[0].config.Address)))
	}
	eventually(t, waitLimit, "all meet", func() bool {
		return sees(all[0], 2, 3)() && sees(all[1], 1, 3)() && sees(all[2], 1, 2)()
	})
	for seq := uint64(2); seq < 6; seq += 2 {
		// IDs are reused only from an empty queue.
		eventually(t, time.Minute, "nothing is left to broadcast", func() bool {
			return !slices.ContainsFunc(all, func(g *Gossip) bool { return broadcasts(g).NumQueued() > 0 })
		})
		for _, next := range []uint64{seq, seq + 1} {
			for _, g := range all {
				metadata := g.config.Metadata
				metadata.Seq = next
				g.SetMetadata(withText(metadata))
			}
			eventually(t, waitLimit, "memberlist has the metadata", func() bool {
				return !slices.ContainsFunc(all, func(g *Gossip) bool { return len(g.spread) > 0 })
			})
		}
		eventually(t, 12*time.Second, "all see the last updates, long before a push/pull", func() bool {
			return !slices.ContainsFunc(all, func(g *Gossip) bool {
				return slices.ContainsFunc(g.Peers(), func(p Peer) bool { return p.Metadata.Seq != seq+1 })
			})
		})
	}
}
