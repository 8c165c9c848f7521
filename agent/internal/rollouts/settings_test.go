package rollouts

import (
	"errors"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/internal/wholefile"
)

func TestJoinLetsTheFileWin(t *testing.T) {
	for edition, want := range map[int64]int64{1: 2 << 30, 0: 4 << 30} {
		dir, file := trying(t)
		join := statedir.Join{Edition: edition, Keys: []string{"etcd.quota"}}
		if err := statedir.BringJoin(dir.Path(), join, wholefile.Private()); err != nil {
			t.Fatal(err)
		}
		for i := range 2 {
			got := start(dir).Profile(file).Etcd.Quota
			if left, err := statedir.JoinOf(dir.Path()); got != want || len(left.Keys) > 0 || err != nil {
				t.Errorf("joined under edition %d, start %d: the quota is %d; the note: %v, %v", edition, i+1, got, left, err)
			}
		}
	}
}

func TestGoingBackUndoesTheAppliedEdit(t *testing.T) {
	dir, before := trying(t)
	r, err := statedir.RolloutOf(dir.Path())
	r.Trial.Overlay.Base = before.Settings().String()
	file, invalid := before.Overlaid(settings.Values{"etcd.quota": "4GiB", "etcd.history": "3h"})
	if err := errors.Join(err, invalid, dir.KeepRollout(r)); err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"4GiB", "4GiB", "2GiB", "2GiB"} {
		if got := start(dir).Profile(file).Settings(); got["etcd.quota"] != want || got["etcd.history"] != "3h" {
			t.Errorf("start %d: want the quota %s and the other edit, got\n%s", i+1, want, got)
		}
	}
}

func TestAgentRefusesWhatCannotWork(t *testing.T) {
	for text, want := range map[string]string{
		"etcd.quota: 5GiB":                  "",
		"etcd.quota: 1GiB":                  "refuse writes",
		"back":                              "refuse writes",
		"etcd.quota: 5GiB\nnever_vote: [a]": "never_vote",
		"etcd.quota: 5GiB\ndiscovery.seeds: [\"a:2379\"]":          "etcd's port",
		"etcd.quota: 5GiB\netcd.heartbeat: 5s\netcd.election: 50s": "etcd.heartbeat",
	} {
		dir, file := trying(t)
		s := start(dir)
		s.fleet = Fleet{File: file, Profile: s.Profile(file)}
		j := s.facts.Record.Journal
		j.Editions[0].State = rollout.Done
		s.facts.Record = rollout.Record{Journal: j, Applied: rollout.Overlay{Edition: j.Desired()}}
		s.facts.State = &bootstrap.State{Now: time.Now(),
			Cluster: bootstrap.Cluster{ID: "c", AsOf: time.Now().Add(-time.Millisecond), Members: []bootstrap.Member{{}}}}
		b := settings.Board{Host: "a", Values: s.fleet.Profile.Settings()}
		request := control.EditionRequest{Values: settings.Parse(text), After: j.Newest().ID, Back: text == "back"}
		_, err := s.Apply(request, []settings.Board{b, b, b}, 3<<30)
		if opened := s.Editions().Desired.Number == 2; opened != (want == "") ||
			!opened && !(errors.Is(err, control.ErrRefused) && strings.Contains(err.Error(), want)) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestGoingBackWithThePresentQuota(t *testing.T) {
	dir, file := trying(t)
	s := start(dir)
	s.Profile(file)
	r, fit := s.facts.Record, s.settings.fit
	r.Trial.Phase, r.Applied = rollout.Back, fit.Widened
	if err := dir.KeepRollout(r); err != nil || fit.Former != file.Etcd.Quota {
		t.Fatalf("the former quota is %d: %v", fit.Former, err)
	}
	edited, err := file.Overlaid(settings.Values{"etcd.quota": "3GiB"})
	if err != nil {
		t.Fatal(err)
	}
	if kept, own := start(dir).Profile(file), start(dir).Profile(edited); kept.Etcd.Quota != 4<<30 || !own.Equal(edited) {
		t.Errorf("the quota is %d, and %d after an edit of the file", kept.Etcd.Quota, own.Etcd.Quota)
	}
}
