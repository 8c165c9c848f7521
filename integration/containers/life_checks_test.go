package containers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"muster/integration/outside"
	"muster/integration/workload"
)

const (
	// noticedWithin is how long a board may be silent before the others must say so.
	noticedWithin = 45 * time.Second
	// longestGap is the most time without a write while a quorum has power and paths.
	longestGap = 30 * time.Second
	// ownersDelay is how long a hint stands before the owner follows it.
	ownersDelay = 30 * time.Second
)

// lifeHint matches the commands that an owner types on a hint. None of them gives data up.
var lifeHint = regexp.MustCompile(`^(?:sudo )?(agent (?:rollout resume|rollout cancel|` +
	`(?:restore|delete) --resume [\w-]+|access o(?:n|ff)|cert revoke \w+))$`)

// settle waits until the fleet is whole and idle, and follows the hints that it gives.
func (l *life) settle() {
	began, hinted := time.Now(), time.Time{}
	for tick, last := time.Tick(3*time.Second), ""; ; <-tick {
		hint, err := l.whole(l.t.Context())
		switch {
		case err == nil:
			l.note("whole and idle after %v", time.Since(began).Round(time.Second))
			return
		case time.Since(began) > lifePatience:
			l.t.Fatalf("not whole and idle after %v: %v", lifePatience, err)
		case hint.script == "":
			hinted = time.Time{}
		case hinted.IsZero():
			hinted = time.Now()
		case time.Since(hinted) >= ownersDelay:
			l.note("the owner follows a hint: %v", err)
			l.typeIn(hint, 0)
			hinted = time.Time{}
		}
		if text := err.Error(); digits.ReplaceAllString(text, "") != last {
			l.note("  waits: %.300s", text)
			last = digits.ReplaceAllString(text, "")
		}
	}
}

var digits = regexp.MustCompile(`\d`)

// whole returns why the fleet is not whole and idle, and the command that a board names for it.
func (l *life) whole(ctx context.Context) (hint lifeCommand, err error) {
	before := l.writer.Acknowledged()
	var seen []outside.Status
	for _, b := range l.in {
		b.findInit()
		s, err := view(ctx, b)
		// An owner whose terminal dropped between two commands types the second one later.
		if _, off := try(ctx, b, "systemctl", "is-enabled", "muster"); (err != nil && off != nil) || err == nil &&
			slices.Contains([]string{"idle/no-profile", "leave"}, s.Board.State) {
			return lifeCommand{on: b, script: joinScript}, fmt.Errorf("%s does not answer, or has not joined", b.Hostname())
		} else if err != nil {
			return hint, err
		}
		seen = append(seen, s)
	}
	for i, s := range seen {
		words, steps := s.Words(), s.Steps()
		if s.Rollout.State == "halted" || s.Rollout.State == "failed" {
			words, steps = s.Rollout.Text+"; "+s.Rollout.Hint, s.Rollout.Steps
		}
		for _, step := range steps {
			found := lifeHint.FindStringSubmatch(step.Command)
			if found == nil {
				continue
			}
			if named := slices.IndexFunc(seen, func(s outside.Status) bool { return s.Board.ID == step.Board }); named >= 0 {
				i = named
			}
			hint, l.reported = lifeCommand{on: l.in[i], script: found[1]}, true
			if strings.Contains(hint.script, "resume") {
				hint.script += " --yes"
			}
			return hint, fmt.Errorf("%s says: %s", s.Board.Name, words)
		}
	}
	for _, s := range seen {
		// A change that was taken back stays on display until the next one.
		failed := s.Rollout.State == "failed"
		if l.reported = l.reported || failed; s.Rollout.State != "idle" && !failed {
			return hint, fmt.Errorf("%s says: %s", s.Board.Name, s.Rollout.Text)
		}
		if phase := s.Fleet.Secret.Phase; phase != "settled" && phase != "next" || phase != seen[0].Fleet.Secret.Phase {
			return hint, fmt.Errorf("the secret of %s is in the phase %s", s.Board.Name, phase)
		}
	}
	if err := outside.All(outside.Settled(3, len(l.in)-3), outside.SeesAlive(len(l.in)))(seen); err != nil {
		return hint, err
	}
	if c := seen[0].Capacity; c == nil || c.Memory != l.memory[c.Board] {
		return hint, fmt.Errorf("the capacity is %+v, and the boards have %v", c, l.memory)
	}
	l.renewIdentity()
	l.leader = l.in[max(0, slices.IndexFunc(l.in, func(b *Board) bool { return b.Hostname() == seen[0].Leader() }))]
	out, _, _ := l.leader.Exec(ctx, "agent", "doctor", "-o", "json")
	findings, err := parseFindings(out)
	for _, f := range findings {
		if f.Grade == "broken" && !strings.HasPrefix(f.Check, "rollout") {
			return hint, fmt.Errorf("doctor says: %s; %q", f.Text, f.Help)
		}
	}
	if err == nil && l.writer.Acknowledged() == before {
		err = errors.New("writes do not flow")
	}
	return hint, err
}

// checkAbsence wants status and doctor on another board to agree that a board is silent.
func (l *life) checkAbsence(gone *Board) {
	b := l.other(gone)
	b.findInit()
	s, err := view(l.t.Context(), b)
	if err != nil || time.Since(s.Board.AgentSince) < noticedWithin {
		return // that board restarts because of the owner's command
	}
	for _, listed := range s.Boards {
		if listed.Name == gone.Hostname() && listed.Alive {
			l.t.Errorf("%s takes %s for alive", b.Hostname(), gone.Hostname())
		}
	}
	out, _, _ := b.Exec(l.t.Context(), "agent", "doctor", "-o", "json")
	if findings, err := parseFindings(out); err == nil && !slices.ContainsFunc(findings, func(f outside.Finding) bool {
		// The board with the rollout lock may be away until the rollout halts, after rollout.timeout.
		return f.Grade != "ok" && slices.Contains(f.Boards, gone.Hostname()) ||
			f.Check == "boards" && strings.Contains(f.Text, gone.Hostname())
	}) {
		l.t.Errorf("doctor on %s does not name %s: %+v", b.Hostname(), gone.Hostname(), findings)
	}
}

func parseFindings(text string) ([]outside.Finding, error) {
	var doctor struct{ Findings []outside.Finding }
	err := json.Unmarshal([]byte(text), &doctor)
	return doctor.Findings, err
}

// checkWrites wants all acknowledged writes, no long gap while a quorum could work, and no kill for memory.
func (l *life) checkWrites() {
	over := workload.Span{From: l.checked, To: time.Now()}
	l.checked = over.To
	for _, gap := range l.writer.Availability(over, l.excused...).Gaps() {
		if lasted := gap.To.Sub(gap.From); lasted > longestGap {
			l.t.Errorf("no write for %v from %s", lasted, gap.From.Format(time.TimeOnly))
		} else if lasted > 3*time.Second {
			l.note("no write for %v from %s", lasted, gap.From.Format(time.TimeOnly))
		}
	}
	ctx, cancel := context.WithTimeout(l.t.Context(), limit)
	defer cancel()
	if err := l.writer.CheckSoFar(ctx); err != nil {
		l.t.Error(err)
	}
	for _, b := range l.in {
		if n := b.wired.OOMKills(); n > 0 {
			l.t.Errorf("%s: %d processes were killed for memory", b.Hostname(), n)
		}
	}
}
