package backup

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/estimate"
	"muster/cmd/agent/internal/exit"
)

// fakeRestore finds two keys to set back at revision 42, and lets a test answer the request itself.
type fakeRestore struct {
	origin  *control.Origin // of its snapshot
	request func(control.Restoring, func(control.Difference) error) (control.Restored, error)
}

func (f fakeRestore) Register(s *control.Server) {
	s.Answer(control.GetSnapshots, f.Snapshots)
	s.HandleRestore(f.Restore)
}

func (f fakeRestore) Snapshots(context.Context) (control.Snapshots, error) {
	return control.Snapshots{Here: []control.Snapshot{{Name: "0001-7", Origin: f.origin}}}, nil
}

func (f fakeRestore) Restore(_ context.Context, how control.Restoring, tell func(control.Difference) error) (
	control.Restored, error) {
	err := errors.Join(tell(control.Difference{Key: []byte("a"), Old: []byte("1"), Now: []byte("2")}),
		tell(control.Difference{Key: []byte("b\x1b"), Old: []byte("1"), Now: []byte("2")}))
	if how.Check {
		return control.Restored{Changed: 2, Revision: 42}, err
	}
	return f.request(how, tell)
}

func TestRestore_NamesTheKeysThatItLeftAlone(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: fakeRestore{
		request: func(how control.Restoring, tell func(control.Difference) error) (control.Restored, error) {
			if how.Since != 42 || !how.TellLeft || !how.KeysOnly {
				t.Errorf("requested %+v, want the revision of the check", how)
			}
			return control.Restored{Saved: "0002-50", Changed: 2, Left: 1, Revision: 42}, errors.Join(
				tell(control.Difference{Key: []byte("b\x1b"), Old: []byte("1"), Left: true}),
				tell(control.Difference{Key: []byte("c"), Now: []byte("3"), Left: true}))
		}}})
	code, out, errs := a.Do(t, "restore", "--yes", "--prefix", "$(my app)/", "0001-7")
	want := `  "b\x1b" is skipped: a client deleted it during the restore
  "c" is skipped: a client wrote it during the restore
Restore complete: 2 changed keys reverted, except 1 that a client changed first.
Skipped 2 keys that clients changed during the restore. To overwrite those changes, run the same command again.
You can undo this restore only on this board, because the snapshot of the previous state is stored there. The undo also reverts what clients write from now on.
To undo it: agent restore --prefix '$(my app)/' 0002-50
`
	if code != exit.Done || !strings.HasSuffix(out, "in the running cluster.\n"+want) {
		t.Errorf("exit %d, %s:\n%s\nwant at the end:\n%s", code, errs, out, want)
	}
}

func TestRestore_SaysWhatAFailureLeftBehind(t *testing.T) {
	for want, end := range map[string]func() control.Restored{
		"nothing was changed":          func() control.Restored { return control.Restored{Revision: 42} },
		"is saved in snapshot 0002-50": func() control.Restored { return control.Restored{Saved: "0002-50"} },
		"if any keys were changed":     func() control.Restored { panic(http.ErrAbortHandler) },
	} {
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: fakeRestore{
			request: func(control.Restoring, func(control.Difference) error) (control.Restored, error) {
				return end(), errors.New("no leader")
			}}})
		if code, _, errs := a.Do(t, "restore", "--yes", "0001-7"); code != exit.Failed ||
			!strings.Contains(errs, want) {
			t.Errorf("exit %d, %s; want %q", code, errs, want)
		}
	}
}

func TestRestorePromptCountsAndEstimates(t *testing.T) {
	const all = "restore 1 deleted key, revert 2 changed keys and remove 3 newer keys"
	if got := plannedText(control.Restored{Returned: 1, Changed: 2, Removed: 3}); got != all {
		t.Error(got)
	}
	for keys, want := range map[int]string{6: "", 100_000: "less than a minute", 1_000_000: "about 5 minutes"} {
		if got := estimate.Keys(int64(keys), estimate.RestoredPerMinute); !strings.Contains(got, want) || want == "" &&
			got != "" {
			t.Errorf("%d keys: %q, want %q", keys, got, want)
		}
	}
}
