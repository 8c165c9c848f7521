package upgrade

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"muster/internal/debfile"
)

func TestCheck(t *testing.T) {
	type facts struct {
		Board
		old, new debfile.Package
		running  string
	}
	for want, change := range map[string]func(*facts){
		"":                              func(f *facts) { f.new.Etcd = "3.8.0" },
		"not installed from a package":  func(f *facts) { f.Version = "" },
		"version 2 is built for armhf":  func(f *facts) { f.new.Architecture = "armhf" },
		"version 1 is built for armhf":  func(f *facts) { f.old.Architecture = "armhf" },
		"not finished installing vim":   func(f *facts) { f.unfinished = "vim" },
		"rollback package is version 0": func(f *facts) { f.old.Version = "0" },
		"still running 0":               func(f *facts) { f.running = "0" },
		"cannot skip":                   func(f *facts) { f.new.Etcd = "3.9.0" },
		"cannot read the data":          func(f *facts) { f.new.Etcd = "3.6.9" },
		"masked":                        func(f *facts) { f.masked = true },
		"(origin=Muster)":               func(f *facts) { f.unattended = "origin=Muster" },
	} {
		f := facts{Board{Version: "1", architecture: "arm64"},
			debfile.Package{Version: "1", Architecture: "arm64", Etcd: "3.7.3"},
			debfile.Package{Version: "2", Architecture: "arm64", Etcd: "3.7.0"}, "1"}
		change(&f)
		err := f.Check(f.old, f.new, f.running)
		if r, refused := errors.AsType[*Refusal](err); refused != (want != "") ||
			refused && (!strings.Contains(r.Why, want) || r.Remedy.String() == "" || r.Remedy.Cause == "") {
			t.Errorf("got %v, want %q with a remedy and a cause", err, want)
		}
	}
}

func TestParseDatabase(t *testing.T) {
	const sound = "man-db triggers-pending arm64 2\nmuster installed arm64 1.0\nold config-files all 1\ngone not-installed\n"
	for list, want := range map[string]database{
		sound:                                 {"1.0", "arm64", ""},
		sound + "vim half-configured all 9\n": {"1.0", "arm64", "vim"},
		"muster config-files arm64 1.0\n":     {},
	} {
		if got := parseDatabase(list); got != want {
			t.Errorf("%q: %+v, want %+v", list, got, want)
		}
	}
}

func TestAllowingPattern(t *testing.T) {
	line := func(key, value string) string { return fmt.Sprintf("Unattended-Upgrade::%s:: \"%s\";\n", key, value) }
	stock := "Unattended-Upgrade::Origins-Pattern \"\";\n" +
		line("Origins-Pattern", "origin=Debian,codename=${distro_codename},label=Debian") +
		line("Allowed-Origins", "${distro_id}:${distro_codename}-security")
	ours := line("Origins-Pattern", "origin=Muster")
	for more, want := range map[string]string{
		"":                                    "",
		ours:                                  "origin=Muster",
		ours + line("Origins-Pattern", "o=*"): "origin=Muster",
		line("Origins-Pattern", "site=packages.example"):    "site=packages.example",
		line("Allowed-Origins", "Muster:stable"):            "Muster:stable",
		line("Allowed-Origins", "*:*"):                      "*:*",
		ours + line("Package-Blacklist", "muster$"):         "",
		ours + line("Package-Blacklist", "uster"):           "origin=Muster",
		ours + "APT::Periodic::Unattended-Upgrade \"0\";\n": "",
		ours + "APT::Periodic::Unattended-Upgrade \"1\";\n": "origin=Muster",
	} {
		if got := allowingPattern(stock + more); got != want {
			t.Errorf("%q: %q, want %q", more, got, want)
		}
	}
}

func TestDpkgCause(t *testing.T) {
	const said = "dpkg: warning: downgrading muster from 2 to 1\ndpkg: error processing package muster (--install):\n" +
		" installed muster package post-installation script subprocess returned error exit status 1\n" +
		"Errors were encountered while processing:\n muster\n"
	if got := dpkgCause(said, errFailed); !strings.HasPrefix(got, "installed muster package post-installation") {
		t.Errorf("got %q", got)
	}
}
