package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
)

// settingsEnv holds the Makefile's variables that change what the suites check.
const settingsEnv = "MUSTER_SETTINGS"

// fingerprint names what a release check judges: all files that git does not ignore, committed or not, with this Go
// and these settings.
func fingerprint() (string, error) {
	list := exec.Command("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	list.Stderr = os.Stderr
	names, err := list.Output()
	if err != nil {
		return "", fmt.Errorf("list the working tree, which must be a git checkout: %w", err)
	}
	sum := sha256.New()
	fmt.Fprintf(sum, "%s %q\n", runtime.Version(), os.Getenv(settingsEnv))
	for _, name := range slices.Compact(slices.Sorted(strings.SplitSeq(string(names), "\x00"))) {
		info, err := os.Lstat(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted, but not yet in git
		} else if err != nil {
			return "", err
		}
		var content []byte
		if info.Mode().IsRegular() {
			content, err = os.ReadFile(name)
		} else if info.Mode().Type() == fs.ModeSymlink {
			var target string
			target, err = os.Readlink(name)
			content = []byte(target)
		}
		if err != nil {
			return "", err
		}
		fmt.Fprintf(sum, "%q %v %x\n", name, info.Mode()&(fs.ModeType|0o100), sha256.Sum256(content))
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:8]), nil
}
