package cli

import (
	"context"
	"fmt"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
)

// pollPlaced is how often a command that only looks on asks for the agent's reasons once the board has its place. It
// asks for the status, which costs each member a new connection, when they have changed or pollMembers has passed.
const (
	pollPlaced  = 5 * time.Second
	pollMembers = time.Minute
)

// FollowOperation is Follow for an operation that was requested at the status before. It returns the last status that
// is known.
func (a *App) FollowOperation(ctx context.Context, timeout time.Duration, before control.Status,
	describe func(control.Status) string, say func(string), done func(control.Status) bool) (last control.Status,
	carriedOut bool) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if s := a.Follow(ctx, describe, describe(before), say, done); s != nil {
		return *s, done(*s)
	}
	return before, false
}

// Follow asks the agent again and again, and calls say whenever describe gives another text than said, the last that
// was shown; "" says nothing. It ends when done says so or ctx ends; with done nil, when ctx ends. It returns the last
// status that was read; nil if the agent never answered.
func (a *App) Follow(ctx context.Context, describe func(control.Status) string, said string, say func(string),
	done func(control.Status) bool) *control.Status {
	client := a.Client()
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
			if text := describe(s); text != said && text != "" {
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
	e, err := client.Ask(ctx, control.GetExplanation)
	return err == nil && e.State == s.Board.State && e.Why == s.Board.Why && e.Since.Equal(s.Board.Since)
}

// ProgressLines returns a say that writes one line each, with the time since
// the start.
func (a *App) ProgressLines() func(string) {
	start := a.Now()
	return func(text string) {
		stamp := fmt.Sprintf("%6.1fs  ", a.Now().Sub(start).Seconds())
		_ = output.Print(a.Stdout, stamp+output.OneLine(text)+"\n", len(stamp))
		if a.OnProgress != nil {
			a.OnProgress(output.OneLine(text))
		}
	}
}

func (a *App) Println(text string) error {
	return output.Print(a.Stdout, text+"\n", 2)
}

// Note tells the owner something beside the command's output.
func (a *App) Note(text string) { fmt.Fprintln(a.Stderr, "agent: "+output.OneLine(text)) }
