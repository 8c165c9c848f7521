package bootstrap

import (
	"strings"
	"testing"
	"time"
)

func TestOrderRefusal_Snapshot(t *testing.T) {
	named := KeptSnapshot{Name: "old", Cluster: planID(), Revision: 10, Verified: true, Readable: true}
	newer := KeptSnapshot{Name: "new", Cluster: planID(), Revision: 20, Verified: true, Readable: true}
	but := func(k KeptSnapshot, change func(*KeptSnapshot)) KeptSnapshot { change(&k); return k }
	same := func(*State) {}
	for _, tt := range []struct {
		name string
		kept []KeptSnapshot
		edit edit
		want string
	}{
		{"the newest", []KeptSnapshot{named}, same, ""},
		{"missing", nil, same, "keeps no snapshot old"},
		{"a newer one here", []KeptSnapshot{newer, named}, same, "this board keeps a newer one, new"},
		{"a newer one that is not verified",
			[]KeptSnapshot{but(newer, func(k *KeptSnapshot) { k.Verified = false }), named}, same, ""},
		{"a newer one on another board", []KeptSnapshot{named}, func(s *State) { s.peer("b").Snapshot = 11 },
			"b keeps a newer one, of revision 11"},
		{"the same one on another board", []KeptSnapshot{named}, func(s *State) { s.peer("b").Snapshot = 10 }, ""},
		{"an unreadable record", []KeptSnapshot{but(named, func(k *KeptSnapshot) { k.Readable = false })}, same,
			"cannot be read"},
		{"of another fleet", []KeptSnapshot{but(named, func(k *KeptSnapshot) { k.Cluster = "ff" })}, same,
			"cluster ff, which this fleet does not have"},
		{"no cluster yet", []KeptSnapshot{newer, named}, func(s *State) { s.Plan = nil }, ""},
	} {
		s := emptied()
		s.From = named.Name
		tt.edit(&s)
		if got := OrderRefusal(s, OrderRecover, tt.kept); tt.want == "" && got != "" || !strings.Contains(got, tt.want) {
			t.Errorf("%s: refused with %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestRecoversByProfile(t *testing.T) {
	for _, tt := range []struct{ proven, lost, want bool }{{true, true, true}, {true, false, false}, {false, true, false}} {
		s := lonelyVoter()
		s.Want.ReplaceAfter, s.Want.RecoverProven, s.peer("c").Alive = 30*time.Second, tt.proven, tt.lost
		if got := RecoversByProfile(s); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
