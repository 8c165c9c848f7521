package clients

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/logging"
	"muster/cmd/agent/internal/proxy"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/via"
	"muster/profiles"
)

func (g *Group) proxyCommand() *cobra.Command {
	var c proxy.Config
	var port int
	var format string
	cmd := &cobra.Command{
		Use:   "proxy DIR",
		Short: "Serve the cluster at 127.0.0.1:2379 on a computer that is not a board",
		Long: `Forwards local connections to the cluster, and keeps track of the voters when
they are replaced or change their addresses. DIR is a directory written by
"agent cert issue NAME --out DIR". The proxy connects only to the cluster that
DIR was issued for, or to one that has replaced it after a recovery.

TLS is passed through, so each client needs a certificate. The proxy reloads DIR
when its files change. It keeps its state in --state-dir if that is given, and
otherwise in the user's cache directory.

With --via, the proxy reaches a fleet at another site through one ssh login, and
logs in again if that breaks. It has no profile, so it does not remember the host.`,
		Example: `  agent proxy web &
  eval "$(agent proxy web --env sh)"; etcdctl get app/key`,
		Args: cli.WithUsage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if port < 1 || port > 65535 {
				return exit.Usage(cli.HelpHint("proxy"), "--port %d: must be between 1 and 65535", port)
			}
			for i, text := range c.Seeds {
				seed, err := new(profiles.Profile).BoardAddress(text)
				if c.Seeds[i] = seed.Host; err != nil {
					return exit.Usage("give a board's name or address", "--seed %w", err)
				}
			}
			cert, err := loadExported(args[0])
			if err != nil {
				return err
			}
			// No other address: clients check it against the certificate of whichever board they reach.
			c.Listen = netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), uint16(port))
			site, err := g.ViaConfig()
			if err != nil {
				return err
			}
			if format != "" {
				return g.printProxyEnv(format, c.Listen, cert)
			}
			c.Log, c.StateDir = logging.New(g.App), args[0] // for a service without a home
			if g.Global.StateDir != cli.DefaultStateDir || cmd.Flags().Changed("state-dir") {
				c.StateDir = g.Global.StateDir
			} else if cache, err := g.CacheDir(); err == nil {
				c.StateDir = filepath.Join(cache, "muster")
			}
			if site.Host != "" && site.Host != remote.NoVia {
				site.Starts = func() { c.Log.Info().Msg("connecting through " + site.Host) }
				site.Notify = func(text string) { c.Log.Warn().Msg(text) }
				c.Tunnel = via.New(site)
				defer c.Tunnel.Close()
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			if err := proxy.Run(ctx, c, cert); errors.As(err, new(*via.Error)) {
				return exit.New(exit.NoAgent, err, exit.RemoteRemedy(err))
			} else if err != nil {
				return exit.New(exit.Failed, err, "choose another --port, or stop the program that uses this port. "+
					"If this computer is a board, it does not need the proxy")
			}
			return nil
		},
	}
	// Prometheus reads the boards' pages, which the proxy does not serve.
	formats := slices.DeleteFunc(envFormatNames(), func(name string) bool { return name == "prometheus" })
	cmd.Flags().Var(cli.OneOf(&format, formats...), "env",
		"only print the endpoint and paths for an application, in a `FORMAT` of \"agent env\"")
	cmd.Flags().IntVar(&port, "port", 2379, "the `PORT` to listen on")
	cmd.Flags().StringArrayVar(&c.Seeds, "seed", nil,
		"an additional `HOST` at which to look for a voter (can be repeated)")
	cmd.Flags().Var(&g.Laptop.ViaFlag, "via", "reach the boards through this ssh `HOST`, or \"none\" (default: $MUSTER_VIA)")
	return cmd
}

func loadExported(dir string) (*proxy.Certificate, error) {
	if dir == cli.StandardStream || dir == "" {
		return nil, exit.Usage("unpack the certificate into a directory, and give that directory as DIR",
			"DIR cannot be empty or standard input, because applications need to read its files too")
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	cert, err := proxy.Load(dir)
	if errors.Is(err, fs.ErrPermission) {
		return nil, exit.New(exit.Failed, err, "run the proxy as the user who owns the files")
	} else if err != nil {
		return nil, exit.Usage(proxy.Reissue, "no usable certificate: %w", err)
	}
	return cert, nil
}

func (g *Group) printProxyEnv(format string, at netip.AddrPort, cert *proxy.Certificate) error {
	r, err := connectionOf(control.Access{Endpoints: []string{fmt.Sprint("https://", at)}, CA: cert.CA.Path,
		Cert: cert.Cert.Path, Key: cert.Key.Path})
	if err != nil {
		return err
	}
	r.User, r.Password = cert.User, cert.Password
	text, err := envText(format, r)
	if err == nil {
		_, err = io.WriteString(g.Stdout, text)
	}
	return err
}
