package bootstrap

import (
	"strings"
	"testing"
	"time"
)

func TestOriginIsNoted(t *testing.T) {
	for _, c := range []struct {
		name            string
		base            func() State
		edit            edit
		want            Origin
		claimsToBeFirst bool // in its gossip metadata, before anything is on its disk
	}{
		{"the original notes first", original, same, Origin{Overtaken: true}, false},
		{"then it says so", original, func(s *State) { s.Disk.Overtaken = true }, Origin{Overtaken: true}, true},
		{"it runs the member itself", original, func(s *State) { s.Etcd.Proc = ProcRunning }, Origin{}, true},
		{"the copy has another member", original, func(s *State) { s.ShadowSays.Member = "99" }, Origin{}, true},
		{"the only voter", original, func(s *State) { s.Disk.Members = s.Disk.Members[:1] }, Origin{}, true},
		{"neither has changed", original, func(s *State) { s.ShadowSays.Changes = 0 }, Origin{}, false},
		{"both have changed", original, func(s *State) { s.Disk.Changes = 1 }, Origin{Changes: 1}, false},
		{"the copy gives way", runningCopy, same, Origin{Changes: 1, Copy: true}, false},
		{"not before the original says so", runningCopy, func(s *State) { s.ShadowSays.Original = false },
			Origin{Changes: 1}, false},
		{"not while the quorum needs it", runningCopy, func(s *State) { s.peer("b").Alive = false },
			Origin{Changes: 1}, false},
		{"not as one of two voters", runningCopy, func(s *State) { s.Cluster = list("a", "b") }, Origin{Changes: 1},
			false},
		{"not without a list", runningCopy, func(s *State) { s.Cluster = Cluster{} }, Origin{Changes: 1}, false},
		{"not in the next life", runningCopy, func(s *State) { s.Self.Life = "a0" }, Origin{Changes: 1}, false},
	} {
		s := c.base()
		c.edit(&s)
		if got := (Record{Life: "a1", Past: s.Disk.Past}).Noted(s, s.Disk).Origin; got != c.want {
			t.Errorf("%s: noted %+v, want %+v", c.name, got, c.want)
		}
		if got := Metadata(s, Own{Disk: s.Disk, Fits: MatchSame}).Original; got != c.claimsToBeFirst {
			t.Errorf("%s: its metadata says that it is the original: %v", c.name, got)
		}
	}
}

func TestOriginDecides(t *testing.T) {
	alone := func(s *State) { s.Disk.Overtaken, s.Shadow, s.Parted = true, "", t0.Add(-time.Second) }
	for _, c := range []struct {
		name string
		base func() State
		edit edit
		do   Verb
		row  Row
		say  string
	}{
		{"the original waits for the copy", original, func(s *State) { s.Disk.Overtaken = true }, Wait, Twin,
			"stops using the copied data automatically"},
		{"then archives its data", original, alone, ArchiveData, Twin, "may be missing acknowledged writes"},
		{"not on a list that the copy gave", original, func(s *State) { alone(s); s.Parted = t0 }, Hold, Twin, ""},
		{"never starts it without a quorum", original, func(s *State) { alone(s); s.Cluster = Cluster{} }, Hold, Twin,
			"`agent claim`"},
		{"but on request", original, func(s *State) { alone(s); s.Cluster, s.Request = Cluster{}, RequestClaim }, Claim,
			Clone, ""},
		{"the copy ends its etcd", runningCopy, func(s *State) { s.Disk.Copy = true }, Stop, Clone, "copied"},
		{"and archives its data", runningCopy, func(s *State) { s.Disk.Copy, s.Etcd = true, Etcd{Proc: ProcStopped} },
			ArchiveData, Clone, "copied"},
		{"a copy that is needed says so", runningCopy, func(s *State) { s.Shadowed = t0.Add(-time.Minute) }, Hold, Twin,
			"This board has the copied disk"},
	} {
		s := c.base()
		c.edit(&s)
		if a := Decide(s.resolveWeakIdentity(s)); a.Do != c.do || a.Row != c.row ||
			!strings.Contains(a.Why+a.Hint.String(), c.say) {
			t.Errorf("%s: %s %s: %s; %s", c.name, a.Do, a.Row, a.Why, a.Hint.String())
		}
	}
}
