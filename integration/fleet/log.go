package fleet

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/integration/boards"
)

// Logged says how much every board has printed by now.
func (f *Fleet) Logged() []int {
	var lengths []int
	for _, b := range f.Boards() {
		lengths = append(lengths, len(b.Log()))
	}
	return lengths
}

// LogsSince returns what every board has printed since Logged was called.
func (f *Fleet) LogsSince(lengths []int) []string {
	var logs []string
	for i, b := range f.Boards() {
		logs = append(logs, b.Log()[lengths[i]:])
	}
	return logs
}

// TimeOf reads the time of day at the beginning of a line of the agent's console log; near tells the day.
func TimeOf(line string, near time.Time) (time.Time, bool) {
	clock, _, _ := strings.Cut(line, " ")
	t, err := time.ParseInLocation("15:04:05.000", clock, near.Location())
	if err != nil {
		return time.Time{}, false
	}
	year, month, day := near.Date()
	t = time.Date(year, month, day, t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), near.Location())
	if t.Before(near.Add(-12 * time.Hour)) {
		t = t.AddDate(0, 0, 1) // midnight came in between
	}
	return t, true
}

// MustNeverHaveHeld wants none of the boards to have stopped for a person at any time. Their logs have each change of
// state, at level warn where the board holds, so that no hold is too short to be found.
func (f *Fleet) MustNeverHaveHeld(on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		if held := holds(b.Log()); len(held) > 0 {
			f.T.Errorf("board %d held:\n%s", b.Index, strings.Join(held, ""))
		}
	}
}

// MustNotHaveHeldSince is MustNeverHaveHeld for what all boards have printed since Logged was called.
func (f *Fleet) MustNotHaveHeldSince(logged []int) {
	f.T.Helper()
	for i, text := range f.LogsSince(logged) {
		if held := holds(text); len(held) > 0 {
			f.T.Errorf("board %d held:\n%s", i+1, strings.Join(held, ""))
		}
	}
}

// holds returns the lines of a log by which a board says that it does nothing more by itself. A board that archives
// data also logs that at level warn, but goes on.
func holds(log string) []string {
	var lines []string
	for line := range strings.Lines(log) {
		if strings.Contains(line, " WRN ") && strings.Contains(line, " state=") &&
			!strings.Contains(line, " archive=") {
			lines = append(lines, line)
		}
	}
	return lines
}

// MustHaveBeen wants one of the boards to have been in a row at some time, by its log.
func (f *Fleet) MustHaveBeen(row string, on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		if strings.Contains(b.Log(), " state="+row) {
			return
		}
	}
	f.T.Errorf("none of %d boards was ever in %s", len(on), row)
}

// MustRemember wants `agent events` on a board to tell these in this order, each as kind/name, whatever else it tells.
func (f *Fleet) MustRemember(b *boards.Board, want ...string) {
	f.T.Helper()
	var told []struct{ Kind, Name string }
	text := f.Must(b, "agent", "events", "-o", "json")
	if err := json.Unmarshal([]byte(text), &told); err != nil {
		f.T.Fatalf("the events of %s are no JSON: %v: %s", b.Hostname, err, text)
	}
	left := want
	for _, e := range told {
		if len(left) > 0 && e.Kind+"/"+e.Name == left[0] {
			left = left[1:]
		}
	}
	if len(left) > 0 {
		f.T.Errorf("%s does not remember %q after those before it of %q: %v", b.Hostname, left[0], want, told)
	}
}

// Crashes are the lines of a log by which an agent says that its child ended without being asked to.
func Crashes(log string) []string {
	var lines []string
	for line := range strings.Lines(log) {
		if strings.Contains(line, "etcd ended by itself") || strings.Contains(line, "etcd exited unexpectedly") {
			lines = append(lines, line)
		}
	}
	return lines
}

// silence is how long a fleet at rest must be able to say nothing. A board that tries something again and again does
// so more often than that.
const silence = 20 * time.Second

// UntilSilent waits until no board has logged a line for as long as silence.
func (f *Fleet) UntilSilent(ctx context.Context) {
	f.T.Helper()
	f.untilSilent(ctx, func() int64 { return 0 })
}

// UntilAtRest is UntilSilent for boards that may not write to their disks either.
func (f *Fleet) UntilAtRest(ctx context.Context) {
	f.T.Helper()
	f.untilSilent(ctx, f.Written)
}

func (f *Fleet) untilSilent(ctx context.Context, written func() int64) {
	f.T.Helper()
	said, since, wrote := "", time.Now(), written()
	before, deadline, tick := f.Logged(), time.Now().Add(Patience+silence), time.NewTicker(500*time.Millisecond)
	defer tick.Stop()
	for time.Since(since) < silence {
		if time.Now().After(deadline) {
			f.T.Fatalf("a fleet at rest is never silent for %v; at last:\n%s", silence, said)
		}
		select {
		case <-ctx.Done():
			f.T.Fatal(ctx.Err())
		case <-tick.C:
		}
		if now := f.Logged(); !slices.Equal(now, before) {
			said, before, since = strings.Join(f.LogsSince(before), ""), now, time.Now()
		}
		if now := written(); now != wrote {
			said, wrote, since = fmt.Sprintf("%d bytes written to disks", now-wrote), now, time.Now()
		}
	}
}
