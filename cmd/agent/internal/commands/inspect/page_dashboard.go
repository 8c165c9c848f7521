package inspect

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/page"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
)

func (g *Group) pageCommand() *cobra.Command {
	var serve bool
	cmd := &cobra.Command{
		Use:   "page",
		Short: "Serve the dashboard on this computer, or print its URL on a board",
		Long: `The dashboard is a live, read-only web page that shows the fleet.

With --serve, this command serves the dashboard on 127.0.0.1, prints its URL,
and runs until you press Ctrl-C. It needs no setting and no certificate. On a
laptop, it switches to another board if the reporting board goes offline. The
URL contains a random token that keeps other users and web sites out.

Without --serve, it prints the URL at which a board serves the dashboard. By
default that URL works only on the board. To open it to the network, as
Prometheus needs, run "agent profile set page.listen=0.0.0.0:7980". The URL
then contains a token, which gives access only to the dashboards and metrics of
all boards. "http://127.0.0.1:7980/" keeps working on the board.`,
		Example: "  agent page --serve",
		Args:    cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if serve {
				return g.servePage(cmd.Context())
			}
			s, err := g.Client().Status(cmd.Context())
			if err != nil {
				return err
			}
			if g.Laptop.Fleet != nil && (s.Board.Page == nil || !strings.HasPrefix(*s.Board.Page, "https:")) {
				return exit.Fail(g.Reader().Board()+" does not serve its dashboard to the network",
					problem.Hint(`to open the dashboard on this computer, run "agent page --serve"`))
			}
			if s.Board.Page == nil {
				return cli.ErrNoDashboard()
			}
			address, err := url.Parse(*s.Board.Page)
			if err != nil {
				return err
			}
			if address.Scheme == "https" {
				access, err := g.Client().Ask(cmd.Context(), control.GetAccess)
				if err != nil {
					return err
				}
				address.RawQuery = url.Values{"token": {access.PageToken}}.Encode()
			}
			if g.Laptop.Fleet != nil {
				fmt.Fprintf(g.Stderr, "agent: to open the dashboard without a certificate warning, run %s\n",
					g.Reader().Quoted("agent page --serve"))
			}
			return g.Println(address.String())
		},
	}
	cmd.Flags().BoolVar(&serve, "serve", false, "serve the dashboard on 127.0.0.1 until interrupted")
	return cmd
}

// servePage fails at once if the fleet cannot be read at the start. Later failures are shown in the browser.
func (g *Group) servePage(ctx context.Context) error {
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	if _, err := g.Client().Status(ctx); ctx.Err() != nil {
		return nil
	} else if err != nil {
		return err
	}
	return page.ServePrivate(ctx, g.pageReport, func(url string) error {
		_, err := fmt.Fprintln(g.Stdout, url)
		fmt.Fprintln(g.Stderr, "Open this URL in a browser on this computer. Press Ctrl-C to stop.")
		return err
	})
}

func (g *Group) pageReport(ctx context.Context) (page.Report, error) {
	s, err := g.Client().Status(ctx)
	if errors.Is(err, remote.ErrSecret) {
		err = fmt.Errorf("%w. After a secret rotation, restart `agent page --serve` with the new profile", err)
	}
	if err != nil {
		return page.Report{}, err
	}
	r, source := page.Report{Status: s, Now: g.Now(), Reader: g.Reader()}, g.Laptop.Source()
	if fleet := g.Laptop.Fleet; fleet != nil && !fleet.Clock().IsZero() {
		r.Now = fleet.Clock().Add(time.Second).Local() // rounded up, so that no event lies in the future
	}
	// The status is worth showing without events, but not with those of another board.
	if events, err := g.Client().Call(ctx, control.GetEvents, 0); err == nil && g.Laptop.Source() == source {
		r.Events = events
	}
	return r, nil
}
