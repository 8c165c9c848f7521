package database

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/postgresql/decision"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/proxy"
)

const (
	followEvery = 2 * time.Second
	sqlDialTime = 3 * time.Second
)

func (g *Group) proxyCommand() *cobra.Command {
	var listen string
	cmd := &cobra.Command{
		Use:   "proxy",
		Short: "Serve PostgreSQL's primary at a loopback address of this computer",
		Long: `Forwards local connections to the board that is PostgreSQL's primary, also
through the ssh host of a fleet at another site. It prints a psql command that
connects, and runs until you interrupt it.

When another board becomes the primary, the proxy closes the sessions with the
former one, and new ones go to its successor. While there is no primary, new
connections wait. TLS is passed through, so each client needs a password, and
channel binding works.`,
		Example: `  agent postgresql proxy
  agent postgresql proxy --listen 127.0.0.1:5433 --via pi@shop.example.org`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return g.servePrimary(cmd.Context(), listen) },
	}
	cmd.Flags().StringVar(&listen, "listen", fmt.Sprint("127.0.0.1:", sqlPort),
		"the loopback `ADDRESS` and port to listen on. Port 0 takes any free one")
	return cmd
}

// loopbackAddress refuses other addresses, because they would open the boards' network to other computers.
func loopbackAddress(text string) (netip.AddrPort, error) {
	const hint = "give a loopback address with a port, such as --listen 127.0.0.1:5433"
	numeric := text
	if port, named := strings.CutPrefix(text, "localhost:"); named {
		numeric = "127.0.0.1:" + port
	}
	at, err := netip.ParseAddrPort(numeric)
	switch {
	case err != nil:
		return at, exit.Usage(hint, "--listen %q is not an address with a port", text)
	case !at.Addr().IsLoopback():
		return at, exit.Usage(hint, "--listen %s would let other computers connect to the database", at)
	}
	return netip.AddrPortFrom(at.Addr().Unmap(), at.Port()), nil
}

func (g *Group) servePrimary(ctx context.Context, listen string) error {
	at, err := loopbackAddress(listen)
	if err != nil {
		return err
	}
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(at))
	if err != nil {
		return exit.New(exit.Failed, err, "choose another port, such as --listen 127.0.0.1:5433")
	}
	defer l.Close()
	ctx, stop := cli.UntilSignal(ctx)
	var serving sync.WaitGroup
	defer serving.Wait()
	defer stop()
	switch s, err := g.Client().Status(ctx); {
	case ctx.Err() != nil:
		return nil
	case err != nil:
		return err
	case s.PostgreSQL == nil:
		return exit.Fail("the fleet does not report a PostgreSQL that Muster has set up", `run "agent status". The `+
			"setup may not have begun yet, and boards with Muster 0.6.0 or earlier need an upgrade first")
	}
	if err := g.Println(g.psqlSettings(l.Addr().(*net.TCPAddr).AddrPort())); err != nil {
		return err
	}
	forwarder := proxy.NewForwarder(g.dialBoard)
	serving.Go(func() { forwarder.Serve(ctx, l) })
	g.followPrimary(ctx, forwarder)
	return nil
}

// psqlSettings takes the password and the TLS settings from the fleet's service file. That file's time limits are for
// finding the primary on a local network, and noticing its loss, which the proxy does instead.
func (g *Group) psqlSettings(at netip.AddrPort) string {
	reader := g.Reader()
	reader.Default = false // MUSTER_PROFILE may not be set in the other terminal
	fetch := reader.Remote("agent etcdctl get --print-value-only "+decision.ServiceKey, "")
	return output.Printable(fmt.Sprintf(`Serving PostgreSQL's primary at %s. Press Ctrl-C to stop. To connect, run this in another terminal:

  PGSERVICEFILE=<(%s) \
    psql 'service=main host=%s port=%d connect_timeout=60 tcp_user_timeout=0'

A saved copy of the service file works too.`, at, fetch, at.Addr(), at.Port()))
}

func (g *Group) dialBoard(ctx context.Context, at string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, g.Laptop.Fleet.Allow(sqlDialTime))
	defer cancel()
	if fleet := g.Laptop.Fleet; fleet != nil {
		return fleet.Dial(ctx, at)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", at)
}

// followPrimary aims the forwarder until ctx ends. A status that does not arrive changes nothing, because a session that
// fills a slow link is enough to delay it.
func (g *Group) followPrimary(ctx context.Context, forwarder *proxy.Forwarder) {
	var current primary
	var said string
	say := func(state string) {
		if state != said {
			said = state
			g.Note(output.OneLine(state))
		}
	}
	for range poll.Every(ctx, followEvery) {
		s, err := g.Client().Status(ctx)
		if ctx.Err() != nil {
			return
		} else if err != nil {
			say("warning: cannot check which board is the primary, and will keep trying: " + err.Error())
			continue
		}
		if fleet := g.Laptop.Fleet; fleet != nil && !knowsPrimary(s) {
			fleet.UseAnyBoard() // this one may be cut off from the boards that have chosen a new primary
		}
		current = current.after(s, time.Now())
		var servers []string
		state := "PostgreSQL has no known primary, so new connections wait"
		if current.at.IsValid() {
			servers = []string{current.at.String()}
			state = fmt.Sprintf("the primary is %s at %s", current.name, current.at.Addr())
		}
		closed := forwarder.Aim(servers, func(server string) bool { return server != current.at.String() })
		if say(state); closed > 0 {
			g.Note("closed " + output.Count(closed, "session") + " with the former primary")
		}
	}
}
