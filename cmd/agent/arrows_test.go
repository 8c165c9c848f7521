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

// arrow says which packages of this module a package may import, and what besides.
type arrow struct {
	module []string
	std    bool // nothing but the standard library
	pure   bool // nor what of it does I/O, reads a clock or runs beside
}

// arrows are the packages of docs/dev/design.md, "Source layout".
var arrows = map[string]arrow{
	"cmd/agent": {module: []string{"bootstrap/etcd", "cmd/agent/internal/cli",
		"cmd/agent/internal/commands/backup", "cmd/agent/internal/commands/change",
		"cmd/agent/internal/commands/clients", "cmd/agent/internal/commands/inspect",
		"cmd/agent/internal/commands/membership", "cmd/agent/internal/commands/secrets",
		"cmd/agent/internal/commands/service", "cmd/agent/internal/commands/start", "cmd/agent/internal/daemon",
		"cmd/agent/internal/host", "cmd/agent/internal/program", "cmd/agent/internal/remote",
		"cmd/agent/internal/rollouts/reboot", "profiles", "systemd"}},
	"cmd/agent/internal/agenttest": {module: []string{"agent/control", "agent/placing", "bootstrap", "profiles"}},
	"cmd/agent/internal/card": {module: []string{"cmd/agent/internal/exit", "cmd/agent/internal/output",
		"internal/signed", "packaging", "profiles"}},
	"packaging": {std: true},
	"cmd/agent/internal/cli": {module: []string{"agent/control", "agent/placing", "agent/wholefile",
		"bootstrap/etcd", "cmd/agent/internal/exit", "cmd/agent/internal/output", "cmd/agent/internal/poll",
		"cmd/agent/internal/remote", "profiles", "systemd"}},
	"cmd/agent/internal/clitest": {module: []string{"agent", "agent/control", "agent/placing", "bootstrap/etcd",
		"cmd/agent/internal/agenttest", "cmd/agent/internal/cli", "cmd/agent/internal/daemon",
		"cmd/agent/internal/host", "cmd/agent/internal/program", "cmd/agent/internal/rollouts/reboot", "profiles",
		"systemd"}},
	"cmd/agent/internal/commands/backup": {module: []string{"agent/control", "agent/snapshots", "bootstrap",
		"bootstrap/etcd", "cmd/agent/internal/cli", "cmd/agent/internal/estimate", "cmd/agent/internal/exit",
		"cmd/agent/internal/host", "cmd/agent/internal/output", "cmd/agent/internal/remote",
		"cmd/agent/internal/retry", "cmd/agent/internal/sudo", "internal/older"}},
	"cmd/agent/internal/commands/change": {module: []string{"agent/control", "agent/statedir", "bootstrap/etcd",
		"cmd/agent/internal/cli", "cmd/agent/internal/estimate", "cmd/agent/internal/exit", "cmd/agent/internal/host",
		"cmd/agent/internal/logging", "cmd/agent/internal/output", "cmd/agent/internal/poll",
		"cmd/agent/internal/profilefile", "cmd/agent/internal/remote", "cmd/agent/internal/retry",
		"cmd/agent/internal/ownerkey", "cmd/agent/internal/provision", "cmd/agent/internal/rollouts/follower",
		"cmd/agent/internal/rollouts/orders", "cmd/agent/internal/rollouts/reboot",
		"cmd/agent/internal/rollouts/upgrade", "cmd/agent/internal/sudo", "internal/debfile", "internal/rollout",
		"internal/settings", "internal/signed", "profiles", "systemd"}},
	"cmd/agent/internal/commands/clients": {module: []string{"agent/control", "bootstrap", "bootstrap/etcd",
		"cmd/agent/internal/cli", "cmd/agent/internal/estimate", "cmd/agent/internal/exit",
		"cmd/agent/internal/logging", "cmd/agent/internal/output", "cmd/agent/internal/proxy",
		"cmd/agent/internal/remote", "cmd/agent/internal/retry", "cmd/agent/internal/sudo", "profiles"}},
	"cmd/agent/internal/commands/inspect": {module: []string{"agent/control", "agent/doctor", "agent/page",
		"agent/placing", "bootstrap", "bootstrap/etcd", "cmd/agent/internal/cli", "cmd/agent/internal/exit",
		"cmd/agent/internal/host", "cmd/agent/internal/output", "cmd/agent/internal/poll",
		"cmd/agent/internal/remote", "cmd/agent/internal/sudo", "internal/bugreport", "internal/rollout",
		"internal/settings"}},
	"cmd/agent/internal/commands/membership": {module: []string{"agent/adopting", "agent/control",
		"agent/placing", "agent/statedir", "agent/wholefile", "bootstrap", "cmd/agent/internal/cli",
		"cmd/agent/internal/exit", "cmd/agent/internal/handover", "cmd/agent/internal/host",
		"cmd/agent/internal/output", "cmd/agent/internal/profilefile", "profiles"}},
	"cmd/agent/internal/commands/secrets": {module: []string{"agent/applications", "agent/control",
		"agent/wholefile", "bootstrap", "bootstrap/etcd", "cmd/agent/internal/cli", "cmd/agent/internal/exit",
		"cmd/agent/internal/output", "cmd/agent/internal/profilefile", "cmd/agent/internal/sudo", "internal/settings",
		"profiles"}},
	"cmd/agent/internal/commands/service": {module: []string{"agent/control", "cmd/agent/internal/cli",
		"cmd/agent/internal/daemon", "cmd/agent/internal/exit", "cmd/agent/internal/host",
		"cmd/agent/internal/output", "profiles", "systemd"}},
	"cmd/agent/internal/commands/start": {module: []string{"agent", "agent/adopting", "agent/control",
		"agent/placing", "agent/statedir", "bootstrap", "cmd/agent/internal/cli", "cmd/agent/internal/daemon",
		"cmd/agent/internal/demo", "cmd/agent/internal/exit", "cmd/agent/internal/handover",
		"cmd/agent/internal/host", "cmd/agent/internal/output", "cmd/agent/internal/poll",
		"cmd/agent/internal/card", "cmd/agent/internal/ownerkey", "cmd/agent/internal/provision",
		"cmd/agent/internal/profilefile", "cmd/agent/internal/sshinstall", "cmd/agent/internal/sudo", "profiles"}},
	"cmd/agent/internal/daemon": {module: []string{"agent", "agent/placing", "agent/statedir",
		"cmd/agent/internal/cli", "cmd/agent/internal/exit", "cmd/agent/internal/host", "cmd/agent/internal/logging",
		"cmd/agent/internal/profilefile", "internal/bugreport", "internal/environ", "systemd"}},
	"cmd/agent/internal/estimate": {module: []string{"agent/control"}},
	"cmd/agent/internal/host": {module: []string{"agent/control", "agent/hardware", "agent/statedir",
		"bootstrap/etcd", "cmd/agent/internal/cli", "cmd/agent/internal/exit", "cmd/agent/internal/handover",
		"cmd/agent/internal/hostname", "cmd/agent/internal/logging", "systemd"}},
	"cmd/agent/internal/logging": {module: []string{"cmd/agent/internal/cli", "cmd/agent/internal/output"}},
	"cmd/agent/internal/output":  {module: []string{"agent/control", "bootstrap"}},
	"cmd/agent/internal/ownerkey": {module: []string{"cmd/agent/internal/cli", "cmd/agent/internal/exit",
		"cmd/agent/internal/output", "cmd/agent/internal/sudo"}},
	"cmd/agent/internal/provision": {module: []string{"agent/control", "agent/wholefile", "internal/rollout", "cmd/agent/internal/cli",
		"cmd/agent/internal/exit", "cmd/agent/internal/profilefile", "cmd/agent/internal/remote",
		"cmd/agent/internal/rollouts/kept", "cmd/agent/internal/sudo", "internal/debfile", "internal/settings",
		"internal/signed", "profiles"}},
	"cmd/agent/internal/sshinstall": {module: []string{"agent/control", "agent/statedir", "agent/wholefile",
		"bootstrap", "cmd/agent/internal/cli", "cmd/agent/internal/exit", "cmd/agent/internal/output",
		"cmd/agent/internal/poll", "cmd/agent/internal/provision", "profiles"}},
	"cmd/agent/internal/profilefile": {module: []string{"agent/control", "agent/placing", "agent/statedir",
		"cmd/agent/internal/cli", "cmd/agent/internal/exit", "cmd/agent/internal/output", "internal/durable",
		"internal/rollout", "internal/settings", "profiles"}},
	"cmd/agent/internal/program": {module: []string{"agent/control", "agent/placing", "agent/wholefile",
		"bootstrap", "cmd/agent/internal/cli", "cmd/agent/internal/exit", "cmd/agent/internal/host",
		"cmd/agent/internal/output", "cmd/agent/internal/profilefile", "cmd/agent/internal/remote", "internal/older",
		"cmd/agent/internal/sudo", "profiles"}},
	"cmd/agent/internal/retry": {module: []string{"agent/control", "bootstrap", "cmd/agent/internal/cli",
		"cmd/agent/internal/exit", "cmd/agent/internal/poll", "cmd/agent/internal/remote"}},
	"cmd/agent/internal/sudo": {module: []string{"agent/applications", "agent/wholefile",
		"cmd/agent/internal/cli", "cmd/agent/internal/rollouts/upgrade"}},
	"cmd/agent/internal/demo": {module: []string{"agent/control", "cmd/agent/internal/exit",
		"cmd/agent/internal/output", "cmd/agent/internal/poll", "internal/rollout", "profiles"}},
	"cmd/agent/internal/exit": {module: []string{"agent", "agent/control", "agent/placing", "agent/statedir",
		"cmd/agent/internal/output", "cmd/agent/internal/remote", "profiles"}, std: true},
	"cmd/agent/internal/handover": {module: []string{"agent", "agent/adopting", "agent/control", "agent/placing",
		"agent/statedir", "agent/wholefile", "bootstrap", "bootstrap/etcd", "cmd/agent/internal/exit", "profiles"},
		std: true},
	"cmd/agent/internal/hostname": {module: []string{"agent/hardware", "agent/placing", "agent/statedir",
		"agent/wholefile", "bootstrap", "profiles"}, std: true},
	"cmd/agent/internal/poll": {std: true},
	"cmd/agent/internal/proxy": {module: []string{"agent/applications", "agent/endpoint", "agent/wholefile",
		"bootstrap/etcd", "discovery", "internal/format", "profiles", "systemd"}},
	"cmd/agent/internal/rollouts/follower": {module: []string{"agent/placing", "agent/wholefile",
		"cmd/agent/internal/poll", "internal/format", "internal/signed", "profiles"}},
	"cmd/agent/internal/rollouts/kept": {module: []string{"internal/signed"}},
	"cmd/agent/internal/rollouts/orders": {module: []string{"agent/control", "cmd/agent/internal/exit",
		"cmd/agent/internal/output", "cmd/agent/internal/poll", "internal/rollout", "internal/settings",
		"internal/signed", "profiles"}, std: true},
	"cmd/agent/internal/rollouts/reboot": {module: []string{"agent/control", "bootstrap", "cmd/agent/internal/cli",
		"cmd/agent/internal/exit", "cmd/agent/internal/output", "cmd/agent/internal/poll",
		"cmd/agent/internal/rollouts/trial", "internal/rollout", "profiles", "systemd"}},
	"cmd/agent/internal/rollouts/trial": {module: []string{"cmd/agent/internal/poll", "internal/rollout"},
		std: true},
	"cmd/agent/internal/rollouts/upgrade": {module: []string{"agent/control", "agent/snapshots", "agent/statedir",
		"agent/wholefile", "cmd/agent/internal/exit", "cmd/agent/internal/poll", "cmd/agent/internal/rollouts/trial",
		"internal/debfile", "internal/rollout", "systemd"}, std: true},

	"agent": {module: []string{"agent/applications", "agent/control", "agent/endpoint", "agent/events",
		"agent/hardware", "agent/internal/wake", "agent/internal/api", "agent/internal/backup", "agent/internal/etcdconfig",
		"agent/internal/alert", "agent/internal/longorders",
		"agent/internal/lostwrites", "agent/internal/monitor", "agent/internal/rotation", "agent/internal/supervisor",
		"agent/internal/probe", "agent/internal/distress", "agent/page", "agent/placing", "agent/snapshots",
		"agent/statedir", "agent/wholefile", "bootstrap", "bootstrap/etcd", "bootstrap/founding", "discovery",
		"agent/internal/rollouts", "internal/format", "internal/settings", "profiles", "systemd", "agent/internal/peer"}},
	"agent/internal/alert": {module: []string{"agent/control", "agent/doctor", "agent/internal/peer", "agent/internal/wake",
		"bootstrap", "discovery", "internal/rollout", "internal/settings"}},
	"agent/internal/api": {module: []string{"agent/internal/wake", "internal/bugreport", "internal/format", "internal/signed",
		"agent/internal/alert",
		"agent/applications", "agent/control", "agent/doctor", "agent/events", "agent/internal/distress",
		"agent/internal/longorders", "agent/internal/rotation", "agent/snapshots", "agent/wholefile", "internal/older",
		"agent/internal/backup", "agent/internal/lostwrites", "agent/internal/monitor", "agent/page", "agent/placing",
		"agent/internal/rollouts", "agent/statedir", "bootstrap", "bootstrap/etcd", "internal/rollout",
		"internal/settings", "profiles", "agent/internal/peer", "agent/internal/probe", "discovery", "systemd"}},
	"agent/internal/longorders": {module: []string{"agent/internal/peer", "agent/wholefile", "bootstrap"}, std: true},
	"agent/internal/lostwrites": {module: []string{"agent/control", "agent/internal/backup", "agent/internal/wake",
		"agent/statedir", "bootstrap", "agent/internal/peer"}},
	"agent/internal/backup": {module: []string{"agent/applications", "agent/control", "agent/internal/monitor",
		"agent/internal/wake", "agent/placing", "agent/snapshots", "agent/statedir", "agent/wholefile", "bootstrap",
		"bootstrap/etcd"}},
	"agent/internal/rotation": {module: []string{"agent/statedir", "agent/wholefile", "bootstrap", "discovery",
		"profiles", "agent/internal/peer"}},
	"internal/signed":            {module: []string{"internal/debfile", "internal/rollout"}},
	"internal/signed/signedtest": {module: []string{"internal/rollout", "internal/signed"}},
	"agent/internal/debstore":    {module: []string{"agent/internal/wake", "agent/internal/peer", "agent/wholefile", "internal/signed"}, std: true},
	"agent/internal/rollouts": {module: []string{"agent/internal/rollouts/decision",
		"agent/internal/debstore", "agent/wholefile", "internal/debfile", "internal/format",
		"internal/signed", "agent/control", "agent/internal/monitor", "agent/internal/wake",
		"agent/statedir", "bootstrap", "bootstrap/etcd", "internal/rollout", "internal/settings", "profiles",
		"agent/internal/peer"}},
	"internal/rollout": {module: []string{"internal/older"}, pure: true},

	"agent/internal/rollouts/decision": {module: []string{"bootstrap", "internal/rollout"}, pure: true},

	"internal/settings":         {pure: true},
	"agent/internal/monitor":    {module: []string{"agent/internal/wake", "bootstrap", "bootstrap/etcd"}},
	"agent/internal/supervisor": {module: []string{"bootstrap", "bootstrap/etcd"}},
	"agent/internal/probe": {module: []string{"agent/internal/wake", "agent/control", "agent/internal/monitor", "bootstrap",
		"bootstrap/etcd", "discovery"}},
	"agent/internal/distress": {module: []string{"agent/internal/wake", "agent/control"}},
	"agent/internal/wake":     {std: true},
	"agent/adopting": {module: []string{"agent/internal/etcdconfig", "agent/statedir", "agent/wholefile",
		"bootstrap", "bootstrap/etcd", "profiles", "systemd"}},
	"agent/applications":        {module: []string{"agent/control", "agent/wholefile", "profiles"}},
	"agent/control":             {module: []string{"profiles", "bootstrap", "internal/older", "internal/rollout", "internal/signed"}},
	"agent/doctor":              {module: []string{"internal/wording", "internal/packetloss", "internal/blame", "agent/control", "bootstrap", "internal/rollout", "internal/settings"}, std: true},
	"agent/endpoint":            {module: []string{"agent/internal/wake"}},
	"agent/events":              {module: []string{"agent/internal/wake", "agent/control", "agent/wholefile", "internal/format"}},
	"agent/hardware":            {module: []string{"bootstrap"}},
	"agent/internal/etcdconfig": {module: []string{"bootstrap/etcd", "profiles"}},
	"agent/page":                {module: []string{"agent/internal/wake", "agent/control", "agent/doctor", "bootstrap", "internal/rollout"}},
	"agent/placing":             {module: []string{"agent/statedir", "agent/wholefile", "internal/settings", "profiles"}},
	"agent/snapshots": {module: []string{"agent/internal/wake", "agent/control", "agent/wholefile", "bootstrap",
		"bootstrap/etcd", "agent/statedir"}},
	"agent/statedir": {module: []string{"agent/hardware", "agent/wholefile", "bootstrap", "bootstrap/founding",
		"discovery", "internal/format", "internal/rollout", "profiles"}},
	"agent/wholefile":    {module: []string{"internal/format"}, std: true},
	"bootstrap":          {module: []string{"internal/blame", "bootstrap/founding"}, pure: true},
	"bootstrap/founding": {pure: true},
	"bootstrap/judge":    {module: []string{"bootstrap", "bootstrap/founding"}, pure: true},
	"agent/internal/sim": {module: []string{"agent/control", "agent/doctor", "agent/internal/api",
		"agent/internal/rollouts/decision", "bootstrap", "bootstrap/etcd", "bootstrap/founding", "bootstrap/judge",
		"internal/rollout", "profiles"}, std: true},
	"internal/bugreport": {std: true},
	"internal/debfile":   {},
	"internal/spelling":  {pure: true},
	"internal/blame":     {pure: true},
	"internal/duration":  {pure: true},
	"internal/environ":   {pure: true},
	"bootstrap/etcd": {module: []string{"bootstrap", "internal/environ",
		"bootstrap/etcd/internal/admission", "bootstrap/etcd/internal/adopt",
		"bootstrap/etcd/internal/datafile", "bootstrap/etcd/internal/embedded", "bootstrap/etcd/internal/etcdlog",
		"bootstrap/etcd/internal/failover", "bootstrap/etcd/internal/forkguard", "bootstrap/etcd/internal/login",
		"bootstrap/etcd/internal/memlimit", "bootstrap/etcd/internal/offline", "bootstrap/etcd/internal/tcpsock"}},

	"agent/internal/peer": {module: []string{"agent/internal/wake", "bootstrap", "bootstrap/founding", "discovery",
		"internal/format"}},
	"agent/internal/peer/peertest":      {module: []string{"agent/internal/peer", "discovery"}},
	"bootstrap/etcd/internal/admission": {module: []string{"bootstrap"}},
	"bootstrap/etcd/internal/adopt":     {module: []string{"bootstrap", "bootstrap/etcd/internal/datafile"}},
	"bootstrap/etcd/internal/datafile":  {module: []string{"bootstrap"}},
	"bootstrap/etcd/internal/embedded":  {},
	"bootstrap/etcd/internal/etcdlog":   {},
	"bootstrap/etcd/internal/etcdtest":  {},
	"bootstrap/etcd/internal/failover":  {module: []string{"bootstrap/etcd/internal/embedded"}},
	"bootstrap/etcd/internal/forkguard": {module: []string{"bootstrap", "bootstrap/etcd/internal/datafile",
		"bootstrap/etcd/internal/embedded"}},
	"bootstrap/etcd/internal/login": {module: []string{"bootstrap/etcd/internal/admission", "bootstrap/etcd/internal/embedded",
		"bootstrap/etcd/internal/failover"}},
	"bootstrap/etcd/internal/memlimit": {module: []string{"bootstrap", "bootstrap/etcd/internal/admission",
		"bootstrap/etcd/internal/datafile", "bootstrap/etcd/internal/embedded", "bootstrap/etcd/internal/tcpsock"}},
	"bootstrap/etcd/internal/offline": {module: []string{"bootstrap/etcd/internal/datafile"}},
	"bootstrap/etcd/internal/tcpsock": {},

	"discovery":                 {module: []string{"internal/format", "internal/packetloss"}},
	"internal/packetloss":       {pure: true},
	"internal/format":           {pure: true},
	"internal/older":            {pure: true},
	"internal/wording":          {module: []string{"internal/older"}, pure: true},
	"internal/plain":            {pure: true},
	"internal/problem":          {pure: true},
	"internal/quote":            {pure: true},
	"internal/regular":          {std: true},
	"internal/durable":          {std: true},
	"internal/linux":            {},
	"tools/typecheck":           {std: true},
	"cmd/agent/internal/remote": {module: []string{"agent/control", "agent/wholefile", "discovery", "profiles"}},
	"internal/testport":         {std: true},
	"internal/testbuild":        {std: true},
	"internal/testtier":         {std: true},
	"tools/testreport":          {module: []string{"internal/testbuild", "internal/testtier"}, std: true},
	"profiles":                  {module: []string{"internal/settings"}},
	"systemd":                   {},
	"integration":               {},
	"integration/scenarios": {module: []string{"integration/atonce", "integration/boards", "integration/fleet",
		"integration/outside", "integration/workload", "integration/scenarios/internal/rollout", "integration/scenarios/internal/terminal",
		"integration/scenarios/internal/diagnosis", "internal/testbuild", "internal/testtier"}},
	"integration/bench": {},
	"integration/fleet": {module: []string{"integration/atonce", "integration/boards", "integration/outside",
		"integration/workload", "internal/testbuild", "internal/testtier"}},
	"integration/atonce":   {std: true},
	"integration/attacker": {},
	"integration/outside":  {std: true},
	"integration/boards":   {},
	"integration/workload": {module: []string{"internal/testtier"}},
	"integration/containers": {module: []string{"integration/atonce", "integration/boards", "integration/outside",
		"integration/workload", "internal/testbuild"}},
	"internal/testbuild/unchanged": {module: []string{"internal/testbuild"}, std: true},
	"integration/emulated":         {module: []string{"integration/atonce", "integration/boards", "integration/outside"}},
}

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
	"gopkg.in/yaml.v3":                {"profiles", "cmd/agent/internal/card"},
	"github.com/kardianos/service":    {"systemd"},
	"github.com/coreos/go-systemd":    {"systemd"},
	"github.com/prometheus/":          {"agent/page", "bootstrap/etcd"},
	"github.com/spf13/cobra": {"bootstrap/etcd",
		"cmd/agent/internal/cli", "cmd/agent/internal/clitest", "cmd/agent/internal/commands/backup",
		"cmd/agent/internal/commands/change", "cmd/agent/internal/commands/clients",
		"cmd/agent/internal/commands/inspect", "cmd/agent/internal/commands/membership",
		"cmd/agent/internal/commands/secrets", "cmd/agent/internal/commands/service",
		"cmd/agent/internal/commands/start", "cmd/agent/internal/program", "cmd/agent/internal/retry"},
}

// TestArrowsRunOneWay reads the imports of every file that is no test.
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
		rule, ok := arrows[dir]
		if !ok {
			t.Errorf("%s: package %s is not listed in arrows", path, dir)
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range file.Imports {
			imported, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			checkImport(t, path, dir, imported, rule)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for dir := range arrows {
		if !seen[dir] {
			t.Errorf("package %s is listed in arrows and does not exist", dir)
		}
	}
}

func checkImport(t *testing.T, path, dir, imported string, rule arrow) {
	first, _, _ := strings.Cut(imported, "/")
	if own, ok := strings.CutPrefix(imported, "muster/"); ok {
		forAll := own == "internal/quote" || own == "internal/duration" || own == "internal/spelling" ||
			own == "internal/plain" || own == "internal/problem" || own == "internal/wording" ||
			(own == "internal/regular" || own == "internal/linux" || own == "internal/durable") && !rule.pure
		if folderRank(own) < folderRank(dir) || !forAll && !slices.Contains(rule.module, own) {
			t.Errorf("%s: %s must not import %s", path, dir, own)
		}
		return
	}
	if (rule.std || rule.pure) && strings.Contains(first, ".") {
		t.Errorf("%s: %s must not import %s, which is not of the standard library", path, dir, imported)
	}
	if rule.pure {
		for _, impure := range []string{"os", "net", "log", "syscall", "io/fs", "math/rand", "math/rand/v2",
			"crypto/rand", "sync", "context"} {
			if imported == impure {
				t.Errorf("%s: %s is pure and must not import %s", path, dir, imported)
			}
		}
	}
	for prefix, places := range onlyIn {
		if strings.HasPrefix(imported, prefix) && !slices.Contains(places, dir) {
			t.Errorf("%s: %s is imported by %s alone", path, imported, strings.Join(places, " and "))
		}
	}
}
