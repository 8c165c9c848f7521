package change

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/internal/rollout"
	"muster/internal/wording"
)

// rolloutAt is a running rollout of the boards a, b, c and so on.
func rolloutAt(edition int64, holder, steps string) control.Rollout {
	p := control.Rollout{State: rollout.Running, Edition: edition, Newest: &rollout.EditionState{Number: edition}}
	if holder != "" {
		p.Holder = &holder
	}
	for i, step := range strings.Fields(steps) {
		p.Boards = append(p.Boards, rollout.BoardProgress{Name: string(rune('a' + i)), Step: step})
	}
	return p
}

func TestRolloutNewsHasOneLineForEachStep(t *testing.T) {
	at := rolloutAt
	for name, c := range map[string]struct {
		seen []control.Rollout
		want string // the places in seen
	}{
		"boards": {[]control.Rollout{at(1, "", "waiting waiting"), at(1, "", "changing waiting"),
			at(1, "a", "checking waiting"), at(1, "b", "checking changing"), at(1, "b", "done checking")}, "13"},
		"a rollback": {[]control.Rollout{at(2, "a", "changing waiting"), at(2, "b", "done changing"),
			at(2, "b", "done going-back"), at(2, "b", "done changing"), at(1, "b", "waiting going-back"),
			at(1, "a", "changing done"), at(1, "a", "checking done")}, "0125"},
		"a batch": {[]control.Rollout{at(1, "d", "waiting waiting waiting changing"),
			at(1, "d", "changing waiting waiting checking"), at(1, "d", "changing changing waiting checking"),
			at(1, "d", "done checking checking checking"), at(1, "d", "done done checking checking")}, "02"},
	} {
		news, got := rolloutProgress{said: map[string]bool{}}, ""
		for i, p := range c.seen {
			p.Text = fmt.Sprint(i)
			got += strings.Join(news.of(p, time.Time{}), "")
		}
		if got != c.want {
			t.Errorf("%s: lines %s, want %s", name, got, c.want)
		}
	}
}

func TestAppliedTextLeavesOutLateBoards(t *testing.T) {
	for _, c := range []struct{ steps, late, want string }{
		{"done done uninformed done", "", "Settings applied to 4 boards (revision 1)"},
		{"done off aside", "b c z", "Settings applied to 1 board (revision 1). Not yet applied to these boards, " +
			"which will catch up when they are online and healthy: b, c, z"},
	} {
		if got := appliedText(rolloutAt(1, "", c.steps), strings.Fields(c.late)); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestRolloutTextNamesTheBoardOnALaptop(t *testing.T) {
	p := control.Rollout{State: rollout.Idle, Probation: &rollout.ProbationState{Version: "2", Before: "1", Left: 60}}
	text := rolloutText(p, wording.Reader{Profile: "lab.yaml", Speaker: "pi-1"})
	if !strings.Contains(text, "pi-1 reports: version 2 ") {
		t.Error(text)
	}
}

func TestOnlyBoardsThatTookPartAreListedAsDone(t *testing.T) {
	for partial, want := range map[bool]string{false: "a changing b done", true: "a changing b nothing to do"} {
		p := rolloutAt(0, "a", "changing done")
		p.Partial = partial
		if text := rolloutText(p, wording.Reader{}); !strings.HasSuffix(strings.Join(strings.Fields(text), " "), want) {
			t.Errorf("want %q:\n%s", want, text)
		}
	}
}
