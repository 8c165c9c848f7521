package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// settledPeers have all been on for an hour.
func settledPeers(s *State) {
	s.Peers = slices.Clone(s.Peers)
	for i := range s.Peers {
		s.Peers[i].Since = s.Now.Add(-time.Hour)
	}
}

func flapping(boards ...string) edit { return func(s *State) { s.Flapping = boards } }

func flappingRows() []row {
	away := func() State {
		s := voter()
		settledPeers(&s)
		gone(&s)
		s.Unseen[memberID("b")], s.Flapping = t0, []string{"b"}
		return s
	}
	const stays = "the cluster has a quorum"
	return []row{
		{"seat/flapping", away, nil, Remove, "voter b has gone offline again"},
		{"restart a flapping voter is not removed while it votes", voter,
			func(s *State) { settledPeers(s); flapping("b")(s) }, Wait, stays},
		{"restart a flapping voter without a standby", away, func(s *State) { s.forget("d") }, Wait, stays},
		{"restart a flapping voter and a flapping standby", away, flapping("b", "d"), Wait, stays},
		{"restart a flapping voter and a new standby", away, func(s *State) { s.peer("d").Since = t0 }, Wait, stays},
		{"restart two of three voters flap", away, flapping("b", "c"), Wait, stays},
		{"restart the leader flaps too", away, flapping("a", "b"), Wait, stays},
		{"restart a flapping voter reboots", away, func(s *State) { s.peer("b").Restarts = true }, Wait, stays},
		{"restart a flapping voter where a profile says never", away, replacing(1, -time.Second), Wait, stays},
		{"restart no preference moves a seat to a flapping board", voter, func(s *State) {
			profiled(3)(s)
			s.peer("b").Vote, s.Flapping = VoteNever, []string{"d"}
			s.Outdone = Outdone{memberID("b"), true, t0.Add(-time.Hour)}
		}, Wait, stays},
		{"seat/add a flapping board is the last choice", voter, func(s *State) {
			s.Peers = append(s.Peers, standbyPeer("e", 5))
			profiled(5)(s)
			s.peer("d").Vote, s.Flapping = VoteRather, []string{"d"}
		}, Add, "Adding e"},
		{"seat/add a flapping board is better than none", voter,
			func(s *State) { s.Cluster, s.Flapping = list("a", "b"), []string{"d"} }, Add, "Adding d"},
	}
}

// flappers is the leader while any set of boards flaps.
func flappers() Sweep {
	dims := []dim{standbyBoards(), vary(same, settledPeers), vary(same, profiled(1), replacing(0, -time.Second)),
		varyWhere(missed, func(s *State) { unseenFor(s, time.Second) })}
	each := func(f func(State)) {
		for _, conditions := range [][]voterCondition{{fine, fine}, {fine, quiet}, {fine, dead}, {fine, fine, dead},
			{fine, fine, fine, dead}, {fine, fine, dead, dead}, {fine, fine, dead, quiet}} {
			s := fleet(conditions)
			profiled(len(s.Cluster.Members) | 1)(&s)
			product(s, dims, func(s State) {
				boards := Suited(s)
				for set := range 1 << len(boards) {
					s.Flapping = nil
					for i, id := range boards {
						if set>>i&1 == 1 {
							s.Flapping = append(s.Flapping, id)
						}
					}
					f(s)
				}
			})
		}
	}
	return Sweep{"the leader and flapping boards", each, []Verb{Wait, Remove}, []Row{SeatFlapping}}
}

func TestWhichAbsencesAreDropouts(t *testing.T) {
	cut := func(p *Peer) { p.Seq, p.Abrupt = p.Seq+1, true }
	cable := func(*Peer) {}
	for name, tt := range map[string]struct {
		boards string
		back   func(*Peer)
		times  int
		pause  time.Duration
		want   string
	}{
		"power cuts":               {"b", cut, 3, time.Second, "b"},
		"a loose cable":            {"b", cable, 3, time.Second, "b"},
		"two on one supply":        {"b d", cut, 3, time.Second, "b d"},
		"twice":                    {"b", cut, 2, time.Second, ""},
		"far apart":                {"b", cut, 9, flapMemory, ""},
		"clean stops":              {"b", func(p *Peer) { p.Seq++ }, 9, time.Second, ""},
		"all others lose power":    {"b c d", cut, 9, time.Second, ""},
		"this board's loose cable": {"b c d", cable, 9, time.Second, ""},
	} {
		s := Fold(State{}, voter().Observation)
		step := func(after time.Duration, change func(*Peer)) {
			for board := range strings.FieldsSeq(tt.boards) { // gossip notices them one by one
				o := s.Observation
				o.Now, o.Peers = o.Now.Add(after), slices.Clone(o.Peers)
				change(o.peer(board))
				s = Fold(s, o)
			}
		}
		for range tt.times {
			step(tt.pause, func(*Peer) {})
			step(time.Second, func(p *Peer) { p.Alive = false })
			step(20*time.Second, func(p *Peer) { p.Alive = true; tt.back(p) })
		}
		if got := Metadata(s, Own{}).Suspects; got != tt.want {
			t.Errorf("%s: suspects %q, want %q", name, got, tt.want)
		}
		if step(flapMemory, func(*Peer) {}); s.Dropouts != nil {
			t.Errorf("%s: never forgotten: %v", name, s.Dropouts)
		}
	}
}

func TestFlappingNeedsWitnesses(t *testing.T) {
	for said, want := range map[string]string{ // by b, c, d …
		"a c d,,":                 "",
		",b,b":                    "b keeps going offline",
		"a,a,":                    "a keeps going offline",
		"c,b,b":                   "b keeps going offline",
		"a d,a d,b c,b c,b c,b c": "b and c keep going offline",
	} {
		o := voter().Observation
		o.Peers = append(o.Peers, standbyPeer("e", 5), standbyPeer("f", 6), standbyPeer("g", 7))
		for i, suffixes := range strings.Split(said, ",") {
			o.Peers[i].Suspects = suffixes
		}
		got := ""
		for _, w := range Fold(State{}, o).Warnings {
			if w.ID == "flapping" {
				got = w.Brief
			}
		}
		if got != want {
			t.Errorf("%q: %q, want %q", said, got, want)
		}
	}
}
