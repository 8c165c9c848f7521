package containers

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"muster/integration/boards"
	"muster/internal/testbuild"
)

// The versions of the package that the tests install: the second is an upgrade of the first.
const (
	firstVersion  = "1.0"
	secondVersion = "1.1"
)

// suiteEnv names the Debian release that boards run of which a test does not say it.
const suiteEnv = "MUSTER_SUITE"

// suite returns that release. It is read within the test, because Go's test cache does not see what TestMain reads.
func suite(t testing.TB) Suite {
	t.Helper()
	s, err := parseSuite(os.Getenv(suiteEnv))
	if err != nil {
		t.Fatalf("%s: %v", suiteEnv, err)
	}
	return s
}

// workshop returns the directory for packages and images, which all test processes share. The scripts that make them
// are part of the test program, so each build of that has its own directory.
var workshop = sync.OnceValues(func() (string, error) {
	self, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		return "", err
	}
	dir, err := testbuild.Dir(fmt.Sprintf("containers-%08x", crc32.ChecksumIEEE(self)))
	if err != nil {
		return "", err
	}
	return dir, hurryXZ(filepath.Join(dir, "bin"))
})

// inWorkshop returns the path of a file or directory in the workshop, and makes it unless it is there.
func inWorkshop(t testing.TB, name string, build func(to string) error) string {
	t.Helper()
	dir, err := workshop()
	path := filepath.Join(dir, name)
	if err == nil {
		err = testbuild.FromSources(path, build)
	}
	if err != nil {
		t.Fatalf("build %s: %v", name, err)
	}
	return path
}

// hurryXZ makes xz use its fastest preset, whatever a script asks for. That saves a minute for each package, also for
// those of earlier releases. TestPackages in packaging checks the real compression.
func hurryXZ(bin string) error {
	xz, err := exec.LookPath("xz")
	if err != nil {
		return nil // build.sh says what to install
	}
	return errors.Join(testbuild.Once(bin, func(to string) error {
		return errors.Join(os.Mkdir(to, 0o755),
			os.WriteFile(filepath.Join(to, "xz"), fmt.Appendf(nil, "#!/bin/sh\nexec '%s' \"$@\" -0\n", xz), 0o755))
	}), os.Setenv("PATH", bin+":"+os.Getenv("PATH")))
}

// stockProgram returns the path of one of etcd's own programs.
func stockProgram(t testing.TB, name, pkg string) string {
	t.Helper()
	path, err := testbuild.Program(name, pkg)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func stockEtcdctl(t testing.TB) string {
	return stockProgram(t, "etcdctl", "go.etcd.io/etcd/etcdctl/v3")
}

// release returns the directory that `make release` writes, for the first version and this machine.
func release(t testing.TB) string {
	t.Helper()
	return releaseOf(t, firstVersion)
}

// releaseOf is the same for today's sources under any version number.
func releaseOf(t testing.TB, version string) string {
	t.Helper()
	return filepath.Join(inWorkshop(t, "release-"+version, func(to string) error {
		return sh(`DEB_VERSION=$1 SOURCE_DATE_EPOCH=1 LINUX=$2 MACOS= MUSTER_DIST=$3 VULNDB=none \
			../../packaging/release.sh`,
			version, runtime.GOARCH, to)
	}), "release")
}

// cardPath returns the card folder of the first version.
func cardPath(t testing.TB) string { return filepath.Join(release(t), "card-"+runtime.GOARCH) }

// debPath returns the package of any of the versions in this file. A second run of build.sh would take longer than
// repack and show no more.
func debPath(t testing.TB, version string) string {
	t.Helper()
	from, script := secondVersion, furtherScripts[version]
	switch {
	case version == firstVersion:
		return filepath.Join(cardPath(t), "muster.deb")
	case version == secondVersion:
		from, script = firstVersion, linkAgent("")
	case script == "":
		t.Fatalf("no script makes version %s", version)
	}
	base := debPath(t, from)
	return inWorkshop(t, "muster_"+version+".deb", func(to string) error { return repack(base, to, version, script) })
}

// repack makes the package of a version from that of another, without compression. The script first changes the
// unpacked tree in $root; $version is the new version.
func repack(from, to, version, script string) error {
	return sh(`set -e
version=$2 root=$3.root
rm -rf "$root" "$root.src"
dpkg-deb --raw-extract "$1" "$root"
sed -i "s/^Version: .*/Version: $version/" "$root/DEBIAN/control"
`+script+`
rm -f "$root/DEBIAN/md5sums"
dpkg-deb --root-owner-group -Znone --build "$root" "$3"
rm -r "$root"
`, from, version, to)
}

// linkAgent is a script for repack: a program that knows its version, with more flags for the linker.
func linkAgent(flags string) string {
	return `CGO_ENABLED=0 go build -trimpath -buildvcs=false -ldflags "-s -w -X main.version=$version ` + flags + `" \
	-o "$root/usr/bin/agent" muster/cmd/agent
`
}

// Further versions, for debPath.
const (
	thirdVersion   = "1.2"       // works
	crashesVersion = "1.3"       // its agent cannot start
	cutOffVersion  = "1.4"       // its agent starts, and reaches no other board
	oldEtcdVersion = "0.9"       // its etcd says that it is 3.6
	failsVersion   = "1.5"       // its postinst fails
	foreignVersion = "2.foreign" // another package's name
	otherVersion   = "2.s390x"   // for an architecture that no board has
	skipsVersion   = "2.skips"   // its etcd is far ahead
	tooOldVersion  = "0.3"       // says that it is from before the oldest release that may run
	hugeVersion    = "2.huge"    // says that it needs 2 TB

	voterBugVersion = "3.voter" // dies once it has a seat
	cueBugVersion   = "3.cue"   // dies once /run/cue exists

	// These are built from the history.
	releasedVersion = testbuild.LastVersion
	refusedVersion  = testbuild.RefusedVersion // the package does not replace it while it runs
)

// oldestVersion is a variable, because it may equal releasedVersion, and constant keys of a map must differ.
var oldestVersion = testbuild.OldestVersion

// withBug is a script for repack: a unit stands in for a bug. Once the shell condition holds, the agent dies, and this
// version never starts again on that board.
func withBug(condition string) string {
	return linkAgent("") + `units=$root/usr/lib/systemd/system
sed -i "s|^Wants=.*|& muster-bug.service|; s|^ExecStart=|ExecStartPre=+/usr/bin/test ! -e /var/lib/bug-$version\n&|" \
	"$units/muster.service"
printf '[Unit]\nPartOf=muster.service\nAfter=muster.service\n[Service]\nExecStart=/bin/sh /usr/lib/muster-bug %s\n' \
	"$version" >"$units/muster-bug.service"
cat >"$root/usr/lib/muster-bug" <<'END'
until ` + condition + `; do sleep 1; done
test -e /usr/lib/muster-bug && touch "/var/lib/bug-$1" && systemctl kill --signal=KILL muster
END
`
}

// fromHistory is a script for repack: the package of a commit, as that commit builds it.
func fromHistory(commit string) string {
	return `work=$root.src
rm -r "$root"; mkdir "$work"
git -C ../.. archive ` + commit + ` | tar -x -C "$work"
` + testbuild.UseGoOfRelease + `DEB_VERSION=$version "$work/packaging/build.sh" "$(dpkg --print-architecture)"
dpkg-deb --raw-extract "$work"/dist/*.deb "$root"
rm -r "$work"
`
}

// editControl is a script for repack: a small package whose control file a sed script has changed.
func editControl(script string) string {
	return `rm -r "$root/usr"; sed -i '` + script + `' "$root/DEBIAN/control"`
}

// furtherScripts make the further versions from the second.
var furtherScripts = map[string]string{
	thirdVersion:   linkAgent(""),
	crashesVersion: `printf '#!/bin/sh\nexit 3\n' >"$root/usr/bin/agent"`,
	cutOffVersion: linkAgent("") +
		`sed -i 's/^RestrictAddressFamilies=.*/&\nPrivateNetwork=yes/' "$root/usr/lib/systemd/system/muster.service"`,
	oldEtcdVersion: linkAgent("-X go.etcd.io/etcd/api/v3/version.Version=3.6.99") +
		`sed -i 's/^Etcd-Version: .*/Etcd-Version: 3.6.99/' "$root/DEBIAN/control"`,
	failsVersion:   `printf '#!/bin/sh\nexit 1\n' >"$root/DEBIAN/postinst"`,
	foreignVersion: editControl(`s/^Package: .*/Package: mustard/`),
	otherVersion:   editControl(`s/^Architecture: .*/Architecture: s390x/`),
	skipsVersion:   editControl(`s/^Etcd-Version: .*/Etcd-Version: 3.99.0/`),
	tooOldVersion:  editControl(``),
	hugeVersion:    editControl(`s/^Installed-Size: .*/Installed-Size: 2000000000/`),

	// Installing the package can start the bug's unit while the old version still runs, so it waits for the new one's log.
	voterBugVersion: withBug(`grep -qsF "\"version\":\"$1\"" /run/muster/logs/* && test -d /var/lib/muster/etcd/member`),
	cueBugVersion:   withBug(`test -e /run/cue`),
	releasedVersion: fromHistory(testbuild.LastRelease),
	oldestVersion:   fromHistory(testbuild.OldestRelease),
	refusedVersion:  fromHistory(testbuild.RefusedRelease),
}

// sh runs a shell script on the host.
func sh(script string, args ...string) error {
	out, err := exec.Command("sh", append([]string{"-c", script, "sh"}, args...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(string(out)))
	}
	return nil
}

// installed is an image of that Debian with the first version of the package, and stock etcdctl beside it.
func installed(t *testing.T, on Suite) Image {
	t.Helper()
	return packaged(t, on.bare().over)
}

// packaged is the same over a Debian that has more.
func packaged(t *testing.T, over debian) Image {
	t.Helper()
	boards.Require(t, Needed())
	boards.Require(t, map[string]string{"dpkg-deb": "dpkg"})
	return Image{over: over, layer: inWorkshop(t, "installed-"+over.String(), func(to string) error {
		f := New(t, 1, Image{over: over})
		b := f.Board(1)
		f.PowerOn()
		install(t, b, firstVersion)
		b.CopyFile("/usr/local/bin/etcdctl", stockEtcdctl(t), 0o755)
		b.ShutDown()
		b.TakeImage(to)
		return nil
	})}
}

// install installs a version of the package, or upgrades to it, as an owner does.
func install(t testing.TB, b *Board, version string) {
	t.Helper()
	b.CopyFile("/root/muster.deb", debPath(t, version), 0o644)
	must(t, b, "apt-get", "install", "--yes", "/root/muster.deb")
}
