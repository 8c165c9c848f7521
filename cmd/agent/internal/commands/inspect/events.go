package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/internal/plain"
	"muster/internal/wording"
)

func (g *Group) eventsCommand() *cobra.Command {
	var format string
	var follow, fleet bool
	cmd := &cobra.Command{
		Use:   "events",
		Short: "Show the event log of one board or the whole fleet",
		Long: `Shows what this board decided and what the results were, oldest first. --fleet
merges the recent events of all boards by time, and corrects for differences
between their clocks.

The log also records changes in the fleet. A new leader, and writes that stop or
resume, are logged after 5 seconds. A board that is offline or needs attention
is logged after one minute.

The last 1000 events survive restarts and power cuts. They are listed in the
order in which they happened, even if the board's clock was wrong.`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if fleet && follow {
				return exit.Usage("remove one of them", "--fleet and --follow cannot be used together")
			}
			if fleet {
				return g.fleetEvents(cmd.Context(), format)
			}
			events, err := g.Client().Call(cmd.Context(), control.GetEvents, 0)
			if err != nil {
				return err
			}
			if format == "json" && !follow {
				return output.WriteJSON(g.Stdout, events)
			}
			show := g.printEvent
			if format == "json" {
				show = g.printEventJSON
			}
			last, err := showAll(events, 0, show)
			if err != nil || !follow {
				return err
			}
			return g.followEvents(cmd, last, show)
		},
	}
	cli.AddOutputFlag(cmd, &format)
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new events (one per line with -o json)")
	cmd.Flags().BoolVar(&fleet, "fleet", false, "show the recent events of all boards")
	return cmd
}

// fleetEvent is an event, and whose it is.
type fleetEvent struct {
	Board string `json:"board"`
	control.Event
}

// fleetEvents shows the last events of all boards, by the clock of this one.
func (g *Group) fleetEvents(ctx context.Context, format string) error {
	r, err := g.Client().Ask(ctx, control.GetReports)
	if err != nil {
		return err
	}
	all, width := []fleetEvent{}, 0
	for _, b := range r.Boards {
		width = max(width, len(b.Name))
		for _, e := range b.Events {
			e.At = e.At.Add(-time.Duration(b.Ahead * float64(time.Second)))
			all = append(all, fleetEvent{b.Name, e})
		}
	}
	// Stable: the events of one board stay in the order in which they happened.
	slices.SortStableFunc(all, func(x, y fleetEvent) int { return x.At.Compare(y.At) })
	if format == "json" {
		return output.WriteJSON(g.Stdout, all)
	}
	for _, e := range all {
		if err := g.printEventOf(g.Reader().Hearing(e.Board), fmt.Sprintf("%-*s  ", width, e.Board),
			e.Event); err != nil {
			return err
		}
	}
	if away := slices.Concat(r.Silent, r.Gone); len(away) > 0 {
		return g.Println("\nEvents are missing from boards that did not respond: " +
			strings.Join(output.Escaped(away), ", "))
	}
	return nil
}

// followEvents asks for news every second until the command is interrupted. An agent that restarts is waited for.
func (g *Group) followEvents(cmd *cobra.Command, last uint64, show func(control.Event) error) error {
	ctx, stop := cli.UntilSignal(cmd.Context())
	defer stop()
	// Each board numbers its own events, and over the network another one may take over.
	board := g.Laptop.Source()
	shown := map[string]uint64{board: last}
	heard := time.Now()
	for range poll.Every(ctx, time.Second) {
		last, followed := shown[board]
		asked := time.Now()
		events, err := g.Client().Call(ctx, control.GetEvents, last)
		switch {
		case err != nil && !errors.Is(err, control.ErrNoAgent) && ctx.Err() == nil:
			return err
		case err != nil:
		case g.Laptop.Source() != board:
			board = g.Laptop.Source()
		case !followed: // its events since the other's last answer may tell of the outage; earlier ones are no news
			shown[board] = lastBefore(events, g.Laptop.Fleet.Clock().Add(-time.Since(heard)))
		default:
			heard = asked
			if shown[board], err = showAll(events, last, show); err != nil {
				return err
			}
		}
	}
	return nil
}

// lastBefore returns the number of the last event before t, or 0. Those of earlier runs may have any time.
func lastBefore(events []control.Event, t time.Time) uint64 {
	for _, e := range slices.Backward(events) {
		if e.At.Before(t) {
			return e.Number
		}
	}
	return 0
}

func showAll(events []control.Event, last uint64, show func(control.Event) error) (uint64, error) {
	for _, e := range events {
		if err := show(e); err != nil {
			return last, err
		}
		last = e.Number
	}
	return last, nil
}

// TitleWidth is the length of the longest title, so that later events line up with those already printed.
const TitleWidth = 21

// printEvent names the board on a laptop, as for the events of all boards.
func (g *Group) printEvent(e control.Event) error {
	r, label := g.Reader(), ""
	if g.Laptop.Fleet != nil {
		label = r.Board() + "  "
	}
	return g.printEventOf(r, label, e)
}

// printEventOf prints an event of the reader's board, with a label before its text.
func (g *Group) printEventOf(r wording.Reader, label string, e control.Event) error {
	fact, remedy := e.Parts()
	sign, p := " ", output.Palette(g.Colour(g.Stdout))
	paint := func(s string) string { return s }
	if e.Bad() {
		sign, paint = "!", p.Warn
	}
	if e.Kind == "failure" {
		fact = plain.Error(fact) // events.jsonl may have it unchanged
	}
	text := fmt.Sprintf("%s %s %-*s %s", e.At.In(g.Now().Location()).Format(time.DateTime), sign, TitleWidth,
		output.Escaped(e).Title(), output.Escaped(label+fact))
	if hint := r.Remedy(remedy); hint != "" {
		text += "; " + hint
	}
	return output.Print(g.Stdout, paint(text)+"\n", len(time.DateTime+" ! "))
}

func (g *Group) printEventJSON(e control.Event) error { return json.NewEncoder(g.Stdout).Encode(e) }
