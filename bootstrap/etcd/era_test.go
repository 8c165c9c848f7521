package etcd

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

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
		{"one leader after the other", []uint64{0}, []string{fmt.Sprintf(changedLine, self, other, third, era(5))}, true},
		{"the same leader again", []uint64{0}, []string{higher("MsgHeartbeat")}, true},
		{"a later term without a leader", []uint64{0}, []string{higher("MsgPreVoteResp")}, false},
		{"itself", []uint64{0}, []string{elected(self, era(5))}, false},
		{"itself, after another may have begun the era", []uint64{0}, []string{elected(self, era(5)+1)}, true},
		{"itself, later in a trusted era", []uint64{0, 5}, []string{elected(self, era(5)+1)}, false},
		{"it voted for a log of its own era", []uint64{0}, []string{voted(2, era(5)), elected(other, era(5))}, false},
		{"and another one won", []uint64{0}, []string{voted(2, era(5)), elected(third, era(5))}, true},
		{"it voted for a log of another era", []uint64{0}, []string{voted(era(5), era(6)), elected(other, era(6))}, true},
		{"an empty log follows the first leader", nil, []string{elected(other, era(5))}, false},
		{"and no other era after that", nil, []string{elected(other, era(5)), elected(third, era(7))}, true},
	} {
		refused := false
		g := &eraGuard{trusted: tt.trusted, refuse: func(string) { refused = true }}
		for _, line := range tt.lines {
			g.read(line)
		}
		if refused != tt.refuses {
			t.Errorf("%s: refused %v", tt.name, refused)
		}
	}
}

// await skips a child's events up to the first of a kind.
func await(t *testing.T, ch *Child, kind EventKind, is func(Event) bool) Event {
	t.Helper()
	for over := soon(t).Done(); ; {
		select {
		case e, open := <-ch.Events():
			if !open {
				t.Fatalf("the child ended before %q: %v", kind, ch.Exit())
			}
			if e.Kind == kind && (is == nil || is(e)) {
				return e
			}
		case <-over:
			t.Fatalf("no event %q", kind)
		}
	}
}

// TestAForkedMemberRefusesTheLeader holds the guard to real raft, whose log lines it reads. Two members that lag start
// without the third. They elect one another across the skipped terms; the third ends with its data as it was.
func TestAForkedMemberRefusesTheLeader(t *testing.T) {
	t.Parallel()
	cs := members(t, 3, TLSFiles{})
	slices.Reverse(cs) // the holder is last in the order of campaigns
	children, _ := spawnAll(t, cs)
	put := func(through Config, key string) {
		t.Helper()
		c := dial(t, through)
		eventually(t, "put "+key, func() bool {
			_, err := c.c.Put(soon(t), key, "value")
			return err == nil
		})
	}
	inspect := func(i int) Data {
		t.Helper()
		d, err := Inspect(cs[i].Dir)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	start := func(i int, eras Eras) *Child {
		c := restarted(cs[i])
		c.Eras = &eras
		return spawn(t, c)
	}
	put(cs[1], "shared")
	kill(t, children[2])
	kill(t, children[1])
	image := filepath.Join(t.TempDir(), "image")
	if err := os.CopyFS(image, os.DirFS(cs[1].Dir)); err != nil {
		t.Fatal(err)
	}
	children[1] = start(1, Eras{})
	put(cs[0], "lost")
	put(cs[0], "lost too")
	kill(t, children[1])
	kill(t, children[0])
	cs[1].Dir = image
	before := inspect(0).History

	old, lagging := start(1, Eras{Trusted: []uint64{0}, Skip: 5}), start(2, Eras{Trusted: []uint64{0}})
	await(t, lagging, EventReady, nil)
	told := await(t, old, EventHistory, func(e Event) bool { return bootstrap.Era(e.History.Commit.Term) == 5 }).History
	if b := told.Branches; len(b) != 1 || b[0].Era != 5 || b[0].From.Index >= before.Commit.Index || b[0].Revision > 2 {
		t.Fatalf("the branch is %+v, and the lost log has %v", b, before.Commit)
	}

	// The holder must hear the leader before it campaigns: a refused pre-vote would raise its term, which is allowed.
	cs[0].Heartbeat, cs[0].Election = 10*time.Second, 50*time.Second
	holder := start(0, Eras{Trusted: []uint64{0}})
	<-holder.Done()
	if exit := holder.Exit(); exit.Fault() != bootstrap.FaultUnverified {
		t.Errorf("it ended as %v", exit)
	}
	if after := inspect(0); after.History.Last != before.Last || bootstrap.Era(after.Log.Term) != 0 {
		t.Errorf("its log was %+v, and is %+v", before, after.History)
	}
	kill(t, old)
	if b := inspect(1).History.Branches; len(b) != 1 || b[0].From != told.Branches[0].From {
		t.Errorf("the stopped log shows %+v, the running one showed %+v", b, told.Branches)
	}
}

func TestTermsOfALog(t *testing.T) {
	mark := func(term, index uint64) bootstrap.Mark { return bootstrap.Mark{Term: term, Index: index} }
	late := bootstrap.SkipTerm(0, 5)
	for _, tt := range []struct {
		name     string
		entries  []bootstrap.Mark
		snapshot bootstrap.Mark
		commit   bootstrap.Mark
		branches []bootstrap.Branch
	}{
		{"the commit has the term of its entry", []bootstrap.Mark{mark(1, 1), mark(2, 2), mark(3, 3)}, bootstrap.Mark{},
			mark(2, 2), nil},
		{"an era overwrites a tail", []bootstrap.Mark{mark(1, 1), mark(2, 2), mark(2, 3), mark(late, 2)}, bootstrap.Mark{},
			mark(late, 2), []bootstrap.Branch{{Era: 5, From: mark(1, 1)}}},
		{"a snapshot hides where the era began", []bootstrap.Mark{mark(1, 1), mark(late, 91)}, mark(late, 90),
			mark(late, 90), nil},
	} {
		var end logEnd
		for _, e := range tt.entries {
			end.entry = e
			end.extend(e)
		}
		end.sawSnapshot(tt.snapshot.Index, tt.snapshot.Term)
		h := logFacts{end: end.mark(), last: end.last(), terms: end}.history(tt.commit.Index)
		if h.Commit != tt.commit || !slices.Equal(h.Branches, tt.branches) {
			t.Errorf("%s: %+v", tt.name, h)
		}
	}
}
