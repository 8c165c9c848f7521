package api

import (
	"testing"

	"muster/internal/older"
)

// Older boards send this refusal without fields, and retry only after exactly this sentence.
func TestJustStartedIsUnderstoodAcrossVersions(t *testing.T) {
	const released = "the board that would create the new secret has only just started; run the command again"
	if got := older.Refusal(released, nil); got != justStarted() || got.Text() != released {
		t.Errorf("got %+v, want %+v", got, justStarted())
	}
}
