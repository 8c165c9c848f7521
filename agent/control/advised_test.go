package control

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"testing"

	"muster/internal/problem"
)

func TestAnErrorKeepsItsStepsOnItsWayToTheCommand(t *testing.T) {
	remedy := problem.StatusSaysWhy.Remedy()
	sent := fmt.Errorf("cannot revoke: %w", remedy.For(errors.New("no member answers")))
	w := httptest.NewRecorder()
	fail(w, sent)
	for way, got := range map[string]error{"header": failure(w.Result()), "last line": lineFailureOf(sent).err()} {
		if got.Error() != sent.Error() || !slices.Equal(problem.Of(got).Remedy.Steps, remedy.Steps) || errors.Is(got, ErrRefused) {
			t.Errorf("%s: got %q with the remedy %q", way, got, problem.Of(got).Remedy)
		}
	}
}
