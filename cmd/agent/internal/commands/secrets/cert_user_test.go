package secrets

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
)

func TestCertForSaysWhoCanReadIt(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	for account, want := range map[string]string{
		"65532":      `Only the Linux user "65532" can read it`,
		"65532:4321": "The Linux group with the ID 4321 can read it",
		"root":       `Only the Linux user "root" can read it`,
	} {
		a := newTestApp(t)
		if err := os.Mkdir(filepath.Join(a.RunDir, "state"), 0o700); err != nil {
			t.Fatal(err)
		}
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: &agenttest.Issuer{}})
		code, out, errs := a.Do(t, "cert", "issue", "web", "--for", account)
		if code != exit.Done || !strings.Contains(out, want) {
			t.Errorf("--for %s: exit %d: %s%s", account, code, out, errs)
		}
	}
}

// Doctor cannot help with a typing error, so the hint says what --for takes.
func TestCertForNoUserSaysWhatIsAccepted(t *testing.T) {
	for _, account := range []string{"no-such-user", "-1", "1000:", ":1000", "www-data:www-data", "4294967296"} {
		code, _, errs := newTestApp(t).Do(t, "cert", "issue", "web", "--for="+account)
		if code != exit.Failed || !strings.Contains(errs, `--for "`+account+`"`) || !strings.Contains(errs, "UID:GID") {
			t.Errorf("--for %s: exit %d: %s", account, code, errs)
		}
	}
}
