package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/adopting"
	"muster/agent/placing"
	"muster/agent/statedir"
)

// stoppedMember prepares the adoption of a directory that cannot be converted: the app has no program for that.
func stoppedMember(t *testing.T, a *app) adoption {
	t.Helper()
	a.global.configDir, a.global.stateDir = t.TempDir(), t.TempDir()
	s := adopting.Server{Data: t.TempDir()}
	if err := os.Mkdir(filepath.Join(s.Data, "member"), 0o700); err != nil {
		t.Fatal(err)
	}
	return adoption{server: s, facts: adopting.Facts{Stopped: true}}
}

// TestAdoptionThatFailsEarlyLeavesNothing: with the profile an agent would found another cluster at the next boot,
// beside the old server. A profile that was there before stays.
func TestAdoptionThatFailsEarlyLeavesNothing(t *testing.T) {
	for name, before := range map[string]bool{"there was no profile": false, "there was one": true} {
		t.Run(name, func(t *testing.T) {
			a := newTestApp(t)
			job := stoppedMember(t, a.app)
			write := func() error { return os.WriteFile(placing.ProfilePath(a.global.configDir), nil, 0o600) }
			if before {
				if err := write(); err != nil {
					t.Fatal(err)
				}
			}
			a.place = func(string, string, string) (bool, error) {
				if _, blocked := statedir.Adopting(a.global.stateDir); !blocked {
					t.Error("the profile is placed while an agent could found a cluster with it")
				}
				return true, errors.Join(write(), errors.New("input/output error"))
			}
			var f *failure
			if err := a.takeOver(t.Context(), job); !errors.As(err, &f) || !strings.Contains(f.hint, "was not touched") {
				t.Errorf("%v with %+v", err, f)
			}
			_, unfinished := statedir.Adopting(a.global.stateDir)
			journal, err := adopting.ReadJournal(a.global.configDir)
			files, _ := os.ReadDir(job.server.Data)
			if a.hasProfile() != before || unfinished || journal != nil || err != nil || len(files) != 1 {
				t.Errorf("profile %t, unfinished %t, journal %v (%v), files %v", a.hasProfile(), unfinished, journal, err,
					files)
			}
		})
	}
}

// TestAdoptionThatFailsLateStaysUnfinished: other boards may have gone on, so neither server may start. The next run
// finds the member by the journal, and --undo puts everything back.
func TestAdoptionThatFailsLateStaysUnfinished(t *testing.T) {
	a := newTestApp(t)
	job := stoppedMember(t, a.app)
	profile := placing.ProfilePath(a.global.configDir)
	a.place = func(string, string, string) (bool, error) { return true, os.WriteFile(profile, nil, 0o600) }
	var f *failure
	if err := a.takeOver(t.Context(), job); !errors.As(err, &f) || !strings.Contains(f.hint, job.resume(profile)) {
		t.Fatalf("%v with %+v", err, f)
	}
	journal, err := a.journalToUndo()
	if err != nil || !journal.Fenced() || journal.Server != job.server || !a.foundsNothing() {
		t.Fatalf("journal %+v, %v", journal, err)
	}
	if err := a.goBack(t.Context(), journal, job.adoptOptions); err != nil {
		t.Fatal(err)
	}
	if _, err := a.journalToUndo(); err == nil || journal.Fenced() || a.hasProfile() {
		t.Errorf("afterwards: %v, fenced %t, profile %t", err, journal.Fenced(), a.hasProfile())
	}
}
