package snapshots

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// backupAge is `backup_age` of the status.
type backupAge struct {
	Snapshot, Copy struct {
		Revision *int64 `json:"revision"`
		Age      *int64 `json:"age_seconds"`
		Lag      *int64 `json:"lag_seconds"`
	}
}

// awaitBackupAge waits until all running boards show the snapshot and the copy of one revision, with ages of at least
// least seconds. behind says whether the data has changed since.
func awaitBackupAge(f *fleet.Fleet, what string, revision, least int64, behind bool) {
	f.T.Helper()
	f.Eventually(what, func(ctx context.Context) error {
		for _, b := range f.Running() {
			var s struct {
				Age backupAge `json:"backup_age"`
			}
			out, _, _ := b.Exec(ctx, "agent", "status", "-o", "json")
			if err := json.Unmarshal([]byte(out), &s); err != nil {
				return err
			}
			snap, copied := s.Age.Snapshot, s.Age.Copy
			if snap.Age == nil || snap.Lag == nil || copied.Age == nil || copied.Lag == nil ||
				*snap.Revision != revision || *copied.Revision != revision || *snap.Age < least ||
				*copied.Age < least ||
				*snap.Lag > 0 != behind || *copied.Lag > 0 != behind {
				_, shown, _ := strings.Cut(out, `"backup_age"`)
				return fmt.Errorf("%s shows %s", b.Hostname, shown)
			}
		}
		return nil
	})
}

// TestSnapshots_Export: a standby that keeps no snapshot exports one. All boards know of it, also after a power cut,
// and warn when no further export follows. Without a quorum a stored snapshot is exported.
func TestSnapshots_Export(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1})
	voter, standby := c.Leader, c.Standbys[0]
	export := func(b *boards.Board, args ...string) (string, int) {
		_, errs, code := b.Exec(t.Context(), "env", append([]string{"TMPDIR=/run", "agent", "snapshot", "export"},
			args...)...)
		return errs, code
	}
	f.Eventually("a key is written", f.Accepts(standby, "key", "value"))
	f.Must(voter, "agent", "snapshot", "save")
	for _, command := range []string{"true", "head -c 100 >/dev/null", "cat >/dev/null; exit 3"} {
		if why, code := export(standby, "--", "sh", "-c", command); code != 1 || !strings.Contains(why,
			"no external copy was recorded") {
			t.Errorf("%s: exit code %d, %s", command, code, why)
		}
	}
	f.AwaitOutput(standby, "status", "no external copy yet")

	const noDeadline, deadline = "does not expect another export", "expects the next export within 2d"
	for _, step := range []struct{ args, want string }{
		{"-- dd of=/dev/null", noDeadline},
		{"-- dd of=/dev/null", deadline},
		{"--stop", ""},
		{"-- dd of=/dev/null", noDeadline},
		{"--warn-after 0 -- dd of=/dev/null", noDeadline},
		{"-- dd of=/dev/null", noDeadline},
		{"-- dd of=/dev/null", deadline},
	} {
		if said, code := export(standby, strings.Fields(step.args)...); code != 0 || !strings.Contains(said, step.want) {
			t.Errorf("%s: exit code %d, %s; want %q", step.args, code, said, step.want)
		}
	}
	if why, code := export(standby, "--warn-after", "3s", "--", "sh", "-c",
		"cat >/run/$MUSTER_SNAPSHOT_REVISION.db"); code != 0 {
		t.Fatalf("exit code %d, %s", code, why)
	}
	f.Must(standby, "agent", "etcdutl", "snapshot", "status", "/run/2.db")
	awaitBackupAge(f, "all boards know of both", 2, 5, false)
	diagnosis.Await(f, "exports have stopped", f.Pick(voter.Index), diagnosis.Finds("backup/export", "3s", standby.Hostname))
	f.Must(voter, "agent", "snapshot", "export", "--stop")
	f.Await("the warning ends", f.Boards(), diagnosis.Lacks("backup/export"))

	for _, b := range f.Boards() {
		b.PowerCut()
	}
	standby.Wipe()
	f.Return(voter)
	f.Start(standby)
	awaitBackupAge(f, "after a power cut, and on a new card", 2, 5, false)
	f.Eventually("another key is written", f.Accepts(voter, "later", "value"))
	awaitBackupAge(f, "the data has changed", 2, 5, true)
	f.Show("with an export", standby)

	f.Must(standby, "agent", "snapshot", "save")
	voter.PowerCut()
	if why, code := export(standby, "--", "dd", "of=/run/last.db"); code != 0 || !strings.Contains(why, "instead") {
		t.Fatalf("without a quorum: exit code %d, %s", code, why)
	}
	if said := f.Must(standby, "agent", "snapshot", "verify", "/run/last.db"); !strings.Contains(said, "revision 3") {
		t.Errorf("without a quorum: %s", said)
	}
}
