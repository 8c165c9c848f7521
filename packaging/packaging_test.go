package packaging

import (
	"cmp"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

const (
	testVersion = "1.2.3~test+5.g0123456789ab"
	testCommit  = "0123456789abcdef0123456789abcdef01234567"
	testEpoch   = "1772323200" // 2026-03-01T00:00:00Z
)

// emptyCacheEnv gives the second build of TestPackages an empty build cache, which takes minutes; see `make rebuild`.
const emptyCacheEnv = "MUSTER_EMPTY_CACHE"

// dependOnSources tells Go's test cache that the result depends on the scripts, which only other programs read.
func dependOnSources(t *testing.T) {
	t.Helper()
	if _, err := testbuild.Sources(); err != nil {
		t.Fatal(err)
	}
}

// need skips a test on a machine that lacks a program, unless the machine is one
// that must have it all.
func need(t *testing.T, programs ...string) {
	t.Helper()
	dependOnSources(t)
	packages := map[string]string{}
	for _, p := range programs {
		packages[p] = cmp.Or(packageOf[p], p)
	}
	boards.RequirePrograms(t, packages)
}

// packageOf names the Debian package of each program that has another name.
var packageOf = map[string]string{
	"apt-config": "apt", "apt-ftparchive": "apt-utils", "apt-get": "apt", "ar": "binutils", "awk": "mawk",
	"deb-systemd-helper": "init-system-helpers", "dpkg-deb": "dpkg", "find": "findutils", "promtool": "prometheus",
	"sha256sum": "coreutils", "systemd-sysusers": "systemd", "systemd-tmpfiles": "systemd", "xz": "xz-utils",
}

func needRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		boards.Refuse(t, "dpkg --root needs root")
	}
}

// run runs a program and returns what it wrote to stdout; it must not fail.
func run(t *testing.T, environ []string, program string, args ...string) string {
	t.Helper()
	dependOnSources(t)
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Env = append(os.Environ(), environ...)
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s%s", program, args, err, out, errs.String())
	}
	return string(out)
}

// write makes a file and the folders above it.
func write(t *testing.T, path, text string, mode os.FileMode) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// buildAndInspect builds the packages of some architectures, checks their contents, and returns their paths.
func buildAndInspect(t *testing.T, arches ...string) map[string]string {
	t.Helper()
	if testing.Short() {
		t.Skip("builds all packages, which takes minutes; runs without -short")
	}
	need(t, "dpkg-deb", "gzip", "awk", "xz", "ar")
	dist := build(t, time.Unix(1e9, 0), "umask 022; set -- "+strings.Join(arches, " "))
	debs := map[string]string{}
	for _, arch := range arches {
		debs[arch] = filepath.Join(dist, "muster_"+testVersion+"_"+arch+".deb")
	}
	for arch, deb := range debs {
		t.Run(arch, func(t *testing.T) {
			t.Run("files", func(t *testing.T) { testFiles(t, deb) })
			t.Run("control", func(t *testing.T) { testControl(t, arch, deb) })
			t.Run("binary", func(t *testing.T) { testBinary(t, arch, deb) })
			t.Run("documents", func(t *testing.T) { testDocuments(t, deb) })
			t.Run("card", func(t *testing.T) { testCardFolder(t, filepath.Join(dist, "card-"+arch), deb) })
		})
	}
	t.Run("lintian", func(t *testing.T) {
		testtier.Long(t)
		need(t, "lintian")
		t.Log(run(t, nil, "./lintian.sh", slices.Collect(maps.Values(debs))...))
	})
	return debs
}

// TestPackageForArmhf is long because it compiles etcd once more.
func TestPackageForArmhf(t *testing.T) {
	testtier.Long(t)
	buildAndInspect(t, "armhf")
}

// TestPackages builds the packages once and looks at them from all sides.
func TestPackages(t *testing.T) {
	debs := buildAndInspect(t, "arm64", "amd64")
	t.Run("size", func(t *testing.T) {
		// This only catches accidents, such as debug information or a second copy of the program.
		if size := len(read(t, debs["arm64"])); size > 15_000_000 {
			t.Errorf("the package for arm64 takes %d bytes, more than 15 MB", size)
		}
	})
	own := strings.TrimSpace(run(t, nil, "dpkg", "--print-architecture"))
	if deb, ok := debs[own]; ok {
		t.Run("generated", func(t *testing.T) { testGenerated(t, deb) })
		t.Run("lifecycle", func(t *testing.T) { testLifecycle(t, deb) })
		t.Run("repository", func(t *testing.T) { testRepository(t, own, deb) })
	}
	t.Run("reproducible", func(t *testing.T) {
		testtier.Long(t)
		environ := []string{"TZ=Asia/Kolkata", "LANG=C.UTF-8", "GOAMD64=v3", "GOTOOLCHAIN=local", "XZ_OPT=--check=sha256",
			"GOFLAGS=-ldflags=-X=main.version=other"}
		// Otherwise this trusts Go's cache, whose keys cover all that the compiler reads.
		if os.Getenv(emptyCacheEnv) != "" {
			environ = append(environ, "GOCACHE="+t.TempDir())
		}
		// That of the boards: what could differ is the same for all.
		again := build(t, time.Unix(1.5e9, 0), `umask 077; set -- arm64`, environ...)
		if deb := debs["arm64"]; read(t, deb) != read(t, filepath.Join(again, filepath.Base(deb))) {
			t.Error("two builds differ")
		}
	})
}

// build copies the sources to a folder of its own, gives all files one age, and returns dist with the packages that it
// built there. before is what the shell does first: it sets the umask, and may name architectures.
func build(t *testing.T, age time.Time, before string, environ ...string) string {
	t.Helper()
	root := t.TempDir()
	// If the test listed the top directory itself, Go's test cache would repeat it after any edit there. The changelog
	// is the one document in a package.
	run(t, nil, "find", "..", "-mindepth", "1", "-maxdepth", "1", "!", "-name", ".git", "!", "-name", "bin",
		"!", "-name", "dist", "!", "-name", "integration", "-exec", "cp", "-R", "-t", root, "{}", "+")
	write(t, filepath.Join(root, "CHANGELOG.md"), read(t, "../CHANGELOG.md"), 0o644)
	err := filepath.WalkDir(root, func(path string, _ os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Chtimes(path, age, age)
	})
	if err != nil {
		t.Fatal(err)
	}
	run(t, append(environ, "DEB_VERSION="+testVersion, "COMMIT="+testCommit, "SOURCE_DATE_EPOCH="+testEpoch),
		"sh", "-c", before+`; exec "$0" "$@"`, filepath.Join(root, "packaging/build.sh"))
	return filepath.Join(root, "dist")
}

// fails runs a program that must fail.
func fails(t *testing.T, environ []string, program string, args ...string) {
	t.Helper()
	dependOnSources(t)
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Env = append(os.Environ(), environ...)
	if out, err := cmd.CombinedOutput(); err == nil {
		t.Errorf("%s %q does not fail:\n%s", program, args, out)
	}
}
