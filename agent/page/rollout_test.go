package page

import (
	"regexp"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// rolling is the fleet of four while its second board is being checked.
func rolling() control.Status {
	s := four()
	s.Rollout = &control.Rollout{State: rollout.Running, Informed: true, Kind: new(rollout.Settings),
		Text: "settings edition 3: pi-2 is being checked; 2 more to go", Holder: new("pi-2"), HeldFor: new(int64(12)),
		Edition: 3, Applied: 2, Boards: []rollout.BoardProgress{{Name: "pi-1", Step: "waiting"},
			{Name: "pi-2", Step: "checking"}, {Name: "pi-3", Step: "waiting"}, {Name: "pi-4", Step: "done"}}}
	return s
}

// halted is that fleet after the board has failed to return.
func halted() control.Status {
	s := rolling()
	r := s.Rollout
	r.State, r.Boards[1].Step, s.Boards[1].Standing = rollout.Halted, "off", "gone"
	r.Text, r.Hint = "the rollout is halted: pi-2 took the lock and has not come back", "look at pi-2"
	warn(&s, "rollout/halted", r.Text, r.Remedy())
	return s
}

func failed() control.Status {
	s := rolling()
	r := s.Rollout
	r.State, r.Holder, r.HeldFor = rollout.Stopped, nil, nil
	r.Text, r.Hint = "settings edition 3 failed on pi-4: no quorum", "correct the file"
	r.Failures = []string{"version 2 failed on pi-1: it crashed", r.Text}
	warn(&s, "rollout/failed", r.Failures[0], problem.Note("install another"))
	warn(&s, "rollout/failed", r.Text, r.Remedy())
	return s
}

func TestPageShowsTheRollout(t *testing.T) {
	idle, away := four(), rolling()
	away.Rollout.Boards[1].Step, away.Boards[1].Standing = "off", "gone"
	idle.Rollout = &control.Rollout{State: rollout.Idle, Text: "no rollout is in progress", Informed: true}
	for name, tt := range map[string]struct {
		status      control.Status
		once, never []string
	}{
		"it is unknown": {four(), nil, []string{"ollout"}},
		"idle":          {idle, nil, []string{"ollout"}},
		"running": {rolling(), []string{"Rollout in progress", "2 more to go", `"busy"><b>pi-2</b> <span>checking`,
			`"later"><b>pi-3</b> <span>waiting`, `"well"><b>pi-4</b> <span>done`}, []string{"Problems"}},
		"the holder restarts": {away, []string{`"busy"><b>pi-2</b> <span>offline, holds`}, []string{"Problems", "is offline"}},
		"halted": {halted(), []string{"Rollout halted", "pi-2 is offline", "has not come back", "look at pi-2",
			`"gone"><b>pi-2</b> <span>offline, holds the rollout lock`}, nil},
		"failed": {failed(), []string{"Rollout failed", "failed on pi-4", "correct the file", "failed on pi-1"},
			[]string{"waiting"}},
	} {
		text := read(open(&board{status: tt.status}), "/").Body.String()
		for _, want := range tt.once {
			if n := strings.Count(text, want); n != 1 {
				t.Errorf("%s: %q appears %d times", name, want, n)
			}
		}
		for _, unwanted := range tt.never {
			if strings.Contains(text, unwanted) {
				t.Errorf("%s: the page has %q", name, unwanted)
			}
		}
	}
}

// Names and the causes of failures come from other boards.
func TestRolloutIsOnlyText(t *testing.T) {
	const hostile = `"><script>alert(1)</script>`
	s := halted()
	s.Rollout.Text, s.Rollout.Hint = hostile, hostile
	s.Rollout.Boards[0] = rollout.BoardProgress{Name: hostile, Step: hostile}
	server := open(&board{status: s})
	if text := read(server, "/").Body.String(); strings.Contains(text, "<script>alert") ||
		strings.Count(text, "alert(1)") != 4 {
		t.Error(text)
	}
	if text := read(server, "/metrics").Body.String(); strings.Contains(text, "alert") {
		t.Errorf("a label comes from another board:\n%s", text)
	}
}

func TestRolloutMetrics(t *testing.T) {
	uninformed, cutOff := rolling(), four()
	uninformed.Rollout.Informed = false
	cutOff.Cluster.Quorum, cutOff.Rollout = new(false), &control.Rollout{State: rollout.Idle, Informed: true}
	const editions = "settings_edition 3 settings_edition_applied 2"
	sample := regexp.MustCompile(`(?m)^muster_((?:rollout|settings)_.* [1-9]\d*)$`)
	for name, tt := range map[string]struct {
		status control.Status
		want   string // the samples that are not 0
	}{
		"running": {rolling(), `rollout_boards{step="checking"} 1 rollout_boards{step="done"} 1 ` +
			`rollout_boards{step="waiting"} 2 rollout_lock_held_seconds 12 rollout_state{state="running"} 1 ` + editions},
		"halted": {halted(), `rollout_boards{step="done"} 1 rollout_boards{step="off"} 1 ` +
			`rollout_boards{step="waiting"} 2 rollout_lock_held_seconds 12 rollout_state{state="halted"} 1 ` + editions},
		"failed": {failed(), `rollout_boards{step="checking"} 1 rollout_boards{step="done"} 1 ` +
			`rollout_boards{step="waiting"} 2 rollout_failures 2 rollout_state{state="failed"} 1 ` + editions},
		"just started":       {uninformed, editions},
		"the lock is unread": {cutOff, ""},
	} {
		var got []string
		for _, m := range sample.FindAllStringSubmatch(read(open(&board{status: tt.status}), "/metrics").Body.String(), -1) {
			got = append(got, m[1])
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, strings.Join(got, " "), tt.want)
		}
	}
}

// TestBrowserFollowsARollout until it halts, on a phone by night and on a computer by day.
func TestBrowserFollowsARollout(t *testing.T) {
	needBrowser(t)
	for _, win := range []window{{360, true}, {1000, false}} {
		b := &board{status: rolling()}
		browse(t, b, "rollout", win, func(text string) bool {
			if strings.Contains(text, "Rollout in progress") {
				b.mu.Lock()
				defer b.mu.Unlock()
				b.status = halted()
			}
			return strings.Contains(text, "Rollout halted")
		})
	}
}
