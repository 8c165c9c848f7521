package agent

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// TestOnlyWhatLastsIsToldOfTheFleet, once, and after a start again what was not well before.
func TestOnlyWhatLastsIsToldOfTheFleet(t *testing.T) {
	type seen map[int]string // what a subject is from a second on
	for _, tt := range []struct {
		name          string
		before        []string // kinds that an earlier run told
		board, writes seen
		want          []string
	}{
		{name: "all is well", board: seen{0: "well"}, writes: seen{0: "yes"}, want: []string{"5 writes yes"}},
		{name: "gone and back", board: seen{0: "well", 10: "gone", 100: "well"},
			want: []string{"70 gone pi-2", "160 well pi-2"}},
		{name: "comes and goes", board: seen{0: "well", 10: "gone", 60: "well", 80: "gone", 130: "well"}},
		{name: "writes stop for a moment", writes: seen{0: "yes", 20: "no", 22: "yes"}, want: []string{"5 writes yes"}},
		{name: "writes stop", writes: seen{0: "yes", 20: "no", 50: "unknown"},
			want: []string{"5 writes yes", "25 writes no", "55 writes unknown"}},
		{name: "gone before the start and after", before: []string{"gone"}, board: seen{0: "gone"},
			want: []string{"60 gone pi-2"}},
		{name: "back since the start", before: []string{"gone"}, board: seen{0: "gone", 5: "well"},
			want: []string{"65 well pi-2"}},
		{name: "well before the start and after", before: []string{"gone", "well"}, board: seen{0: "gone", 5: "well"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var before []control.Event
			for _, kind := range tt.before {
				before = append(before, control.Event{Kind: kind, Name: "pi-2"})
			}
			s, start, got := recalled(before), time.Now(), []string(nil)
			board, writes := "", ""
			for second := range 200 {
				board, writes = cmp.Or(tt.board[second], board), cmp.Or(tt.writes[second], writes)
				var now []control.Event
				if board != "" {
					now = append(now, control.Event{Kind: board, Name: "pi-2"})
				}
				if writes != "" {
					now = append(now, control.Event{Kind: "writes", Name: writes})
				}
				for _, e := range s.news(start.Add(time.Duration(second)*time.Second), now) {
					got = append(got, fmt.Sprint(second, " ", e.Kind, " ", e.Name))
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("got  %q\nwant %q", got, tt.want)
			}
		})
	}
}

// TestABoardSeesItsFleet: without a cluster there are no writes, and only a voter knows the leader.
func TestABoardSeesItsFleet(t *testing.T) {
	v := &publication{state: bootstrap.State{Observation: bootstrap.Observation{Now: time.Now(),
		Self: bootstrap.Self{ID: "a", Name: "pi-1"}, Peers: []bootstrap.Peer{{ID: "b", Name: "pi-2"},
			{ID: "c", Name: "pi-3", Alive: true, State: bootstrap.DiskFull}}}}}
	said := func() string {
		var all []string
		for _, e := range v.sees() {
			if e.Text == "" {
				t.Errorf("%s %s has no text", e.Kind, e.Name)
			}
			all = append(all, e.Kind+" "+e.Name)
		}
		return strings.Join(all, ", ")
	}
	const boards = "well pi-1, gone pi-2, wrong pi-3"
	if got := said(); got != boards {
		t.Errorf("without a cluster: %s", got)
	}
	v.state.Disk = bootstrap.Disk{Cluster: "c1", Member: "m1"}
	v.reading.members = []etcd.Member{{Member: bootstrap.Member{ID: "m1"}}, {Member: bootstrap.Member{ID: "m2"}}}
	if got := said(); got != "writes unknown, "+boards {
		t.Errorf("nobody has answered: %s", got)
	}
	v.reading.local.Leader = "m1"
	if got := said(); got != "writes unknown, leader pi-1, "+boards {
		t.Errorf("this board leads: %s", got)
	}
}
