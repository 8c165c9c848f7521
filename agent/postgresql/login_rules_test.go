package postgresql

import "testing"

func TestTheServiceReplacesOnlyItsOwnRules(t *testing.T) {
	const owners = "# Do not edit\nlocal all all peer\nhost all all all reject # mine"
	text := owners
	for _, rules := range []string{closingRules, closingRules + loadingRules(true), loadingRules(false), ""} {
		if text = withRules(text, rules); text != rules+owners {
			t.Errorf("the file is\n%s", text)
		}
	}
}
