package secrets

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
)

// A container must be started with the group that can read the files, so the command names it.
func TestCertForANumericIDNamesTheGroup(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	for account, want := range map[string]string{
		"65532":      "The Linux group with the ID 65532 can read it",
		"65532:4321": "The Linux group with the ID 4321 can read it",
		"root":       `The Linux user "root" and its group can read it`,
	} {
		a := newTestApp(t)
		if err := os.Mkdir(filepath.Join(a.RunDir, "state"), 0o700); err != nil {
			t.Fatal(err)
		}
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{Issuer: &agenttest.Issuer{}})
		code, out, errs := a.Do(t, "cert", "issue", "web", "--for", account)
		if code != exit.Done || !strings.Contains(out, want) {
			t.Errorf("--for %s: exit %d: %s%s", account, code, out, errs)
		}
	}
}
