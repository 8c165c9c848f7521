package etcd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"
	"go.etcd.io/etcd/etcdutl/v3/etcdutl"

	"muster/bootstrap/etcd/internal/offline"
	"muster/internal/linux"
	"muster/internal/regular"
)

// Utl runs the real etcdutl with args, which exclude the program name. It returns usage errors; a failing command exits
// the process with etcdutl's exit code.
//
// The root command is rebuilt here from etcdutl's subcommands, because v3.7.5 defines it in package main.
func Utl(args []string) error {
	root := &cobra.Command{Use: "etcdutl", Short: "An administrative command line tool for etcd3."}
	flags := root.PersistentFlags()
	flags.DurationVar(&etcdutl.FlockTimeout, "timeout", 10*time.Second,
		"time to wait to obtain a file lock on db file, 0 to block indefinitely")
	flags.StringVarP(&etcdutl.OutputFormat, "write-out", "w", "simple",
		"set the output format (fields, json, protobuf, simple, table)")
	root.AddCommand(keepPageSize(etcdutl.NewDefragCommand()), etcdutl.NewSnapshotCommand(),
		onCopy(etcdutl.NewHashKVCommand()), etcdutl.NewVersionCommand(), etcdutl.NewCompletionCommand(),
		etcdutl.NewMigrateCommand())
	root.SetArgs(args)
	return root.Execute()
}

// keepPageSize makes "defrag" keep the page size of a file from another system, which etcdutl would change.
func keepPageSize(verb *cobra.Command) *cobra.Command {
	run := verb.Run
	verb.Run = nil
	verb.RunE = func(cmd *cobra.Command, args []string) error {
		if dir := cmd.Flag("data-dir").Value.String(); hasOtherPageSize(dir) {
			return offline.Defragment(DatabasePath(dir))
		}
		run(cmd, args)
		return nil
	}
	return verb
}

// onCopy makes a read-only command work on a copy of its file. etcdutl v3.7.5 opens the file for writing in "hashkv",
// which breaks the checksum, so that the snapshot can no longer be restored.
func onCopy(verb *cobra.Command) *cobra.Command {
	run := verb.Run
	verb.Run = nil
	verb.RunE = func(cmd *cobra.Command, args []string) error {
		f, err := unlinkedCopy(args[0])
		if err != nil {
			return err
		}
		defer f.Close()
		run(cmd, []string{fmt.Sprintf("%s/%d", linux.OpenFiles, f.Fd())})
		return nil
	}
	return verb
}

// unlinkedCopy copies a file to an unlinked temporary file, which disappears however this process ends.
func unlinkedCopy(path string) (*os.File, error) {
	from, err := regular.Open(path)
	if err != nil {
		return nil, err
	}
	defer from.Close()
	f, err := os.CreateTemp("", "etcdutl-*")
	if err != nil {
		return nil, err
	}
	_, err = io.Copy(f, from)
	if err = errors.Join(err, os.Remove(f.Name())); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot copy %s: %w", path, err), f.Close())
	}
	return f, nil
}
