package packaging

import (
	"crypto/sha256"
	"debug/macho"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"muster/internal/testtier"
)

// testCardFolder wants a card folder to hold the package, and a boothook that knows it.
func testCardFolder(t *testing.T, folder, deb string) {
	if got := run(t, nil, "ls", "-A", folder); got != "muster.deb\nvendor-data\n" {
		t.Fatalf("the card folder holds:\n%s", got)
	}
	if read(t, filepath.Join(folder, "muster.deb")) != read(t, deb) {
		t.Error("the card folder holds another package")
	}
	hook := read(t, filepath.Join(folder, "vendor-data"))
	if hash := fmt.Sprintf("\n# sha256 %x\n", sha256.Sum256([]byte(read(t, deb)))); !strings.Contains(hook, hash) ||
		!strings.HasPrefix(hook, "#cloud-boothook\n") {
		t.Errorf("vendor-data is no boothook with the line %q", hash)
	}
}

// TestRelease builds a release for this machine's architecture, and opens it as an owner does.
func TestRelease(t *testing.T) {
	testtier.Long(t)
	need(t, "xz", "ar", "tar", "sha256sum")
	dist, opened := t.TempDir(), t.TempDir()
	release := filepath.Join(dist, "release")
	write(t, filepath.Join(release, "muster_0.0.1_arm64.deb"), "from the release before", 0o644)
	environ := []string{"MUSTER_DIST=" + dist, "LINUX=" + runtime.GOARCH, "MACOS=" + runtime.GOARCH,
		"DEB_VERSION=" + testVersion}
	fails(t, append(environ, "VULNDB="+vulnerabilities(t, "net/http", "Server.Serve")), "./release.sh")
	if got := run(t, nil, "ls", release); got != "muster_0.0.1_arm64.deb\n" {
		t.Fatalf("a vulnerable program has replaced the release before:\n%s", got)
	}
	run(t, append(environ, "VULNDB="+unrelatedVulnerabilities(t)), "./release.sh")

	const name = "muster_" + testVersion + "_"
	card, deb := "card-"+runtime.GOARCH, name+runtime.GOARCH+".deb"
	linux, macos := name+"linux_"+runtime.GOARCH, name+"macos_"+runtime.GOARCH
	archives := []string{name + "card_" + runtime.GOARCH + ".tar.gz", linux + ".tar.gz", macos + ".tar.gz"}
	want := slices.Sorted(slices.Values(append([]string{card + "/muster.deb", card + "/vendor-data", deb,
		"applications/k3s/user-data", "applications/postgresql/user-data"}, archives...)))
	inRelease := func(script string) []string {
		return strings.Fields(run(t, []string{"LC_ALL=C"}, "sh", "-ec", `cd "$0"; `+script, release))
	}
	if got := inRelease(`find * -type f ! -name SHA256SUMS | sort`); !slices.Equal(got, want) {
		t.Errorf("the release holds %q, want %q", got, want)
	}
	if got := inRelease(`sha256sum --check --quiet SHA256SUMS; cut -c67- SHA256SUMS | sort`); !slices.Equal(got, want) {
		t.Errorf("SHA256SUMS lists %q, want %q", got, want)
	}

	for _, archive := range archives {
		run(t, nil, "tar", "-xf", filepath.Join(release, archive), "-C", opened)
	}
	testCardFolder(t, filepath.Join(opened, card), filepath.Join(release, deb))
	if got := run(t, nil, filepath.Join(opened, linux, "agent"), "version"); !strings.Contains(got, testVersion) {
		t.Errorf("agent version:\n%s", got)
	}
	program, err := macho.Open(filepath.Join(opened, macos, "agent"))
	if err != nil {
		t.Fatal(err)
	}
	defer program.Close()
	if !strings.EqualFold(program.Cpu.String(), "cpu"+runtime.GOARCH) {
		t.Errorf("the program for macOS is for %v", program.Cpu)
	}
	const lcUUID = 0x1b // mach-o/loader.h
	isUUID := func(l macho.Load) bool { return program.ByteOrder.Uint32(l.Raw()) == lcUUID }
	if !slices.ContainsFunc(program.Loads, isUUID) {
		t.Error("the program for macOS has no LC_UUID, so it cannot be allowed to use the local network")
	}
	for _, folder := range []string{linux, macos} {
		if !strings.Contains(read(t, filepath.Join(opened, folder, "copyright")), "go.etcd.io/etcd/") ||
			!exists(filepath.Join(opened, folder, "LICENSE")) {
			t.Errorf("%s lacks licences", folder)
		}
		if read(t, filepath.Join(opened, folder, "packages", deb)) != read(t, filepath.Join(release, deb)) {
			t.Errorf("%s holds another package than the release", folder)
		}
	}
}
