package snapshots

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/internal/testtier"
)

// TestSnapshots_ThroughPipes: a snapshot leaves by standard output and comes back by standard input. Endless input and a
// FIFO are refused.
func TestSnapshots_ThroughPipes(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := c.Leader
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	f.Must(b, "mkdir", "/run/work", "/run/tmp")
	for _, step := range []struct {
		script, says string
		code         int
	}{
		{"agent snapshot save - | cat > lab.db", "standard output: revision", 0},
		{"agent etcdutl snapshot restore lab.db --data-dir ../restored", "", 0},
		{"agent snapshot save - > /dev/full", "no space left", 1},
		{`test "$(ls -A . ../tmp | xargs)" = ".: lab.db ../tmp:"`, "", 0},
		{"agent etcdctl del key", "1", 0},
		{"gzip < lab.db | agent restore --yes -", "Restore complete: 1 deleted key restored", 0},
		{"yes | agent restore --yes -", "does not have the header of an etcd snapshot", 1},
		{"mkfifo fifo && agent restore --yes fifo", "not a regular file but a pipe", 1},
	} {
		out, errs, code := b.Exec(t.Context(), "sh", "-c", "cd /run/work; export TMPDIR=/run/tmp; "+step.script)
		if code != step.code || !strings.Contains(out+errs, step.says) {
			t.Fatalf("%s: exit %d, want %d and %q:\n%s%s", step.script, code, step.code, step.says, out, errs)
		}
	}
	f.MustHold(b, "key", "value")
}
