package bootstrap

import (
	"strings"
	"testing"
	"time"
)

func TestAVoterGoesOnlyIfTheOthersReachEachOther(t *testing.T) {
	for name, c := range map[string]struct {
		wired
		board            string
		restarts, leaves bool
	}{
		"all paths are open":     {wired{voters: 3}, "a", true, true},
		"the wired one of three": {wired{voters: 3, blocked: []string{"bc", "cb"}, hidden: true}, "a", false, false},
		"one way":                {wired{voters: 3, blocked: []string{"bc"}}, "a", false, false},
		"an end of the path":     {wired{voters: 3, blocked: []string{"bc", "cb"}}, "b", true, true},
		"one pair of five":       {wired{voters: 5, blocked: []string{"bc"}}, "a", true, true},
		"two pairs of five":      {wired{voters: 5, blocked: []string{"bc", "de"}}, "a", false, false},
		"three need only two":    {wired{voters: 4, blocked: []string{"bc"}}, "a", false, true},
	} {
		s := c.view(c.board)
		if why := LeaveRefusal(s); (why == "") != c.leaves {
			t.Errorf("%s: leaving: %q", name, why)
		}
		for _, etcdOnly := range []bool{false, true} {
			s.Restart = RestartRequest{Since: s.Now.Add(-time.Minute), Why: "asked", Etcd: etcdOnly}
			a := withRestart(s, Action{Do: Wait, Row: Restart})
			said := strings.Contains(a.Why, "between b and c") && strings.Contains(a.Hint.String(), "agent doctor")
			if (a.Do == TakeRestartLock) != c.restarts || said == c.restarts {
				t.Errorf("%s: %v: %s; %s", name, a.Do, a.Why, a.Hint.String())
			}
		}
	}
}

// The ends of a blocked path restart first, and forget it.
func TestABlockedPathOutlastsTheRestartOfItsEnds(t *testing.T) {
	blocked := func() State { return wired{voters: 3, blocked: []string{"bc", "cb"}}.view("a") }
	s := blocked()
	for _, board := range []string{"b", "c"} {
		s.peer(board).Role, s.peer(board).Unreached = "none", ""
		s = after(s, time.Second)
		s.peer(board).Role = "voter"
		s = after(s, time.Second)
	}
	if s = after(s, 25*time.Second); RestartRefusal(s) == "" || mayFail(s) != 0 || len(s.Warnings) > 0 {
		t.Errorf("before the ends can know: %q, margin %d, %v", RestartRefusal(s), mayFail(s), s.Warnings)
	}
	if s = after(s, 15*time.Second); RestartRefusal(s) != "" || mayFail(s) != 1 {
		t.Errorf("when neither end reports it again: %q, margin %d", RestartRefusal(s), mayFail(s))
	}
	s = blocked()
	s.peer("b").Unreached, s.peer("c").Unreached = "", ""
	if s = after(s, 3*time.Second); RestartRefusal(s) != "" || mayFail(s) != 1 {
		t.Errorf("when the path is mended: %q, margin %d", RestartRefusal(s), mayFail(s))
	}
}

func TestAReportThatMayBeStaleIsNoOpenPath(t *testing.T) {
	for name, c := range map[string]struct {
		started time.Duration // ago
		about   string
		margin  int
		waits   bool
	}{
		"c was seen to return":                   {time.Hour, "cccc", 1, true},
		"this agent is new, and c may be old":    {2 * time.Second, "cccc", 0, true},
		"b has probed this board in its absence": {2 * time.Second, "aaaa", 1, false},
	} {
		s := wired{voters: 3}.view("a")
		s.Here, s.peer("b").Unreached = s.Now.Add(-c.started), c.about
		if s.peer("c").Since = s.Now; c.started < time.Hour {
			s.peer("b").Since = s.Now
		}
		s = after(s, time.Second)
		if mayFail(s) != c.margin || (RestartRefusal(s) != "") != c.waits || s.Warns("port/peer") {
			t.Errorf("%s: margin %d, %q, %v", name, mayFail(s), RestartRefusal(s), s.Warnings)
		}
	}
}
