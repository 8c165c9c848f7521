package provision

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/rollouts/kept"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/debfile"
	"muster/internal/quote"
	"muster/internal/signed"
)

// Package is one of Muster's packages on this computer.
type Package struct {
	signed.Package
	File string
}

// DescribePackage reads a package that the user has named.
func DescribePackage(file string) (Package, error) {
	p, err := signed.Describe(file)
	if hint := debfile.Hint(err); hint.Cause != "" {
		return Package{}, exit.New(exit.Refused, err, hint.String())
	} else if err != nil {
		return Package{}, exit.Usage("give the path of one of Muster's .deb packages", "%w", err)
	}
	return Package{p, file}, nil
}

// KeptPackages returns the store of a cluster's packages, or "" for a user without a home.
func KeptPackages(a *cli.App, cluster string) kept.Packages {
	return kept.Packages(a.UserFile("XDG_DATA_HOME", ".local/share", filepath.Join("packages", cluster)))
}

// sources are the packages that this computer can offer.
type sources struct {
	named      []Package // with --package; all have the same version
	kept       []Package // used for this cluster before
	shipped    []Package // that came with the program
	ownVersion string    // of the program
	store      kept.Packages
}

func findSources(a *cli.App, cluster string, named []string) (sources, error) {
	s := sources{ownVersion: a.Version, store: KeptPackages(a, cluster)}
	for _, file := range named {
		p, err := DescribePackage(file)
		if err != nil {
			return s, err
		}
		if len(s.named) > 0 && p.Version != s.named[0].Version {
			return s, exit.Usage("give the packages of only one version", "the packages have different versions, %s and %s",
				s.named[0].Version, p.Version)
		}
		s.named = append(s.named, p)
	}
	if len(s.named) > 0 {
		return s, nil
	}
	for p, file := range s.store.All() {
		s.kept = append(s.kept, Package{p, file})
	}
	program, err := a.Executable()
	if err != nil {
		return s, nil // the user is then asked for a package
	}
	s.shipped, err = shippedPackages(program)
	return s, err
}

// shippedPackages returns the packages of a release archive, which are beside the program, or those of "make install".
func shippedPackages(program string) (found []Package, err error) {
	if target, err := filepath.EvalSymlinks(program); err == nil {
		program = target
	}
	folder := filepath.Dir(program)
	places := []string{filepath.Join(folder, "packages")}
	if filepath.Base(folder) == "bin" {
		places = append(places, filepath.Join(filepath.Dir(folder), "share", "muster", "packages"))
	}
	for _, place := range places {
		entries, _ := os.ReadDir(place) // most installations have only one of the places
		for _, e := range entries {
			file := filepath.Join(place, e.Name())
			if ours, _ := filepath.Match("muster_*.deb", e.Name()); !ours || !trustedLike(program, file) {
				continue
			}
			p, err := signed.Describe(file)
			if err != nil {
				return nil, exit.New(exit.Failed, fmt.Errorf("a package that came with this program is damaged: %w", err),
					"unpack or install Muster again, or name a package with --package FILE")
			}
			found = append(found, Package{p, file})
		}
	}
	return found, nil
}

// trustedLike reports whether a file belongs to root, to this user or to the program's owner. If the program is in a
// shared folder such as /tmp, another user could otherwise plant a package, and become root on the boards.
func trustedLike(program, file string) bool {
	var ofProgram, ofFile unix.Stat_t
	if unix.Stat(program, &ofProgram) != nil || unix.Lstat(file, &ofFile) != nil {
		return false
	}
	return slices.Contains([]uint32{0, uint32(os.Getuid()), ofProgram.Uid}, ofFile.Uid)
}

// Package chooses the package for a board. If arch is "", the architecture is that of the named package, else that of
// the fleet's boards, else arm64.
func (p *Plan) Package(arch string) (Package, error) {
	s := p.packages
	if len(s.named) > 0 {
		return s.chooseNamed(cmp.Or(arch, s.named[0].Arch))
	}
	arch = cmp.Or(arch, p.fleet.Arch, "arm64")
	if p.fleet.Answered {
		// A kept package is the very build that the fleet has been given.
		if found, ok := newest(arch, p.fleet.Version, s.kept, s.shipped); ok {
			return found, nil
		}
		wanted := signed.Package{Version: p.fleet.Version, Arch: arch}
		return Package{}, exit.Usage("add --package FILE with that package, from the release that the fleet runs",
			"the fleet runs version %s, and this computer has no copy of %s", p.fleet.Version, wanted.Name())
	}
	// A fleet that is switched off or lost most likely ran the last version that this computer gave it. A new fleet
	// starts with this program's version, whatever an earlier fleet of the same name has left in the store.
	if found, ok := newest(arch, "", s.kept); ok && !p.isNew {
		return found, nil
	}
	if found, ok := newest(arch, s.ownVersion, s.shipped, s.kept); ok {
		return found, nil
	}
	if found, ok := newest(arch, "", s.shipped); ok {
		return found, nil
	}
	return Package{}, exit.Usage(`add --package FILE. A release archive has the packages in the folder "packages", which `+
		`must stay beside the program. In the source, "make deb" writes them to dist`,
		"no package for %s came with this program", arch)
}

func (s sources) chooseNamed(arch string) (Package, error) {
	if found, ok := newest(arch, "", s.named); ok {
		return found, nil
	}
	wanted := signed.Package{Version: s.named[0].Version, Arch: arch}
	return Package{}, exit.Usage("name "+wanted.Name()+" with --package",
		"%s is for %s, but the board's system is %s", quote.Text(s.named[0].File), s.named[0].Arch, arch)
}

// newest returns the newest package for an architecture, and of equal ones the first. If version is not "", only that
// version counts.
func newest(arch, version string, lists ...[]Package) (Package, bool) {
	suitable := slices.DeleteFunc(slices.Concat(lists...), func(p Package) bool {
		return p.Arch != arch || version != "" && p.Version != version
	})
	if len(suitable) == 0 {
		return Package{}, false
	}
	return slices.MaxFunc(suitable, func(a, b Package) int { return compareVersions(a.Version, b.Version) }), true
}

// Keep stores a package that boards have been given, so that the first upgrade finds the one to roll back to.
func (p *Plan) Keep(used Package) error {
	if p.packages.store == "" {
		return errors.New("HOME is not set")
	}
	file := p.packages.store.Path(used.Package)
	if caller := sudo.Caller(p.app); caller != nil && !strings.HasPrefix(file, caller.HomeDir+"/") {
		return errors.New("under sudo, the package would be kept where only root finds it")
	}
	defer sudo.ForCaller(p.app, file)()
	return p.packages.store.Add(used.Package, used.File)
}
