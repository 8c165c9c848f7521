package clients

import (
	"context"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/durable"
)

func (g *Group) etcdctlCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "etcdctl …",
		Short: "Run etcdctl with this cluster's endpoints and certificates",
		Long: `Runs etcd's own client with all of its commands, flags and exit codes. It works
on your laptop and on every board, including standbys. Put the agent's global
flags before the word etcdctl.`,
		Example: `  agent etcdctl put greeting hello
  agent etcdctl endpoint status --cluster -w table`,
		// Every flag behind the command is etcdctl's. Ours stand before it.
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			// Only etcdctl knows which of these words is the file. If it fails, it ends the process.
			defer sudo.ForCaller(g.App, cli.AfterSnapshotSave(args)...)()
			defer func() {
				if err == nil { // etcdctl syncs the snapshot, but not its name
					err = durable.FileSystems(cli.AfterSnapshotSave(args)...)
				}
			}()
			if g.Laptop.Fleet != nil {
				return g.remoteEtcdctl(cmd.Context(), args)
			}
			access, err := g.EtcdAccess(cmd.Context())
			if cli.NeedsNoCluster(args) || g.UserNamesEndpoints(args) {
				// Whatever the agent could add is welcome, but not needed.
				err = nil
			} else if err == nil {
				err = cli.CheckEtcdAccess(access)
			}
			if err != nil {
				return err
			}
			if !g.UserNamesEndpoints(args) {
				bypassProxy()
			}
			g.Etcdctl(etcd.CtlEnv(strings.Join(access.Endpoints, ","), access.CA, access.Cert, access.Key, args,
				g.Environ...), args)
			return nil
		},
	}
}

// remoteEtcdctl runs etcdctl for the fleet of --profile. Variables such as ETCDCTL_ENDPOINTS give way to it: left over
// from "agent env", they would lead to another cluster.
func (g *Group) remoteEtcdctl(ctx context.Context, args []string) error {
	args, err := g.Laptop.TakeFlags(args)
	var access control.Access
	switch {
	case err != nil, cli.NeedsNoCluster(args):
	case cli.NamesEndpoints(args):
		access, err = g.WithCertificates(access)
	default:
		bypassProxy()
		access, err = g.RemoteAccess(ctx)
	}
	if err != nil {
		return err
	}
	if cli.AfterSnapshotSave(args) != nil && len(access.Endpoints) > 1 {
		access.Endpoints = access.Endpoints[:1] // etcdctl refuses several
	}
	// etcdctl returns after one member's answer, while its handshakes with the others may still read the files.
	g.Laptop.KeyInUse = true
	if route := g.EtcdRoute(); route != nil && !cli.NeedsNoCluster(args) {
		if err := g.Laptop.Fleet.LogIn(ctx); err != nil { // with --endpoints, no board has been asked
			return err
		}
		dir, remove, err := remote.SocketDir()
		if err != nil {
			return err
		}
		defer remove()
		bypassProxy()
		args = etcd.RouteCtl(route, dir, args)
	}
	g.Etcdctl(etcd.CtlEnv(strings.Join(access.Endpoints, ","), access.CA, access.Cert, access.Key, args), args)
	return nil
}

// RunEtcdctl becomes etcdctl. A command of it that fails ends the process.
func RunEtcdctl(presets, args []string) {
	for _, preset := range presets {
		name, value, _ := strings.Cut(preset, "=")
		// It fails for names that hold "=" or NUL only, which these do not.
		_ = os.Setenv(name, value)
	}
	// The stock etcdctl takes shortened commands; this one does too.
	cobra.EnablePrefixMatching = true
	etcd.Ctl(args)
}

// bypassProxy makes this process connect directly, whatever proxy its environment names. The programs that it starts
// keep their proxy: package net/http reads the variables only once.
func bypassProxy() {
	const name = "NO_PROXY"
	before, set := os.LookupEnv(name)
	// These fail for names that hold "=" or NUL only.
	_ = os.Setenv(name, "*")
	_, _ = http.ProxyFromEnvironment(&http.Request{URL: &url.URL{}})
	if _ = os.Unsetenv(name); set {
		_ = os.Setenv(name, before)
	}
}
