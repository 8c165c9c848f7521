package main

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// pure lists the packages that do no I/O and start no goroutines. They may import only each other and the standard
// library, apart from the packages in impure.
var pure = []string{
	"agent/internal/rollouts/decision", "agent/postgresql/decision",
	"bootstrap", "bootstrap/founding", "bootstrap/judge", "internal/blame",
	"internal/environ", "internal/format", "internal/packetloss",
	"internal/plain", "internal/problem", "internal/quote", "internal/release", "internal/rollout", "internal/settings",
	"internal/spelling", "internal/wording",
}

var impure = []string{"os", "net", "log", "syscall", "io/fs", "math/rand", "math/rand/v2", "crypto/rand", "sync", "context"}

// rigs are the packages that run a fleet for the integration tests, each on its own kind of board.
var rigs = []string{"integration/fleet", "integration/containers", "integration/emulated"}

// folders are the product's top-level folders. Each imports only those after it.
var folders = []string{"cmd", "agent", "bootstrap", "discovery", "profiles", "systemd", "internal", "packaging"}

func folderRank(pkg string) int {
	folder, _, _ := strings.Cut(pkg, "/")
	return slices.Index(folders, folder)
}

// onlyIn names modules that a single package wraps for all others.
var onlyIn = map[string][]string{
	"go.etcd.io/": {"bootstrap/etcd", "bootstrap/etcd/internal/admission", "bootstrap/etcd/internal/adopt",
		"bootstrap/etcd/internal/datafile", "bootstrap/etcd/internal/embedded", "bootstrap/etcd/internal/etcdtest",
		"bootstrap/etcd/internal/failover", "bootstrap/etcd/internal/forkguard", "bootstrap/etcd/internal/login",
		"bootstrap/etcd/internal/memlimit", "bootstrap/etcd/internal/offline",
		"integration/fleet", "integration/scenarios", "integration/workload"},
	"github.com/hashicorp/memberlist": {"discovery"},
	"github.com/hashicorp/mdns":       {"discovery"},
	"github.com/vishvananda/netlink":  {"discovery", "agent/endpoint", "agent/hardware"},
	"gopkg.in/yaml.v3":                {"profiles", "cmd/agent/internal/card", "agent/postgresql"},
	"github.com/jackc/":               {"agent/postgresql"},
	"github.com/kardianos/service":    {"systemd"},
	"github.com/coreos/go-systemd":    {"systemd"},
	"github.com/prometheus/":          {"agent/page", "bootstrap/etcd"},
	"github.com/spf13/cobra": {"bootstrap/etcd", "cmd/agent/internal/action",
		"cmd/agent/internal/cli", "cmd/agent/internal/clitest", "cmd/agent/internal/commands/backup",
		"cmd/agent/internal/commands/change", "cmd/agent/internal/commands/clients",
		"cmd/agent/internal/commands/database", "cmd/agent/internal/commands/inspect", "cmd/agent/internal/commands/membership",
		"cmd/agent/internal/commands/secrets", "cmd/agent/internal/commands/service",
		"cmd/agent/internal/commands/start", "cmd/agent/internal/program", "cmd/agent/internal/retry"},
}

// TestArrowsRunOneWay reads the imports of every file that is not a test.
func TestArrowsRunOneWay(t *testing.T) {
	root := filepath.Join("..", "..")
	seen := map[string]bool{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && strings.HasPrefix(d.Name(), ".") && path != root {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		dir, err := filepath.Rel(root, filepath.Dir(path))
		if err != nil {
			return err
		}
		if strings.HasPrefix(dir, "integration/scenarios/") {
			dir = "integration/scenarios" // the scenarios and their helpers have one rule
		}
		seen[dir] = true
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range file.Imports {
			imported, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			if why := forbidden(dir, imported); why != "" {
				t.Errorf("%s must not import %s: %s", path, imported, why)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range slices.Concat(pure, rigs) {
		if !seen[dir] {
			t.Errorf("package %s is listed in this test, but does not exist", dir)
		}
	}
}

// forbidden returns why the package in dir must not import a package, or "" if it may.
func forbidden(dir, imported string) string {
	if own, ok := strings.CutPrefix(imported, "muster/"); ok {
		return forbiddenInModule(dir, own)
	}
	first, _, _ := strings.Cut(imported, "/")
	if slices.Contains(pure, dir) && (strings.Contains(first, ".") || slices.Contains(impure, imported)) {
		return dir + " is pure"
	}
	for prefix, places := range onlyIn {
		if strings.HasPrefix(imported, prefix) && !slices.Contains(places, dir) {
			return "it is wrapped by " + strings.Join(places, " and ")
		}
	}
	return ""
}

func forbiddenInModule(dir, own string) string {
	const groups = "cmd/agent/internal/commands/"
	ofTests := strings.HasPrefix(own, "integration/") || strings.HasPrefix(own, "internal/test")
	switch {
	case folderRank(own) < folderRank(dir):
		return "imports run in the order " + strings.Join(folders, ", ")
	case slices.Contains(pure, dir) && !slices.Contains(pure, own):
		return dir + " is pure"
	case strings.HasPrefix(own, groups) && dir != "cmd/agent":
		return "only the main package imports a group of commands"
	case strings.HasPrefix(dir, "integration") && !ofTests:
		return "the integration tests see the product only from outside"
	case slices.Contains(rigs, own) && dir != "integration/scenarios":
		return "the rigs are independent of each other, and only the scenarios import one"
	}
	return ""
}
