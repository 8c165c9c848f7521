package containers

import (
	"fmt"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// The account on a laptop that unpackArchive creates. It has no password and no sudo.
const (
	laptopUser = "owner"
	laptopHome = "/home/" + laptopUser
)

// laptopArchive returns the archive for Linux laptops that `make release` writes for a version and this machine. Other
// scenarios build the first version anyway. Each further one takes two runs of the linker.
func laptopArchive(t testing.TB, version string) string {
	t.Helper()
	return filepath.Join(releaseOf(t, version), fmt.Sprintf("muster_%s_linux_%s.tar.gz", version, runtime.GOARCH))
}

// unpackArchive unpacks laptopArchive in laptopHome, as laptopUser, on a laptop that is on. It returns the folder that
// holds agent and packages/.
func unpackArchive(t testing.TB, laptop *Board, version string) string {
	t.Helper()
	archive := laptopArchive(t, version)
	download := path.Join(laptopHome, filepath.Base(archive))
	must(t, laptop, "sh", "-c", `id "$0" || useradd --create-home --shell /bin/bash "$0"`, laptopUser)
	laptop.CopyFile(download, archive, 0o644)
	must(t, laptop, "runuser", "-u", laptopUser, "--", "tar", "-xf", download, "-C", laptopHome)
	return strings.TrimSuffix(download, ".tar.gz")
}
