package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/via/viatest"
	"muster/internal/problem"
	"muster/profiles"
)

// laptopProfile writes a profile that leads nowhere: it has neither seeds nor mDNS.
func laptopProfile(t *testing.T, a *clitest.Harness) string {
	secret, err := profiles.NewSecret(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "lab.yaml")
	text := "cluster: lab\nsecret: " + secret.Reveal() + "\ndiscovery: {mdns: false}\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	a.CacheDir = func() (string, error) { return filepath.Dir(path), nil }
	return path
}

func TestLaptopCommandLines(t *testing.T) {
	const nowhere = "cannot reach any board of cluster lab"
	for _, c := range []struct {
		system, args string
		code         int
		want         string
	}{
		{"linux", "status --profile P", exit.NoAgent, nowhere},
		{"linux", "--profile P members", exit.NoAgent, nowhere},
		{"linux", "doctor --profile P", exit.Failed, nowhere},
		{"linux", "etcdctl get a --profile=P", exit.NoAgent, nowhere},
		{"linux", "etcdctl put -- --profile P", exit.NoAgent, "the agent is not responding on this board"},
		{"linux", "etcdctl get a --profile", exit.BadUsage, "--profile needs a value"},
		{"linux", "status --board 10.0.0.1", exit.BadUsage, "add --profile"},
		{"linux", "status --via site", exit.BadUsage, "--via needs the fleet's profile"},
		{"linux", "status --profile P --via=-v", exit.BadUsage, "is not a host"},
		{"linux", "status --profile P --via=ssh://-v", exit.BadUsage, "is not a host"},
		{"linux", "status --profile P --via=a\x1bb", exit.BadUsage, "is not a host"},
		{"linux", "etcdctl get a --profile P --via site:22", exit.BadUsage, "ssh://site:22"},
		{"linux", "status --profile P --via none", exit.NoAgent, nowhere},
		{"linux", "version --via site", exit.BadUsage, "--via"},
		{"linux", "status --profile=", exit.BadUsage, "is empty"},
		{"linux", "status --profile P --board 10.0.0.256", exit.BadUsage, "not an IP address or a host name"},
		{"linux", "events --profile P.missing", exit.BadUsage, "no such file"},
		{"linux", "--profile P leave --yes", exit.BadUsage, "name the board with --board"},
		{"linux", "eject --profile P --board 10.0.0.1", exit.BadUsage, "ssh -t BOARD sudo agent eject"},
		{"linux", "reboot --poweroff --board=10.0.0.1", exit.BadUsage, "ssh -t BOARD sudo agent reboot --poweroff"},
		{"linux", "reboot --board=10.0.0.1 -- true", exit.BadUsage, "ssh -t BOARD sudo agent reboot -- COMMAND"},
		{"linux", "hostname --from-profile --board=10.0.0.1", exit.BadUsage, "sudo agent hostname --from-profile"},
		{"linux", "reboot --profile P", exit.BadUsage, "add --all"},
		{"linux", "reboot --all --yes --key k --profile P", exit.BadUsage, "no signing key at k"},
		{"linux", "reboot --all --poweroff --profile P", exit.BadUsage, "cannot be used with"},
		{"linux", "reboot --key k", exit.BadUsage, "only with --all"},
		{"darwin", "reboot --all", exit.BadUsage, "add --profile"},
		{"darwin", "upgrade a.deb", exit.BadUsage, "add --all"},
		{"linux", "salvage --profile P", exit.BadUsage, "ssh -t BOARD sudo agent salvage"},
		{"linux", "salvage --dismiss delete-a --profile P", exit.NoAgent, nowhere},
		{"linux", "--profile P version", exit.BadUsage, "version: this command does not connect to a fleet"},
		{"linux", "cert issue web --for root --profile P", exit.BadUsage, "use --out DIR"},
		{"linux", "expel pi-1 --yes --profile P", exit.BadUsage, "add --out FILE"},
		{"linux", "expel pi-1 --yes --profile P --out -", exit.BadUsage, "must be on a disk"},
		{"linux", "rotate --stop --yes --profile P --out x", exit.BadUsage, "--stop does not create a new secret"},
		{"linux", "wait --timeout 1s --profile P", exit.Timeout, nowhere},
		{"linux", "report - --profile P", exit.NoAgent, "agent card --profile"},
		{"darwin", "snapshot save --profile P", exit.NoAgent, nowhere},
		{"darwin", "profile apply P --yes --profile P", exit.NoAgent, nowhere},
		{"darwin", "delete a --yes --profile P", exit.NoAgent, nowhere},
		{"darwin", "snapshot save - --profile P", exit.NoAgent, nowhere},
		{"darwin", "status", exit.BadUsage, "add --profile"},
		{"darwin", "etcdctl get a", exit.BadUsage, "add --profile"},
		{"darwin", "join --profile P", exit.BadUsage, "needs a board"},
		{"darwin", "run", exit.BadUsage, "needs a board"},
		{"darwin", "rollout resume", exit.BadUsage, "add --profile"},
		{"darwin", "profile new", exit.Done, "secret:"},
		{"darwin", "profile check P", exit.Done, "lab"},
		{"darwin", "version", exit.Done, "etcd"},
	} {
		t.Run(c.system+" "+c.args, func(t *testing.T) {
			a := newTestApp(t)
			a.System = c.system
			code, out, errs := a.Do(t, strings.Fields(strings.ReplaceAll(c.args, "P", laptopProfile(t, a)))...)
			if code != c.code || !strings.Contains(out+errs, c.want) {
				t.Errorf("exit %d, want %d and %q:\n%s%s", code, c.code, c.want, out, errs)
			}
		})
	}
}

func TestViaFailuresHaveTheirOwnHints(t *testing.T) {
	for _, c := range []struct{ variable, args, sshd, want, hint string }{
		{"", "status --via offline", "", "ssh cannot connect to offline", "--via none"},
		{"stranger", "status", "", "connecting through stranger", "your key or password"},
		{"offline", "doctor --via site", "AllowTcpForwarding no", "forwarding is not allowed", "AllowTcpForwarding"},
		{"site", "install inner --check", "AllowTcpForwarding no", "forwarding is not allowed", "AllowTcpForwarding"},
		{"site", "install ssh://127.0.0.1:1 --check", "", "site cannot connect to it: connection refused", "switched on"},
		{"", "members --via site", "", "logged in to site, but cannot reach any board", "--board ADDRESS"},
	} {
		t.Run(c.args, func(t *testing.T) {
			site := viatest.Start(t, c.sshd)
			a := newTestApp(t)
			a.Environ = append(a.Environ, "PATH="+os.Getenv("PATH"), "MUSTER_VIA="+c.variable)
			path := laptopProfile(t, a)
			text, _ := os.ReadFile(path)
			// The server's own port is one at which no board can listen.
			text = bytes.Replace(text, []byte("false}"),
				fmt.Appendf(nil, "false, gossip_port: %d}\npage: {listen: \"off\"}", site.Port), 1)
			if err := os.WriteFile(path, text, 0o600); err != nil {
				t.Fatal(err)
			}
			code, out, errs := a.Do(t, append(strings.Fields(c.args), "--profile", path)...)
			if said := out + errs; code == exit.Done || !strings.Contains(said, c.want) || !strings.Contains(said, c.hint) {
				t.Errorf("exit %d, want %q and %q:\n%s", code, c.want, c.hint, said)
			}
			// No board has answered, so a command in a hint needs the flag too.
			if _, flag, _ := strings.Cut(c.args, " --via "); a.Reader().ViaFlag != flag {
				t.Errorf("hints have --via %q, want %q", a.Reader().ViaFlag, flag)
			}
			if code, _, errs := a.Do(t, "version"); code != exit.Done {
				t.Errorf("MUSTER_VIA disturbs a command that needs no fleet: %s", errs)
			}
		})
	}
}

func TestLaptopVerbsExist(t *testing.T) {
	root := newTestApp(t).Root()
	root.InitDefaultHelpCmd()
	for _, command := range slices.AppendSeq(slices.Clone(problem.PortableVerbs), maps.Keys(problem.RemoteVerbs)) {
		if _, rest, err := root.Find(strings.Fields(command)); (err != nil || len(rest) > 0) &&
			command != "__complete" {
			t.Errorf("%q is no verb: %v", command, err)
		}
	}
}

func TestNoBoardSuggestsAProfile(t *testing.T) {
	for _, command := range []string{"status", "members", "doctor", "events", "etcdctl", "snapshot save", "cert list"} {
		for _, board := range []bool{false, true} {
			a := newTestApp(t)
			if board {
				if _, err := a.Daemon.Place(a.RunDir+"/etc", a.RunDir+"/state",
					clitest.WriteProfile(t, "lab")); err != nil {
					t.Fatal(err)
				}
			}
			_, out, errs := a.Piped(t, "", strings.Replace(command, "etcdctl", "etcdctl get a", 1))
			if strings.Contains(out+errs, "if this computer is not a board") == board {
				t.Errorf("%s, on a board %v: %s%s", command, board, out, errs)
			}
		}
	}
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.NoProfile()}})
	if _, out, _ := a.Do(t, "status"); !strings.Contains(out, "agent status --profile FILE") {
		t.Errorf("with an idle agent: %s", out)
	}
}

// etcdctl returns after one member's answer, and its handshakes with the others may still read the key.
func TestEtcdctlKeepsItsKeyUntilTheProcessEnds(t *testing.T) {
	a := newTestApp(t)
	a.Environ = append(a.Environ, "TMPDIR="+t.TempDir())
	var key string
	a.Etcdctl = func(presets, _ []string) {
		for _, preset := range presets {
			if path, ok := strings.CutPrefix(preset, "ETCDCTL_KEY="); ok {
				key = path
			}
		}
	}
	a.Do(t, "etcdctl", "--profile", laptopProfile(t, a), "--endpoints", "https://127.0.0.1:1", "get", "a")
	if _, err := os.Stat(key); err != nil {
		t.Fatalf("when the verb has returned: %v", err)
	}
	a.Laptop.RemoveKey()
}

func TestComputerWithoutAFleet(t *testing.T) {
	const noFleet = "no fleet is set up on this computer"
	newComputer := func() *clitest.Harness {
		a := newTestApp(t)
		a.Environ = []string{"MUSTER_RUN_DIR=" + a.RunDir + "/run", "MUSTER_CONFIG_DIR=" + a.RunDir + "/etc",
			"MUSTER_STATE_DIR=" + a.RunDir + "/state"}
		return a
	}
	for _, command := range []string{"status", "status --watch", "members", "etcdctl get a", "snapshot save",
		"report -"} {
		code, _, errs := newComputer().Do(t, strings.Fields(command)...)
		if code != exit.NoAgent || !strings.Contains(errs, noFleet) || !strings.Contains(errs, "agent init") ||
			!strings.Contains(errs, "--profile FILE") || strings.Contains(errs, "systemctl") {
			t.Errorf("%s: exit %d: %s", command, code, errs)
		}
	}
	if code, out, _ := newComputer().Do(t, "doctor"); code != exit.Failed || !strings.Contains(out, noFleet) {
		t.Errorf("doctor: exit %d: %s", code, out)
	}

	mkdir := func(name string) func(*clitest.Harness) {
		return func(a *clitest.Harness) {
			if err := os.MkdirAll(filepath.Join(a.RunDir, name), 0o700); err != nil {
				t.Fatal(err)
			}
		}
	}
	service := func(installed bool, err error) func(*clitest.Harness) {
		return func(a *clitest.Harness) {
			a.Service.Installed = func(context.Context) (bool, error) { return installed, err }
		}
	}
	for name, prepare := range map[string]func(*clitest.Harness){
		"state":              mkdir("state"),
		"a profile":          mkdir("etc/profile.yaml"),
		"a run directory":    mkdir("run"),
		"the service":        service(true, nil),
		"an unknown service": service(false, os.ErrDeadlineExceeded),
	} {
		a := newComputer()
		prepare(a)
		code, _, errs := a.Do(t, "status")
		if code != exit.NoAgent || !strings.Contains(errs, "systemctl status muster") {
			t.Errorf("with %s: exit %d: %s", name, code, errs)
		}
	}
	a := newComputer()
	a.Environ = nil
	if _, _, errs := a.Do(t, "status", "--run-dir", a.RunDir+"/demo"); strings.Contains(errs, noFleet) {
		t.Errorf("--run-dir alone selects an agent: %s", errs)
	}
}
