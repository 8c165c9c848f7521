package api

import (
	"slices"
	"testing"
	"time"

	"muster/agent/internal/monitor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/profiles"
)

// A board without a clock battery boots in 1970 and learns the time later.
func TestCorrectClockStep(t *testing.T) {
	now := time.Date(2026, 11, 28, 12, 0, 0, 5e6, time.UTC)
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	for name, c := range map[string]struct {
		at   time.Time
		ago  time.Duration
		want time.Time
	}{
		"the clock was right":       {ago(time.Hour), time.Hour, ago(time.Hour)},
		"a little was corrected":    {ago(time.Hour), time.Hour + time.Second, ago(time.Hour)},
		"it was set since":          {time.Date(1970, 1, 1, 0, 0, 40, 0, time.UTC), time.Minute, ago(time.Minute)},
		"it was ahead, and set":     {ago(-time.Hour), time.Minute, ago(time.Minute)},
		"it was set by five sec":    {ago(time.Minute), time.Minute + 5*time.Second, ago(time.Minute + 5*time.Second)},
		"nothing has been recorded": {time.Time{}, time.Minute, time.Time{}},
	} {
		if got := correctClockStep(c.at, c.ago, now); !got.Equal(c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
	// Through wallClock, with two times that have monotonic readings.
	s := time.Now()
	if got := (&View{State: bootstrap.State{
		Observation: bootstrap.Observation{Now: time.Now()}}}).wallClock(s); !got.Equal(s) {
		t.Errorf("%v is shown as %v", s, got)
	}
}

// TestAccess checks the endpoints and certificates that a stock etcdctl is given.
func TestAccess(t *testing.T) {
	secured, plain := &profiles.Profile{}, &profiles.Profile{}
	secured.Etcd.TLS = true
	files := etcd.TLSFiles{CA: "ca.pem", Cert: "node.pem", Key: "node-key.pem"}
	members := []string{"https://10.0.0.1:2379"}
	for name, c := range map[string]struct {
		view View
		want []string
	}{
		"the local endpoint": {View{Profile: secured, LocalEndpoint: "127.0.0.1:2379",
			Target: monitor.Target{Files: files, Endpoints: members}}, []string{"https://127.0.0.1:2379"}},
		"the members without it": {View{Profile: secured, Target: monitor.Target{Files: files, Endpoints: members}},
			members},
		"without TLS": {View{Profile: plain, LocalEndpoint: "127.0.0.1:2379"},
			[]string{"http://127.0.0.1:2379"}},
		"before there are certificates":     {View{Profile: secured, LocalEndpoint: "127.0.0.1:2379"}, nil},
		"without a profile":                 {View{}, nil},
		"while no member is known, without": {View{Profile: secured, Target: monitor.Target{Files: files}}, nil},
	} {
		a := c.view.access()
		if !slices.Equal(a.Endpoints, c.want) || a.Endpoints == nil {
			t.Errorf("%s: endpoints %#v, want %q", name, a.Endpoints, c.want)
		}
		if len(a.Endpoints) > 0 && a.CA != c.view.Target.Files.CA {
			t.Errorf("%s: CA %q", name, a.CA)
		}
	}
}

// Wear is a year's writes divided by the card's endurance from the profile.
func TestWornIsAPartOfTheRatedLife(t *testing.T) {
	const daily = 30_000_000_000 / 365 // a thousandth of 30 TB in a year
	for name, c := range map[string]struct {
		perDay    *int64
		endurance int64
		written   bool
		worn      float64
	}{
		"in the first hour":  {nil, 30e12, false, 0},
		"no endurance named": {new(int64(daily)), 0, true, 0},
		"a thousandth":       {new(int64(daily)), 30e12, true, 0.001},
		"nothing is written": {new(int64(0)), 30e12, true, 0},
	} {
		v := View{Speed: statedir.DiskSpeed{Writes: 1}, WrittenPerDay: c.perDay, Profile: &profiles.Profile{}}
		v.Profile.Endurance = c.endurance
		d := v.disk()
		if (d.Written != nil) != c.written || (d.Worn != nil) != (c.written && c.endurance > 0) {
			t.Errorf("%s: written %v, worn %v", name, d.Written, d.Worn)
		} else if d.Worn != nil && (*d.Worn < c.worn*0.999 || *d.Worn > c.worn*1.001) {
			t.Errorf("%s: %v of its life a year, want %v", name, *d.Worn, c.worn)
		}
	}
}

func TestNoStepIsPromisedWithoutAQuorum(t *testing.T) {
	v := &View{}
	v.State.Now = time.Now()
	v.State.Cluster = bootstrap.Cluster{AsOf: v.State.Now, ID: "c1",
		Members: []bootstrap.Member{{ID: "m1", Name: "pi-1"}, {ID: "m2", Name: "pi-2", Learner: true}}}
	if next := v.status(clusterAnswer{quorum: true}).Next; len(next) != 1 {
		t.Errorf("with a quorum: %v, want the learner's promotion", next)
	}
	if next := v.status(clusterAnswer{}).Next; next == nil || len(next) > 0 {
		t.Errorf("without a quorum: %v, want an empty list", next)
	}
}
