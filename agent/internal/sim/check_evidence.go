package sim

import (
	"fmt"
	"slices"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// quorumAnswer is a member list that a quorum really gave to an agent.
type quorumAnswer struct {
	at      time.Duration
	cluster string
	list    list
}

// lasts is how old the word of a quorum may be when something rests on it.
const lasts = 15 * time.Second

// noteQuorumAnswer records a member list that a quorum gave to this agent.
func (a *agent) noteQuorumAnswer(cluster string, l list) {
	a.given = slices.DeleteFunc(a.given, func(o quorumAnswer) bool { return o.cluster == cluster })
	a.given = append(a.given, quorumAnswer{a.w.now, cluster, l})
}

// said is what the quorum of a cluster said to an agent since a time, and lately.
func (a *agent) said(cluster string, since time.Duration) *quorumAnswer {
	for i, o := range a.given {
		if o.cluster == cluster && o.at >= since && a.w.now-o.at <= lasts {
			return &a.given[i]
		}
	}
	return nil
}

// checkArchiving checks a move to the archive against rule 3: no data is given up unless a live
// quorum, read linearizably, has said that it is of no use. Where others than
// this board must hold the data, that was after this board's etcd had ended.
func (w *World) checkArchiving(a *agent, act bootstrap.Action) {
	b, d := a.b, a.b.disk
	x := d.dir
	if x == nil || !x.logged {
		x = nil
	}
	leaves := a.request.Request == bootstrap.RequestLeave || d.Intent.Do == bootstrap.IntentLeave
	if d.Intent.Do == bootstrap.IntentArchive || x == nil && (!d.Born || leaves) {
		return
	}
	if d.Intent.Do == bootstrap.IntentRecover && act.Remake {
		return
	}
	if a.request.Request == bootstrap.RequestYield {
		w.take(b)
		w.yielded[x] = true
		return
	}
	if x != nil && d.Intent.Do == bootstrap.IntentYield && d.Intent.Cluster == x.cluster {
		if n := len(w.fabric.pastOf(x.cluster).acked); n > 0 {
			w.broke(fmt.Sprintf("rule 3: %s gives cluster %s up, which acknowledged %d writes", b.name(), x.cluster, n))
		}
		return
	}
	if why := w.unproven(a, x); why != "" {
		w.broke(fmt.Sprintf("rule 3: %s gives up its data (%s): %s", b.name(), act.Row, why))
	}
}

// unproven says what is lacking for data to be of no use, or "". Without data it
// is about a member of this board whose data is gone.
func (w *World) unproven(a *agent, x *dir) string {
	b, fleets := a.b, a.fleets
	if fleets == "" && x != nil {
		fleets = x.cluster
	}
	switch own := x != nil && b.owns(x); {
	case x != nil && x.cluster != fleets:
		if a.said(fleets, 0) == nil {
			return "it belongs to another cluster, and no quorum of the fleet's has answered"
		}
		if x.cluster == w.main && !w.scenario.TwoClusters {
			return "it is of the very cluster that users write to"
		}
	case x != nil && own && (w.aged(x) || w.strayed(x) || w.inTwoBoards(b, x)):
		if a.unlisted(x) {
			return ""
		}
		if a.said(fleets, b.ended) == nil {
			return "its disk is older than its member, and no quorum has answered since its etcd ended"
		}
	case x == nil || !own || x.damage != "" || x.rotten || a.fault == bootstrap.FaultDamaged:
		if own && a.unlisted(x) {
			return ""
		}
		if a.said(fleets, b.ended) == nil {
			return fmt.Sprintf("no quorum has answered since its etcd ended, %v ago", w.now-b.ended)
		}
	case w.deserted(x.cluster) && slices.ContainsFunc(a.given, func(o quorumAnswer) bool {
		return o.cluster != x.cluster &&
			w.now-o.at <= lasts
	}):
		// It can never have a quorum again, and the fleet has another cluster.
	case !a.unlisted(x):
		return fmt.Sprintf("it is intact, and no quorum has said that member %s is not listed any more", x.member)
	}
	return ""
}

// deserted reports whether so much of a cluster's data is gone that it can have no quorum again.
func (w *World) deserted(cluster string) bool {
	return w.intactIn(cluster, nil) <= w.truth(cluster).voters()/2
}

// unlisted reports whether a quorum has told that a member was removed, and that this
// is so: then it never comes back.
func (a *agent) unlisted(x *dir) bool {
	o := a.said(x.cluster, 0)
	if o == nil {
		return false
	}
	_, listed := o.list.find(x.member)
	return !listed && slices.Contains(a.w.truth(x.cluster).removed, x.member)
}

// checkKnown holds a decision against rule 2: what could not be seen is not
// taken for something else. Etcd may be ended, and what was begun is finished.
func (w *World) checkKnown(a *agent, act bootstrap.Action) {
	b := a.b
	switch act.Do {
	case bootstrap.Wait, bootstrap.Hold, bootstrap.Stop, bootstrap.RestartAgent:
		return
	}
	finishes := b.disk.Intent.Do == bootstrap.IntentArchive && act.Do == bootstrap.ArchiveData
	switch x := b.disk.dir; {
	case a.blind:
		w.broke(fmt.Sprintf("rule 2: %s does %q (%s) with a disk that it could not read", b.name(), act.Do, act.Row))
	case act.Do == bootstrap.Advance:
		// It changes how the board speaks, whoever that is.
	case act.Do == bootstrap.Claim:
		// The owner has said whose the disk is, which is the remedy for a board that cannot tell.
	case a.unsure && !finishes:
		w.broke(fmt.Sprintf("rule 2: %s does %q (%s) and cannot tell whether it is itself", b.name(), act.Do, act.Row))
	case act.Do == bootstrap.Start && x != nil && x.logged && x.unowned:
		w.broke(fmt.Sprintf("rule 2: %s starts data of which nobody knows whose it is", b.name()))
	}
}

// checkPromise holds what a board promises to others against rules 2 and 5: a
// board that cannot tell what it is, or that holds a member, promises nothing.
func (w *World) checkPromise(a *agent, next founding.Record) {
	d := a.b.disk
	if next.Promised == d.founding.Promised {
		return
	}
	if a.blind || a.unsure || !d.dir.empty() || d.Born || a.b.never {
		w.broke(fmt.Sprintf("rule 2: %s promises, and must not", a.b.name()))
	}
}

// silence is how long a board may wait for something that it does not name.
const silence = 30 * time.Second

// checkSays holds a decision against rule 7: a board says what it does, since
// when, and, if it is not in its place, what it waits for or what would help.
func (w *World) checkSays(a *agent, act bootstrap.Action) {
	switch {
	case act.Why == "" || act.Row == "":
		w.broke(fmt.Sprintf("rule 7: %s does %q and does not say why", a.b.name(), act.Do))
	case a.state.Since.IsZero() || a.state.Since.After(w.time()):
		w.broke(fmt.Sprintf("rule 7: %s does not know since when it is in row %s", a.b.name(), act.Row))
	case act.Do == bootstrap.Hold && act.Hint.String() == "":
		w.broke(fmt.Sprintf("rule 7: %s holds (%s) and does not say what would help", a.b.name(), act.Row))
	case act.Do != bootstrap.Wait || len(act.WaitsFor) > 0 || act.Hint.String() != "" || a.healthy() ||
		act.Row == bootstrap.JoinStandby || a.state.Etcd.Learner && a.state.Etcd.Quorum == bootstrap.QuorumHeld:
		a.mute = -1
	case a.mute < 0 || a.state.Since.Equal(w.time()):
		a.mute = w.now
	case w.now-a.mute > silence:
		w.broke(fmt.Sprintf("rule 7: %s has waited for %v (%s) without a word on what for: %s", a.b.name(),
			w.now-a.mute, act.Row, act.Why))
	}
}
