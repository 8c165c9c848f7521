package change

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/rollout"
	"muster/internal/signed/signedtest"
	"muster/profiles"
)

// busyFleet is in the middle of a rollout, which ends once a command has seen it a few times.
type busyFleet struct {
	*fakeStarter
	during, afterwards control.Rollout
	editions           control.Editions
	asked              atomic.Int32
}

func (f *busyFleet) Register(s *control.Server) {
	f.fakeStarter.Register(s)
	s.Answer(control.GetRollout, f.Rollout)
	s.Answer(control.GetReports, f.Reports)
	s.Answer(control.GetEditions, f.Editions)
}

func (f *busyFleet) ended() bool { return f.asked.Load() > 4 }

func (f *busyFleet) Rollout(context.Context) (control.Rollout, error) {
	if f.asked.Add(1); f.ended() {
		return f.afterwards, nil
	}
	return f.during, nil
}

func (f *busyFleet) Reports(context.Context) (control.Reports, error) {
	if f.ended() {
		return control.Reports{Cluster: "lab", Boards: []control.Report{f.after}}, nil
	}
	return control.Reports{Cluster: "lab", Boards: []control.Report{f.before}}, nil
}

func (f *busyFleet) Editions(context.Context) (control.Editions, error) { return f.editions, nil }

// busy returns a fleet with one online board, which runs version 1.1.
func busy(t *testing.T, key string, state rollout.State, kind rollout.Kind) (*clitest.Harness, *busyFleet) {
	_, idle := fleetRunning(t, key, "1.1")
	f := &busyFleet{fakeStarter: idle, afterwards: control.Rollout{State: rollout.Idle, Informed: true},
		during: control.Rollout{State: state, Kind: &kind, Informed: true, Text: "b1 is busy",
			Boards: []rollout.BoardProgress{{Name: "b1", Step: string(rollout.StepWaiting)}}}}
	a := newTestApp(t)
	a.Environ = append(a.Environ, "HOME=.")
	l, err := net.Listen("unix", control.SocketPath(a.RunDir))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go http.Serve(l, agenttest.Handler(f))
	return a, f
}

func TestARepeatedCommandFollowsTheSignedRollout(t *testing.T) {
	key := signingHome(t)
	owner := signedtest.NewOwner(t)
	serial := newTestApp(t).Now().Unix() - 60
	clitest.MustWrite(t, "x.rollout", owner.Bundle(signedtest.Reboot(serial)))
	upgrade := control.SignedRollout{ID: "u", Kind: rollout.Package, Serial: 5, Version: "1.1"}
	reboot := control.SignedRollout{ID: owner.Sign(signedtest.Reboot(serial)).ID(), Kind: rollout.Reboot, Serial: serial}
	passed := control.Following{Package: 5, Reboot: serial}
	failed := control.Following{Failures: map[string]string{upgrade.ID: "it failed on b1", reboot.ID: "it failed on b1"}}
	for _, c := range []struct {
		command string
		state   rollout.State
		runs    control.SignedRollout
		end     control.Following
		code    int
		says    string
	}{
		{"upgrade 1.1 --all", rollout.Running, upgrade, passed, exit.Done, "has finished"},
		{"upgrade 1.1 --all", rollout.Running, upgrade, failed, exit.Failed, "failed on b1"},
		{"upgrade 1.1 --all", rollout.Halted, upgrade, passed, exit.Refused, "b1 is busy"},
		{"upgrade 1.1 --all", rollout.Running, control.SignedRollout{Kind: rollout.Package}, passed, exit.Refused,
			"b1 is busy"},
		{"upgrade 1.1 --all", rollout.Running, reboot, passed, exit.Done, "already run version 1.1"},
		{"reboot --all", rollout.Running, reboot, passed, exit.Done, "have rebooted"},
		{"reboot --all", rollout.Running, reboot, failed, exit.Failed, "failed on b1"},
		// A board that was off catches up on last week's reboot, which the others will not repeat.
		{"reboot --all", rollout.Running, control.SignedRollout{ID: "old", Kind: rollout.Reboot, Serial: serial - 7*86400},
			passed, exit.Refused, "b1 is busy"},
		{"rollout start x.rollout", rollout.Running, reboot, failed, exit.Failed, "failed on b1"},
	} {
		a, f := busy(t, key, c.state, c.runs.Kind)
		f.before.Following.Newest, f.after.Following = []control.SignedRollout{c.runs}, &c.end
		code, out, errs := a.Do(t, strings.Fields(c.command+" --yes")...)
		if code != c.code || !strings.Contains(out+errs, c.says) || f.seen.Load() != nil {
			t.Errorf("%s during %+v (%s): exit %d: %s%s", c.command, c.runs, c.state, code, out, errs)
		}
	}
}

// The boards still know the signed upgrade to 1.1, which ended long ago, while one of them installs another version.
func TestUpgradeAllDoesNotFollowAnUpgradeThatHasEnded(t *testing.T) {
	key := signingHome(t)
	for _, c := range []struct {
		name     string
		partial  bool
		followed int64
		code     int
	}{
		{"one board installs another version", true, 5, exit.Refused},
		{"the last board is checked", false, 5, exit.Done},
		{"no board shows the version yet", true, 0, exit.Done},
	} {
		a, f := busy(t, key, rollout.Running, rollout.Package)
		f.during.Partial, f.before.Following.Package = c.partial, c.followed
		f.before.Following.Newest = []control.SignedRollout{{ID: "u", Kind: rollout.Package, Serial: 5, Version: "1.1"}}
		if code, out, errs := a.Do(t, "upgrade", "1.1", "--all", "--yes"); code != c.code {
			t.Errorf("%s: exit %d: %s%s", c.name, code, out, errs)
		}
	}
}

func TestARepeatedCommandFollowsTheSettingsRollout(t *testing.T) {
	key := signingHome(t)
	p, err := profiles.ParseSettings("p.yaml", []byte("cluster: lab\netcd: {quota: 4GiB}\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		command, verdict string
		code             int
	}{
		{"profile set etcd.quota=4096MiB", "done", exit.Done},
		{"profile set etcd.quota=4GiB", "failed", exit.Failed},
		{"profile set etcd.quota=5GiB", "done", exit.Refused},
	} {
		a, f := busy(t, key, rollout.Running, rollout.Settings)
		f.editions = control.Editions{Newest: "e", Desired: control.Edition{Number: 1,
			Values: map[string]string{"etcd.quota": "4GiB"}}}
		f.before.Settings = p.Settings()
		f.during.Newest = &rollout.EditionState{ID: "e", Number: 1, State: "open"}
		f.afterwards.Newest = &rollout.EditionState{ID: "e", Number: 1, State: c.verdict}
		f.Statuses[0].Members, f.Statuses[0].Rollout = []control.Member{{}}, &f.during
		if code, out, errs := a.Do(t, strings.Fields(c.command+" --yes")...); code != c.code {
			t.Errorf("%+v: exit %d: %s%s", c, code, out, errs)
		}
	}
}
