package decision

import (
	"cmp"
	"slices"
	"time"

	"muster/bootstrap"
	"muster/internal/quote"
	"muster/internal/rollout"
)

// Facts is everything that a decision rests on.
type Facts struct {
	State   *bootstrap.State // after the pass's bootstrap.Decide and State.Note
	Record  rollout.Record
	Unsaved bool // the disk has refused the last write of Record
	Lock    Lock
	Request rollout.Request // root's, while it is younger than RequestTTL; else zero
	Watch   rollout.Request // likewise, of StageWatch
	// Pending is a signed request that this board has to follow and that root has not asked for yet; else zero.
	Pending Pending
	Started time.Time // when the agent started
	Version string
	Boot    string // the kernel's boot ID
	Gate    rollout.Gate
	Fit     Fit
	Timers  Timers
	// CompareVersions orders two Debian versions, which needs a library that this package must not import. It may be nil.
	CompareVersions func(a, b string) (int, error) `json:"-"`

	Settings string // Tag of the fleet-wide settings in force
	Heard    Notes
	Database bootstrap.Database // of a member, while this board has none; zero: unknown

	CheckURLs   []string          // rollout.checks
	Answers     map[string]Answer // by URL
	EtcdCrashes int               // see Vitals
}

// Pending is a signed request on its way to root.
type Pending struct {
	Change rollout.Change
	Why    string // what it waits for
	Unable error  // why the board cannot follow it until the operator helps
}

// Timers say since when a condition has held without a break; zero: it does not hold.
type Timers struct {
	Due      time.Time // this board has had its present change to make
	Healthy  time.Time // this board has been healthy
	Idle     time.Time // this board has waited while nobody held the lock
	Next     time.Time // only the lock has kept this board from beginning
	Held     time.Time // the present holder has had the lock
	Orphaned time.Time // the holder has not shown a trial
	Hosting  time.Time // this board has hosted a batch
	Stalled  time.Time // none of its guests has been at work
	Still    time.Time // a rollout has been unfinished, and no board at work

	led     time.Duration // for how long in all this agent's member has led and been healthy
	leading time.Time     // of the last pass, if it did then
	dueID   string
	journal string
	holder  rollout.Token
	kind    rollout.Kind // of the change that the holder has last shown
}

// Fold returns the facts with their timers brought up to date.
func (f Facts) Fold() Facts {
	now, t := f.State.Now, &f.Timers
	since := func(timer *time.Time, so bool) {
		if !so {
			*timer = time.Time{}
		} else if timer.IsZero() {
			*timer = now
		}
	}
	change, attempt := f.nextChange()
	if t.dueID != change.ID+attempt {
		t.dueID, t.Due = change.ID+attempt, time.Time{}
	}
	if t.holder != f.Lock.Holder {
		t.holder, t.kind, t.Held, t.Orphaned = f.Lock.Holder, "", time.Time{}, time.Time{}
	}
	if tag := f.Record.Journal.Tag(); t.journal != tag {
		t.journal, t.Still = tag, time.Time{}
	}
	for _, p := range f.peers() {
		if p.Step.Holds() && rollout.TokenOf(p.ID) == t.holder {
			t.kind = p.Kind
		}
	}
	hosting := f.Record.Trial.Phase == rollout.Hosting
	if hosting {
		t.kind = f.Record.Trial.Change.Kind
	}
	since(&t.Hosting, hosting)
	since(&t.Stalled, hosting && f.stalled())
	since(&t.Due, change.ID != "")
	since(&t.Healthy, f.whyUnhealthy() == "")
	if !f.State.Etcd.Leader || t.Healthy.IsZero() {
		t.leading = time.Time{}
	} else {
		t.led, t.leading = t.led+now.Sub(cmp.Or(t.leading, now)), now
	}
	since(&t.Held, f.Lock.Holder != 0)
	since(&t.Orphaned, f.Lock.Holder != 0 && !f.holderShowsTrial())
	since(&t.Idle, change.ID != "" && f.Lock.free(now) && f.busy() == nil)
	since(&t.Still, f.standsStill())
	since(&t.Next, change.ID != "" && f.obstacle(change).Why == "" && f.queue().Why == "")
	return f
}

// lasts reports whether a timer has run for d.
func (f Facts) lasts(timer time.Time, d time.Duration) bool {
	return !timer.IsZero() && f.State.Now.Sub(timer) >= d
}

// nextChange returns the change that this board has to make next; zero if there is none. Root's request comes first,
// except on a full database, where only settings can begin and may raise the quota.
func (f Facts) nextChange() (c rollout.Change, attempt string) {
	r := f.Request
	if f.full() && f.Record.Behind() {
		return f.Record.Journal.Desired().Change(), ""
	}
	if _, failed := f.Record.Journal.Failure(r.Change); r.Stage == rollout.StageWait && !failed &&
		(r.Attempt != f.Record.Last.Attempt || f.Record.Last.Result == rollout.ResultWithdrawn) {
		return r.Change, r.Attempt
	}
	if f.wantsRollback() {
		return f.Watch.Change, f.Watch.Attempt
	}
	if f.Record.Behind() {
		return f.Record.Journal.Desired().Change(), ""
	}
	return rollout.Change{}, ""
}

// peer is another board that takes part in rollouts.
type peer struct {
	*bootstrap.Peer
	rollout.Metadata
}

// runs reports whether the board's gossip metadata shows a version. The metadata has only the start of a long one.
func (p peer) runs(version string) bool {
	const published = 32
	return p.Version == quote.Cut(version, published)
}

// peers returns the other boards whose part in rollouts is known, living or not.
func (f Facts) peers() []peer {
	var all []peer
	for i := range f.State.Peers {
		if p := &f.State.Peers[i]; p.Rollout != "" {
			all = append(all, peer{p, rollout.ParseMetadata(p.Rollout)})
		}
	}
	return all
}

// name returns the name under which the owner knows a board.
func (f Facts) name(board string) string { return bootstrap.BoardNames(*f.State)[board] }

// holder returns the ID of the board that holds the lock; "" if it is free, or this board has never met its holder.
func (f Facts) holder() string {
	if f.Lock.Holder == 0 {
		return ""
	}
	if f.Lock.Holder == rollout.TokenOf(f.State.Self.ID) {
		return f.State.Self.ID
	}
	i := slices.IndexFunc(f.State.Peers, func(p bootstrap.Peer) bool { return rollout.TokenOf(p.ID) == f.Lock.Holder })
	if i < 0 {
		return ""
	}
	return f.State.Peers[i].ID
}

// lostHolder returns the board that has been gone with the lock for the gate's timeout; zero if there is none.
func (f Facts) lostHolder() rollout.Holder {
	if f.lasts(f.Timers.Orphaned, f.Gate.Timeout) {
		for _, p := range f.State.Peers {
			if !p.Alive && rollout.TokenOf(p.ID) == f.Lock.Holder {
				return rollout.Holder{Token: f.Lock.Holder, Name: f.name(p.ID)}
			}
		}
	}
	return rollout.Holder{}
}

// absentClaimant returns a board that has claimed the rollout lock in gossip and is offline, or nil.
func (f Facts) absentClaimant() *peer {
	if p := f.busy(); p != nil && !p.Alive {
		return p
	}
	return nil
}

// mayHaveBegun returns a board that may be restarting for its change although the lock was free when it was last read,
// or nil. A board can take the lock and leave gossip between two readings.
func (f Facts) mayHaveBegun() *peer {
	for _, p := range f.peers() {
		if !p.Alive && (p.Step.Holds() || p.Step == rollout.StepWaiting) && !f.Lock.AsOf.After(p.Since) &&
			!f.lasts(p.Since, maxLockAge) {
			return &p
		}
	}
	return f.absentClaimant()
}

func (f Facts) holderShowsTrial() bool {
	holder := f.holder()
	return holder == f.State.Self.ID && f.Record.Trial.Phase != "" ||
		slices.ContainsFunc(f.peers(), func(p peer) bool { return p.ID == holder && p.Alive && p.Step.Holds() })
}

// WatchesLock reports whether this board should read the lock often. Otherwise once a minute is enough.
func (f Facts) WatchesLock() bool {
	due, _ := f.nextChange()
	return due.ID != "" || f.Record.Trial.Phase != "" || f.Lock.Holder != 0 || f.mayHaveBegun() != nil ||
		f.Record.Journal.Desired().ID != "" && f.Record.Journal.Desired().State == rollout.Open ||
		slices.ContainsFunc(f.peers(), func(p peer) bool { return p.Alive && p.Step.Holds() })
}
