package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// Versions is the document of `agent version -o json`.
type Versions struct {
	Version string  `json:"version"`
	Commit  *string `json:"commit"` // null where the build did not record it
	Etcd    string  `json:"etcd"`
	Go      string  `json:"go"`
	Arch    string  `json:"arch"`
}

func (a *App) ReadVersions() Versions {
	v := Versions{Version: a.Version, Etcd: etcd.Version(), Go: runtime.Version(), Arch: runtime.GOOS + "/" +
		runtime.GOARCH}
	if a.Commit != "" {
		v.Commit = new(a.Commit)
	} else if info, ok := debug.ReadBuildInfo(); ok {
		v.Commit = stampedCommit(info.Settings)
	}
	return v
}

// stampedCommit returns the revision that go build recorded, with "-dirty" for a modified tree.
func stampedCommit(settings []debug.BuildSetting) *string {
	revision, suffix := "", ""
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			suffix = "-dirty"
		}
	}
	if revision == "" {
		return nil
	}
	return new(revision + suffix)
}

func (a *App) PrintVersions() error {
	v := a.ReadVersions()
	_, err := fmt.Fprintf(a.Stdout, "agent  %s\ncommit %s\netcd   %s\ngo     %s\narch   %s\n",
		v.Version, control.Known(v.Commit), v.Etcd, v.Go, v.Arch)
	return err
}
