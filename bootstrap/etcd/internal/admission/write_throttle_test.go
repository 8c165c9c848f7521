package admission

import (
	"fmt"
	"testing"
	"time"
)

const mib = 1 << 20

var t0 = time.Unix(1e9, 0)

// tightPipe has a quota of 32 MiB. At its level 32 MiB are free below the top, so a share is 2 MiB at most.
func tightPipe() (*throttle, databaseState) {
	return &throttle{Quota: 32 * mib, Limit: 80 * mib}, databaseState{inUse: 24 * mib}
}

// drain writes until the client has to wait, and returns the bytes that passed.
func drain(p *throttle, a account, bytes int64, l *databaseState, now time.Time) (passed int64) {
	for ; p.decide(a, bytes, *l, now) == passes; passed += bytes {
		l.inUse += bytes
	}
	return passed
}

func TestRoundsOfThePipe(t *testing.T) {
	greedy := account{address: "greedy"}
	for name, c := range map[string]struct {
		databaseState
		after time.Duration
		want  verdict
	}{
		"nothing has changed":    {databaseState{inUse: 26 * mib}, time.Second, waits},
		"a compaction runs":      {databaseState{inUse: 26 * mib, compacted: 5}, time.Hour, waits},
		"a compaction has ended": {databaseState{inUse: 26 * mib, compacted: 5, finished: 5}, 0, passes},
		"the next one has begun": {databaseState{inUse: 26 * mib, compacted: 9, finished: 5}, 0, passes},
		"no compaction comes":    {databaseState{inUse: 26 * mib}, idleRound, passes},
		"it has left more than the quota": {databaseState{inUse: 32 * mib, compacted: 5, finished: 5}, time.Hour,
			waits},
		"live data fills the quota": {databaseState{inUse: 32 * mib, compacted: 5, finished: 5, filled: true},
			0, noSpace},
		"live data has filled it until now": {databaseState{inUse: 26 * mib, compacted: 5, finished: 5, filled: true},
			0, passes},
	} {
		p, l := tightPipe()
		if passed := drain(p, greedy, mib/2, &l, t0); passed != 3*mib/2 {
			t.Fatalf("the first round takes %d bytes", passed)
		}
		if got := p.decide(greedy, mib/2, c.databaseState, t0.Add(c.after)); got != c.want {
			t.Errorf("%s: verdict %d, want %d", name, got, c.want)
		}
	}
}

func TestAnyLoadLeavesRoomForAModestClient(t *testing.T) {
	for _, clients := range []int{1, 10, 1000} {
		for _, bytes := range []int64{1000, 50_000, 1_500_000} {
			p, l := tightPipe()
			l.compacted = 5 // it runs, and does not end
			for n := range clients {
				drain(p, account{client{address: fmt.Sprint(n)}, bytes < mediumWrite}, bytes, &l, t0)
			}
			if top := (p.Quota + p.Limit) / 2; l.inUse > top {
				t.Errorf("%d clients write up to %d bytes, beyond %d", clients, l.inUse, top)
			}
			if got := p.decide(account{client{address: "modest"}, true}, 200, l, t0); got != passes {
				t.Errorf("after %d clients with writes of %d bytes: verdict %d", clients, bytes, got)
			}
		}
	}
}

func TestSmallWritesDoNotPayForLargeOnes(t *testing.T) {
	p, l := tightPipe()
	drain(p, account{}, mediumWrite, &l, t0)
	if got := p.decide(account{small: true}, mediumWrite-1, l, t0); got != passes {
		t.Errorf("verdict %d", got)
	}
}

func TestOneWriteMayExceedAShare(t *testing.T) {
	p, l := tightPipe()
	if passed := drain(p, account{}, 5*mib, &l, t0); passed != 5*mib {
		t.Errorf("%d bytes pass", passed)
	}
}

func TestWritesUnderWayTakeRoom(t *testing.T) {
	p, _ := tightPipe()
	if p.tight(22 * mib) {
		t.Error("tight below 70 %")
	}
	if p.inFlight.Add(mib); !p.tight(22 * mib) {
		t.Error("not tight with the writes under way")
	}
}

func TestNoSpaceCallsForHelp(t *testing.T) {
	for name, c := range map[string]struct {
		later databaseState
		want  verdict
	}{
		"no compaction":       {databaseState{inUse: 33 * mib}, overdue},
		"a slow compaction":   {databaseState{inUse: 33 * mib, compacted: 5}, passes},
		"a recent compaction": {databaseState{inUse: 33 * mib, compacted: 5, finished: 5}, passes},
	} {
		p, _ := tightPipe()
		p.decide(account{}, 1, databaseState{inUse: 33 * mib}, t0)
		if got := p.decide(account{}, 1, c.later, t0.Add(maxOverQuota)); got != c.want {
			t.Errorf("%s: verdict %d, want %d", name, got, c.want)
		}
		if got := p.decide(account{}, 1, c.later, t0.Add(maxOverQuota)); got != passes {
			t.Errorf("%s: verdict %d if no alarm has followed", name, got)
		}
	}
}

// A snapshot that is read slowly keeps freed pages in use, so the database may stay above its quota for minutes.
func TestModestClientOutlastsASlowSnapshot(t *testing.T) {
	p, _ := tightPipe()
	l, greedy := databaseState{inUse: 33 * mib}, account{address: "greedy"}
	var passed int64
	for second := range 600 {
		now := t0.Add(time.Duration(second) * time.Second)
		l.compacted, l.finished = int64(second), int64(second)
		if got := p.decide(account{}, 20_000, l, now); got != passes {
			t.Fatalf("after %d s: verdict %d", second, got)
		}
		passed += drain(p, greedy, 20_000, &l, now)
	}
	if passed > 3*mib/2 {
		t.Errorf("a greedy client takes %d bytes of the headroom", passed)
	}
}
