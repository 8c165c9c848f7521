package backup

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"

	"muster/cmd/agent/internal/exit"
)

// TestFeed: a snapshot may be smaller than the pipe's buffer, or larger.
func TestFeed(t *testing.T) {
	for _, size := range []int{4 << 10, 1 << 20} {
		for command, want := range map[string]string{
			"cat >/dev/null":         "",
			"true":                   "before it had read",
			"head -c 100 >/dev/null": "before it had read",
			"exec <&-; true":         "before it had read",
			"cat >/dev/null; exit 3": "exit status 3",
			"kill -9 $$":             "killed",
		} {
			err := feed(exec.Command("sh", "-c", command), bytes.NewReader(make([]byte, size)))
			if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("%d bytes into %q: %v, want %q", size, command, err, want)
			}
		}
	}
}

// TestBackupVerbsCheckTheirArgumentsFirst runs without an agent, so any later step would exit with another code.
func TestBackupVerbsCheckTheirArgumentsFirst(t *testing.T) {
	for args, want := range map[string]string{
		"snapshot export":                         "specify the COMMAND",
		"snapshot export cat":                     "you must name after --",
		"snapshot export -- no-such-program":      "without a shell",
		"snapshot export --stop -- cat":           "together with a COMMAND",
		"snapshot export --warn-after -1s -- cat": "must not be negative",
		"restore --yes":                           "needs a SNAPSHOT",
		"restore --yes --ago 1m 0001-7":           "--ago cannot be used together",
		"restore --yes --revision 5 --ago 1m":     "--ago cannot be used together",
		"restore --yes --revision 0":              "at least 1",
		"restore --yes --ago -5m":                 "greater than 0",
		"restore --yes --ago 10":                  "missing unit",
		"restore --yes --revision 5 --after 3":    "--after",
	} {
		if code, _, errs := newTestApp(t).Do(t, strings.Fields(args)...); code != exit.BadUsage ||
			!strings.Contains(errs,
				want) {
			t.Errorf("%s: exit %d, %s; want %q", args, code, errs, want)
		}
	}
}
