package backup

import (
	"context"
	"errors"
	"os/exec"
	"slices"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/internal/durable"
)

func (g *Group) etcdutlCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "etcdutl …",
		Short: "Run etcdutl, etcd's tool for snapshots and offline databases",
		// Every flag behind the command is etcdutl's.
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, inChild := g.Getenv(inChildVariable); !inChild {
				if _, _, ok := host.ServiceAccount(g.App); ok {
					return g.etcdutlInChild(cmd.Context(), args)
				}
			}
			// The stock etcdutl accepts shortened commands too.
			cobra.EnablePrefixMatching = true
			defer func() { cobra.EnablePrefixMatching = false }()
			if err := g.Etcdutl(args); err != nil {
				return err
			}
			// etcdutl does not sync the directories that it makes. Any argument may name one, and the default is here.
			paths := []string{"."}
			for _, arg := range args {
				paths = append(paths, cli.BareValue(arg))
			}
			return durable.FileSystems(paths...)
		},
	}
}

// inChildVariable marks the process in which etcdutl runs for etcdutlInChild.
const inChildVariable = "MUSTER_ETCDUTL_CHILD"

// etcdutlInChild runs etcdutl in a process of its own, because a failing command of it exits and leaves its files. A
// signal ends that process, and this one goes on to give the files back.
func (g *Group) etcdutlInChild(ctx context.Context, args []string) error {
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	child := exec.CommandContext(ctx, host.Self, append([]string{"etcdutl"}, args...)...)
	child.Env = append(slices.Clip(g.Environ), inChildVariable+"=1")
	child.Stdin, child.Stdout, child.Stderr = g.Stdin, g.Stdout, g.Stderr
	err := child.Run()
	if ended := new(exec.ExitError); errors.As(err, &ended) && ended.Exited() {
		return exit.Silent(ended.ExitCode())
	}
	return err
}
