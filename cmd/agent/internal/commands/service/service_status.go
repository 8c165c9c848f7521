package service

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/wording"
	"muster/systemd"
)

// serviceDocument is the document of `agent service status -o json`; null is what
// systemd does not say.
type serviceDocument struct {
	Installed bool    `json:"installed"`
	Unit      *string `json:"unit"`    // the file
	Enabled   *string `json:"enabled"` // enabled, disabled, static, …
	Active    string  `json:"active"`  // active, activating, inactive, failed, …
	Sub       string  `json:"sub"`
	Result    *string `json:"result"` // of the last run: success, exit-code, watchdog, …
	Restarts  int     `json:"restarts"`
	PID       *int    `json:"pid"`
	Says      *string `json:"says"` // what the agent says about itself
	// MissingMount is a mount point without which the agent does not start.
	MissingMount *string `json:"missing_mount,omitempty"`
}

func serviceDocumentOf(s systemd.State) serviceDocument {
	d := serviceDocument{Installed: s.Load == "loaded", Active: s.Active, Sub: s.Sub, Restarts: s.Restarts,
		Unit: unlessZero(s.Unit), Enabled: unlessZero(s.Enabled), PID: unlessZero(s.PID),
		MissingMount: unlessZero(s.MissingMount)}
	if d.Installed {
		d.Result = unlessZero(s.Result)
	}
	if s.PID != 0 { // systemd keeps the words of an agent that has ended
		d.Says = unlessZero(s.Text)
	}
	return d
}

func unlessZero[T comparable](v T) *T {
	if v == *new(T) {
		return nil
	}
	return &v
}

func (g *Group) serviceStatusCommand() *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the service's state (exit code 0 if it is running, 3 if not)",
		Args:  cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := g.Service.State(cmd.Context())
			if err != nil {
				return host.ServiceFailure(err)
			}
			if format == "json" {
				err = output.WriteJSON(g.Stdout, serviceDocumentOf(s))
			} else {
				_, err = io.WriteString(g.Stdout,
					serviceText(s, host.StartFailure(g.App, s), output.Palette(g.Colour(g.Stdout))))
			}
			if err == nil && !s.Up() {
				err = exit.Silent(exit.NoAgent)
			}
			return err
		},
	}
	cli.AddOutputFlag(cmd, &format)
	return cmd
}

// serviceText is the state of the service for a person.
func serviceText(s systemd.State, failure problem.Problem, p output.Palette) string {
	s = output.Escaped(s)
	var b strings.Builder
	field := output.FieldWriter(&b, p)
	state := s.String()
	if s.PID != 0 {
		state += fmt.Sprintf(", process %d", s.PID)
	}
	if s.Restarts > 0 {
		state += fmt.Sprintf(", restarted %s by systemd", output.Count(s.Restarts, "time"))
	}
	if s.Up() {
		state = p.Good(state)
	} else {
		state = p.Bad(state)
	}
	field("service", state)
	if s.Unit != "" {
		field("unit", s.Unit)
		field("at boot", output.OrDash(s.Enabled))
	}
	if s.PID != 0 {
		field("status", s.Text)
	}
	field("last log", s.LastLine)
	field("hint", wording.Reader{}.Remedy(failure.Remedy))
	return b.String()
}
