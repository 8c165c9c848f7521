package bootstrap

import (
	"maps"
	"testing"

	"muster/bootstrap/founding"
)

func TestNamesAreUnique(t *testing.T) {
	board := func(id, name string) Peer { return Peer{ID: id, Name: name} }
	tests := []struct {
		name  string
		peers []Peer
		plan  *founding.Plan
		want  map[string]string
	}{
		{"alone", nil, nil, map[string]string{"aaaaaaaa": "pi"}},
		{"all different", []Peer{board("bbbbbbbb", "b")}, nil, map[string]string{"aaaaaaaa": "pi",
			"bbbbbbbb": "b"}},
		{"all the same", []Peer{board("bbbbbbbb", "pi"), board("cccccccc", "pi")}, nil,
			map[string]string{"aaaaaaaa": "pi-aaaaaa", "bbbbbbbb": "pi-bbbbbb", "cccccccc": "pi-cccccc"}},
		{"a founder keeps the plan's", []Peer{board("bbbbbbbb", "pi")},
			&founding.Plan{Founders: []founding.Founder{{Board: "bbbbbbbb", Name: "pi"}}},
			map[string]string{"aaaaaaaa": "pi-aaaaaa", "bbbbbbbb": "pi"}},
		{"a founder that was renamed", []Peer{board("bbbbbbbb", "kitchen"), board("cccccccc", "b")},
			&founding.Plan{Founders: []founding.Founder{{Board: "aaaaaaaa", Name: "pi"},
				{Board: "bbbbbbbb", Name: "b"}}},
			map[string]string{"aaaaaaaa": "pi", "bbbbbbbb": "kitchen", "cccccccc": "b-cccccc"}},
		{"founders that share a host name", []Peer{board("bbbbbbbb", "pi")},
			&founding.Plan{Founders: []founding.Founder{{Board: "aaaaaaaa", Name: "pi-aaaa"},
				{Board: "bbbbbbbb", Name: "pi-bbbb"}}},
			map[string]string{"aaaaaaaa": "pi-aaaa", "bbbbbbbb": "pi-bbbb"}},
		{"founders that were all given one name", []Peer{board("bbbbbbbb", "pi")},
			&founding.Plan{Founders: []founding.Founder{{Board: "aaaaaaaa", Name: "one"},
				{Board: "bbbbbbbb", Name: "two"}}},
			map[string]string{"aaaaaaaa": "pi-aaaaaa", "bbbbbbbb": "pi-bbbbbb"}},
		{"a founder that is not seen", nil, &founding.Plan{Founders: []founding.Founder{{Board: "bbbbbbbb",
			Name: "b"}}},
			map[string]string{"aaaaaaaa": "pi", "bbbbbbbb": "b"}},
		{"nameless", []Peer{board("bbbbbbbb", "")}, nil, map[string]string{"aaaaaaaa": "pi",
			"bbbbbbbb": "board-bbbbbb"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := State{Self: Self{ID: "aaaaaaaa", Name: "pi"},
				Peers: tt.peers, Plan: tt.plan}
			if got := BoardNames(s); !maps.Equal(got, tt.want) {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}

func TestMembersAreCalledAsTheirBoardsAreNow(t *testing.T) {
	const self, other = "aaaaaaaa", "bbbbbbbb"
	for _, c := range []struct {
		name, member, host string // no host: the board is not seen
		board, want        string
	}{
		{"unchanged", "pi2", "pi2", other, "pi2"},
		{"renamed or adopted", "pi2", "kitchen", other, "kitchen"},
		{"renamed to another board's name", "pi2", "cellar", other, "cellar-bbbbbb"},
		{"a shared host name", "cellar-bbbb", "cellar", other, "cellar-bbbb"},
		{"not seen", "pi2", "", other, "pi2"},
		{"adopted, and without an agent", "infra1", "", "", "infra1"},
		{"not started", "", "pi2", other, "pi2"},
		{"this board", "pi1", "", self, "cellar"},
	} {
		s := State{Self: Self{ID: self, Name: "cellar"},
			MemberHosts: []MemberHost{{Member: "77", Board: c.board}}}
		if c.host != "" {
			s.Peers = []Peer{{ID: other, Name: c.host}}
		}
		if got := nameOf(s, &Member{ID: "77", Name: c.member}); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// The founder b is not seen, so only the plan has its name.
func TestStandbyIsToldFromTheVoterWhoseNameItTook(t *testing.T) {
	s := voter()
	s.Peers = s.Peers[1:]
	s.peer("d").Name = "b"
	if got := seatCandidates(s); got != "b-d" {
		t.Errorf("the standby is called %q", got)
	}
}

func TestABoardIsCalledByItsIDOnlyIfItsNameIsUnknown(t *testing.T) {
	s := State{Self: Self{ID: "1", Name: "own"}, Peers: []Peer{{ID: "2", Name: "peer"}},
		Plan: &founding.Plan{Founders: []founding.Founder{{Board: "3", Name: "initial"}}}}
	for id, want := range map[string]string{"1": "own", "2": "peer", "3": "initial", "4": "4"} {
		if got := s.nameByID(id); got != want {
			t.Errorf("board %s is called %s, want %s", id, got, want)
		}
	}
}
