package agent

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// TestRestartAsked_AllAtOnce asks all boards to restart in the same second. No two are ever down together, and the
// leader restarts last.
func TestRestartAsked_AllAtOnce(t *testing.T) {
	at := loopback(t, 3)
	profile := loopbackProfile(t, 3, 3, at[0])
	var fleet []*running
	for i, name := range []string{"one", "two", "three"} {
		fleet = append(fleet, startAgent(t, t.TempDir(), name, at[i], profile))
	}
	whole := func(s control.Status) bool {
		well := func(m control.Member) bool { return m.Healthy != nil && *m.Healthy }
		return len(s.Members) == 3 && !slices.ContainsFunc(s.Members, func(m control.Member) bool {
			return !well(m)
		}) &&
			!slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool {
				return !b.Alive || b.Role == nil || *b.Role != "voter"
			})
	}
	before := map[string]time.Time{}
	leader := ""
	for _, r := range fleet {
		s := r.status(t, "whole", whole)
		before[r.config.Name], leader = s.Board.AgentSince, *s.Cluster.Leader
	}
	for _, r := range fleet {
		if err := r.client.Send(t.Context(), control.Restart, control.RestartRequest{}); err != nil {
			t.Fatal(err)
		}
	}
	after := awaitRestarts(t, fleet, before)
	for name, since := range after {
		if name != leader && since.After(after[leader]) {
			t.Errorf("%s restarted after %s, which led", name, leader)
		}
	}
	for _, r := range fleet {
		s := r.status(t, "whole again", whole)
		if s.Board.RestartAsked != nil || s.Board.State == string(bootstrap.RestartAsked) {
			t.Errorf("%s still is to restart: %+v", r.config.Name, s.Board)
		}
	}
	mustReleaseRestartLock(t, fleet[0])
}

// TestRestartLockIsKnownToEtcdOnly covers the results of taking and releasing the restart lock. A board that is not certain to
// hold the lock asks again before it restarts.
func TestRestartLockIsKnownToEtcdOnly(t *testing.T) {
	take := bootstrap.Action{Do: bootstrap.TakeRestartLock, Target: "m1"}
	release := bootstrap.Action{Do: bootstrap.ReleaseRestartLock, Target: "m1"}
	from, lost := time.Now(), errors.New("no answer")
	has := bootstrap.RestartLock{Until: from.Add(time.Minute)}
	for name, c := range map[string]struct {
		before bootstrap.RestartLock
		out    outcome
		want   func(bootstrap.RestartLock) bool
	}{
		"taken": {bootstrap.RestartLock{Unknown: true}, outcome{action: take, from: from, lockTTL: time.Minute},
			func(u bootstrap.RestartLock) bool { return u == has }},
		"another's": {bootstrap.RestartLock{}, outcome{action: take, err: bootstrap.ErrRestartLockTaken},
			func(u bootstrap.RestartLock) bool { return !u.Unknown && !u.Denied.IsZero() && u.Why == "" }},
		"none": {bootstrap.RestartLock{}, outcome{action: take, err: bootstrap.ErrNoRestartLock},
			func(u bootstrap.RestartLock) bool { return !u.Denied.IsZero() && u.Why != "" }},
		"perhaps taken": {bootstrap.RestartLock{}, outcome{action: take, err: lost},
			func(u bootstrap.RestartLock) bool { return u == bootstrap.RestartLock{Unknown: true} }},
		"given back": {bootstrap.RestartLock{Unknown: true}, outcome{action: release},
			func(u bootstrap.RestartLock) bool { return u == bootstrap.RestartLock{} }},
		"ask again": {bootstrap.RestartLock{Unknown: true}, outcome{action: release, err: bootstrap.ErrRestartLockTaken},
			func(u bootstrap.RestartLock) bool { return u.Unknown && !u.Denied.IsZero() }},
		"had none": {bootstrap.RestartLock{Unknown: true}, outcome{action: release, idle: true},
			func(u bootstrap.RestartLock) bool { return u == bootstrap.RestartLock{} }},
		"perhaps given": {bootstrap.RestartLock{}, outcome{action: release, err: lost},
			func(u bootstrap.RestartLock) bool { return u == bootstrap.RestartLock{Unknown: true} }},
		"something else": {has, outcome{action: bootstrap.Action{Do: bootstrap.Promote}, err: lost},
			func(u bootstrap.RestartLock) bool { return u == has }},
	} {
		a := &Agent{changer: memberChanger{task: newTask()}, board: board{log: zerolog.Nop()},
			restart: restart{lock: c.before}}
		if a.handleChangeResult(c.out); !c.want(a.restart.lock) {
			t.Errorf("%s: %+v", name, a.restart.lock)
		}
	}
}

// TestRestartLockBeingReleasedIsNotHeld starts to release the restart lock and does not wait for the answer.
func TestRestartLockBeingReleasedIsNotHeld(t *testing.T) {
	has := bootstrap.RestartLock{Until: time.Now().Add(time.Minute)}
	a := &Agent{changer: memberChanger{task: newTask()}, board: board{log: zerolog.Nop()}, restart: restart{lock: has},
		fleet: &fleet{monitor: monitor.NewCluster("")}}
	a.board.state.Now = time.Now()
	defer a.changer.end()
	a.startQuorumChange(t.Context(), bootstrap.Action{Do: bootstrap.TakeRestartLock})
	if a.startQuorumChange(t.Context(), bootstrap.Action{Do: bootstrap.ReleaseRestartLock}); a.restart.lock != has {
		t.Fatalf("not begun, and yet the restart lock is %+v", a.restart.lock)
	}
	a.changer.busy = false
	<-a.changer.results
	if a.startQuorumChange(t.Context(),
		bootstrap.Action{Do: bootstrap.ReleaseRestartLock}); a.restart.lock != (bootstrap.RestartLock{Unknown: true}) {
		t.Errorf("%+v", a.restart.lock)
	}
}

// awaitRestarts waits until every agent has restarted, checks that no two are down together, and returns their start
// times.
func awaitRestarts(t *testing.T, fleet []*running, before map[string]time.Time) map[string]time.Time {
	t.Helper()
	down := func(r *running) bool {
		_, err := r.client.Status(t.Context())
		return err != nil
	}
	after := map[string]time.Time{}
	for deadline := time.Now().Add(2 * time.Minute); len(after) < len(fleet); {
		if time.Now().After(deadline) {
			t.Fatalf("after two minutes only %v of %v restarted", after, before)
		}
		for i, r := range fleet {
			next := fleet[(i+1)%len(fleet)]
			if down(r) && down(next) && down(r) {
				t.Fatalf("%s and %s are down at the same time", r.config.Name, next.config.Name)
			}
			if s, err := r.client.Status(t.Context()); err == nil && s.Board.AgentSince.After(before[r.config.Name]) {
				after[r.config.Name] = s.Board.AgentSince
			}
		}
	}
	return after
}

// mustReleaseRestartLock checks that the restart lock is released well before it expires.
func mustReleaseRestartLock(t *testing.T, r *running) {
	t.Helper()
	c := r.etcd(t)
	for deadline := time.Now().Add(etcd.RestartLockTTL / 2); ; time.Sleep(50 * time.Millisecond) {
		_, err := c.TakeRestartLock(t.Context(), "1", etcd.RestartLockTTL)
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the restart lock is never released: %v", err)
		}
	}
}
