package main

import (
	"github.com/spf13/cobra"

	"muster/internal/durable"
)

func (a *app) etcdutlVerb() *cobra.Command {
	return &cobra.Command{
		Use:     "etcdutl …",
		Short:   "Run etcdutl, etcd's tool for snapshots and offline databases",
		GroupID: groupBackup,
		// Every flag behind the verb is etcdutl's.
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, inChild := a.getenv(inChildVariable); !inChild {
				if _, _, ok := a.serviceAccount(); ok {
					return a.etcdutlInChild(cmd.Context(), args)
				}
			}
			// The stock etcdutl accepts shortened verbs too.
			cobra.EnablePrefixMatching = true
			if err := a.etcdutl(args); err != nil {
				return err
			}
			// etcdutl does not sync the directories that it makes. Any argument may name one, and the default is here.
			paths := []string{"."}
			for _, arg := range args {
				paths = append(paths, bareValue(arg))
			}
			return durable.FileSystems(paths...)
		},
	}
}
