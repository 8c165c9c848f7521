package bootstrap

import (
	"strings"
	"testing"

	"muster/internal/problem"
)

func TestSnapshotRemedy(t *testing.T) {
	const own = "`agent recover --from 0002-9 --gone b --gone c` on a"
	for _, tt := range []struct {
		name string
		edit edit
		want string // "": no snapshot is offered
	}{
		{"the newest verified one", same, own},
		{"one board is named already", func(s *State) { s.Gone = []string{"b"} }, own},
		{"a newer one elsewhere", func(s *State) { s.peer("d").Snapshot = 10 }, "SNAPSHOT --gone b --gone c` on d"},
		{"only of another cluster", func(s *State) { s.Kept[1].Cluster = "ff" }, "--from FILE --gone b --gone c`"},
		{"a board with data is on", func(s *State) { s.peer("b").Alive, s.peer("b").Data = true, true }, ""},
		{"a quorum answers", func(s *State) { s.Cluster = list("b", "c") }, ""},
	} {
		s := emptied()
		s.Peers = []Peer{peer("b", 2), peer("c", 3), peer("d", 4)}
		s.peer("b").Alive, s.peer("c").Alive = false, false
		s.Kept = []KeptSnapshot{{Name: "0003-12", Cluster: planID(), Revision: 12},
			{Name: "0002-9", Cluster: planID(), Revision: 9, Verified: true}}
		s.Here = t0.Add(-lastResortAfter)
		tt.edit(&s)
		for _, got := range []string{RecoverRefusal(s), Decide(s).Hint.String()} {
			if !strings.Contains(got, tt.want) || tt.want == "" && strings.Contains(got, "--gone") {
				t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
			}
		}
	}
}

// The voters of a locked-out standby are on, and only out of its sight.
func TestLockedOutStandbyIsOfferedNoRecovery(t *testing.T) {
	s := empty()
	s.Peers, s.Secret.Left = nil, true
	if p := recoverProblem(s); p.Remedy.Cause != problem.SecretLost.Code {
		t.Error(p.Text())
	}
}
