package testbuild

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

const (
	// LastRelease is the commit of the newest numbered release, and LastVersion its number.
	LastRelease = "d447142"
	LastVersion = "0.7.0"

	// OldestRelease is the commit of the oldest release that may run in one fleet with today's agent, and OldestVersion
	// its number. Tests of mixed fleets name it, so that they still cover it after a new release.
	OldestRelease = "4e58479"
	OldestVersion = "0.6.0"

	// RefusedRelease is the commit of the release before OldestRelease, and RefusedVersion its number. Today's agent
	// opens its data, but replaces it only while it is stopped.
	RefusedRelease = "920c247"
	RefusedVersion = "0.5.0"

	// BeforeEnv names the commit from which fleets are upgraded, if that is not LastRelease.
	BeforeEnv = "MUSTER_BEFORE"
)

// UseGoOfRelease is a part of a shell script. It selects the Go of the release whose sources are in the directory $work.
//
// A release is built with its own Go, because versions of Go differ in things that boards exchange, such as JSON and
// TLS. Those up to 0.4.0 name none, and get the machine's. go test has added its own Go to PATH, not always at the front.
const UseGoOfRelease = `if [ -e "$work/packaging/go-version" ]; then
	GOTOOLCHAIN=$(cat "$work/packaging/go-version")
else
	tests_go=$(go env GOROOT)/bin:
	case $PATH in *"$tests_go"*) PATH=${PATH%%"$tests_go"*}${PATH#*"$tests_go"} ;; esac
	GOTOOLCHAIN=local
	unset GOROOT
fi
export GOTOOLCHAIN
`

// buildCommit builds the agent of a commit: $1 the checkout, $2 the commit, $3 the binary, $4 its version.
const buildCommit = `set -e
git -C "$1" cat-file -e "$2^{commit}" ||
	{ echo "this checkout lacks $2; use a full clone, or run: git fetch --unshallow"; exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
git -C "$1" archive "$2" | tar -x -C "$work"
` + UseGoOfRelease + `go -C "$work" build -ldflags "-X main.version=$4" -o "$3" ./cmd/agent
`

// Before returns the path of the agent of an earlier release, which it builds from git's history.
func Before(t testing.TB) string {
	t.Helper()
	commit := cmp.Or(os.Getenv(BeforeEnv), LastRelease)
	// A name such as HEAD~1 can move, and then the kept binary and the stored results would be of another commit.
	if !regexp.MustCompile(`^[0-9a-f]{7,40}$`).MatchString(commit) {
		t.Fatalf("%s=%q: name the commit by its hash", BeforeEnv, commit)
	}
	return Release(t, commit, commit)
}

// Oldest returns the path of the agent of OldestRelease.
func Oldest(t testing.TB) string {
	t.Helper()
	return Release(t, OldestRelease, OldestVersion)
}

// Release returns the path of the agent of a commit, built so that it reports this version.
func Release(t testing.TB, commit, version string) string {
	t.Helper()
	root, err := Root()
	if err != nil {
		t.Fatal(err)
	}
	name := "agent-" + commit
	if version != commit {
		name += "-" + version
	}
	return kept(t, name, func(to string) error { return Shell(buildCommit, root, commit, to, version) })
}

// Stock returns a directory with the older etcd servers of integration/stock.sh.
func Stock(t testing.TB) string {
	t.Helper()
	root, err := Root()
	if err != nil {
		t.Fatal(err)
	}
	script, err := os.ReadFile(filepath.Join(root, "integration", "stock.sh"))
	if err != nil {
		t.Fatal(err)
	}
	return kept(t, fmt.Sprintf("stock-%08x", crc32.ChecksumIEEE(script)),
		func(to string) error { return Shell(string(script), to) })
}

// kept returns the path of something that does not depend on today's sources.
func kept(t testing.TB, name string, build func(unfinished string) error) string {
	t.Helper()
	path, err := cache("earlier", name)
	if err == nil {
		err = Once(path, build)
	}
	if err != nil {
		t.Fatalf("build %s: %v", name, err)
	}
	return path
}
