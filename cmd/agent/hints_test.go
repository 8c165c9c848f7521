package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/program"
	"muster/internal/problem"
	"muster/internal/wording"
	"muster/profiles"
)

const containerHints = "integration/containers/doctor_test.go"

var (
	// runsHere matches the commands that touch only the board's directories. All others need a container.
	runsHere = regexp.MustCompile(`--help$|^etcdctl (?:[^m]|member)|^agent (access|cert|claim|delete|doctor|env|etcdctl|` +
		`etcdutl|events|expel|explain|forget|leave|logs|members|page|profile|recover|restore|rollout|rotate|salvage|` +
		`snapshot|status|version|wait|yield)\b`)
	// asksNothing matches the commands that change the fleet without a question, as their help says.
	asksNothing = regexp.MustCompile(`^agent (cert (issue|revoke)|access (on|off))|etcdctl .*del\b`)
	// prefix leaves the command as it is, and only chooses its board and its user.
	prefix = regexp.MustCompile(`^(ssh (-t )?BOARD )?(sudo )?`)
)

// runElsewhere names the test that runs a command, and the words by which it does.
var runElsewhere = map[string]struct{ file, words string }{
	"mkdir -m 700 ~/muster-backup && sudo cp -R %s ~/muster-backup && sudo chown -R $(id -u) ~/muster-backup": {
		"integration/scenarios/laptop/laptop_rebuild_test.go", `"permission denied"), "mkdir ")`},

	"agent adopt --profile FILE --yes": {"integration/containers/adopt_started_test.go", "--profile lab.yaml --yes"},
	"agent adopt --undo --yes":         {"integration/containers/adopt_started_test.go", "agent adopt --undo --yes"},
	"agent etcdctl --user root auth disable": {"integration/scenarios/secrets/access_test.go",
		`"--user", "root:secret", "auth", "disable"`},
	"agent etcdctl user revoke-role %s root": {"integration/scenarios/secrets/access_default_test.go",
		"agent etcdctl user revoke-role web root"},
	"agent hostname %s --board BOARD": {"integration/containers/board_action_test.go",
		`"agent hostname shelf-left --yes --board "`},
	"agent postgresql dump FILE":                     {"integration/containers/postgresql_load_test.go", `"agent postgresql dump shop.sql.gz`},
	"agent postgresql dump --stop":                   {"integration/containers/postgresql_load_test.go", `"agent postgresql dump --stop"`},
	"agent postgresql dump -- COMMAND [ARGUMENT]...": {"integration/containers/postgresql_load_test.go", `"agent postgresql dump --warn-after`},
	"agent postgresql load FILE":                     {"integration/containers/postgresql_load_test.go", `"agent postgresql load shop.sql.gz`},
	"agent postgresql load %s":                       {"integration/containers/postgresql_load_test.go", `"agent postgresql load shop.sql.gz`},
	"agent postgresql promote %s":                    {"integration/containers/postgresql_faults_test.go", "s.repeat(promote)"},
	"agent reboot":                                   {"integration/containers/rollout_reboot_test.go", `"agent", "reboot")`},
	"systemctl reboot":                               {"integration/containers/power.go", `"systemctl", "reboot")`},
	"dmesg":                                          {"integration/emulated/memory_test.go", `Must("dmesg`},
	"ip link set lo up":                              {"integration/scenarios/diagnosis/doctor_test.go", `"ip", "link", "set", "lo", "up"`},
	"make deb":                                       {"integration/containers/package_test.go", "packaging/release.sh"},

	"agent upgrade /var/lib/muster-upgrade/muster_%s.deb": {"integration/containers/rollout_probation_test.go", `hint+" --yes"`},
	"agent card":                    {"integration/containers/cards_day_one_test.go", `"agent card --yes"`},
	"agent card DIR":                {"cmd/agent/internal/commands/start/card_test.go", `dir, "--yes"`},
	"agent card --check":            {"integration/containers/cards_day_one_test.go", `"agent card --check"`},
	"agent init":                    {"integration/containers/cards_day_one_test.go", `"agent init --boards 3`},
	"agent install":                 {"integration/containers/ssh_install_test.go", `"agent install pi1 pi2 pi3"`},
	"agent install HOST":            {"integration/containers/ssh_install_test.go", `"agent install pi1 pi2 pi3"`},
	"passwd %s":                     {"integration/containers/ssh_install_test.go", `| passwd root`},
	"agent reboot --all":            {"integration/containers/cards_laptop_test.go", `"agent reboot --all"`},
	"agent upgrade FILE.deb --all":  {"integration/containers/cards_day_one_test.go", `"agent upgrade new.deb --all`},
	"agent rollout start FILE":      {"integration/containers/life_actions_test.go", `"agent rollout start "`},
	"du --inodes -xS -t 5000 MOUNT": {"integration/scenarios/disks/disk_full_test.go", `"du")`},
	"agent recover --gone %s":       {"integration/scenarios/diagnosis/etcdctl_states_test.go", `"agent recover --gone")`},
	"agent eject --out %s":          {"integration/scenarios/seats/forget_test.go", `repeat+" --yes"`},
	"ping -c 3 %s":                  {"integration/scenarios/diagnosis/doctor_faults_test.go", "(ping|ip|"},
	"ping -q -c 50 -i 0.2 %s":       {"integration/scenarios/diagnosis/leader_lossy_test.go", "c.follow(e, 0, nil)"},
	"ping -c 3 -M do -s %s %s":      {"integration/scenarios/diagnosis/doctor_faults_test.go", "(ping|ip|"},
}

// TestHintsRun runs each command of a hint against a real board, and answers every question with no. For a command
// that needs root or changes the host, it demands another test.
func TestHintsRun(t *testing.T) {
	b := startHintBoard(t)
	var seen []string
	found := hintedCommands(t)
	for _, h := range found {
		commands, partial := completed[h]
		if !partial {
			commands = []string{prefix.ReplaceAllString(h.command, "")}
		} else if commands == nil {
			commands = []string{h.command + " --help"}
		}
		for _, command := range commands {
			if slices.Contains(seen, command) {
				continue
			}
			seen = append(seen, command)
			if err := b.follow(t, command); err != nil {
				t.Errorf("%s: `%s` %v", h.file, command, err)
			}
		}
	}
	if t.Logf("%d commands", len(seen)); len(seen) < 100 {
		t.Errorf("only %d commands were found", len(seen))
	}
	for h := range completed {
		if !slices.Contains(found, h) {
			t.Errorf("%s no longer names `%s`; remove it from the table", h.file, h.command)
		}
	}
}

// hintBoard is a fleet of one board on a loopback address, with the real daemon and the real etcd.
type hintBoard struct {
	dir, address, user string
	environ            []string
	client             *control.Client
	etcd               *clientv3.Client
}

func startHintBoard(t *testing.T) *hintBoard {
	t.Helper()
	t.Setenv(clitest.FakeVariable, "real") // for the process that checks a snapshot
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	dir := agenttest.ShortDir(t)
	// Tests that run at the same time have the same ports.
	b := &hintBoard{dir: dir, user: me.Username,
		address: fmt.Sprintf("127.201.%d.%d", rand.IntN(256), 1+rand.IntN(254)),
		client:  control.NewClient(control.SocketPath(dir)),
		environ: []string{clitest.FakeVariable + "=real", "MUSTER_RUN_DIR=" + dir, "MUSTER_CONFIG_DIR=" + dir + "/etc",
			"MUSTER_STATE_DIR=" + dir + "/state", "XDG_CACHE_HOME=" + dir, "TMPDIR=" + dir}}
	text, err := profiles.New(profiles.NewOptions{Cluster: "lab", Boards: 1, Seeds: []string{b.address}})
	if err != nil {
		t.Fatal(err)
	}
	p, err := profiles.Parse("lab", text)
	if err != nil {
		t.Fatal(err)
	}
	p.Discovery.MDNS, p.AcceptDataLoss, p.Etcd.LocalEndpoint, p.Page = false, true, netip.AddrPort{}, netip.AddrPort{}
	if err := os.WriteFile(filepath.Join(dir, "lab.yaml"), p.YAML(true), 0o600); err != nil {
		t.Fatal(err)
	}
	daemon := b.process(t.Context(), "join", "--foreground", "--exit-with-stdin", "--profile", "lab.yaml",
		"--address", b.address, "--identity", "hints", "--name", "one")
	log := new(clitest.Buffer)
	daemon.Stdout, daemon.Stderr = log, log
	cord, err := daemon.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	daemon.Cancel, daemon.WaitDelay = cord.Close, 30*time.Second
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = daemon.Wait() })
	clitest.Eventually(t, "a quorum", func() bool {
		s, err := b.client.Status(t.Context())
		return err == nil && s.Board.Role == "voter" && s.Cluster.Quorum != nil && *s.Cluster.Quorum
	})
	// The snapshot differs from the cluster, so that a restore has something to change.
	for _, line := range []string{"etcdctl put kept old", "etcdctl snapshot save lab.db", "etcdctl put kept new",
		"etcdctl user add admin:word", "etcdctl role add root", "etcdctl user grant-role admin root",
		"cert issue web --out first"} {
		if out, err := b.process(t.Context(), strings.Fields(line)...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s\n%s", line, err, out, log)
		}
	}
	b.connect(t)
	return b
}

func (b *hintBoard) connect(t *testing.T) {
	t.Helper()
	access, err := b.client.Ask(t.Context(), control.GetAccess)
	if err != nil {
		t.Fatal(err)
	}
	config, err := transport.TLSInfo{TrustedCAFile: access.CA, CertFile: access.Cert, KeyFile: access.Key}.ClientConfig()
	if err != nil {
		t.Fatal(err)
	}
	if b.etcd, err = clientv3.New(clientv3.Config{Endpoints: access.Endpoints, TLS: config}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.etcd.Close() })
}

func (b *hintBoard) process(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "/proc/self/exe", args...)
	cmd.Dir, cmd.Env = b.dir, b.environ
	return cmd
}

// fill replaces the placeholders of a command, each by the words before it.
func (b *hintBoard) fill(command string) string {
	const hole = ` (%s|[A-Z]{2,})`
	for _, r := range [][2]string{
		{`^etcdctl`, "agent etcdctl"},
		{`^agent` + hole, "agent status"},
		{`set KEY=VALUE`, "set etcd.history=2h"},
		{`heartbeat=(%s|DURATION) etcd.election=(%s|DURATION)`, "heartbeat=200ms etcd.election=2s"},
		{`=DURATION`, "=30m"},
		{`quota=(%s|SIZE)`, "quota=64MiB"},
		{`never_vote=LIST`, "never_vote=two"},
		{`checks=LIST`, "checks=http://127.0.0.1:1/"},
		{`backup.to=DIR`, "backup.to=/mnt/stick"},
		{`alert.ping=URL`, "alert.ping=http://127.0.0.1:1/ping"},
		{`--board \S+`, "--board " + b.address},
		{`--endpoints` + hole, "--endpoints https://" + b.address + ":2379"},
		{`(--profile|profile \w+)` + hole, "$1 " + b.dir + "/lab.yaml"},
		{`--profile lab.yaml`, "--profile " + b.dir + "/lab.yaml"},
		{`(--out|save)` + hole, "$1 " + b.dir + "/out" + strconv.Itoa(rand.Int())},
		{`--prefix` + hole, "--prefix kept"},
		{`--print-value-only %s`, "--print-value-only kept"},
		{`(--from|restore|verify|kept|--skip-hash-check) (%s|FILE|SNAPSHOT)`, "$1 " + b.dir + "/lab.db"},
		{`--from FOLDER`, "--from " + b.dir},
		{`(delete|delete --\w+) PREFIX`, "$1 kept"},
		{`(issue|revoke)` + hole, "$1 web"},
		{`(--days|compact|remove)` + hole, "$1 1"},
		{`--revision (%[sd]|N)`, "--revision 2"},
		{`--for` + hole, "--for " + b.user},
		{`--user (ADMIN|root)`, "--user admin:word"},
		{`(forget|expel) %s`, "$1 BOARD"},
		{`--resume` + hole, "--resume restore-x"},
		{`--role PREFIX`, "--role kept"},
		{`--dismiss` + hole, "--dismiss ARCHIVE"},
		{`ARCHIVE`, "0001"},
		{`BOARD`, "two"},
		{`KEY`, "other"},
		{`COMMAND( \[ARGUMENT\]\.\.\.)?`, "wc"},
	} {
		command = regexp.MustCompile(r[0]).ReplaceAllString(command, r[1])
	}
	return command
}

func (b *hintBoard) follow(t *testing.T, command string) error {
	if _, listed := runElsewhere[command]; listed || !runsHere.MatchString(command) && !strings.HasPrefix(command, "agent %s") {
		return runByAnother(t, command)
	}
	line := b.fill(command)
	if left := regexp.MustCompile(`%s|\b[A-Z]{2,}\b`).FindString(strings.ReplaceAll(line, b.dir, "")); left != "" {
		return fmt.Errorf("has the placeholder %s, which fill does not know", left)
	}
	args, run := strings.Fields(line)[1:], b.runCommand
	if args[0] == "etcdctl" || args[0] == "etcdutl" {
		run = b.runEtcdTool
	}
	before := b.state(t)
	if err := run(t, args); err != nil {
		return fmt.Errorf("is wrong as %q: %w", line, err)
	}
	if after := b.state(t); after != before && !asksNothing.MatchString(command) {
		return fmt.Errorf("changed the fleet without confirmation, from\n%s\nto\n%s", before, after)
	}
	return nil
}

func runByAnother(t *testing.T, command string) error {
	other, listed := runElsewhere[command]
	if !listed {
		other.file, other.words = containerHints, "{hint: "+strconv.Quote(command)
	}
	if !strings.Contains(document(t, other.file), other.words) {
		return fmt.Errorf("is run by no test: %s lacks %s", other.file, other.words)
	}
	return nil
}

// interrupter stands for a user who presses Ctrl-C at the first output.
type interrupter context.CancelFunc

func (cancel interrupter) Write(p []byte) (int, error) {
	cancel()
	return len(p), nil
}

// runCommand runs a command at a terminal, in an app that cannot reach the host's systemd.
func (b *hintBoard) runCommand(t *testing.T, args []string) error {
	viewer, terminal := clitest.OpenTerminal(t)
	seen := clitest.WatchTerminal(t, viewer, terminal)
	fmt.Fprintln(viewer, "n")
	a := newTestApp(t)
	a.Environ, a.Now, a.Executable, a.Stdin, a.Stderr = b.environ, time.Now, os.Executable, terminal, terminal
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if slices.Contains(args, "--watch") {
		a.Stdout = interrupter(cancel)
	}
	code := a.Run(ctx, args)
	const end = "<end>"
	fmt.Fprintln(terminal, end)
	clitest.Eventually(t, "the verb's last line", func() bool { return strings.Contains(seen.String(), end) })
	t.Logf("%s: exit %d", args, code)
	if code == exit.BadUsage || code == exit.NoAgent || code == exit.Timeout {
		return fmt.Errorf("exit %d: %s", code, seen)
	}
	return nil
}

// runEtcdTool needs a process, because etcdctl and etcdutl end theirs. They answer an unknown subcommand with their
// usage and exit code 0.
func (b *hintBoard) runEtcdTool(t *testing.T, args []string) error {
	out, err := b.process(t.Context(), args...).CombinedOutput()
	// These come from the server, which has understood the command.
	if regexp.MustCompile(`etcdserver: (member not found|mvcc: required revision has been)`).Match(out) {
		return nil
	}
	if err != nil || regexp.MustCompile(`(?im)^usage:`).Match(out) && !slices.Contains(args, "--help") {
		return fmt.Errorf("%v: %s", err, out)
	}
	return nil
}

// state is what an unconfirmed command must leave alone.
func (b *hintBoard) state(t *testing.T) string {
	t.Helper()
	s, err := b.client.Status(t.Context())
	if err != nil || s.Cluster.ID == nil {
		t.Fatalf("the board has no cluster: %+v, %v", s.Board, err)
	}
	profile, err := os.ReadFile(filepath.Join(b.dir, "etc", "profile.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	a := newTestApp(t)
	a.Environ = b.environ
	for _, line := range []string{"profile show", "cert list", "access list"} {
		if code, _, errs := a.Do(t, strings.Fields(line)...); code != exit.Done {
			t.Fatalf("%s: exit %d: %s", line, code, errs)
		}
	}
	kept, err := b.etcd.Get(t.Context(), "kept")
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%s of %s\n%s%s%v", s.Board.Role, *s.Cluster.ID, profile, a.Out, kept.Kvs)
}

// TestHintsSuitALaptop wants every hinted command either sent to a board, or accepted where it is printed.
func TestHintsSuitALaptop(t *testing.T) {
	remote := 0
	for _, h := range hintedCommands(t) {
		command := strings.Trim(wording.Reader{Profile: "lab.yaml", Speaker: "pi-1"}.Quoted(h.command), `"`)
		if !strings.HasPrefix(h.command, "agent ") || strings.HasPrefix(command, "ssh ") ||
			!strings.Contains(command, "--profile lab.yaml") || problem.ParseCommand(command).Verb == "etcdctl" {
			if subcommand := problem.ParseCommand(command).Verb; cli.IsRemote(subcommand) && !strings.Contains(command, " --profile") &&
				!strings.Contains(command, " --help") {
				t.Errorf("%q asks no fleet", command)
			}
			continue
		}
		remote++
		cmd, rest, err := newTestApp(t).Root().Find(strings.Fields(command)[1:])
		if err == nil {
			_ = cmd.ParseFlags(rest) // a placeholder is no number
			_, err = program.NeedsOf(cmd, cmd.Flags().Args())
		}
		if err != nil || cmd.Flags().Lookup("profile") == nil {
			t.Errorf("%q: %v", command, err)
		}
	}
	if remote < 50 {
		t.Errorf("only %d hints were tried", remote)
	}
}

func TestRebootHintReachesTheFleet(t *testing.T) {
	a := newTestApp(t)
	a.Do(t, "status", "--profile", laptopProfile(t, a))
	if got := a.Reader().Remedy(problem.RebootRequired.Found("it waits").Remedy); !strings.Contains(got, "agent reboot --profile "+a.Laptop.ProfileFlag.Text+" --board ") {
		t.Error(got)
	}
}
