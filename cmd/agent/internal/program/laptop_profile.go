package program

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/remote"
	"muster/internal/wholefile"
	"muster/profiles"
)

// defaultProfile returns what stands in for a missing --profile. Its text is "" if the command does not need a fleet,
// if there is no such profile, and always on a board.
func (p *Program) defaultProfile(cmd *cobra.Command, args []string) (found cli.OptionalFlag) {
	needed, endpoints := p.needsFleet(cmd, args), cli.EndpointHosts(args)
	if !needed && (cli.CommandName(cmd) != "etcdctl" || len(endpoints) == 0) {
		return cli.OptionalFlag{}
	}
	named := profilefile.NamedByEnvironment(p.App)
	switch saved := profilefile.Saved(p.App); {
	case named != "":
		found.Text = named
	case p.Global.RunDir != cli.DefaultRunDir && p.Global.ConfigDir == cli.DefaultConfigDir:
		// MUSTER_RUN_DIR selects an agent whose other directories are not known, so isBoard cannot tell.
	case saved != "" && wholefile.Exists(saved):
		found.Text = saved
	case cli.CommandName(cmd) == "profile apply":
		found = cli.OptionalFlag{Text: args[0], Given: true} // other commands will not find it, so hints have to name it
	}
	// A directory on the command line selects an agent on this computer, such as one of the demo. If that agent has
	// ended, the command must not go to the real fleet instead.
	local := slices.ContainsFunc([]string{"run-dir", "config-dir", "state-dir"}, cmd.Root().PersistentFlags().Changed)
	if found.Text == "" || local || p.isBoard(cmd.Context()) || !needed && !p.atOtherSite(found.Text, endpoints) {
		return cli.OptionalFlag{}
	}
	return found
}

// atOtherSite reports whether one of the addresses is that of a board which is reached through an ssh host. On this
// computer's own network, the address may belong to something else.
func (p *Program) atOtherSite(profilePath string, addresses []string) bool {
	profile, errProfile := profiles.Load(profilePath)
	cache, errCache := p.CacheDir()
	if errProfile != nil || errCache != nil {
		return false
	}
	fleet, err := remote.Open(remote.Config{Profile: profile, CacheDir: filepath.Join(cache, "muster"),
		ViaFile: viaFileOf(profilePath), Notify: func(string) {}})
	return err == nil && cmp.Or(p.ViaVariable(), fleet.Via(), remote.NoVia) != remote.NoVia &&
		slices.ContainsFunc(addresses, fleet.Remembers)
}

// needsFleet reports whether a command line cannot do its job without a fleet.
func (p *Program) needsFleet(cmd *cobra.Command, args []string) bool {
	switch command := cli.CommandName(cmd); command {
	case "card":
		check, _ := cmd.Flags().GetBool("check")
		return !check
	case "etcdctl":
		return !cli.NeedsNoCluster(args) && (p.Laptop.ViaFlag.Given || !p.UserNamesEndpoints(args))
	case "profile show":
		return len(args) == 0
	case "snapshot verify":
		return len(args) == 0 || slices.ContainsFunc(args, func(arg string) bool { return !cli.IsFile(arg) })
	case "hostname":
		return !cmd.Flags().Changed("from-profile")
	case "salvage":
		return cmd.Flags().Changed("dismiss")
	case "upgrade", "reboot":
		// Without --all these are refused with a hint, unless one of root's units runs them.
		return forAllBoards(cmd) || !p.UnderJournal()
	default:
		return cli.IsRemote(command)
	}
}

// isBoard reports whether this computer is, or may be, a board of some fleet. The package starts an agent on a laptop
// too, but that one has no profile.
func (p *Program) isBoard(ctx context.Context) bool {
	switch {
	case wholefile.Exists(placing.ProfilePath(p.Global.ConfigDir)):
		return true
	case wholefile.Exists(control.SocketPath(p.Global.RunDir)):
		s, err := p.Client().Status(ctx)
		return err != nil || s.Board.State != string(bootstrap.NoProfile)
	}
	// A board outlives the loss of its profile. A user who may not look for that gets the profile that they have set
	// up.
	_, err := os.Stat(filepath.Join(p.Global.StateDir, "founding.json"))
	return err == nil
}
