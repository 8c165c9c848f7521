package inspect

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/output"
	"muster/internal/wording"
)

func (g *Group) explainCommand() *cobra.Command {
	dump := false
	cmd := &cobra.Command{
		Use:   "explain",
		Short: "Explain a board's state, and what it is waiting for",
		Args:  cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if dump {
				return g.dumpState(cmd.Context())
			}
			e, err := g.explanation(cmd.Context())
			if err != nil {
				return err
			}
			return output.Print(g.Stdout, explainText(e, g.Reader(), g.Now()), len("  - "))
		},
	}
	cmd.Flags().BoolVar(&dump, "dump", false,
		"print the agent's decision inputs as JSON, without secrets, for a bug report")
	return cmd
}

// explanation takes the verdict from the status, which asks the cluster. The agent's own knowledge lags behind by
// seconds when a quorum is lost or returns.
func (g *Group) explanation(ctx context.Context) (control.Explanation, error) {
	s, err := g.Client().Status(ctx)
	if err != nil {
		return control.Explanation{}, err
	}
	e, err := g.Client().Ask(ctx, control.GetExplanation)
	if b := s.Board; s.Cluster.Quorum != nil {
		e.Role, e.State, e.Why, e.Advice, e.WaitsFor, e.Since = b.Role, b.State, b.Why, b.Advice, b.WaitsFor, b.Since
		e.Margin, e.Outage, e.Next = s.Margin, s.Outage, s.Next
	}
	return e, err
}

func (g *Group) dumpState(ctx context.Context) error {
	state, err := g.Client().Ask(ctx, control.GetState)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if err := json.Indent(&out, state, "", "  "); err != nil {
		return fmt.Errorf("internal error: the agent's state is not valid JSON: %w", err)
	}
	_, err = fmt.Fprintln(g.Stdout, out.String())
	return err
}

// explainText puts an explanation into plain sentences.
func explainText(e control.Explanation, r wording.Reader, now time.Time) string {
	e = output.Escaped(e)
	name := output.OrDash(e.Board)
	if r.Profile == "" {
		name = "this board, " + name
	}
	var b strings.Builder
	if headline := e.Headline(); headline != "" {
		fmt.Fprintf(&b, "%s\n\n", r.Reported(output.Sentence(headline)))
	}
	fmt.Fprintf(&b, "State of %s: %s, %s.\n", name,
		output.OrDash(control.StateWords(e.State, e.Role)), sinceText(e.Since, now))
	if e.Why != "" {
		fmt.Fprintf(&b, "Reason: %s\n", output.Sentence(e.Why))
	}
	if len(e.WaitsFor) > 0 {
		fmt.Fprintf(&b, "Waiting for: %s.\n", control.WaitWords(e.WaitsFor))
	}
	if e.Hint != "" {
		fmt.Fprintf(&b, "What to do: %s\n", output.Sentence(r.List(e.Remedy(), 2)))
	}
	if e.Margin.MayFail != nil && !e.Margin.Stopped { // else the headline says it
		fmt.Fprintf(&b, "Fault tolerance: %s\n", output.Sentence(e.Margin.Text))
	}
	for _, step := range e.Next {
		fmt.Fprintf(&b, "What happens next: %s\n", output.Sentence(step.Words(now)))
	}
	if len(e.Saw) > 0 {
		b.WriteString("\nObservations:\n")
		for _, fact := range e.Saw[:max(len(e.Saw)-len(e.Warnings), 0)] {
			fmt.Fprintf(&b, "  - %s\n", output.Sentence(fact))
		}
		for _, w := range e.Warnings {
			fmt.Fprintf(&b, "  - %s\n", output.Sentence("Warning: "+r.Problem(w)))
		}
	}
	if e.State != "" {
		fmt.Fprintf(&b, "\nFor scripts: JSON and logs identify the state above as %q (see "+
			"docs/reference/status.md).\n", e.State)
	}
	return b.String()
}
