package bootstrap_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"muster/bootstrap"
	"muster/bootstrap/judge"
)

// TestEveryCombinationKeepsTheRules holds the decision against the rules of
// docs/dev/design.md, over every combination of what matters to them.
func TestEveryCombinationKeepsTheRules(t *testing.T) {
	var mu sync.Mutex
	rows, ran, sweeps := map[bootstrap.Row]bool{}, 0, bootstrap.Sweeps()
	t.Run("all", func(t *testing.T) { // ends when the last one has
		for _, w := range sweeps {
			t.Run(w.Name, func(t *testing.T) {
				t.Parallel()
				reached := run(t, w)
				mu.Lock()
				defer mu.Unlock()
				ran++
				for _, r := range reached {
					rows[r] = true
				}
			})
		}
	})
	for _, r := range bootstrap.Rows() {
		if ran == len(sweeps) && !rows[r] { // -run may have left parts out
			t.Errorf("no combination leads to row %s", r)
		}
	}
}

// run goes through the sweep, reports each broken rule once, with its first
// case, and gives the rows that were reached.
func run(t *testing.T, w bootstrap.Sweep) []bootstrap.Row {
	n, provable, j := 0, 0, judge.New()
	verbs, rows, broken := map[bootstrap.Verb]int{}, map[bootstrap.Row]int{}, map[string]int{}
	w.Each(func(s bootstrap.State) {
		a := bootstrap.Decide(s)
		n++
		verbs[a.Do]++
		rows[a.Row]++
		if a.Do == bootstrap.ArchiveData && judge.Provable(s, a) {
			provable++
		}
		for _, rule := range j.Broken(s, a) {
			if broken[rule]++; broken[rule] == 1 {
				t.Errorf("rule broken: %s\n decided %+v\n from %s", rule, a, seen(s))
			}
		}
	})
	if data := slices.Contains(w.Rows, bootstrap.StaleData); data && provable == 0 {
		t.Error("nothing that is archived may ever be proven to be redundant: the enumeration is too small")
	}
	for rule, times := range broken {
		t.Errorf("%d times: %s", times, rule)
	}
	t.Logf("%d combinations: %v", n, verbs)
	for _, v := range w.Verbs {
		if verbs[v] == 0 {
			t.Errorf("no combination leads to %q: the enumeration is too small", v)
		}
	}
	var reached []bootstrap.Row
	for r := range rows {
		reached = append(reached, r)
	}
	for _, r := range w.Rows {
		if rows[r] == 0 {
			t.Errorf("no combination leads to row %s: the enumeration is too small", r)
		}
	}
	return reached
}

// seen prints a state with the plans that it points to.
func seen(s bootstrap.State) string {
	return fmt.Sprintf("%+v\n plan %+v\n rival %+v", s, s.Plan, s.Founding.Rival)
}
