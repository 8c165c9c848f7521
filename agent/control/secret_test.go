package control

import "testing"

// A board that is being expelled, or cannot store the next secret, is settled too, and the former secret still works.
func TestASettledBoardThatWaitsClaimsNoProgress(t *testing.T) {
	got := Secret{Phase: SecretSettled, WaitsFor: []string{"b: it follows"}}.Words()
	if got != "the secret rotation is not finished yet, waiting for b: it follows" {
		t.Errorf("the words are %q", got)
	}
}
