package fleet

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/integration/boards"
	"muster/integration/outside"
)

// UntilTold is how long a board may take to tell of a network in which something is dropped: it tries seldom, and
// tells of nothing that may pass by itself.
const UntilTold = 2 * time.Minute

// AwaitWords waits until the boards say all of these.
func (f *Fleet) AwaitWords(what string, on []*boards.Board, words ...string) {
	f.T.Helper()
	f.Within(UntilTold).Await(what, on, outside.Says(words...))
}

// Witnessed is how old the log position may be that other boards have stored of a member.
const Witnessed = 30 * time.Second

// Diagnosis is the document of `agent doctor -o json`.
type Diagnosis struct {
	Health   outside.Health
	Findings []outside.Finding
}

// Doctor runs doctor once. Its exit code must be 1 exactly if something is broken.
func Doctor(ctx context.Context, on *boards.Board) (d Diagnosis, err error) {
	out, stderr, code := on.Run(ctx, "doctor", "-o", "json")
	if err := json.Unmarshal([]byte(out), &d); err != nil || (code == 1) != (d.Findings[0].Grade == "broken") {
		return d, fmt.Errorf("doctor on %s: exit %d: %s%s", on.Hostname, code, out, stderr)
	}
	return d, nil
}

// AwaitFinding waits until doctor, on each of the boards, finds a problem with this ID or cause that concerns all boards
// of at. It returns the last one.
func (f *Fleet) AwaitFinding(on []*boards.Board, code string, at ...*boards.Board) (found outside.Finding) {
	f.T.Helper()
	for _, b := range on {
		f.Within(UntilTold).Eventually("doctor on "+b.Hostname+" finds "+code, func(ctx context.Context) error {
			d, err := Doctor(ctx, b)
			for _, found = range d.Findings {
				if found.Grade != "ok" && (found.Check == code || found.Cause == code) &&
					!slices.ContainsFunc(at, func(b *boards.Board) bool { return !slices.Contains(found.Boards, b.Hostname) }) {
					return err
				}
			}
			return cmp.Or(err, fmt.Errorf("%+v", d))
		})
	}
	return found
}

// AwaitDoctor waits until the doctor says all of these words on every one of the boards.
func (f *Fleet) AwaitDoctor(what string, on []*boards.Board, words ...string) {
	f.T.Helper()
	f.Within(UntilTold).Eventually("the doctor says "+what, Diagnosed(on, words...))
}

// Diagnosed is met when `doctor -v` says all of these words on every one of the boards. Its exit code is 1 while
// anything is broken.
func Diagnosed(on []*boards.Board, words ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, b := range on {
			out, stderr, code := b.Run(ctx, "doctor", "-v")
			if broken := !strings.Contains(Unwrapped(out), " 0 broken"); broken != (code == 1) || code > 1 {
				return fmt.Errorf("%s: exit %d: %s%s", b.Hostname, code, out, stderr)
			}
			for _, word := range words {
				if !strings.Contains(Unwrapped(out), word) {
					return fmt.Errorf("%s does not say %q:\n%s", b.Hostname, word, out)
				}
			}
		}
		return nil
	}
}

// Prescribed waits until the doctor says these words, and returns the command that it prints with this beginning.
func (f *Fleet) Prescribed(on *boards.Board, words, beginning string) (command string) {
	f.T.Helper()
	want := regexp.MustCompile(regexp.QuoteMeta(words) + ".*?`(" + beginning + "[^`]*)`")
	f.Eventually("the doctor says: "+words, func(ctx context.Context) error {
		out, stderr, _ := on.Run(ctx, "doctor")
		found := want.FindStringSubmatch(Unwrapped(out))
		if found == nil {
			return fmt.Errorf("it says:\n%s%s", out, stderr)
		}
		f.T.Log(out)
		command = found[1]
		return nil
	})
	return command
}

// Unwrapped is text with single spaces for its line breaks and margins.
func Unwrapped(text string) string { return strings.Join(strings.Fields(text), " ") }

// MustReportLoss wants every board to say on every surface that holder has so many keys, and returns the commands in
// the report: to list them, to restore them, and to dismiss the report.
func (f *Fleet) MustReportLoss(holder *boards.Board, keys string) (list, restore, dismiss string) {
	f.T.Helper()
	var loss outside.LostWrites
	var words string
	f.Await("every board reports the loss", f.Running(), outside.Each(func(s outside.Status) (err error) {
		loss, words, err = countedLoss(s, holder.Hostname, keys)
		return err
	}))
	for _, b := range f.Running() {
		f.MustRemember(b, "warning/lost-writes")
		out, _, code := b.Run(f.T.Context(), "doctor")
		if code != 1 || !regexp.MustCompile(`BROKEN .*all boards report: `).MatchString(out) {
			f.T.Errorf("doctor on board %d, exit code %d:\n%s", b.Index, code, out)
		}
		for path, want := range map[string]string{"/": words, "/metrics": `muster_lost_keys{archive="`} {
			f.Eventually(path+" reports it", func(ctx context.Context) error {
				out, stderr, _ := b.Exec(ctx, "busybox", "wget", "-qO-", "http://127.0.0.1:7980"+path)
				if !strings.Contains(html.UnescapeString(out), want) {
					return fmt.Errorf("board %d lacks %q: %s%s", b.Index, want, out, stderr)
				}
				return nil
			})
		}
		status, _, _ := b.Run(f.T.Context(), "status")
		if !strings.Contains(Unwrapped(status), "BROKEN "+words) {
			f.T.Errorf("the status of board %d does not call it broken", b.Index)
		}
		f.T.Logf("agent status on %s:\n%s", b.Hostname, status)
		if b == holder {
			f.T.Logf("agent doctor:\n%s", out)
		}
	}
	return loss.Salvage, loss.Restore, loss.Dismiss
}

// countedLoss returns the report that holder has exactly so many keys, as in "3 keys", and the fault of its warning.
func countedLoss(s outside.Status, holder, keys string) (outside.LostWrites, string, error) {
	count, _, _ := strings.Cut(keys, " ")
	for _, loss := range s.LostWrites {
		// Without --after, the count is only an upper bound.
		if loss.Name != holder || strconv.Itoa(loss.Keys) != count || !strings.Contains(loss.Salvage, " --after ") {
			continue
		}
		for _, w := range s.Board.WarningDetails {
			if w.ID == "lost-writes" && strings.Contains(w.Fault, holder) && strings.Contains(w.Fault, keys) &&
				slices.EqualFunc(w.Steps, []string{loss.Salvage, loss.Restore, loss.Dismiss},
					func(step outside.Step, command string) bool { return step.Command == command }) {
				return loss, w.Fault, nil
			}
		}
	}
	return outside.LostWrites{}, "", fmt.Errorf("want %s on %s: %v: %+v, %+v",
		keys, holder, s, s.LostWrites, s.Board.WarningDetails)
}
