package containers

import (
	"context"
	"fmt"
	"hash/crc32"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"muster/internal/testbuild"
)

const (
	// cacheDir is where the project's tests keep what takes long to make.
	cacheDir = "/var/cache/muster-tests"
	// archive is where the boards' Debian comes from. Said outright, because mmdebstrap takes the host's sources
	// otherwise.
	archive = "http://deb.debian.org/debian"
	// rootfsLimit bounds the making of the root file system, which is a download of 60 MB and some 30 s of unpacking.
	rootfsLimit = 10 * time.Minute
)

// included is what all boards have beyond Debian's essential packages and apt.
var included = [...]string{"systemd", "systemd-sysv", "dbus", "iproute2", "procps"}

// debian is a root file system that boards lie over: what all boards have, and more.
type debian struct {
	suite Suite
	with  string // names what it has more
	more  []string
}

// String changes with the options, so that a tree that was made differently is not used again.
func (d debian) String() string {
	name := string(d.suite)
	if d.with != "" {
		name += "-" + d.with
	}
	return fmt.Sprintf("%s-%08x", name, crc32.ChecksumIEEE(fmt.Append(nil, d.options())))
}

// options are those of mmdebstrap.
func (d debian) options() []string {
	return []string{"--quiet", "--variant=apt", "--mode=root",
		"--include=" + strings.Join(append(included[:], d.more...), ","),
		// Each board has names of its own. Sources would make apt look for a network that is not there.
		"--customize-hook=rm -f \"$1/etc/hostname\" \"$1/etc/resolv.conf\" \"$1/etc/apt/sources.list\"",
		"--customize-hook=: >\"$1/etc/machine-id\"",
		"--customize-hook=mkdir -p \"$1/boot/firmware\" \"$1/var/log/journal\"",
	}
}

// rootfs returns the directory of a root file system, and makes it if this machine has none.
func rootfs(ctx context.Context, d debian) (string, error) {
	dir := filepath.Join(cacheDir, "rootfs-"+d.String())
	if err := testbuild.Once(dir, func(to string) error { return debootstrap(ctx, to, d) }); err != nil {
		return "", fmt.Errorf("root file system of %s: %w", d.suite, err)
	}
	return dir, nil
}

func debootstrap(ctx context.Context, dir string, d debian) error {
	ctx, cancel := context.WithTimeout(ctx, rootfsLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "mmdebstrap", append(d.options(), string(d.suite), dir, archive)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("mmdebstrap: %w: %s", err, lastLines(string(out), 10))
	}
	return nil
}

func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}
