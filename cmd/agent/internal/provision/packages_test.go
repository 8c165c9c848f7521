package provision

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/rollouts/kept"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
)

// packages describes packages such as "1.0 arm64", whose files are named after their source.
func packages(source string, list ...string) (all []Package) {
	for _, text := range list {
		version, arch, _ := strings.Cut(text, " ")
		all = append(all, Package{signed.Package{Version: version, Arch: arch}, source})
	}
	return all
}

func TestWhichPackage(t *testing.T) {
	archive := sources{ownVersion: "1.1", shipped: packages("shipped", "1.1 amd64", "1.1 arm64", "1.1 armhf")}
	used := archive
	used.kept = packages("kept", "0.9 arm64", "1.0 arm64")
	upgraded := archive
	upgraded.kept = packages("kept", "1.0 arm64", "1.1 arm64")
	named := sources{named: packages("named", "1.2 armhf", "1.2 amd64")}
	runs := func(version, arch string) Fleet { return Fleet{Answered: true, Version: version, Arch: arch} }
	for _, c := range []struct {
		name    string
		sources sources
		fleet   Fleet
		isNew   bool
		arch    string
		want    string // the package, or a part of the error
	}{
		{name: "day one", sources: archive, isNew: true, want: "shipped 1.1 arm64"},
		{name: "the image's architecture", sources: archive, fleet: runs("1.1", "amd64"), arch: "armhf",
			want: "shipped 1.1 armhf"},
		{name: "the fleet's architecture", sources: archive, fleet: runs("1.1", "amd64"), want: "shipped 1.1 amd64"},
		{name: "the fleet runs an older version", sources: used, fleet: runs("1.0", ""), want: "kept 1.0 arm64"},
		{name: "the very build that the fleet has", sources: upgraded, fleet: runs("1.1", ""), want: "kept 1.1 arm64"},
		{name: "this computer lacks the fleet's version", sources: archive, fleet: runs("1.0", ""),
			want: "no copy of muster_1.0_arm64.deb"},
		{name: "it lacks that architecture", sources: used, fleet: runs("1.0", ""), arch: "armhf",
			want: "no copy of muster_1.0_armhf.deb"},
		{name: "the fleet is switched off or lost", sources: used, want: "kept 1.0 arm64"},
		{name: "a new cluster with an old name", sources: used, isNew: true, want: "shipped 1.1 arm64"},
		{name: "a program without packages", isNew: true, want: "no package for arm64"},
		{name: "the named package sets the architecture", sources: named, fleet: runs("1.0", "arm64"),
			want: "named 1.2 armhf"},
		{name: "one of several named", sources: named, arch: "amd64", want: "named 1.2 amd64"},
		{name: "a named package that does not fit", sources: named, arch: "arm64", want: "the board's system is arm64"},
	} {
		plan := Plan{packages: c.sources, fleet: c.fleet, isNew: c.isNew}
		p, err := plan.Package(c.arch)
		got := p.File + " " + p.Version + " " + p.Arch
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// writeFile writes a file below root, and returns its path.
func writeFile(t *testing.T, root, name string, content []byte) string {
	t.Helper()
	path := filepath.Join(root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, content, 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestShippedPackages(t *testing.T) {
	deb := signedtest.Deb("muster", "1.1", "arm64")
	for program, place := range map[string]string{"archive/agent": "archive/packages", "bin/agent": "share/muster/packages"} {
		root := t.TempDir()
		want := writeFile(t, root, place+"/muster_1.1_arm64.deb", deb)
		writeFile(t, root, place+"/README", nil)
		link := filepath.Join(t.TempDir(), "agent")
		if err := os.Symlink(writeFile(t, root, program, nil), link); err != nil {
			t.Fatal(err)
		}
		if found, err := shippedPackages(link); err != nil || len(found) != 1 || filepath.Base(found[0].File) != filepath.Base(want) {
			t.Errorf("a link to %s: %v, %v", program, found, err)
		}
		writeFile(t, root, place+"/muster_1.1_arm64.deb", deb[:len(deb)/2])
		if _, err := shippedPackages(link); err == nil || !strings.Contains(err.Error(), "damaged") {
			t.Errorf("half a package beside %s: %v", program, err)
		}
	}
}

func TestAPackageOfAnotherUserIsIgnored(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give a file away")
	}
	shared := t.TempDir()
	planted := writeFile(t, shared, "packages/muster_9.9_arm64.deb", signedtest.Deb("muster", "9.9", "arm64"))
	if err := os.Chown(planted, 65534, 65534); err != nil {
		t.Fatal(err)
	}
	if found, err := shippedPackages(writeFile(t, shared, "agent", nil)); err != nil || len(found) != 0 {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestTheFirstUpgradeFindsTheKeptPackage(t *testing.T) {
	used, err := DescribePackage(writeFile(t, t.TempDir(), "muster.deb", signedtest.Deb("muster", "1.1", "arm64")))
	if err != nil {
		t.Fatal(err)
	}
	store := kept.Packages(filepath.Join(t.TempDir(), "lab"))
	if err := (&Plan{app: new(cli.App), packages: sources{store: store}}).Keep(used); err != nil {
		t.Fatal(err)
	}
	if file := store.Find("1.1", "arm64"); file == "" || store.All()[used.Package] != file {
		t.Errorf("the store has %v, and an upgrade finds %q", store.All(), file)
	}
}
