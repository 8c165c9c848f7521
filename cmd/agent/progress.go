package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/internal/problem"
)

// pollPlaced is how often a verb that only looks on asks for the agent's reasons once the board has its place. It asks
// for the status, which costs each member a new connection, when they have changed or pollMembers has passed.
const (
	pollPlaced  = 5 * time.Second
	pollMembers = time.Minute
)

// words tells an owner how this board is doing, in one sentence.
func words(s control.Status) string {
	if !output.Placed(s) {
		return capitalized(whyWithOutage(s), s)
	}
	text := "This board is a " + s.Board.Role
	if s.Fleet != nil {
		text += " of cluster " + s.Fleet.Cluster
	}
	if s.Cluster.ID != nil {
		text += " (id " + *s.Cluster.ID + ")"
	}
	if seats := output.SeatCount(s); seats != "" {
		text += ", " + seats
	}
	text += ". The cluster has quorum"
	rotates := s.Fleet != nil && s.Fleet.Secret.Words() != ""
	switch clause := outageClause(s); {
	case clause != "" && rotates:
		text += ", but " + clause + ". " + secretProgress(s)
	case clause != "":
		text += ", but " + clause
	case rotates:
		text += ", and the fleet's secret is being changed"
	}
	return text
}

// orderWords is words, without the board's role while a change of the secret is the only news.
func orderWords(s control.Status) string {
	if output.Placed(s) && outageClause(s) == "" && s.Fleet != nil && s.Fleet.Secret.Words() != "" {
		return secretProgress(s)
	}
	return words(s)
}

// secretProgress counts phases, because WaitsFor need not name every board that is behind.
func secretProgress(s control.Status) string {
	secret, phases := s.Fleet.Secret, []string{control.SecretComing, control.SecretBoth, control.SecretNext}
	text := capitalized(secret.Words(), s)
	if i := slices.Index(phases, secret.Phase); i >= 0 {
		text = fmt.Sprintf("Changing the secret (phase %d/%d): %s", i+1, len(phases), secret.Words())
	}
	if step := stepForSecret(s.Board); step != "" {
		text += ". " + capitalized(step, s)
	}
	return text
}

// capitalized makes a clause the start of a sentence, unless it begins with a name, a path or the like.
func capitalized(clause string, s control.Status) string {
	first, _, _ := strings.Cut(clause, " ")
	first = strings.TrimRight(first, ":,")
	if first == "" || strings.ContainsFunc(first, func(r rune) bool { return r < 'a' || r > 'z' }) ||
		first == "etcd" || first == s.Board.Name ||
		slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool { return b.Name == first }) {
		return clause
	}
	return strings.ToUpper(clause[:1]) + clause[1:]
}

// stepForSecret returns what the owner must do before a change of the secret can go on, or "".
func stepForSecret(b control.Board) string {
	blocks := func(cause string) bool {
		return cause == problem.SecretAwaitsVoter.Code || cause == problem.SecretAwaitsDisk.Code
	}
	if blocks(b.Cause) {
		return b.Hint
	}
	for _, w := range b.GradedWarnings() {
		if blocks(w.Cause) {
			return w.Remedy
		}
	}
	return ""
}

// followOrder is follow for an order that was given at the status before. It returns the last status that is known.
func (a *app) followOrder(ctx context.Context, timeout time.Duration, before control.Status,
	words func(control.Status) string, say func(string), done func(control.Status) bool) (last control.Status, carriedOut bool) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if s := a.follow(ctx, words, words(before), say, done); s != nil {
		return *s, done(*s)
	}
	return before, false
}

// follow asks the agent again and again, and calls say whenever words gives another text than said, the last that was
// shown; "" says nothing. It ends when done says so or ctx ends; with done nil, when ctx ends. It returns the last
// status that was read; nil if the agent never answered.
func (a *app) follow(ctx context.Context, words func(control.Status) string, said string, say func(string),
	done func(control.Status) bool) *control.Status {
	client := a.client()
	var last *control.Status
	var asked time.Time
	begun := time.Now()
	for {
		// Whoever has waited for hours need not hear of it within the second, and each question costs the members work.
		pause := min(max(poll.Often, time.Since(begun)/50), pollPlaced)
		if done == nil && last != nil && output.Placed(*last) && time.Since(asked) < pollMembers &&
			sameReasons(ctx, client, *last) {
			pause = pollPlaced
		} else if s, err := client.Status(ctx); err == nil {
			last, asked = &s, time.Now()
			if text := words(s); text != said && text != "" {
				say(text)
				said = text
			}
			switch {
			case done != nil && done(s):
				return last
			case done == nil && output.Placed(s):
				pause = pollPlaced
			}
		}
		select {
		case <-ctx.Done():
			return last
		case <-time.After(pause):
		}
	}
}

// sameReasons tells whether the agent is where it was at that status, for the same
// reasons, by its own knowledge.
func sameReasons(ctx context.Context, client *control.Client, s control.Status) bool {
	e, err := client.Explain(ctx)
	return err == nil && e.State == s.Board.State && e.Why == s.Board.Why && e.Since.Equal(s.Board.Since)
}

// progressLines returns a say that writes one line each, with the time since
// the start.
func (a *app) progressLines() func(string) {
	start := a.now()
	return func(text string) {
		stamp := fmt.Sprintf("%6.1fs  ", a.now().Sub(start).Seconds())
		_ = output.Print(a.stdout, stamp+output.OneLine(a.reader().Sentence(text))+"\n", len(stamp))
	}
}
