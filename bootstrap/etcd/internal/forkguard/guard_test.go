package forkguard

import (
	"fmt"
	"testing"

	"muster/bootstrap"
)

func TestEraGuard(t *testing.T) {
	const self, other, third = 0xa, 0xb, 0xc
	era := func(n uint64) uint64 { return bootstrap.SkipTerm(0, n) + 1 }
	elected := func(leader, term uint64) string { return fmt.Sprintf(electedLine, self, leader, term) }
	voted := func(logTerm, term uint64) string {
		return fmt.Sprintf(votedLine, self, 2, 300, 0, other, logTerm, 310, term)
	}
	higher := func(kind string) string { return fmt.Sprintf(higherLine, self, 2, kind, other, era(5)) }
	for _, tt := range []struct {
		name    string
		trusted []uint64
		lines   []string
		refuses bool
	}{
		{"a leader of its own era", []uint64{0}, []string{elected(other, 3)}, false},
		{"a leader of another era", []uint64{0}, []string{elected(other, era(5))}, true},
		{"a leader of a trusted era", []uint64{0, 5}, []string{elected(other, era(5))}, false},
		{"one leader after the other", []uint64{0}, []string{fmt.Sprintf(changedLine, self, other, third, era(5))},
			true},
		{"the same leader again", []uint64{0}, []string{higher("MsgHeartbeat")}, true},
		{"a later term without a leader", []uint64{0}, []string{higher("MsgPreVoteResp")}, false},
		{"itself", []uint64{0}, []string{elected(self, era(5))}, false},
		{"itself, after another may have begun the era", []uint64{0}, []string{elected(self, era(5)+1)}, true},
		{"itself, later in a trusted era", []uint64{0, 5}, []string{elected(self, era(5)+1)}, false},
		{"it voted for a log of its own era", []uint64{0}, []string{voted(2, era(5)), elected(other, era(5))}, false},
		{"and another one won", []uint64{0}, []string{voted(2, era(5)), elected(third, era(5))}, true},
		{"it voted for a log of another era", []uint64{0}, []string{voted(era(5), era(6)), elected(other, era(6))},
			true},
		{"an empty log follows the first leader", nil, []string{elected(other, era(5))}, false},
		{"and no other era after that", nil, []string{elected(other, era(5)), elected(third, era(7))}, true},
	} {
		refused := false
		g := &Guard{trusted: tt.trusted, refuse: func(string) { refused = true }}
		for _, line := range tt.lines {
			g.read(line)
		}
		if refused != tt.refuses {
			t.Errorf("%s: refused %v", tt.name, refused)
		}
	}
}
