// Package releases has no code. Its folders hold what each release stored and exported.
package releases

import (
	"os/exec"
	"testing"

	"muster/internal/testbuild"
)

// TestExportedNames is a test, and no line in the Makefile, so that Go stores its result.
func TestExportedNames(t *testing.T) {
	if testing.Short() {
		t.Skip("it fetches apidiff; run: make api")
	}
	if _, err := testbuild.Sources(); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "./api.sh", "check").CombinedOutput()
	if t.Logf("%s", out); err != nil {
		t.Error(err)
	}
}
