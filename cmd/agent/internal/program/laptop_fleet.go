package program

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/profiles"
)

// addLaptopFlags gives the remote commands their flags. They may also stand before the command.
func (p *Program) addLaptopFlags(root *cobra.Command) {
	p.Laptop = cli.Laptop{}
	for _, command := range append(slices.Collect(maps.Keys(problem.RemoteVerbs)), "upgrade", "reboot", "") {
		cmd, _, _ := root.Find(strings.Fields(command))
		if cli.CommandName(cmd) != command {
			continue // the tests of one group run without the others
		}
		flags := cmd.Flags()
		flags.Var(&p.Laptop.ProfileFlag, "profile",
			"connect to the fleet of this profile `FILE` (default on a laptop: $MUSTER_PROFILE, then "+
				"~/.config/muster/profile.yaml)")
		flags.Var(&p.Laptop.BoardFlag, "board",
			"on a laptop: the `ADDRESS` or name of the board to connect to (default: any)")
		if slices.Contains(problem.SignedVerbs, command) {
			flags.Lookup("board").Usage = "on a laptop: the `ADDRESS` or name of the board to act on"
		}
		flags.Var(&p.Laptop.ViaFlag, "via",
			"on a laptop: reach the fleet through this ssh `HOST`, or \"none\" (default: $MUSTER_VIA, then the last one)")
		for _, name := range []string{"profile", "board", "via"} {
			flags.Lookup(name).Hidden = cmd == root
		}
	}
}

// chooseFleet decides whether a command asks this board's agent or a fleet over the network.
func (p *Program) chooseFleet(cmd *cobra.Command, args []string) error {
	command, l := cli.CommandName(cmd), &p.Laptop
	if !l.ProfileFlag.Given {
		l.ProfileFlag = p.defaultProfile(cmd, args)
	}
	// The proxy has a certificate instead of a profile, and opens its own tunnel.
	if l.ProfileFlag.Text == "" && !l.BoardFlag.Given && (!l.ViaFlag.Given || command == "proxy") {
		if p.System != "linux" && !slices.Contains(problem.PortableVerbs, command) {
			return errNoBoard(cmd)
		}
		return nil
	}
	need, err := NeedsOf(cmd, args)
	if err != nil {
		return err
	}
	if l.ProfileFlag.Text == "" {
		flag := "--board"
		if l.ViaFlag.Given {
			flag = "--via"
		}
		return exit.Usage("add --profile FILE, with the same profile as the boards have", "%s needs the fleet's "+
			"profile, because the connection uses its secret", flag)
	}
	profile, err := profilefile.FromArgument(cmd.Context(), p.App, l.ProfileFlag.Text)
	if errors.Is(err, fs.ErrNotExist) && !l.ProfileFlag.Given {
		return exit.Usage("set "+profilefile.Variable+" to the path of the fleet's profile", "%w", err)
	} else if err != nil {
		return err
	}
	if l.Profile, l.ProfileText = profile, p.Input.Profile; l.ProfileFlag.Text != cli.StandardStream {
		l.ProfileText, _ = profiles.Read(l.ProfileFlag.Text) // without it, a new profile only lacks the comments
	}
	// A line would spoil a screen that is repainted, and that names the board anyway.
	notes := p.Stderr
	if watch, _ := cmd.Flags().GetBool("watch"); watch && output.IsTerminal(p.Stdout) {
		notes = io.Discard
	}
	c := remote.Config{Profile: profile, Changes: need.Changes, Bound: need.Bound, Stored: namesStored(cmd, args),
		Source: storedSource(cmd, args), ViaFile: viaFileOf(l.ProfileFlag.Text),
		Notify: func(text string) { fmt.Fprintf(notes, "agent: %s\n", output.OneLine(text)) }}
	if profilefile.AwaitsCluster(p.App) {
		c.SawCluster = func() { profilefile.SawCluster(p.App) }
	}
	if command == "restore" {
		c.Version = p.Version // this program's help describes what a restore does
	}
	if l.BoardFlag.Given {
		if c.Board, err = profile.BoardAddress(l.BoardFlag.Text); err != nil {
			return exit.Usage("give a host, host:port or [IPv6]:port, or leave --board out", "--board %w", err)
		}
	}
	if c.Via, err = p.ViaConfig(); err != nil {
		return err
	}
	if !l.ViaFlag.Given {
		c.AnnounceVia = func(host string) { fmt.Fprintf(p.Stderr, "agent: connecting through %s\n", host) }
	}
	if dir, err := p.CacheDir(); err == nil {
		c.CacheDir = filepath.Join(dir, "muster")
		sudo.MakeDirForCaller(p.App, c.CacheDir)
	}
	// A recovery from a USB stick may need sudo. On macOS, sudo keeps HOME and so the cache.
	if caller := sudo.Caller(p.App); caller != nil && caller.HomeDir != "" {
		c.CallerCacheDir = filepath.Join(caller.HomeDir, ".cache", "muster")
	}
	if l.Fleet, err = remote.Open(c); err != nil || l.ProfileFlag.Given {
		return err
	}
	return p.usePendingSecrets(command)
}

// viaFileOf returns where the ssh host of a profile is remembered, or "" for a pipe.
func viaFileOf(profile string) string {
	if info, err := os.Stat(profile); err != nil || !info.Mode().IsRegular() || profile == cli.StandardStream {
		return ""
	}
	return profilefile.ViaPath(profile)
}

// usePendingSecrets lets a command reach boards that already require the secret of an interrupted rotation or expulsion.
func (p *Program) usePendingSecrets(command string) error {
	for _, s := range profilefile.PendingSecrets(p.Laptop.ProfileFlag.Text, p.Laptop.Profile) {
		fmt.Fprintf(p.Stderr, "agent: warning: an earlier %q has not finished on this computer, so your profile may have "+
			"an outdated secret. Repeating that command updates the profile from %s\n", "agent "+s.Operation, quote.Text(s.Path))
		if command == "rotate" || command == "expel" {
			continue // these use only the file of their own operation
		}
		if err := p.Laptop.AddSecret(s.Secret); err != nil {
			return err
		}
	}
	return nil
}
