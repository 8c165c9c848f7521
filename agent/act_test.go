package agent

import (
	"os"
	"regexp"
	"testing"

	"muster/bootstrap"
)

// TestEveryVerbHasAnEffect reads the verbs where they are declared.
func TestEveryVerbHasAnEffect(t *testing.T) {
	text, err := os.ReadFile("../bootstrap/decide_action.go")
	if err != nil {
		t.Fatal(err)
	}
	verbs := regexp.MustCompile(`(?m)^\t\w+ +Verb = "([a-z-]+)"`).FindAllStringSubmatch(string(text), -1)
	if len(verbs) < 20 {
		t.Fatalf("only %d verbs were found", len(verbs))
	}
	for _, m := range verbs {
		v := bootstrap.Verb(m[1])
		if v == bootstrap.RestartAgent {
			continue // that is the end of the loop
		}
		if e := effectOf(v); (e.local == nil) == (e.quorum == nil) || (e.quorum == nil) != (e.done == "") {
			t.Errorf("%s has no effect, or more than one", v)
		} else if e.local != nil && !e.despiteErrors && !e.exclusive && v != bootstrap.Start {
			t.Errorf("%s is not known here", v)
		}
	}
}
