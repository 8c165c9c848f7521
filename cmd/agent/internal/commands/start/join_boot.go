package start

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/placing"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/daemon"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/profilefile"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// checkFromBoot refuses flags that mean nothing to --from-boot.
func (o *joinOptions) checkFromBoot(cmd *cobra.Command) error {
	for _, name := range append([]string{"profile", "timeout", "no-wait", "foreground", "instead", "exit-with-stdin"},
		daemon.BoardFlagNames[:]...) {
		if cmd.Flags().Changed(name) {
			return exit.Usage(cli.HelpHint("join"), "--from-boot and --%s cannot be used together", name)
		}
	}
	return nil
}

// joinFromBoot takes the profile that lies on the boot partition, and starts
// nothing: it runs before the service does. A secret that cannot be removed from
// there is told, and is no failure: the board goes on.
func (g *Group) joinFromBoot(o joinOptions) error {
	if err := g.needRootToJoin("--from-boot"); err != nil {
		return err
	}
	// The snapshot first: a board with a profile and without it would help to found an empty cluster. After a failed
	// copy the board needs its profile all the same, to make the others wait.
	snapshot, failed := placing.RestoreFromBoot(g.Global.ConfigDir, o.bootRoot)
	if failed == nil && snapshot != "" {
		failed = g.Println(snapshot + ": copied the snapshot to the profile's directory")
	}
	if failed == nil && snapshot != "" && wholefile.Exists(snapshot) {
		g.reportSnapshotLeft(placing.NotErased(snapshot, errors.New("the boot partition cannot be written")))
	}
	return errors.Join(failed, g.profileFromBoot(o), g.eraseSnapshots(o))
}

// eraseSnapshots erases the snapshots that were copied from the boot partition. One that stays is no failure, because
// the board works all the same.
func (g *Group) eraseSnapshots(o joinOptions) error {
	erased, left := placing.EraseImported(g.Global.ConfigDir, o.bootRoot)
	if left != nil {
		g.reportSnapshotLeft(left)
	}
	for _, e := range erased {
		text := e.File + ": erased from the boot partition"
		if e.Copy != "" {
			text += ". The snapshot is kept as " + e.Copy
		}
		if err := g.Println(text); err != nil {
			return err
		}
	}
	return nil
}

func (g *Group) reportSnapshotLeft(why error) {
	f := &exit.Failure{What: "join", Err: why,
		Hint: problem.Note("make sure that you have another copy of the snapshot, and then delete it from the boot " +
			"partition. If that is read-only, put the SD card in another computer")}
	f.Print(g.Stderr, g.Reader())
}

func (g *Group) profileFromBoot(o joinOptions) error {
	b, err := placing.FromBoot(g.Global.ConfigDir, g.Global.StateDir, o.bootRoot)
	if e := placing.Renew(g.Global.ConfigDir, g.Global.StateDir); e != nil {
		f := &exit.Failure{What: "join", Err: fmt.Errorf("could not replace the fleet's old secret in the installed "+
			"profile: %w", e),
			Hint: problem.Note("the agent uses the current secret anyway, so this board keeps working")}
		f.Print(g.Stderr, g.Reader())
	}
	var foreign *placing.ForeignFleetError
	switch {
	case errors.As(err, &foreign):
		return exit.New(exit.Refused, err,
			problem.OtherFleetAtBoot.Remedy().String())
	case err != nil:
		return err
	}
	if b.Stray != "" {
		f := &exit.Failure{What: "join", Err: errors.New(b.Stray)}
		f.Print(g.Stderr, g.Reader())
	}
	if b.File == "" {
		return g.Println("No profile on the boot partition. Looked for " + strings.Join(placing.BootPaths(o.bootRoot),
			" and "))
	}
	if b.Changed {
		profilefile.WarnOfFlaws(g.App, profilefile.FlawsOf(placing.ProfilePath(g.Global.ConfigDir), true))
	}
	text := "this profile was already imported"
	switch {
	case b.Changed:
		text = fmt.Sprintf("installed the profile of cluster %s", b.Cluster)
	case b.Cluster != "":
		text = fmt.Sprintf("the profile of cluster %s was already installed", b.Cluster)
	}
	if b.Left == nil {
		text += ". Removed the secret from this file, and added .imported to its name"
	} else {
		f := &exit.Failure{What: "join", Err: b.Left,
			Hint: problem.Note("make the boot partition writable, or put the SD card in another computer and delete " +
				"the file there")}
		f.Print(g.Stderr, g.Reader())
	}
	return g.Println(b.File + ": " + text)
}
