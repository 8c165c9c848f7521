package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
)

// agreeing is a voter and its peers with one profile, as far as their gossip metadata shows.
func agreeing() State {
	s := voter()
	s.Want.Heartbeat, s.Want.GossipPort, s.Self.ClientURL = 0, 7946, "https://10.0.0.1:2379"
	for i := range s.Peers {
		p := &s.Peers[i]
		p.ReplaceAfter, p.GossipPort, p.ClientURL = 10*time.Minute, 7946, strings.Replace(p.PeerURL, "2380", "2379", 1)
	}
	return s
}

func TestDifferences(t *testing.T) {
	for _, tt := range []struct {
		name string
		edit edit
		want []string // a part of each sentence
	}{
		{"none", same, nil},
		{"voters", func(s *State) { s.peer("b").Voters, s.peer("d").Voters = 1, 1 },
			[]string{"the profiles differ: b and d have `voters: 1`, but this board has `voters: 3`; until the profiles match, " +
				"voters are added only while there are fewer than 1, and removed only while there are more than 3. " +
				"Give all boards the same value with `agent profile set KEY=VALUE`"}},
		{"no rollout changes a port", func(s *State) { s.peer("b").GossipPort = 7947 }, []string{
			"Give all boards the same profile by running `agent join --profile FILE` on each"}},
		{"no rollout works before the cluster exists", func(s *State) {
			s.Plan, s.Disk.State, s.peer("b").Boards = nil, DiskEmpty, 9
		}, []string{"run `agent join --profile FILE` with the same file on each board"}},
		{"two values", func(s *State) { s.peer("b").Voters, s.peer("d").Voters = 1, 5 },
			[]string{"b has `voters: 1`, d has `voters: 5`, but this board has `voters: 3`"}},
		{"a board without a profile has no say",
			func(s *State) { *s.peer("b") = with(peer("b", 2), func(p *Peer) { p.Voters, p.Boards = 0, 9 }) }, nil},
		{"nor one that is gone", func(s *State) { s.peer("b").Voters, s.peer("b").Alive = 1, false }, nil},
		{"boards", func(s *State) {
			s.peer("b").Boards = 9
		}, []string{"b has `boards: 9`, but this board has `boards: 4`"}},
		{"preferences", func(s *State) { s.peer("b").Preferences = "others" },
			[]string{"the profiles differ: `zones`, `voters_prefer` or `never_vote` lists different boards on b than " +
				"on this board; until the profiles match, voters are not moved to follow these settings. Give all"}},
		{"replace_after", func(s *State) { s.peer("b").ReplaceAfter = time.Hour },
			[]string{"b has `heal.replace_after: 1h0m0s`, but this board has `heal.replace_after: 10m0s`"}},
		{"replace_after never", func(s *State) { s.peer("b").ReplaceAfter = -time.Second },
			[]string{"b has `heal.replace_after: 0`"}},
		{"replace_after never here", func(s *State) { s.Want.ReplaceAfter = 0 },
			[]string{"b, c and d have `heal.replace_after: 10m0s`, but this board has `heal.replace_after: 0`"}},
		{"a part of a second is not in the metadata", func(s *State) { s.Want.ReplaceAfter += time.Millisecond }, nil},
		{"heartbeat", func(s *State) { s.peer("b").Heartbeat = 200 * time.Millisecond },
			[]string{"b has `etcd.heartbeat: 200ms`, but this board has `etcd.heartbeat: auto`"}},
		{"a version that says no more than voters", func(s *State) {
			s.Want.Heartbeat = 200 * time.Millisecond
			for i := range s.Peers {
				s.Peers[i].ReplaceAfter = 0
			}
		}, nil},
		{"ports", func(s *State) { s.peer("b").GossipPort, s.peer("c").ClientURL = 7947, "https://10.0.0.3:3379" },
			[]string{"b has `discovery.gossip_port: 7947`, but this board has `discovery.gossip_port: 7946`",
				"c has `etcd.client_port: 3379`, but this board has `etcd.client_port: 2379`"}},
		{"tls and the peer port", func(s *State) { s.peer("c").PeerURL = "http://10.0.0.3:3380" },
			[]string{"c has `etcd.peer_port: 3380`", "c has `etcd.tls: false`, but this board has `etcd.tls: true`"}},
		{"boards of one name are told apart", func(s *State) { s.peer("b").Voters, s.peer("b").Name = 1, "a" },
			[]string{"a-b has `voters: 1`"}},
		{"many boards", func(s *State) {
			for n := byte(5); n < 9; n++ {
				s.Peers = append(s.Peers, with(peer(string('a'+n), n), func(p *Peer) { p.Voters = 1 }))
			}
			s.peer("b").Voters = 1
		}, []string{"b, f, g and 2 more have `voters: 1`"}},
		{"no profile here", func(s *State) { s.peer("b").Voters, s.Want = 1, Want{} }, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := agreeing()
			tt.edit(&s)
			s = Fold(State{}, s.Observation)
			if got := s.Warnings; got != nil {
				t.Errorf("said at once: %v", got)
			}
			o := s.Observation
			o.Now = o.Now.Add(reportMismatchAfter)
			got := Fold(s, o).Warnings
			if !slices.EqualFunc(got, tt.want,
				func(w problem.Problem, part string) bool { return strings.Contains(w.Text(), part) }) {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}

// TestFoldKeepsWhatIsAskedFor: the minute starts over when another number is the
// highest, whoever asks for it.
func TestFoldKeepsWhatIsAskedFor(t *testing.T) {
	more := func(n int) edit {
		return func(s *State) { s.Peers = slices.Clone(s.Peers); s.peer("d").Voters = n }
	}
	for _, tt := range []struct {
		name  string
		edits []edit
		want  Asks
	}{
		{"from the first look", []edit{same, same}, Asks{3, at(0)}},
		{"one asks for fewer", []edit{same, more(1)}, Asks{3, at(0)}},
		{"one asks for more", []edit{same, more(5), more(5)}, Asks{5, at(1)}},
		{"and then not any more", []edit{more(5), same, same}, Asks{3, at(1)}},
		{"who shows no profile asks for nothing", []edit{same, more(0)}, Asks{3, at(0)}},
	} {
		if got := then(voter(), tt.edits...).Asks; got != tt.want {
			t.Errorf("%s: %+v, want %+v", tt.name, got, tt.want)
		}
	}
}
