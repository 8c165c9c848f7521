// Package testbuild builds the programs and packages that scenarios run. Builds are slow, so each is made once per
// state of the sources, and shared by all test processes.
//
// The package also keeps Go's test cache from returning stale results. That cache tracks the files and variables that a
// test reads, but not what `go build` reads on the test's behalf. So every build first reads the fingerprint of the
// sources from SourcesEnv, or else reads the sources themselves. Either way, a change to the agent or its packaging
// invalidates the cached result.
package testbuild

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// keepUnused is how long the builds of other sources are kept. Another checkout may still be testing them.
const keepUnused = 24 * time.Hour

// Sources returns the fingerprint of the sources. A test that builds from them without this package must call it.
func Sources() (string, error) {
	if given := os.Getenv(SourcesEnv); given != "" {
		return given, nil
	}
	return ownFingerprint()
}

var ownFingerprint = sync.OnceValues(func() (string, error) {
	root, err := Root()
	if err != nil {
		return "", err
	}
	return Fingerprint(root)
})

// cache returns a path in the user's cache directory.
func cache(elements ...string) (string, error) {
	dir, err := os.UserCacheDir()
	return filepath.Join(append([]string{dir, "muster-tests"}, elements...)...), err
}

// Dir returns a directory for what is built from these sources.
func Dir(name string) (string, error) {
	fingerprint, err := Sources()
	if err != nil {
		return "", err
	}
	dir, err := cache("sources", fingerprint+"-"+name)
	if err != nil {
		return "", err
	}
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.Chtimes(dir, time.Time{}, time.Now())); err != nil {
		return "", err
	}
	return dir, removeUnused(filepath.Dir(dir))
}

func removeUnused(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > keepUnused {
			_ = os.RemoveAll(filepath.Join(dir, e.Name())) // another process may be removing it too
		}
	}
	return err
}

// Once makes a file or a directory, unless it exists. build writes it to another path, so that an interrupted build
// leaves nothing that looks finished. Other callers wait meanwhile, also in other processes.
func Once(path string, build func(unfinished string) error) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	// The kernel releases the lock when its holder dies.
	lock, err := os.OpenFile(path+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	unfinished := path + ".unfinished"
	if err := os.RemoveAll(unfinished); err != nil {
		return err
	}
	if err := build(unfinished); err != nil {
		return errors.Join(err, os.RemoveAll(unfinished))
	}
	return os.Rename(unfinished, path)
}

// FromSources is Once for a path below Dir. It discards a build if the sources no longer have the fingerprint, because
// that build would be used again once the edit is undone.
func FromSources(path string, build func(unfinished string) error) error {
	fingerprint, err := Sources()
	if err != nil {
		return err
	}
	root, err := Root()
	if err != nil {
		return err
	}
	return Once(path, func(unfinished string) error {
		if err := build(unfinished); err != nil {
			return err
		}
		return Shell(`go run muster/internal/testbuild/unchanged "$1" "$2"`, root, fingerprint)
	})
}

// Programs returns the directory in which Program puts all programs.
func Programs() (string, error) { return Dir("programs") }

// Program returns the path of a program of this module, or of a module that it requires.
func Program(name, pkg string) (string, error) {
	dir, err := Programs()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, name)
	return path, FromSources(path, func(to string) error { return Shell(`go build -o "$1" "$2"`, to, pkg) })
}

// Agent returns the path of the agent under test.
func Agent() (string, error) {
	given := os.Getenv(AgentEnv)
	if given == "" {
		return Program("agent", "muster/cmd/agent")
	}
	return Copy("agent", given)
}

// Copy puts a program that was built elsewhere among the Programs.
func Copy(name, from string) (string, error) {
	dir, err := Programs()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, name)
	return path, Shell(`cmp -s "$1" "$2" || { install -m 755 "$1" "$2.$$" && mv "$2.$$" "$2"; }`, from, path)
}

// Shell runs a script in which Go has the flags of a release, so that each module is compiled only once.
func Shell(script string, args ...string) error {
	cmd := exec.Command("sh", append([]string{"-c", script, "sh"}, args...)...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-trimpath -buildvcs=false")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(string(out)))
	}
	return nil
}
