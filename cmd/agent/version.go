package main

import (
	"cmp"
	_ "embed"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/output"
)

// release is the newest release in this tree. packaging/version.sh reads the same file.
//
//go:embed VERSION
var release string

// The Makefile and packaging/build.sh set these from packaging/version.sh: -ldflags "-X main.version=1.2.3+5.gSHA".
var version, commit string

// buildVersion returns the version that the linker set, or the release after a plain go build.
func buildVersion() string { return cmp.Or(version, strings.TrimSpace(release)) }

// versions is the document of `agent version -o json`.
type versions struct {
	Version string  `json:"version"`
	Commit  *string `json:"commit"` // null where the build did not record it
	Etcd    string  `json:"etcd"`
	Go      string  `json:"go"`
	Arch    string  `json:"arch"`
}

func readVersions() versions {
	v := versions{Version: buildVersion(), Etcd: etcd.Version(), Go: runtime.Version(), Arch: runtime.GOOS + "/" +
		runtime.GOARCH}
	if commit != "" {
		v.Commit = new(commit)
	} else if info, ok := debug.ReadBuildInfo(); ok {
		v.Commit = stampedCommit(info.Settings)
	}
	return v
}

// stampedCommit returns the revision that go build recorded, with "-dirty" for a modified tree.
func stampedCommit(settings []debug.BuildSetting) *string {
	revision, mark := "", ""
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			mark = "-dirty"
		}
	}
	if revision == "" {
		return nil
	}
	return new(revision + mark)
}

func (a *app) printVersions() error {
	v := readVersions()
	_, err := fmt.Fprintf(a.stdout, "agent  %s\ncommit %s\netcd   %s\ngo     %s\narch   %s\n",
		v.Version, control.Known(v.Commit), v.Etcd, v.Go, v.Arch)
	return err
}

func (a *app) versionVerb() *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Print the versions of the agent and its embedded etcd",
		GroupID: groupService,
		Args:    noArgs,
		RunE: func(*cobra.Command, []string) error {
			if format == "json" {
				return output.WriteJSON(a.stdout, readVersions())
			}
			return a.printVersions()
		},
	}
	addOutputFlag(cmd, &format)
	return cmd
}
