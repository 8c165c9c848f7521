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
			s := State{Observation: Observation{Self: Self{ID: "aaaaaaaa", Name: "pi"},
				Peers: tt.peers, Plan: tt.plan}}
			if got := BoardNames(s); !maps.Equal(got, tt.want) {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}
