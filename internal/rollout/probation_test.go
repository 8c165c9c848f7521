package rollout

import (
	"strings"
	"testing"
	"time"
)

// span is what root sees, once a second.
type span struct {
	seconds int
	Sight
}

func answer(run string, restarts int, v Vitals) Sight {
	return Sight{Reply: Reply{Version: "2", Run: run, Vitals: v}, Restarts: restarts}
}

// restarted is four agents in a row, each started by systemd.
func restarted(change func(n int, s *Sight)) (all []span) {
	for n := range 4 {
		s := answer(string(rune('a'+n)), n, Vitals{})
		change(n, &s)
		all = append(all, span{5, s})
	}
	return all
}

func TestWatch(t *testing.T) {
	well, dead := answer("a", 0, Vitals{Healthy: true}), Sight{Restarts: 5}
	failedElsewhere := answer("a", 0, Vitals{Healthy: true, WhyRollBack: "elsewhere"})
	locked := failedElsewhere
	locked.Reply.Phase = Back
	for name, c := range map[string]struct {
		spans []span
		why   string // "": the version stays
	}{
		"dead":                                 {[]span{{9, well}, {20, dead}}, "systemd could not start it"},
		"dead for a moment":                    {[]span{{9, well}, {19, dead}, {1, well}, {19, dead}}, ""},
		"dead after a boot":                    {[]span{{21, dead}}, "systemd could not start it"},
		"dead at the last moment":              {[]span{{980, well}, {20, dead}}, "systemd could not start it"},
		"dead after the probation":             {[]span{{981, well}, {500, dead}}, ""},
		"systemd has given up":                 {[]span{{21, Sight{GaveUp: true}}}, "systemd could not start it"},
		"slow":                                 {[]span{{9, well}, {74, Sight{}}}, ""},
		"hung":                                 {[]span{{9, well}, {75, Sight{}}}, "did not answer for 1m15s"},
		"dead on a full card":                  {[]span{{500, Sight{Restarts: 5, Excused: true}}, {30, dead}}, ""},
		"dead with new settings":               {[]span{{1, answer("a", 0, Vitals{Excused: true})}, {200, dead}}, ""},
		"dead without them too":                {[]span{{1, answer("a", 0, Vitals{Excused: true})}, {300, dead}}, "not answer"},
		"no quorum":                            {[]span{{900, answer("a", 0, Vitals{})}}, ""},
		"three crashes":                        {restarted(func(int, *Sight) {}), "crashed 3 times"},
		"two crashes":                          {restarted(func(int, *Sight) {})[:3], ""},
		"systemctl restart":                    {restarted(func(_ int, s *Sight) { s.Restarts = 0 }), ""},
		"announced restarts":                   {restarted(func(n int, s *Sight) { s.Announced = t0.AddDate(0, 0, n) }), ""},
		"crashes with new settings":            {restarted(func(n int, s *Sight) { s.Reply.Vitals.Excused = n < 3 }), ""},
		"crashes of the old agent":             {restarted(func(_ int, s *Sight) { s.Reply.Version = "1" }), ""},
		"crashes of etcd":                      {[]span{{9, well}, {1, answer("a", 0, Vitals{Crashes: 3})}}, "crashed 3 times"},
		"a crash of etcd counts once":          {[]span{{9, well}, {9, answer("a", 0, Vitals{Crashes: 2})}}, ""},
		"failed elsewhere, without the lock":   {[]span{{900, failedElsewhere}}, ""},
		"failed elsewhere, with the lock":      {[]span{{1, locked}}, "elsewhere"},
		"failed elsewhere, and not healthy":    {[]span{{31, answer("a", 0, Vitals{WhyRollBack: "elsewhere"})}}, "elsewhere"},
		"failed elsewhere after the probation": {[]span{{1000, well}, {9, locked}}, ""},
		"converted data":                       {[]span{{1, answer("a", 0, Vitals{Converted: true})}, {500, dead}}, ""},
	} {
		w, now, why := Watch{Change: upgrade, Left: 1000 * time.Second}, t0, Reason{}
		for _, s := range c.spans {
			for i := 0; i < s.seconds && why == (Reason{}); i++ {
				now = now.Add(time.Second)
				w, why = w.See(now, s.Sight)
			}
		}
		if (why.Cause == "") != (c.why == "") || !strings.Contains(why.Why, c.why) {
			t.Errorf("%s: goes back because %q, want %q", name, why, c.why)
		}
	}
}

// etcd can crash between the start of an agent and its first answer.
func TestCrashesBeforeTheFirstAnswer(t *testing.T) {
	well, stopped := answer("a", 0, Vitals{}), Sight{Excused: true}
	old, next := Sight{Reply: Reply{Version: "1", Run: "a"}}, answer("b", 0, Vitals{Crashes: 1})
	for name, c := range map[string]struct {
		sights []Sight
		want   int
	}{
		"after a restart":                {[]Sight{well, next, next}, 1},
		"after a crash of the agent":     {[]Sight{well, answer("b", 1, Vitals{Crashes: 1})}, 2},
		"after the upgrade":              {[]Sight{old, next}, 1},
		"after a crash of the old agent": {[]Sight{old, answer("b", 1, Vitals{Crashes: 1})}, 1},
		"after a stop":                   {[]Sight{well, stopped, next}, 1},
		"the same agent after a silence": {[]Sight{well, next, stopped, next}, 1},
		"with new settings":              {[]Sight{well, answer("b", 0, Vitals{Crashes: 1, Excused: true}), next}, 0},
		"perhaps counted before":         {[]Sight{next}, 0},
	} {
		w := Watch{Change: upgrade, Left: time.Hour}
		for _, s := range c.sights {
			w, _ = w.See(t0, s)
		}
		if w.Crashes != c.want {
			t.Errorf("%s: %d crashes, want %d", name, w.Crashes, c.want)
		}
	}
}

func TestAStallOfRootIsNoSilence(t *testing.T) {
	w, _ := Watch{Change: upgrade, Left: time.Hour}.See(t0, Sight{})
	if _, why := w.See(t0.Add(10*time.Minute), Sight{}); why != (Reason{}) {
		t.Error(why)
	}
}

func TestProbationLength(t *testing.T) {
	for asked, want := range map[time.Duration]time.Duration{0: 24 * time.Hour, -1: 0, time.Minute: time.Minute,
		10000 * time.Hour: 168 * time.Hour} {
		if got := (Gate{Probation: asked}).ProbationLength(); got != want {
			t.Errorf("%v: %v, want %v", asked, got, want)
		}
	}
}
