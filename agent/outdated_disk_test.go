package agent

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/monitor"
	"muster/agent/internal/supervisor"
	"muster/bootstrap"
	"muster/discovery"
	"muster/internal/wholefile"
)

func answerOf(t *testing.T, from string, o ...bootstrap.MemberHost) discovery.Message {
	t.Helper()
	b, err := json.Marshal(bootstrap.WitnessAnswer{Board: "a liar", MemberHosts: o, Saw: []string{"m"}})
	if err != nil {
		t.Fatal(err)
	}
	return discovery.Message{From: from, Payload: fmt.Appendf(nil, `{"recall":"answer","answer":%s}`, b)}
}

// TestAnswersAreKept keeps the last answer of each board, under the name of the board
// that sent it.
func TestAnswersAreKept(t *testing.T) {
	a := &Agent{fleet: &fleet{agree: openTestAgreement(t, newDir(t)), monitor: monitor.NewCluster("")}}
	a.route()
	first := bootstrap.MemberHost{Member: "m", Board: "a", Life: "a1", Log: bootstrap.LogPosition{Term: 2, Index: 7}}
	later := first
	later.Log.Index = 9
	for _, in := range []discovery.Message{answerOf(t, "c", first), answerOf(t, "b", first), answerOf(t, "c", later),
		{From: "d", Payload: []byte(`{"recall":"nobody knows this one"}`)}, {From: "d", Payload: []byte("junk")}} {
		a.handleMessage(in)
	}
	want := []bootstrap.WitnessAnswer{{Board: "b", MemberHosts: []bootstrap.MemberHost{first}, Saw: []string{"m"}},
		{Board: "c", MemberHosts: []bootstrap.MemberHost{later}, Saw: []string{"m"}}}
	if !slices.EqualFunc(a.witness.Answers, want, func(x, y bootstrap.WitnessAnswer) bool {
		return x.Board == y.Board && slices.Equal(x.MemberHosts, y.MemberHosts) && slices.Equal(x.Saw, y.Saw)
	}) {
		t.Errorf("kept %+v", a.witness.Answers)
	}
}

// TestBackupSummaryIsSeldomWritten bounds how often owners.json is written while logs grow, and
// how long what was shown may wait for it.
func TestBackupSummaryIsSeldomWritten(t *testing.T) {
	a := &Agent{board: board{dir: newDir(t), log: zerolog.Nop(), disk: bootstrap.Disk{Cluster: "c", Member: "m1"}},
		etcd: supervisor.New(nil, zerolog.Nop())}
	now, index := time.Now(), uint64(100)
	look := func(after time.Duration) uint64 {
		now = now.Add(after)
		o := bootstrap.Observation{Now: now, Peers: []bootstrap.Peer{{ID: "b", Life: "b1", Alive: true, Data: true,
			Cluster: "c", Member: "m2", Role: "voter",
			Log: bootstrap.LogPosition{Term: 2, Index: index}}}}
		a.witness.learn(&o, &a.board)
		kept, err := a.board.dir.MemberHosts()
		if err != nil || o.MemberHosts[0].Log.Index != index {
			t.Fatalf("%v, known is %+v", err, o.MemberHosts)
		}
		return kept[0].Log.Index
	}
	if got := look(0); got != 100 {
		t.Errorf("a new member is written down with %d", got)
	}
	index = 200
	if got := look(time.Second); got != 100 {
		t.Errorf("a log that grows is written at once: %d", got)
	}
	if got := look(15 * time.Second); got != 200 {
		t.Errorf("15 s later the disk says %d", got)
	}
	index = 300
	if got := look(15 * time.Second); got != 300 {
		t.Errorf("after a quiet time the disk says %d", got)
	}
	put(t, a.board.dir.Path("owners.json"), `[{"Member":"m2","Log":{"index":7}}]`)
	if got := look(time.Hour); got != 7 {
		t.Errorf("written with nothing new: %d", got)
	}
	if !slices.Contains(a.witness.Seen, "m2") {
		t.Error("a voter on a living board was not seen to run")
	}
}

func TestMemberHostsAreKept(t *testing.T) {
	said := &lines{}
	a := &Agent{board: board{dir: newDir(t), log: zerolog.New(said), disk: bootstrap.Disk{Cluster: "c", Member: "m1"}},
		etcd: supervisor.New(nil, zerolog.Nop()), reports: reporter{log: zerolog.New(said)}}
	peer := func(member, board, life string) bootstrap.Peer {
		return bootstrap.Peer{ID: board, Life: life, Alive: true, Data: true, Cluster: "c", Member: member,
			Role: "voter"}
	}
	look := func(c bootstrap.Cluster, peers ...bootstrap.Peer) []bootstrap.MemberHost {
		o := bootstrap.Observation{Now: time.Now(), Peers: peers, Cluster: c}
		a.witness.learn(&o, &a.board)
		return o.MemberHosts
	}
	disk := func() []bootstrap.MemberHost {
		kept, err := a.board.dir.MemberHosts()
		if err != nil {
			t.Fatal(err)
		}
		return kept
	}
	two := bootstrap.MemberHost{Member: "m2", Board: "b", Life: "b1"}
	three := bootstrap.MemberHost{Member: "m3", Board: "c", Life: "c1"}
	if got := look(bootstrap.Cluster{}); len(got) > 0 || wholefile.Exists(a.board.dir.Path("owners.json")) {
		t.Errorf("out of nothing: %v", got)
	}
	look(bootstrap.Cluster{}, peer("m2", "b", "b1"))
	if got := look(bootstrap.Cluster{}, peer("m3", "c", "c1")); !slices.Equal(got, []bootstrap.MemberHost{two, three}) ||
		!slices.Equal(disk(), got) {
		t.Errorf("%v, on disk %v", got, disk())
	}
	put(t, a.board.dir.Path("owners.json"), "untouched")
	look(bootstrap.Cluster{}, peer("m2", "b", "b1"), peer("m3", "c", "c1"))
	if b, err := os.ReadFile(a.board.dir.Path("owners.json")); err != nil || string(b) != "untouched" {
		t.Errorf("written with nothing new: %s, %v", b, err)
	}
	// The quorum lists m3 no more, but its board still shows it; another cluster's
	// list says nothing.
	list := func(id string, members ...string) bootstrap.Cluster {
		c := bootstrap.Cluster{AsOf: time.Now(), ID: id}
		for _, m := range members {
			c.Members = append(c.Members, bootstrap.Member{ID: m})
		}
		return c
	}
	if got := look(list("c", "m1", "m2"), peer("m3", "c", "c1")); len(got) != 2 {
		t.Errorf("forgotten while its board shows it: %v", got)
	}
	if got := look(list("d", "x1")); len(got) != 2 {
		t.Errorf("forgotten by another cluster's word: %v", got)
	}
	if got := look(list("c", "m1", "m2")); !slices.Equal(got, []bootstrap.MemberHost{two}) || !slices.Equal(disk(), got) {
		t.Errorf("%v, on disk %v", got, disk())
	}
	// A failed write is logged, and the facts stay in memory.
	block(t, a.board.dir, "owners.json")
	if got := look(bootstrap.Cluster{}, peer("m4", "d", "d1")); len(got) != 2 ||
		!strings.Contains(said.String(), "owners.json") {
		t.Errorf("%v, said %s", got, said)
	}
}

func TestMemberHostsAreReadAtTheStart(t *testing.T) {
	for name, c := range map[string]struct {
		content string
		want    int
		warns   bool
	}{
		"kept":    {`[{"Member":"m2","Board":"b","Life":"b1"}]`, 1, false},
		"half":    {`[{"Member":"m2","Board":"b","Li`, 0, true},
		"mixed":   {`[{"Member":"m2","Board":"b","Life":"b1"},{"Member":7}]`, 0, true},
		"nothing": {"", 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			put(t, dir+"/state/owners.json", c.content)
			p := openManual(t, dir, "one", loopback(t, 1)[0], "")
			if len(p.witness.MemberHosts) != c.want || strings.Contains(p.said.String(), "owners.json") != c.warns {
				t.Errorf("%v, said %s", p.witness.MemberHosts, p.said)
			}
			if act := p.pass(); act.Row != bootstrap.NoProfile || len(p.witness.MemberHosts) != c.want {
				t.Errorf("%s with owners %v", act.Row, p.witness.MemberHosts)
			}
		})
	}
}

// What was read before a member was added says nothing about who started it.
func TestOldListForgetsNobody(t *testing.T) {
	a := &Agent{board: board{dir: newDir(t), log: zerolog.Nop(), disk: bootstrap.Disk{Cluster: "c", Member: "m1"}},
		etcd: supervisor.New(nil, zerolog.Nop())}
	now := time.Now()
	old := bootstrap.Cluster{AsOf: now.Add(-time.Hour), ID: "c", Members: []bootstrap.Member{{ID: "m1"}}}
	b := bootstrap.Peer{ID: "b", Life: "b1", Alive: true, Data: true, Cluster: "c", Member: "m2",
		Role: "voter"}
	o := bootstrap.Observation{Now: now, Cluster: old, Peers: []bootstrap.Peer{b}}
	a.witness.learn(&o, &a.board)
	b.Alive = false
	o = bootstrap.Observation{Now: now, Cluster: old, Peers: []bootstrap.Peer{b}}
	a.witness.learn(&o, &a.board)
	if want := []bootstrap.MemberHost{{Member: "m2", Board: "b", Life: "b1"}}; !slices.Equal(o.MemberHosts, want) {
		t.Errorf("owners %v, want %v", o.MemberHosts, want)
	}
}
