package upgrade

import (
	"errors"
	"strings"
	"testing"
	"time"

	"muster/cmd/agent/internal/rollouts/trial"
	"muster/internal/rollout"
)

var (
	silence   rollout.Reply
	errFailed = errors.New("it failed")
)

func oldAgent(p rollout.Phase) rollout.Reply { return rollout.Reply{Phase: p, Version: "1", Run: "a"} }
func newAgent(p rollout.Phase) rollout.Reply {
	return rollout.Reply{Phase: p, Version: "2", Run: "b", Why: "the agent's reason"}
}

func serving(r rollout.Reply) rollout.Reply { r.Serves = true; return r }
func rerun(r rollout.Reply) rollout.Reply   { r.Run = "c"; return r }
func ended(r rollout.Reply, result rollout.Result) rollout.Reply {
	r.Result = result
	return r
}

// The gate and the margin add up to 100 s.
func noteAt(s Step) Note {
	return Note{Attempt: trial.Attempt{ID: "x",
		Change: rollout.Change{Kind: rollout.Package, From: "1", To: "2", Etcd: 7}},
		Gate: rollout.Gate{HealthyFor: 20 * time.Second, Timeout: time.Minute}, OldEtcd: 7, Step: s}
}

func changed(n Note, change func(*Note)) Note { change(&n); return n }

// round is a reply at a second, the action that must follow, how that ends, and the step afterwards.
type round struct {
	second int
	reply  rollout.Reply
	do     action
	err    error
	step   Step
}

func TestGuard(t *testing.T) {
	rehearsing := changed(noteAt(Checking), func(n *Note) { n.Rehearse = true })
	late := changed(noteAt(GoingBack), func(n *Note) { n.Unreported = true })
	newEtcd := changed(noteAt(GoingBack), func(n *Note) { n.OldEtcd = 6 })
	for name, c := range map[string]struct {
		found  Note
		rounds []round
		ended  bool
		why    string
	}{
		"a good package": {noteAt(Ready), []round{
			{0, oldAgent(rollout.Granted), wait, nil, Ready},
			{1, oldAgent(rollout.Changing), lockDpkg, nil, Installing},
			{1, silence, installNew, nil, Checking},
			{2, silence, wait, nil, Checking},
			{3, newAgent(rollout.Checking), wait, nil, Checking},
			{23, newAgent(rollout.Passed), wait, nil, Passed},
			{24, newAgent(rollout.Releasing), wait, nil, Passed},
			{25, ended(newAgent(""), rollout.ResultPassed), wait, nil, Passed}}, true, ""},
		"apt keeps its lock": {noteAt(Ready), []round{
			{599, oldAgent(rollout.Changing), lockDpkg, errDpkgBusy, Ready},
			{600, oldAgent(rollout.Changing), wait, nil, Withdrawn},
			{601, ended(oldAgent(""), rollout.ResultWithdrawn), wait, nil, Withdrawn}}, true, "apt or dpkg"},
		"dpkg is out of order": {noteAt(Ready), []round{
			{0, oldAgent(rollout.Changing), lockDpkg, errFailed, Withdrawn},
			{9999, silence, wait, nil, Withdrawn}}, false, "it failed"},
		"the lock was lost during a power cut": {noteAt(Ready), []round{
			{0, silence, wait, nil, Ready},
			{1, ended(oldAgent(""), rollout.ResultWithdrawn), wait, nil, Withdrawn}}, false, "no longer holds"},
		"dpkg fails both ways": {noteAt(Ready), []round{
			{0, oldAgent(rollout.Changing), lockDpkg, nil, Installing},
			{0, oldAgent(rollout.Changing), installNew, errFailed, GoingBack},
			{1, oldAgent(rollout.Back), installOld, errDpkgBusy, GoingBack},
			{2, oldAgent(rollout.Back), installOld, errFailed, GoingBack},
			{31, oldAgent(rollout.Back), wait, nil, GoingBack},
			{32, oldAgent(rollout.Back), installOld, nil, WentBack},
			{33, oldAgent(rollout.Back), wait, nil, WentBack}}, true, "it failed"},
		"a power cut during dpkg": {noteAt(Installing), []round{
			{0, newAgent(rollout.Passed), wait, nil, GoingBack},
			{1, newAgent(rollout.Back), installOld, nil, WentBack}}, false, "interrupted"},
		"the same, before the agent has started": {noteAt(Installing), []round{
			{0, silence, report, nil, GoingBack},
			{1, silence, installOld, nil, WentBack}}, false, "interrupted"},
		"the second start": {changed(noteAt(Checking), func(n *Note) { n.Starts = 1 }), []round{
			{0, silence, wait, nil, Checking}}, false, ""},
		"the third start": {changed(noteAt(Checking), func(n *Note) { n.Starts = 2 }), []round{
			{0, silence, installOld, nil, WentBack}}, false, "started 3 times"},
		"the clock stands while the old agent waits": {noteAt(Checking), []round{
			{0, oldAgent(rollout.Changing), wait, nil, Checking},
			{10, oldAgent(rollout.Changing), askRestart, nil, Checking},
			{5000, oldAgent(rollout.Changing), wait, nil, Checking},
			{5079, silence, wait, nil, Checking},
			{5080, silence, wait, nil, GoingBack}}, false, "did not answer within 1m20s"},
		"an agent that has answered gets the whole gate": {noteAt(Checking), []round{
			{50, newAgent(rollout.Checking), wait, nil, Checking},
			{99, silence, wait, nil, Checking},
			{100, silence, wait, nil, GoingBack}}, false, "did not answer within 1m40s"},
		"the package holds the old program": {noteAt(Checking), []round{
			{0, oldAgent(rollout.Changing), wait, nil, Checking},
			{1, rerun(oldAgent(rollout.Changing)), wait, nil, GoingBack}}, false, "runs version 1"},
		"the new agent has forgotten the trial": {noteAt(Checking), []round{
			{99, newAgent(""), wait, nil, Checking},
			{100, newAgent(""), wait, nil, GoingBack}}, false, "not healthy within"},
		"a voter that serves is not forced": {noteAt(Checking), []round{
			{0, serving(newAgent(rollout.Back)), wait, nil, GoingBack},
			{0, serving(newAgent(rollout.Back)), installOld, nil, WentBack},
			{10, serving(newAgent(rollout.Back)), askRestart, nil, WentBack},
			{500, serving(newAgent(rollout.Back)), wait, nil, WentBack},
			{509, newAgent(rollout.Back), wait, nil, WentBack},
			{510, newAgent(rollout.Back), forceRestart, nil, WentBack},
			{600, silence, wait, nil, WentBack},
			{601, oldAgent(rollout.Changing), wait, nil, WentBack}}, false, "the agent's reason"},
		"cancelled while apt was at work": {noteAt(Ready), []round{
			{0, rollout.Reply{Phase: rollout.Changing, Run: "a", Stopped: "cancelled"}, wait, nil, Withdrawn}},
			false, "cancelled"},
		"a late failure with a dead agent": {late, []round{
			{0, silence, report, errFailed, GoingBack},
			{1, silence, installOld, nil, WentBack},
			{2, oldAgent(""), wait, nil, WentBack}}, true, ""},
		"a late failure with a living agent": {late, []round{
			{0, serving(newAgent("")), wait, nil, GoingBack},
			{1, serving(newAgent("")), installOld, nil, WentBack}}, false, ""},
		"the old agent never answers": {noteAt(WentBack), []round{
			{10, silence, forceRestart, nil, WentBack},
			{600, silence, wait, nil, WentBack}}, true, ""},
		"the owner installs the new version again": {noteAt(WentBack), []round{
			{0, serving(newAgent("")), wait, nil, WentBack},
			{5, rerun(serving(newAgent(""))), wait, nil, WentBack}}, true, ""},
		"the rehearsal works": {rehearsing, []round{{0, newAgent(rollout.Passed), rehearse, nil, Passed}}, false, ""},
		"the rehearsal fails": {rehearsing, []round{
			{0, newAgent(rollout.Passed), rehearse, errFailed, GoingBack}}, false, "cannot restore a snapshot"},
		"silence after the verdict": {noteAt(Passed), []round{{9999, silence, wait, nil, Passed}}, false, ""},
		"a new etcd that has not converted": {newEtcd, []round{
			{0, silence, inspect, nil, GoingBack},
			{1, silence, installOld, nil, WentBack}}, false, ""},
		"a new etcd that has converted": {newEtcd, []round{
			{0, serving(newAgent(rollout.Back)), inspect, errConverted, Halted},
			{1, silence, forceRestart, nil, Halted},
			{2, silence, wait, nil, Halted},
			{3, newAgent(rollout.Stuck), wait, nil, Halted}}, true, "converted"},
	} {
		t.Run(name, func(t *testing.T) {
			begin := time.Unix(1000, 0)
			g := start(c.found, begin)
			for i, round := range c.rounds {
				if g.Ended {
					t.Fatalf("the guard has ended before round %d", i)
				}
				now, do := begin.Add(time.Duration(round.second)*time.Second), wait
				if g, do = g.next(now, round.reply); do != wait {
					g = g.after(do, now, round.err)
				}
				if do != round.do || g.Step != round.step {
					t.Fatalf("round %d: %q and then %s, want %q and then %s", i, do, g.Step, round.do, round.step)
				}
			}
			if g.Ended != c.ended || !strings.Contains(g.Why, c.why) {
				t.Errorf("ended %v because %q, want %v and %q", g.Ended, g.Why, c.ended, c.why)
			}
		})
	}
}

func TestEndedRollbackAnnouncesNoWait(t *testing.T) {
	now := time.Now()
	waiting, _ := start(noteAt(WentBack), now).next(now, newAgent(rollout.Back))
	waiting.restarted = true
	if text := waiting.String(); !strings.Contains(text, "Waiting") {
		t.Errorf("before the end: %s", text)
	}
	for want, reply := range map[string]rollout.Reply{
		"but version 2 has been installed again": rerun(newAgent(rollout.Back)),
		"but the agent does not respond":         silence,
		"rolled back from version 2 to 1":        oldAgent(rollout.Back),
	} {
		g, _ := waiting.next(now.Add(beginPatience), reply)
		if text := g.String(); !strings.Contains(text, want) || strings.Contains(text, "Waiting") {
			t.Errorf("got %q, want %q and no wait", text, want)
		}
	}
}
