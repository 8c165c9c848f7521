package problem

import "testing"

func TestEntriesAreUniqueAndComplete(t *testing.T) {
	for _, k := range kinds {
		if Lookup(k.Class, k.ID) != k {
			t.Errorf("the %s %q has two entries", k.Class, k.ID)
		}
		if k.ID == "" || k.Grade == "" || k.Class == Warning && (k.Brief == "" || k.Meaning == "") {
			t.Errorf("the entry is incomplete: %+v", k)
		}
	}
	seen := map[string]bool{"": true}
	for _, c := range causes {
		if seen[c.Code] {
			t.Errorf("the code %q of the cause with the advice %q is empty or taken", c.Code, c.Advice)
		}
		seen[c.Code] = true
	}
}
