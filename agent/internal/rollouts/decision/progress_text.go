package decision

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"muster/bootstrap"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// runningText names the action, the board and the count, or what the rollout waits for. It never begins with a board's
// name, so that a command can capitalize it.
func (f Facts) runningText(kind rollout.Kind, boards []board, d Decision) (text string, hint problem.Remedy) {
	a, n := f.activity(kind, d), f.tally(kind, boards)
	if len(n.guests) > 1 && f.Lock.Holder != 0 {
		return a.on("a batch of standbys") + a.count(n, len(n.guests), " done"), hint
	}
	if name, step := f.working(n); name != "" {
		if step == rollout.StepBack && !a.back {
			return "rolling back " + name + " from " + cmp.Or(a.target, "the new version"), hint
		}
		if text = a.on(name) + a.count(n, 0, ""); step == rollout.StepChecking {
			text += ": running the health check"
		}
		return text, hint
	}
	why, hint := f.delay(kind, n.left, d)
	if why == "" {
		return a.String() + " has finished on all online boards", hint
	}
	if hint.Cause != "" {
		why += "; " + hint.String()
	}
	return a.String() + " is waiting" + a.count(n, 0, " done") + ": " + why, hint
}

// activity is what a rollout does to the boards.
type activity struct {
	kind   rollout.Kind
	target string // the version or the settings; "": not known
	back   bool   // a rollback: from that version, or to those settings
	down   bool   // the version is older than the one that it replaces
	all    bool   // it concerns all boards, so one with nothing to do is done
}

func (f Facts) activity(kind rollout.Kind, d Decision) activity {
	a, j := activity{kind: kind}, f.Record.Journal
	switch kind {
	case rollout.Settings:
		a.target, a.back = j.Desired().Change().String(), j.Newest().State == rollout.Failed
		a.all = !a.back
	case rollout.Reboot:
		a.all = f.rebootsAll()
	case rollout.Package:
		tags := f.upgradesUnderWay(d)
		a.target = f.versionOf(tags)
		a.all = a.target != "" && a.target == j.SignedRequest(kind).Version
		a.down = f.downgradesTo(a.target)
		for _, x := range f.failures() {
			if x.Kind == kind && len(tags) == 0 {
				a.target, a.back = x.To, true
			}
		}
	}
	return a
}

// downgradesTo reports whether the boards come from a newer version. An upgrade leaves newer boards alone, so any board
// with an older version shows that it is one.
func (f Facts) downgradesTo(target string) (down bool) {
	if f.CompareVersions == nil {
		return false
	}
	versions := []string{f.Version}
	for _, c := range []rollout.Change{f.Record.Trial.Change, f.Record.Last.Change} {
		if c.Kind == rollout.Package && c.To == target {
			versions = append(versions, c.From)
		}
	}
	for _, p := range f.peers() {
		if p.Alive && !p.runs(target) {
			versions = append(versions, p.Version)
		}
	}
	for _, version := range versions {
		switch order, err := f.CompareVersions(version, target); {
		case err != nil: // the version is not known
		case order < 0:
			return false
		case order > 0:
			down = true
		}
	}
	return down
}

// versionOf returns the version behind the only tag, or "" if this board cannot tell.
func (f Facts) versionOf(tags []string) string {
	known := []string{f.Record.Journal.SignedRequest(rollout.Package).Version, f.packageAtHand(), f.Version}
	for _, p := range f.State.Peers {
		known = append(known, p.Version)
	}
	for _, version := range known {
		if len(tags) == 1 && rollout.VersionTag(version) == tags[0] {
			return version
		}
	}
	return ""
}

// rebootsAll reports whether the present reboots belong to a signed reboot of all boards. The gossip metadata does not
// show that, so a board that has had its own reboot assumes it for as long as the others can need.
func (f Facts) rebootsAll() bool {
	id := f.Record.Journal.SignedRequest(rollout.Reboot).ID
	if own := cmp.Or(f.Record.Trial.Change.ID, f.waitsFor().ID, f.Pending.Change.ID); own != "" {
		return own == id
	}
	each := f.Gate.Timeout + f.Gate.Of(rollout.Reboot).HealthyFor
	return id != "" && f.Record.Last.Change.ID == id && !f.lasts(f.Started, each*time.Duration(len(f.State.Peers)+1))
}

// on says what is being done to a board.
func (a activity) on(board string) string {
	switch {
	case a.kind == rollout.Settings && a.back:
		return "rolling back " + board + " to " + a.target
	case a.kind == rollout.Settings:
		return "applying " + a.target + " to " + board
	case a.back:
		return "rolling back " + board + " from " + a.target
	case a.down:
		return "downgrading " + board + " to " + a.target
	case a.kind == rollout.Package:
		return "upgrading " + board + " to " + cmp.Or(a.target, "a new version")
	case a.kind == rollout.Reboot:
		return "rebooting " + board
	}
	return "applying a change to " + board
}

// String names the whole rollout.
func (a activity) String() string {
	switch {
	case a.kind == rollout.Settings && a.back:
		return "the rollback to " + a.target
	case a.kind == rollout.Settings:
		return "the rollout of " + a.target
	case a.back:
		return "the rollback from " + a.target
	case a.down:
		return "the downgrade to " + a.target
	case a.kind == rollout.Package:
		return "the upgrade to " + cmp.Or(a.target, "a new version")
	}
	return "the reboot"
}

// count says how many boards have begun, less those that are unfinished. A rollback and the boards' own commands concern
// only some boards, and nothing records how many, so they count the queue instead.
func (a activity) count(n tally, unfinished int, suffix string) string {
	switch {
	case a.all:
		return fmt.Sprintf(" (%d/%d%s)", n.total-n.left-unfinished, n.total, suffix)
	case n.left > 0:
		return " (" + plain.Count(n.left, "board") + " in the queue)"
	}
	return ""
}

// tally sorts the boards of a rollout. One that is off counts only while it restarts for its change.
type tally struct {
	total, left int
	holder      board
	guests      []board // the others that are in their change
}

func (f Facts) tally(kind rollout.Kind, boards []board) (n tally) {
	holder, restarting := f.holder(), f.lostGuests()
	if p := f.mayHaveBegun(); p != nil && f.Lock.Holder == 0 {
		restarting = []string{p.ID}
	} else if f.Lock.Holder == 0 {
		restarting = nil
	} else if holder == "" {
		n.total++
	}
	for _, b := range boards {
		switch {
		case holder != "" && b.id == holder:
			n.holder = b
		case b.step.Holds() || slices.Contains(restarting, b.id):
			n.guests = append(n.guests, b)
		case f.stillToGo(b, kind):
			n.left++
		case b.Step != "done":
			continue
		}
		n.total++
	}
	return n
}

// working returns the board that is in its change, or "". A holder that has passed may still show its check, because it
// hosts the other board or its gossip metadata lags.
func (f Facts) working(n tally) (name string, step rollout.Step) {
	step = n.holder.step
	i := slices.IndexFunc(n.guests, func(b board) bool { return b.step.Holds() })
	switch {
	case i >= 0 && (!step.Holds() && n.holder.Step != "off" || step == rollout.StepChecking):
		return n.guests[i].Name, n.guests[i].step
	case f.Lock.Holder != 0:
		return f.holderName(), step
	case f.mayHaveBegun() != nil:
		return f.name(f.mayHaveBegun().ID), rollout.StepChanging
	}
	return "", rollout.StepNone
}

// delay says why no board is in its change; "" if all have passed.
func (f Facts) delay(kind rollout.Kind, left int, d Decision) (why string, hint problem.Remedy) {
	switch quorum := bootstrap.QuorumAnswers(*f.State); {
	case quorum && f.whyIndispensable() != "":
		if f.lasts(f.Timers.Still, adviseAfter) {
			hint = problem.AwaitsHealthyVoters.Remedy()
		}
		return f.whyIndispensable(), hint
	case quorum && f.needsBothVoters() && left > 0 && (!f.full() || d.Step.Queued()):
		return whyTwoVoters, problem.AwaitsThirdVoter.Remedy()
	case f.awaitsPaths(d) != "":
		return f.awaitsPaths(d), hint
	case f.holdsUpUpgrade(d) != nil:
		return f.lostText(f.holdsUpUpgrade(d)), hint
	case f.rotates():
		return whyRotates, hint
	case d.Step == rollout.StepSkipped && d.Why != "":
		return d.Why, d.Hint
	case left == 0:
		return "", hint
	case f.full() && kind != rollout.Settings:
		return whyFull, problem.AwaitsRoom.Remedy()
	case kind == rollout.Package:
		return "the next board starts once it has received and verified the package", hint
	}
	return "the next board is about to start", hint
}
