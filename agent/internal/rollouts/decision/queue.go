package decision

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

const (
	// notice is how long a board waits to hear of other boards with a change: one command may reach all at once.
	notice = 3 * time.Second
	// queuePatience is how long the lock may stay free for a board that is ahead. The order is only a preference.
	queuePatience = 2 * time.Minute
)

func waiting(why string) Decision { return Decision{Step: rollout.StepWaiting, Why: why} }

// obstacle returns what keeps a change from beginning on this board, apart from the queue and the lock. Why is "" if
// nothing does.
func (f Facts) obstacle(c rollout.Change) Decision {
	d := f.obstacleAfterPass(c)
	if d.Why == "" && f.needsBothVoters() {
		return Decision{Step: rollout.StepWaiting, Why: "this board cannot restart safely: " + whyTwoVoters,
			Hint: problem.AwaitsThirdVoter.Remedy()}
	}
	if d.Why == "" && !f.checksKnown() {
		return waiting("testing the URLs in rollout.checks before the change")
	}
	return d
}

// obstacleAfterPass is like obstacle, for a board that has passed its health check and now completes the settings
// revision or hosts a batch. Such a board no longer gets Answers (see ChecksDue), so it must not wait for one.
func (f Facts) obstacleAfterPass(c rollout.Change) Decision {
	s := f.State
	switch sick := f.whyUnhealthy(); {
	case !bootstrap.QuorumAnswers(*s) && s.Want.Boards > bootstrap.LargeFleet && s.Now.Sub(s.Cluster.AsOf) < queuePatience:
		// Otherwise all boards would leave the queue and rejoin it at once, and that much gossip prolongs the outage.
		return waiting("this board cannot reach a quorum of the cluster")
	case !bootstrap.QuorumAnswers(*s):
		return Decision{Step: rollout.StepSkipped, Why: "this board cannot reach a quorum of the cluster",
			Hint: problem.StatusSaysWhy.Remedy()}
	case sick != "" && c.Kind != rollout.Reboot && (s.Row != bootstrap.EtcdVersion || c.Etcd <= s.Self.Etcd):
		// The change would be blamed for it. A board whose etcd is too old for the cluster needs the newer one.
		return Decision{Step: rollout.StepSkipped, Why: "this board is not healthy: " + sick,
			Hint: problem.StatusSaysWhy.Remedy()}
	case s.Backlog:
		return waiting("this board has not received the state of all other boards yet")
	case f.rotates():
		return waiting(whyRotates)
	}
	if c.Kind == rollout.Package && c.To != f.Version {
		if p := f.lostOnProbation(rollout.VersionTag(c.To)); p != nil {
			return waiting(f.lostText(p))
		}
	}
	if why := f.whyIndispensable(); why != "" {
		return Decision{Step: rollout.StepWaiting, Why: "this board cannot restart safely: " + why,
			Hint: problem.AwaitsHealthyVoters.Remedy()}
	}
	if why := bootstrap.PathRefusal(*s, s.Disk.Member); why != "" {
		return Decision{Step: rollout.StepWaiting, Why: "this board cannot restart safely: " + why,
			Hint: problem.BetweenOtherVoters.Remedy()}
	}
	if names := f.disagreeing(); len(names) > 0 {
		return waiting("this board is still synchronizing its rollout history with " + strings.Join(names, ", "))
	}
	if f.preventsRollback(c) && !f.confirmed(c) {
		return Decision{Step: rollout.StepConfirm,
			Why: fmt.Sprintf("this board is the last member without etcd 3.%d. Once it is upgraded, or replaced by "+
				"an upgraded board, etcd converts its data and the upgrade cannot be rolled back on any board", c.Etcd),
			Hint: problem.ConfirmUpgrade.Remedy()}
	}
	if f.full() && c.Kind != rollout.Settings {
		return Decision{Step: rollout.StepWaiting, Why: whyFull, Hint: problem.AwaitsRoom.Remedy()}
	}
	return Decision{}
}

const (
	whyRotates = "the fleet's secret is being rotated"
	whyFull    = "etcd cannot grant the rollout lock while its database is full"
)

// rotates reports whether a rotation may restart members. Once all boards use the new secret, it rests until the owner
// finishes it, which may take weeks.
func (f Facts) rotates() bool {
	s := f.State
	e := s.Secret.Epoch
	rests := e.Phase == bootstrap.PhaseSpeaks && !e.Finish && s.Secret.Only == nil && s.OffTrust.IsZero() &&
		!slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
			return p.Alive && (p.Epoch.Phase != e.Phase || p.Unsettled)
		})
	return bootstrap.Rotates(*s) && !rests
}

// whyIndispensable returns why the cluster cannot do without this board for a while, or "". A standby waits too,
// because it may have to replace a voter.
func (f Facts) whyIndispensable() string {
	s := f.State
	var reasons []string
	for _, m := range s.Cluster.Members {
		name := bootstrap.NameOf(*s, m)
		p := f.boardOf(m)
		other := bootstrap.OtherMember{Name: name, Learner: m.Learner, Healthy: m.ID == s.Disk.Member || p != nil &&
			p.Healthy}
		switch why := other.SpareRefusal(); {
		case why == "":
		case m.Learner:
			reasons = append(reasons, why)
		case p == nil:
			reasons = append(reasons, "the voter "+name+f.withoutAgent(m))
		default:
			reasons = append(reasons, "the voter "+why)
		}
	}
	return strings.Join(reasons, ", ")
}

const whyTwoVoters = "there are only two voters, and a quorum needs both"

// needsBothVoters reports whether this board is one of two voters, whose restart would stop the writes. A full database
// has stopped them already, so it may get a higher quota. The first voter's restart can clear the alarm, and the second
// must follow all the same, because its own quota is still full. Callers have ruled out a learner by unspared.
func (f Facts) needsBothVoters() bool {
	if len(f.State.Cluster.Members) != 2 || bootstrap.Role(*f.State) != "voter" {
		return false
	}
	otherHasRaised := slices.ContainsFunc(f.peers(), func(p peer) bool {
		return p.Alive && p.Role == "voter" && p.Step == rollout.StepNone && p.Journal == f.Record.Journal.Tag() &&
			p.Settings != f.Settings
	})
	return !(f.Fit.Raises && (f.full() || otherHasRaised))
}

// withoutAgent says why no living board shows a voter. After an eject, its etcd may well be running.
func (f Facts) withoutAgent(m bootstrap.Member) string {
	switch i := slices.IndexFunc(f.State.Peers, func(p bootstrap.Peer) bool { return p.Member == m.ID }); {
	case i < 0:
		return " is offline or its agent is not running"
	case f.State.Peers[i].Left:
		return " has left the fleet but is still an etcd member"
	}
	return " is offline"
}

// boardOf returns the living board of another member, or nil.
func (f Facts) boardOf(m bootstrap.Member) *bootstrap.Peer {
	for i, p := range f.State.Peers {
		if p.Alive && p.Member == m.ID && p.Cluster == f.State.Cluster.ID {
			return &f.State.Peers[i]
		}
	}
	return nil
}

// disagreeing names the living members' boards whose journal differs from this board's.
func (f Facts) disagreeing() (names []string) {
	own := f.Record.Journal.Tag()
	for _, m := range f.State.Cluster.Members {
		if p := f.boardOf(m); p != nil && p.Rollout != "" && rollout.ParseMetadata(p.Rollout).Journal != own {
			names = append(names, f.name(p.ID))
		}
	}
	return names
}

// Agreed reports whether this board's journal is safe with the members: none that lives lacks it, and those that have
// it are a majority. A member that is down blocks every change until it is back or replaced. A standby in the queue
// must have the journal too: it may find the lock free before the members' new gossip metadata reaches it.
func (f Facts) Agreed() bool {
	s, own := f.State, f.Record.Journal.Tag()
	if slices.ContainsFunc(f.peers(), func(p peer) bool { return p.Alive && p.Step.Queued() && p.Journal != own }) {
		return false
	}
	told := 0
	for _, m := range s.Cluster.Members {
		if m.ID == s.Disk.Member || f.boardOf(m) != nil {
			told++
		}
	}
	return bootstrap.QuorumAnswers(*s) && len(f.disagreeing()) == 0 && told > len(s.Cluster.Members)/2
}

// preventsRollback reports whether a package makes this member the last to get a new minor version of etcd.
func (f Facts) preventsRollback(c rollout.Change) bool {
	s := f.State
	if c.Kind != rollout.Package || c.Etcd <= s.Self.Etcd || bootstrap.Role(*s) != "voter" {
		return false
	}
	return !slices.ContainsFunc(s.Cluster.Members, func(m bootstrap.Member) bool {
		p := f.boardOf(m)
		return p != nil && p.Etcd != 0 && p.Etcd < c.Etcd
	})
}

func (f Facts) confirmed(c rollout.Change) bool {
	return f.Record.Journal.Confirmed.Etcd >= c.Etcd && f.Record.Journal.Confirmed.Revision > 0
}

// full reports whether etcd refuses leases for lack of space.
func (f Facts) full() bool { return f.State.Warns("alarm/space") }

// busy returns another board that shows a trial, or nil. A board that is gone counts only if it has no lock to speak
// for it, and only until the owner resumes, which changes the journal.
func (f Facts) busy() *peer {
	own := f.Record.Journal.Tag()
	for _, p := range f.peers() {
		if p.Step.Holds() && (p.Alive || p.Claimed && p.Journal == own) {
			return &p
		}
	}
	return nil
}

// queue returns whom this board waits for. Why is "" if it is next.
func (f Facts) queue() Decision {
	if p := f.busy(); p != nil {
		return waiting(f.name(p.ID) + " is ahead in the queue")
	}
	if !f.lasts(f.Timers.Due, notice) && !f.queueIsComplete() {
		return waiting("checking whether other boards are ahead in the queue")
	}
	if first := f.ahead(); first != "" && !f.lasts(f.Timers.Idle, queuePatience) {
		return waiting(f.name(first) + " is ahead in the queue")
	}
	return Decision{}
}

// queueIsComplete reports whether gossip already shows every board that will queue for this board's change. That is
// known only for settings, which follow from the journal. A claim on a full database has no lock behind it, so it gets
// no such shortcut.
func (f Facts) queueIsComplete() bool {
	change, _ := f.nextChange()
	own := f.Record.Journal.Tag()
	return change.Kind == rollout.Settings && !f.full() &&
		!slices.ContainsFunc(f.peers(), func(p peer) bool { return p.Alive && p.Journal != own })
}

// ahead returns the ID of the first board in the queue, or "" if that is this board. One standby goes first, where a
// failure costs least. The followers and the leader come next, and the other standbys last, so that the spares stay as
// they were until etcd has passed.
func (f Facts) ahead() string {
	s := f.State
	type place struct {
		standby, leader bool
		id              string
	}
	own := place{bootstrap.Role(*s) == "standby", s.Etcd.Leader, s.Self.ID}
	places, tried := []place{own}, false
	for _, p := range f.peers() {
		switch {
		case !p.Alive, f.full() && p.Step.Queued() && p.Kind != rollout.Settings:
		case p.Step.Queued():
			places = append(places, place{p.Role == "standby", p.Member != "" && p.Member == s.Etcd.LedBy, p.ID})
		case p.Step == rollout.StepNone && p.Role == "standby":
			tried = true
		}
	}
	rank := func(p place) int {
		switch {
		case p.standby && !tried:
			return 0
		case p.standby:
			return 3
		case p.leader:
			return 2
		}
		return 1
	}
	first := slices.MinFunc(places, func(a, b place) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.id, b.id))
	})
	if first == own {
		return ""
	}
	return first.id
}
