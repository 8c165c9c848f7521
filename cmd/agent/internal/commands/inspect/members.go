package inspect

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

func (g *Group) membersCommand() *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:   "members",
		Short: "List the etcd members and the boards that run them",
		Args:  cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := g.Client().Status(cmd.Context())
			if err != nil {
				return err
			}
			if format == "json" {
				if err := output.WriteJSON(g.Stdout, s.Members); err != nil {
					return err
				}
			}
			if s.Members == nil && s.Outage != nil {
				return exit.Fail(g.Reader().Reported(output.OutageClause(output.Escaped(s))), s.Outage.Remedy())
			}
			if s.Members == nil {
				return exit.New(exit.Failed,
					fmt.Errorf("cannot list the members without a response from a quorum: %s",
						g.Reader().Reported(s.Board.Why)),
					problem.Hint(`run "agent status" for details`))
			}
			if format == "json" {
				return nil
			}
			var b strings.Builder
			b.WriteString(outageText(output.Escaped(s), g.Reader(), output.Palette(g.Colour(g.Stdout))))
			writeMembers(&b, output.Escaped(s))
			_, err = io.WriteString(g.Stdout, b.String())
			return err
		},
	}
	cli.AddOutputFlag(cmd, &format)
	return cmd
}
