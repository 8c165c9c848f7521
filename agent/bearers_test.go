package agent

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/supervisor"
	"muster/agent/wholefile"
	"muster/bootstrap"
)

func TestBearersAreKept(t *testing.T) {
	said := &lines{}
	a := &Agent{board: board{dir: newDir(t), log: zerolog.New(said), disk: bootstrap.Disk{Cluster: "c", Member: "m1"}},
		etcd: supervisor.New(nil, zerolog.Nop()), reports: reporter{log: zerolog.New(said)}}
	peer := func(member, board, life string) bootstrap.Peer {
		return bootstrap.Peer{ID: board, Life: life, Alive: true, Data: true, Cluster: "c", Member: member,
			Role: "voter"}
	}
	look := func(c bootstrap.Cluster, peers ...bootstrap.Peer) []bootstrap.Bearer {
		o := bootstrap.Observation{Now: time.Now(), Peers: peers, Cluster: c}
		a.witness.learn(&o, &a.board)
		return o.Bearers
	}
	disk := func() []bootstrap.Bearer {
		kept, err := a.board.dir.Bearers()
		if err != nil {
			t.Fatal(err)
		}
		return kept
	}
	two := bootstrap.Bearer{Member: "m2", Board: "b", Life: "b1"}
	three := bootstrap.Bearer{Member: "m3", Board: "c", Life: "c1"}
	if got := look(bootstrap.Cluster{}); len(got) > 0 || wholefile.Exists(a.board.dir.Path("owners.json")) {
		t.Errorf("out of nothing: %v", got)
	}
	look(bootstrap.Cluster{}, peer("m2", "b", "b1"))
	if got := look(bootstrap.Cluster{}, peer("m3", "c", "c1")); !slices.Equal(got, []bootstrap.Bearer{two, three}) ||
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
	if got := look(list("c", "m1", "m2")); !slices.Equal(got, []bootstrap.Bearer{two}) || !slices.Equal(disk(), got) {
		t.Errorf("%v, on disk %v", got, disk())
	}
	// What cannot be written is known all the same, and said.
	block(t, a.board.dir, "owners.json")
	if got := look(bootstrap.Cluster{}, peer("m4", "d", "d1")); len(got) != 2 ||
		!strings.Contains(said.String(), "owners.json") {
		t.Errorf("%v, said %s", got, said)
	}
}

func TestBearersAreReadAtTheStart(t *testing.T) {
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
			p := park(t, dir, "one", loopback(t, 1)[0], "")
			if len(p.witness.Bearers) != c.want || strings.Contains(p.said.String(), "owners.json") != c.warns {
				t.Errorf("%v, said %s", p.witness.Bearers, p.said)
			}
			if act := p.pass(); act.Row != bootstrap.NoProfile || len(p.witness.Bearers) != c.want {
				t.Errorf("%s with owners %v", act.Row, p.witness.Bearers)
			}
		})
	}
}
