package main

import (
	"net/url"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

func (a *app) pageVerb() *cobra.Command {
	return &cobra.Command{
		Use:   "page",
		Short: "Print the URL of this board's status page",
		Long: `Prints the URL of the web page that shows this board and its fleet. By default
only the board itself can open the page; from another computer, use a tunnel:
"ssh -L 7980:127.0.0.1:7980 BOARD". With "page: {listen: 0.0.0.0:7980}" in the
profile other computers can open the page directly. The URL then holds a token
that opens the pages of all boards, and nothing else. "http://127.0.0.1:7980/"
keeps working on the board.`,
		GroupID: groupInspect,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := a.client().Status(cmd.Context())
			if err != nil {
				return err
			}
			if s.Board.Page == nil {
				return errNoPage()
			}
			address, err := url.Parse(*s.Board.Page)
			if err != nil {
				return err
			}
			if a.laptop.fleet != nil && address.Scheme != "https" {
				return exit.Fail("only this board itself can open its page",
					problem.Hint(`put "page: {listen: 0.0.0.0:7980}" into the profile, and run "agent profile apply FILE"`))
			}
			if address.Scheme == "https" {
				access, err := a.client().Access(cmd.Context())
				if err != nil {
					return err
				}
				address.RawQuery = url.Values{"token": {access.PageToken}}.Encode()
			}
			return a.sayln(address.String())
		},
	}
}

func errNoPage() error {
	return exit.Fail("this board shows no page",
		problem.Hint(`"agent explain" tells whether it has a profile; page.listen in the profile may be off`))
}
