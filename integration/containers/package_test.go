package containers

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"muster/integration/boards"
)

// The versions of the package that the tests install: the second is an upgrade of the first.
const (
	firstVersion  = "1.0"
	secondVersion = "1.1"
)

// suiteEnv names the Debian release that boards run of which a test does not say it.
const suiteEnv = "MUSTER_SUITE"

// suite is that release.
var suite Suite

// workshop is the directory in which TestMain lets packages and images be made; a run that is killed leaves it to the
// next one.
var workshop string

func TestMain(m *testing.M) { os.Exit(runTests(m)) }

func runTests(m *testing.M) int {
	var err error
	if suite, err = parseSuite(os.Getenv(suiteEnv)); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", suiteEnv, err)
		return 1
	}
	dir, err := boards.Scratch("packages")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	workshop = dir
	if err := hurryXZ(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	code := m.Run()
	if err := os.RemoveAll(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// hurryXZ makes xz use its fastest preset, whatever a script asks for. That saves a minute for each package, also for
// those of earlier releases. `make deb-test` checks the real compression.
func hurryXZ() error {
	xz, err := exec.LookPath("xz")
	if err != nil {
		return nil // build.sh says what to install
	}
	bin := filepath.Join(workshop, "bin")
	return errors.Join(os.Mkdir(bin, 0o755),
		os.WriteFile(filepath.Join(bin, "xz"), fmt.Appendf(nil, "#!/bin/sh\nexec '%s' \"$@\" -0\n", xz), 0o755),
		os.Setenv("PATH", bin+":"+os.Getenv("PATH")))
}

// buildPrograms makes both packages and a stock etcdctl, once and only when a test needs them.
var buildPrograms = sync.OnceValue(func() error {
	return errors.Join(buildDeb(), buildUpgrade(),
		sh(`CGO_ENABLED=0 go build -o "$1" go.etcd.io/etcd/etcdctl/v3`, filepath.Join(workshop, "etcdctl")))
})

func debPath(version string) string {
	return filepath.Join(workshop, "muster_"+version+".deb")
}

func cardPath(version string) string { return filepath.Join(workshop, "card-"+version) }

// buildDeb makes the package and its card folder as `make deb` does, for this machine.
func buildDeb() error {
	return sh(`set -e
arch=$(dpkg --print-architecture)
DEB_VERSION=$1 SOURCE_DATE_EPOCH=1 MUSTER_DIST=$3 ../../packaging/build.sh "$arch"
mv "$3/muster_$1_$arch.deb" "$2"
mv "$3/card-$arch" "$4"
`, firstVersion, debPath(firstVersion), workshop, cardPath(firstVersion))
}

// buildUpgrade makes the same with another version and a program that knows it; a second run of build.sh takes longer
// and shows no more.
func buildUpgrade() error { return repack(firstVersion, secondVersion, linkAgent("")) }

// repack makes the package of a version from that of another, without compression. The script first changes the
// unpacked tree in $root; $version is the new version.
func repack(from, version, script string) error {
	return sh(`set -e
version=$2 root=$3.root
dpkg-deb --raw-extract "$1" "$root"
sed -i "s/^Version: .*/Version: $version/" "$root/DEBIAN/control"
`+script+`
rm -f "$root/DEBIAN/md5sums"
dpkg-deb --root-owner-group -Znone --build "$root" "$3"
rm -r "$root"
`, debPath(from), version, debPath(version))
}

// linkAgent is a script for repack: a program that knows its version, with more flags for the linker.
func linkAgent(flags string) string {
	return `CGO_ENABLED=0 go build -trimpath -buildvcs=false -ldflags "-s -w -X main.version=$version ` + flags + `" \
	-o "$root/usr/bin/agent" muster/cmd/agent
`
}

// Further versions, for furtherDeb.
const (
	thirdVersion   = "1.2"        // works
	crashesVersion = "1.3"        // its agent cannot start
	cutOffVersion  = "1.4"        // its agent starts, and reaches no other board
	oldEtcdVersion = "0.9"        // its etcd says that it is 3.6
	failsVersion   = "1.5"        // its postinst fails
	foreignVersion = "2.foreign"  // another package's name
	otherVersion   = "2.s390x"    // for an architecture that no board has
	skipsVersion   = "2.skips"    // its etcd is far ahead
	plainVersion   = "2.predates" // from before rollouts
	hugeVersion    = "2.huge"     // says that it needs 2 TB

	leaderBugVersion = "3.leader" // dies once it leads
	voterBugVersion  = "3.voter"  // dies once it has a seat
	lateBugVersion   = "3.late"   // dies 60 s after its start
	cueBugVersion    = "3.cue"    // dies once /run/cue exists

	// These are built from the history.
	releasedVersion = "0.3.0" // the last release
	noCauseVersion  = "0.2.0" // reports a failure without its cause
	gateOnlyVersion = "0.1.0" // has a health gate, and no probation
)

const lastRelease = "571f567"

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
	return `rm -r "$root"; mkdir "$root.src"
git -C ../.. archive ` + commit + ` | tar -x -C "$root.src"
DEB_VERSION=$version "$root.src/packaging/build.sh" "$(dpkg --print-architecture)"
dpkg-deb --raw-extract "$root.src"/dist/*.deb "$root"
rm -r "$root.src"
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
	plainVersion:   editControl(`/^Etcd-Version: /d`),
	hugeVersion:    editControl(`s/^Installed-Size: .*/Installed-Size: 2000000000/`),

	leaderBugVersion: withBug(`agent status -o json | grep -q "\"leader\": \"$(hostname)\""`),
	voterBugVersion:  withBug(`test -d /var/lib/muster/etcd/member`),
	lateBugVersion:   withBug(`sleep 60`),
	cueBugVersion:    withBug(`test -e /run/cue`),
	releasedVersion:  fromHistory(lastRelease),
	noCauseVersion:   fromHistory("46ae6d4"),
	gateOnlyVersion:  fromHistory("263c44d"),
}

// furtherBuilds holds a sync.OnceValue for each further version that a test has asked for.
var furtherBuilds sync.Map

// furtherDeb returns the path of the package of any of these versions, and makes it once.
func furtherDeb(t testing.TB, version string) string {
	t.Helper()
	err := buildPrograms()
	if script, further := furtherScripts[version]; err == nil && further {
		build, _ := furtherBuilds.LoadOrStore(version,
			sync.OnceValue(func() error { return repack(secondVersion, version, script) }))
		err = build.(func() error)()
	}
	if err != nil {
		t.Fatal(err)
	}
	return debPath(version)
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

// images is held while one is made: tests that run at the same time want the same.
var images sync.Mutex

// packaged is the same over a Debian that has more.
func packaged(t *testing.T, over debian) Image {
	t.Helper()
	images.Lock()
	defer images.Unlock()
	boards.Require(t, Needed())
	boards.Require(t, map[string]string{"dpkg-deb": "dpkg"})
	if err := buildPrograms(); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(workshop, "installed-"+over.String())
	if _, err := os.Stat(dir); err == nil {
		return Image{over: over, layer: dir}
	}
	f := New(t, 1, Image{over: over})
	b := f.Board(1)
	f.PowerOn()
	install(t, b, firstVersion)
	b.CopyFile("/usr/local/bin/etcdctl", filepath.Join(workshop, "etcdctl"), 0o755)
	b.ShutDown()
	return b.TakeImage(dir)
}

// install installs a version of the package, or upgrades to it, as an owner does.
func install(t testing.TB, b *Board, version string) {
	t.Helper()
	b.CopyFile("/root/muster.deb", debPath(version), 0o644)
	must(t, b, "apt-get", "install", "--yes", "/root/muster.deb")
}
