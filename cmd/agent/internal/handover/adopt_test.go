package handover

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/adopting"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/exit"
)

// stoppedMember prepares the adoption of a directory that cannot be converted: there is no program for that.
func stoppedMember(t *testing.T) *Adoption {
	t.Helper()
	s := adopting.Server{Data: t.TempDir()}
	if err := os.Mkdir(filepath.Join(s.Data, "member"), 0o700); err != nil {
		t.Fatal(err)
	}
	return &Adoption{ConfigDir: t.TempDir(), StateDir: t.TempDir(), server: s, Facts: adopting.Facts{Stopped: true}}
}

// TestAdoptionThatFailsEarlyLeavesNothing: with the profile an agent would found another cluster at the next boot,
// beside the old server. A profile that was there before stays.
func TestAdoptionThatFailsEarlyLeavesNothing(t *testing.T) {
	for name, before := range map[string]bool{"there was no profile": false, "there was one": true} {
		t.Run(name, func(t *testing.T) {
			a := stoppedMember(t)
			write := func() error { return os.WriteFile(placing.ProfilePath(a.ConfigDir), nil, 0o600) }
			if before {
				if err := write(); err != nil {
					t.Fatal(err)
				}
			}
			a.Place = func(string, string, string) (bool, error) {
				if _, blocked := statedir.Adopting(a.StateDir); !blocked {
					t.Error("the profile is placed while an agent could found a cluster with it")
				}
				return true, errors.Join(write(), errors.New("input/output error"))
			}
			var f *exit.Failure
			if err := a.TakeOver(t.Context(), func(string) {}); !errors.As(err, &f) ||
				!strings.Contains(f.Hint.String(), "was not touched") {
				t.Errorf("%v with %+v", err, f)
			}
			_, unfinished := statedir.Adopting(a.StateDir)
			journal, err := adopting.ReadJournal(a.ConfigDir)
			files, _ := os.ReadDir(a.server.Data)
			if a.hasProfile() != before || unfinished || journal != nil || err != nil || len(files) != 1 {
				t.Errorf("profile %t, unfinished %t, journal %v (%v), files %v", a.hasProfile(), unfinished, journal,
					err,
					files)
			}
		})
	}
}

// TestAdoptionThatFailsLateStaysUnfinished: other boards may have gone on, so neither server may start. The next run
// finds the member by the journal, and --undo puts everything back.
func TestAdoptionThatFailsLateStaysUnfinished(t *testing.T) {
	a := stoppedMember(t)
	profile := placing.ProfilePath(a.ConfigDir)
	a.Place = func(string, string, string) (bool, error) { return true, os.WriteFile(profile, nil, 0o600) }
	var f *exit.Failure
	if err := a.TakeOver(t.Context(), func(string) {}); !errors.As(err, &f) ||
		!strings.Contains(f.Hint.String(), a.resume(profile)) {
		t.Fatalf("%v with %+v", err, f)
	}
	journal, err := a.JournalToUndo()
	if err != nil || !journal.Fenced() || journal.Server != a.server || !a.FoundsNothing() {
		t.Fatalf("journal %+v, %v", journal, err)
	}
	disable := func() error { return errors.New("a service without a profile was disabled") }
	if _, err := a.GoBack(t.Context(), journal, disable); err != nil {
		t.Fatal(err)
	}
	if _, err := a.JournalToUndo(); err == nil || journal.Fenced() || a.hasProfile() {
		t.Errorf("afterwards: %v, fenced %t, profile %t", err, journal.Fenced(), a.hasProfile())
	}
}
