package decision

import (
	"testing"
	"time"
)

// promoted returns the history that PostgreSQL writes at a promotion.
func promoted(parent History, mark, line string) History {
	return parent + History(PromotionMark(mark)+"\n"+line+"\tno recovery target specified\n")
}

func TestForks(t *testing.T) {
	second := promoted("", "a", "1\t0/3000000")
	third := promoted(second, "b", "2\t0/5000000")
	for name, c := range map[string]struct {
		a, b History
		want bool
	}{
		"no promotion yet":                 {"", "", false},
		"one has missed the first":         {"", second, false},
		"one has missed a later one":       {second, third, false},
		"both have the same":               {third, third, false},
		"a promotion did not happen":       {second + History(PromotionMark("c")), third, false},
		"nor did the very first":           {History(PromotionMark("c")), third, false},
		"promoted at different positions":  {promoted(second, "c", "2\t0/4000000"), third, true},
		"promoted at the same position":    {promoted(second, "c", "2\t0/5000000"), third, true},
		"and one of them once more":        {promoted(second, "c", "2\t0/5000000"), promoted(third, "d", "3\t0/6000000"), true},
		"promoted by 0.6.0, without marks": {"1\t0/3000000\tx\n", "1\t0/4000000\tx\n", true},
	} {
		if c.a.forksFrom(c.b) != c.want || c.b.forksFrom(c.a) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

func TestAForkedReplicaNeverRuns(t *testing.T) {
	forked := func(f *Facts) {
		f.Data.History = promoted("", "a", "1\t0/3000000")
		f.Lineage.History = promoted("", "b", "1\t0/3000000")
	}
	for name, c := range map[string]struct {
		facts   change
		patroni Control
		move    Move
	}{
		"it streams":                        {all(), Stop, NoMove},
		"the primary refuses the superuser": {func(f *Facts) { f.Source = nil }, Stop, NoMove},
		"it has stopped":                    {atGate, Hold, SetAside},
		"it has to wait for its copy":       {all(atGate, key(copyingKey, "you")), Stop, NoMove},
		"it has no room for a copy":         {all(atGate, func(f *Facts) { f.Disk.Free = 1 << 30 }), Stop, NoMove},
		"the owner has paused Patroni":      {key(settingsKey, `{"pause":true}`), Allow, NoMove},
		"the owner may still choose it":     {all(atGate, noLeader), Allow, NoMove},
	} {
		if plan := after(factsWith(forked, c.facts), 3*time.Second); plan.Patroni != c.patroni || plan.Move != c.move {
			t.Errorf("%s: Patroni: %d, move: %d", name, plan.Patroni, plan.Move)
		}
	}

	f := factsWith(forked, atGate, key(copyingKey, "you"))
	unasked := f
	unasked.Source, unasked.Lineage = nil, nil
	var memory Memory
	for pass, f := range []Facts{unasked, f, unasked} {
		var plan Plan
		if plan, memory = Decide(memory, f); plan.Patroni == Allow {
			t.Errorf("Patroni may start in pass %d, in which the primary has answered: %t", pass, f.Source != nil)
		}
	}
}

func TestAReplicaAsksUntilItKnowsThePrimarysHistory(t *testing.T) {
	if after(factsWith(), time.Minute).AskSource {
		t.Error("a replica that has compared the histories keeps asking")
	}
	if !after(factsWith(func(f *Facts) { f.Source, f.Lineage = nil, nil }), time.Minute).AskSource {
		t.Error("a replica that has never got an answer has stopped asking")
	}
}
