package rollout

import (
	"testing"
	"time"
)

func TestProof(t *testing.T) {
	look := func(version string, restarts int, cured bool) ProofSight {
		s := ProofSight{Reply: Reply{Version: version, Cured: cured}, Restarts: restarts, Same: true}
		if version != "" {
			s.Reply.Run = "run of " + version
		}
		return s
	}
	const open = Cause("")
	for name, c := range map[string]struct {
		cause  Cause
		sights []ProofSight // one each minute
		want   Cause
	}{
		"the old agent starts":         {CauseSilent, []ProofSight{look("", 0, false), look("1", 0, false)}, CauseChange},
		"the owner has corrected":      {CauseSilent, []ProofSight{{Reply: look("1", 0, true).Reply}}, CauseSilent},
		"the old agent fails at first": {CauseSilent, []ProofSight{look("", 0, false), look("1", 2, false)}, CauseSilent},
		"and after a forced restart": {CauseSilent,
			[]ProofSight{look("", 90, false), look("", 0, false), look("1", 9, false)}, CauseSilent},
		"the new agent ends cleanly":   {CauseCrash, []ProofSight{look("2", 7, true), look("1", 8, true)}, CauseChange},
		"the new agent proves nothing": {CauseCrash, []ProofSight{look("2", 0, true), look("2", 0, true)}, open},
		"an answer is not health":      {CauseCrash, []ProofSight{look("1", 0, false), look("1", 0, false)}, open},
		"the check passes a bit later": {CauseCheck, []ProofSight{look("1", 0, false), look("1", 0, true)}, CauseChange},
		"the check fails with both": {CauseCheck,
			[]ProofSight{look("1", 0, false), {Same: true}, {Same: true}}, CauseCheck},
	} {
		var p Proof
		got := open
		for i, s := range c.sights {
			var r Reason
			var over bool
			if p, r, over = p.See(t0.Add(time.Duration(i)*time.Minute), upgrade, Reason{c.cause, "why"}, s); over {
				got = r.Cause
				break
			}
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestEvidenceOfSeveralReports(t *testing.T) {
	type report struct {
		board, attempt string
		cause          Cause
	}
	for name, c := range map[string]struct {
		reports []report
		want    Evidence
	}{
		"one board": {[]report{{"s1", "a", CauseSilent}}, Suspect},
		"under two names": {[]report{{"pi", "a" + probationSuffix, CauseSilent},
			{"s1", "a", CauseCrash}}, Suspect},
		"two boards":              {[]report{{"s1", "a", CauseSilent}, {"s2", "b", CauseCrash}}, Conclusive},
		"with one name":           {[]report{{"pi", "a", CauseSilent}, {"pi", "b", CauseSilent}}, Conclusive},
		"a proof":                 {[]report{{"s1", "a", CauseSilent}, {"s1", "a", CauseChange}}, Conclusive},
		"a follower is no second": {[]report{{"s1", "a", CauseSilent}, {"s2", "b", CauseFailedElsewhere}}, Suspect},
		"nor is a lost cable":     {[]report{{"s1", "a", CauseCluster}, {"s2", "b", CauseSilent}}, Suspect},
		"two boards on a switch":  {[]report{{"s1", "a", CauseCluster}, {"s2", "b", CauseCluster}}, Doubtful},
	} {
		var j Journal
		for range 2 { // root repeats its report
			for _, r := range c.reports {
				before := j
				j = j.WithBadPackage(upgrade, r.board, r.attempt, Reason{r.cause, "why"})
				if j.Against(upgrade.To) != before.Against(upgrade.To) && j.Tag() == before.Tag() {
					t.Errorf("%s: the journal's tag does not show the report of %s", name, r.board)
				}
			}
		}
		if got := j.Against(upgrade.To); got != c.want || len(j.Failures) > len(c.reports) {
			t.Errorf("%s: grade %d, want %d: %+v", name, got, c.want, j.Failures)
		}
	}
}
