package rollouts

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/agent/internal/rollouts/decision"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/profiles"
)

// trying returns a state directory whose board is about to restart with a quota of 4 GiB, and its profile file.
func trying(t *testing.T) (*statedir.Dir, *profiles.Profile) {
	t.Helper()
	dir, err := statedir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	file, err := profiles.Parse("p.yaml",
		[]byte("cluster: lab\nsecret: mst1-AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh_yG0Rk\n"))
	if err != nil {
		t.Fatal(err)
	}
	j := rollout.Journal{}.WithEdition("etcd.quota: 4GiB\n")
	if err := dir.KeepRollout(rollout.Record{Journal: j, Trial: rollout.Trial{Phase: rollout.Changing,
		Change: j.Desired().Change(), Overlay: rollout.Overlay{Edition: j.Desired()}}}); err != nil {
		t.Fatal(err)
	}
	return dir, file
}

func start(dir *statedir.Dir) *Service {
	return Open(Config{Router: &peer.Router{}, Dir: dir, Log: zerolog.Nop(), Version: "1", Started: time.Now()})
}

// A setting that crashes the agent before its first pass must not be tried for ever.
func TestThirdStartGoesBack(t *testing.T) {
	dir, file := trying(t)
	for i, want := range []int64{4 << 30, 4 << 30, file.Etcd.Quota, file.Etcd.Quota} {
		if got := start(dir).Profile(file).Etcd.Quota; got != want {
			t.Errorf("start %d: the quota is %d, want %d", i+1, got, want)
		}
	}
}

func TestDamagedRecordLeavesTheFile(t *testing.T) {
	dir, file := trying(t)
	text, err := os.ReadFile(dir.Path("rollout.json"))
	if err == nil {
		err = os.WriteFile(dir.Path("rollout.json"), []byte(strings.Replace(string(text), "4GiB", "5GiB", 2)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	s := start(dir)
	if got := s.Profile(file); !got.Equal(file) {
		t.Errorf("the quota is %d", got.Etcd.Quota)
	}
	j := rollout.Journal{}.WithEdition("etcd.quota: 3GiB\n")
	if !s.keepJournal(j) || !start(dir).facts.Record.Journal.Equal(j) {
		t.Errorf("the journal is not learned again: %s", s.unsaved)
	}
}

func TestCancellationThatComesTooLate(t *testing.T) {
	for verdict, refused := range map[rollout.Verdict]bool{rollout.Open: false, rollout.Done: true} {
		dir, _ := trying(t)
		s := start(dir)
		open, now := s.facts.Record.Journal, time.Now()
		s.facts.State = &bootstrap.State{Now: now,
			Cluster: bootstrap.Cluster{ID: "c", AsOf: now, Members: []bootstrap.Member{{}}}}
		s.keepJournal(open.WithFailure(rollout.Failure{Change: open.Newest().Change()}).Merge(open.WithVerdict(verdict)))
		if err := s.confirmCancellation(t.Context(), open.Newest()); errors.Is(err, control.ErrRefused) != refused {
			t.Errorf("with the leader's verdict %d: %v", verdict, err)
		}
	}
}

// Settings on trial stay out of snapshots. Restored ones need no trial, and outrank those on an old SD card.
func TestSettingsOfSnapshots(t *testing.T) {
	dir, file := trying(t)
	s := start(dir)
	running := s.Profile(file)
	if number, _, values := s.Finished(); number != 0 || values["etcd.quota"] != "2GiB" || values["cluster"] != "" {
		t.Errorf("during a trial of %d bytes, a snapshot gets revision %d: %v", running.Etcd.Quota, number, values)
	}

	if err := dir.KeepRollout(rollout.Record{}); err != nil {
		t.Fatal(err)
	}
	s = start(dir)
	s.fleet, s.facts.State = Fleet{File: file, Profile: s.Profile(file)}, &bootstrap.State{}
	if err := s.Restore(7, settings.Values{"backup.to": `"/mnt"`}); err != nil {
		t.Fatal(err)
	}
	s = start(dir)
	if to := s.Profile(file).Backup.To; to != "/mnt" {
		t.Errorf("backup.to is %q after the restart", to)
	}
	old := rollout.Journal{}.WithEdition("voters: 1\n").WithVerdict(rollout.Done).WithEdition("voters: 5\n")
	if e := old.Merge(s.facts.Record.Journal).Finished(); e.Number != 7 || e.Text != "backup.to: \"/mnt\"\n" {
		t.Errorf("a board with older revisions runs %+v", e)
	}
}

// TestRebootWithoutADisk plays root's part on a voter that cannot store its record.
func TestRebootWithoutADisk(t *testing.T) {
	for id, reboots := range map[string]bool{rollout.LocalReboot: true, rollout.SignedPrefix + "1": false} {
		b := newTrusting(t)
		if err := os.Mkdir(b.config.Dir.Path("rollout.json"), 0o700); err != nil {
			t.Fatal(err)
		}
		var state bootstrap.State
		state.Now, state.Self.ID, state.Disk.Member = time.Now(), "v1", "m1"
		state.Cluster = bootstrap.Cluster{ID: "c", Members: []bootstrap.Member{{ID: "m1", Started: true}}}
		// ask repeats a stage for a minute on the board's clock, in which nobody holds the lock.
		ask := func(stage rollout.Stage) (reply rollout.Reply) {
			for range 60 {
				state.Now = state.Now.Add(time.Second)
				state.Cluster.AsOf, b.facts.Lock.AsOf = state.Now, state.Now
				reply, _ = b.Request(rollout.Request{Change: rollout.Change{ID: id, Kind: rollout.Reboot}, Attempt: "a",
					Stage: stage})
				b.asked = state.Now
				if b.Pass(t.Context(), state, Fleet{}); b.decision.Do == decision.TakeLock {
					t.Fatal("the board requests a lock that it would not remember")
				}
				b.fleet.Profile = &profiles.Profile{}
			}
			return reply
		}
		b.Pass(t.Context(), state, Fleet{})
		b.fleet.Profile = &profiles.Profile{}
		for _, step := range []struct {
			stage rollout.Stage
			want  rollout.Phase
		}{{rollout.StageWait, rollout.Granted}, {rollout.StageBegin, rollout.Changing}, {rollout.StageLeave, rollout.Changing}} {
			if got := ask(step.stage); (got.Phase == step.want) != reboots {
				t.Errorf("%s, %s: %+v", id, step.stage, got)
			}
		}
		if asks, claims := b.View().Restart.Why != "", b.metadata().Claimed; asks != reboots || claims != reboots {
			t.Errorf("%s: waits for the restart lock: %v; shows a claim: %v", id, asks, claims)
		}
		if ask(rollout.StageWithdraw); b.View().InTrial || b.metadata().Step != rollout.StepNone {
			t.Errorf("%s: the withdrawn reboot stays: %+v", id, b.facts.Record.Trial)
		}
	}
}
