package etcd

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"muster/bootstrap"
)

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
		d, err := subprocess().Inspect(t.Context(), cs[i].Dir)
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
