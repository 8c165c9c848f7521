package decision

import (
	"slices"
	"strings"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

var (
	t0        = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	gate      = rollout.Gate{HealthyFor: 30 * time.Second, Timeout: 5 * time.Minute}
	requested = rollout.Journal{}.WithEdition("a: 1")
	edition   = requested.Newest().Change()
	upgrade   = rollout.Change{ID: "package-2", Kind: rollout.Package, From: "1", To: "2", Etcd: 7}
	reboot    = rollout.Change{ID: "reboot-1", Kind: rollout.Reboot}
	changes   = []rollout.Change{edition, upgrade, reboot}
)

// scene is a healthy, idle fleet as one of its boards sees it: the voters v1, v2 and v3, of which v3 leads, and the
// standbys s1 and s2. Edits change it.
type scene struct {
	Facts
	metadata   map[string]rollout.Metadata // without their digests
	behind     []string                    // boards that show another journal
	unreported []string                    // boards whose metadata says nothing about rollouts
	waited     time.Duration               // how long the agent has run, with everything as it is
}

type edit func(*scene)

// given returns the facts of a board after the edits.
func given(self string, edits ...edit) Facts {
	s := &bootstrap.State{Settled: t0}
	s.Self = bootstrap.Self{ID: self, Name: self, Etcd: 7}
	s.Row, s.Disk.Watched, s.Cluster.ID, s.Cluster.AsOf = bootstrap.JoinStandby, true, "c", t0
	for _, id := range []string{"s1", "s2", "v1", "v2", "v3"} {
		p := bootstrap.Peer{ID: id, Name: id, Alive: true, Since: t0, Role: "standby", State: bootstrap.JoinStandby,
			Etcd: 7}
		if strings.HasPrefix(id, "v") {
			p.Role, p.State, p.Healthy, p.Cluster, p.Member = "voter", bootstrap.Restart, true, "c", "m"+id
			s.Cluster.Members = append(s.Cluster.Members, bootstrap.Member{ID: p.Member, Name: id, Started: true})
		}
		if id != self {
			s.Peers = append(s.Peers, p)
		} else if p.Member != "" {
			s.Row, s.Disk.State, s.Disk.Member = bootstrap.Restart, bootstrap.DiskMember, p.Member
			s.Etcd = bootstrap.Etcd{Proc: bootstrap.ProcRunning, Quorum: bootstrap.QuorumHeld, Leader: id == "v3",
				LedBy: "mv3"}
		}
	}
	c := scene{State: s, Lock: Lock{AsOf: t0}, Started: t0, Version: "1", Boot: "first", Gate: gate,
		metadata: map[string]rollout.Metadata{}, waited: 10 * time.Second}
	all(edits...)(&c)
	c.Fit.Edition = c.Record.Journal.Desired().Change().ID
	own := MetadataOf(c.Facts, Decision{}, "same")
	for i, p := range s.Peers {
		m := c.metadata[p.ID]
		m.Settings, m.Journal, m.SignedRequests = own.Settings, own.Journal, own.SignedRequests
		if slices.Contains(c.behind, p.ID) {
			m.Journal, m.SignedRequests = "else", ""
		}
		if !slices.Contains(c.unreported, p.ID) {
			s.Peers[i].Rollout = m.String()
		}
	}
	f := c.Facts
	s.Now = t0
	for _, step := range []time.Duration{0, min(c.waited, notice), max(c.waited-notice, 0)} {
		for _, clock := range []*time.Time{&s.Now, &s.Cluster.AsOf, &f.Lock.AsOf} {
			if !clock.IsZero() {
				*clock = clock.Add(step)
			}
		}
		f = f.Fold()
	}
	return f
}

func all(edits ...edit) edit {
	return func(c *scene) {
		for _, e := range edits {
			e(c)
		}
	}
}

func after(d time.Duration) edit     { return func(c *scene) { c.waited = d } }
func journal(j rollout.Journal) edit { return func(c *scene) { c.Record.Journal = j } }
func heldBy(board string) edit       { return func(c *scene) { c.Lock.Holder = rollout.TokenOf(board) } }
func lagging(ids ...string) edit     { return func(c *scene) { c.behind = ids } }
func unreported(ids ...string) edit  { return func(c *scene) { c.unreported = ids } }
func runs(version string) edit       { return func(c *scene) { c.Version = version } }

func holding(c *scene)    { c.Lock.Holder = rollout.TokenOf(c.State.Self.ID) }
func lockUnread(c *scene) { c.Lock = Lock{} }
func noQuorum(c *scene) {
	c.State.Cluster.AsOf, c.State.Etcd.Quorum = time.Time{}, bootstrap.QuorumLost
}
func inLargeFleet(c *scene) { c.State.Want.Boards = bootstrap.LargeFleet + 1 }
func catchingUp(c *scene)   { c.State.Etcd.CatchUp.Stage = bootstrap.StageReceiving }
func undone(c *scene)       { c.Record.Trial.Undone = true }
func applied(c *scene)      { c.Record.Applied.Edition = c.Record.Journal.Desired() }

var full = warns("alarm/space")

func warns(name string) edit {
	return func(c *scene) {
		c.State.Warnings = append(c.State.Warnings, problem.Problem{ID: name, Fault: name + " is broken", Remedy: problem.Note("mend it")})
	}
}

func onPeers(change func(*bootstrap.Peer), ids ...string) edit {
	return func(c *scene) {
		for i, p := range c.State.Peers {
			if slices.Contains(ids, p.ID) {
				change(&c.State.Peers[i])
			}
		}
	}
}

func off(ids ...string) edit { return onPeers(func(p *bootstrap.Peer) { p.Alive = false }, ids...) }

// unseen drops a board that this agent has never met.
func unseen(id string) edit {
	return func(c *scene) {
		c.State.Peers = slices.DeleteFunc(c.State.Peers, func(p bootstrap.Peer) bool { return p.ID == id })
	}
}

func members(n int) edit {
	return func(c *scene) { c.State.Cluster.Members = c.State.Cluster.Members[:n] }
}

func shows(step rollout.Step, kind rollout.Kind, ids ...string) edit {
	return func(c *scene) {
		for _, id := range ids {
			c.metadata[id] = rollout.Metadata{Step: step, Kind: kind}
		}
	}
}

func claims(id string) edit {
	return func(c *scene) {
		c.metadata[id] = rollout.Metadata{Step: rollout.StepChanging, Kind: rollout.Settings, Claimed: true}
	}
}

// wants gives the board a change to make.
func wants(change rollout.Change) edit {
	if change.Kind == rollout.Settings {
		return journal(requested)
	}
	return asks(change, rollout.StageWait)
}

func asks(change rollout.Change, stage rollout.Stage) edit {
	return func(c *scene) {
		c.Request = rollout.Request{Change: change, Attempt: "first", Stage: stage, Why: "root's reason"}
	}
}

func asksAgain(change rollout.Change) edit {
	return func(c *scene) {
		c.Request = rollout.Request{Change: change, Attempt: "second", Stage: rollout.StageWait}
	}
}

// in puts the board into a phase of a trial, without saying who holds the lock.
func in(phase rollout.Phase, change rollout.Change) edit {
	return func(c *scene) {
		c.Record.Trial = rollout.Trial{Phase: phase, Change: change, Attempt: "first", Gate: gate, Boot: "first"}
		if change.Kind == rollout.Settings {
			c.Record.Journal, c.Record.Trial.Attempt, c.Record.Trial.Overlay.Edition = requested, "", requested.Newest()
		}
	}
}

// holds is in with the lock.
func holds(phase rollout.Phase, change rollout.Change) edit { return all(in(phase, change), holding) }

func failed(change rollout.Change, board string) edit {
	return func(c *scene) {
		c.Record.Journal = c.Record.Journal.WithFailure(rollout.Failure{Change: change, Board: board})
	}
}

// summary describes a decision in the words of the tables: the phase and result that it stores, its effect, or its
// step.
func summary(d Decision) string {
	switch {
	case d.Store != nil:
		return strings.TrimSpace("store " + string(d.Store.Trial.Phase) + " " + string(d.Store.Trial.Result))
	case d.Do != Nothing:
		return string(d.Do)
	}
	return string(d.Step)
}
