package testbuild

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

const (
	// SourcesEnv holds the fingerprint of the sources. tools/testreport sets it for the tests that it starts.
	SourcesEnv = "MUSTER_SOURCES"
	// AgentEnv names a binary that namespace boards run instead of the agent of these sources.
	AgentEnv = "MUSTER_AGENT"
)

// forUnitTests lie among the sources, but no program and no promise includes them.
var forUnitTests = []string{"agent/internal/sim", "bootstrap/etcd/internal/etcdtest", "cmd/agent/internal/agenttest",
	"cmd/agent/internal/clitest"}

// sources are what the programs and packages are made of, and the stored data of the releases.
var sources = []string{"agent", "bootstrap", "cmd", "discovery", "internal", "packaging", "profiles", "releases",
	"systemd", "LICENSE", "go.mod", "go.sum", "tools/nfpm.mod", "tools/nfpm.sum"}

// Root returns the top of the checkout that the working directory is in.
func Root() (string, error) {
	dir, err := os.Getwd()
	for err == nil {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		if dir == filepath.Dir(dir) {
			return "", errors.New("the working directory is not in a checkout of Muster")
		}
		dir = filepath.Dir(dir)
	}
	return "", err
}

// Fingerprint is a hash of the sources in a checkout, of the version of Go, and of the binary in AgentEnv. Tests,
// documents and git's state are not part of it.
func Fingerprint(root string) (string, error) {
	names, err := sourceFiles(os.DirFS(root))
	if err != nil {
		return "", fmt.Errorf("list the sources: %w", err)
	}
	sum := sha256.New()
	fmt.Fprintln(sum, runtime.Version())
	add := func(name, file string) {
		info, statErr := os.Stat(file)
		content, readErr := os.ReadFile(file)
		if err = errors.Join(err, statErr, readErr); err == nil {
			fmt.Fprintf(sum, "%q %o %x\n", name, info.Mode()&0o100, sha256.Sum256(content))
		}
	}
	for _, name := range names {
		add(name, filepath.Join(root, name))
	}
	if agent := os.Getenv(AgentEnv); agent != "" {
		add(AgentEnv, agent)
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:8]), err
}

func sourceFiles(root fs.FS) (names []string, err error) {
	for _, top := range sources {
		err = errors.Join(err, fs.WalkDir(root, top, func(name string, d fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			// Editors keep their own state in hidden files.
			ignored := slices.Contains(forUnitTests, name) || d.Name() == "testdata" || strings.HasPrefix(d.Name(), ".") ||
				strings.HasSuffix(name, "_test.go") || path.Ext(name) == ".md"
			switch {
			case ignored && d.IsDir():
				return fs.SkipDir
			case !ignored && !d.IsDir():
				names = append(names, name)
			}
			return nil
		}))
	}
	return names, err
}

// Unchanged fails unless the sources still have the fingerprint.
func Unchanged(root, fingerprint string) error {
	now, err := Fingerprint(root)
	if err == nil && now != fingerprint {
		return errors.New("the sources have changed while the tests ran; run them again")
	}
	return err
}
