package diagnosis

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

type entry = outside.Finding

// clinic is a fleet of six in which one fault after the other is planted.
type clinic struct {
	*fleet.Fleet
	fleet.Roles
	profile fleet.Profile
	carded  *boards.Board // has a small disk of its own
	// dropouts says that the faults have begun which take a board off the network, again and again.
	dropouts bool
}

// clockFile holds the offset of the clock that a board reports. All boards share the host's clock.
const clockFile = "/tmp/clock-offset"

// agentWithClock builds the agent with one change: the clock in its report is off by the duration in clockFile.
func agentWithClock(t *testing.T) string {
	t.Helper()
	source, err := filepath.Abs("../../../agent/internal/api/reports.go")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(source)
	if err != nil || strings.Count(string(text), "time.Now()") != 1 {
		t.Fatalf("%s does not read the clock as expected: %v", source, err)
	}
	changed := strings.NewReplacer("time.Now()", "time.Now().Add(clockOffset())",
		"import (", "import (\nclockfile \"os\"").Replace(string(text)) + fmt.Sprintf(`
func clockOffset() time.Duration {
	text, _ := clockfile.ReadFile(%q)
	offset, _ := time.ParseDuration(string(text))
	return offset
}`, clockFile)
	dir := t.TempDir()
	overlay := fmt.Sprintf(`{"Replace": {%q: %q}}`, source, dir+"/reports.go")
	for name, content := range map[string]string{"reports.go": changed, "overlay.json": overlay} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := fleet.BuildTo(dir+"/agent", "muster/cmd/agent", nil, "-overlay", dir+"/overlay.json"); err != nil {
		t.Fatal(err)
	}
	return dir + "/agent"
}

// examine runs the doctor once, and returns the entries that are not ok. A small or slow disk is no news, nor is an
// agent that runs after another was installed.
func (c *clinic) examine(ctx context.Context, on *boards.Board) (found []entry, err error) {
	d, err := fleet.Doctor(ctx, on)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(d.Findings, func(e entry) bool {
		return e.Grade == "ok" || e.Check == "disk/slow" || e.Check == "disk" || e.Check == "version" ||
			e.Check == "flapping" && c.dropouts ||
			strings.HasPrefix(e.Text, "no verified snapshot yet") || // the first one is due after ten minutes
			e.Check == "room" && !strings.Contains(e.Text, " 0 MiB")
	}), nil
}

// well waits until the fleet is whole and the doctor has nothing to say.
func (c *clinic) well() {
	c.T.Helper()
	patient := c.Within(fleet.UntilTold)
	patient.Eventually("the doctor finds nothing", func(ctx context.Context) error {
		found, err := c.examine(ctx, c.Board(1))
		if err == nil && len(found) > 0 {
			err = fmt.Errorf("%+v", found)
		}
		return err
	})
	c.Roles = patient.AwaitRoles("the fleet is whole", c.Boards(), outside.Settled(3, 3), outside.SeesAlive(6))
}

// names wants the doctor's first answer to have one entry, with this ID or cause, these words and these boards.
func (c *clinic) names(asker *boards.Board, check, words string, victims ...*boards.Board) entry {
	c.T.Helper()
	began := time.Now()
	found, err := c.examine(c.T.Context(), asker)
	took := time.Since(began)
	// `make speed` checks this in TestDoctor_MixedVersions. TestDoctor_NamesEachFault is too long for it.
	if testtier.Measuring() && took > 10*time.Second {
		c.T.Errorf("the doctor on %s took %v, want at most 10s", asker.Hostname, took)
	}
	var want []string
	for _, b := range victims {
		want = append(want, b.Hostname)
	}
	slices.Sort(want)
	if err != nil || len(found) != 1 || found[0].Check != check && found[0].Cause != check ||
		!strings.Contains(found[0].Text, words) ||
		!slices.Equal(slices.Sorted(slices.Values(found[0].Boards)), want) {
		c.T.Errorf("%s after %v: %+v, %v\nwant only %s at %v: %q", asker.Hostname, took, found, err, check, want, words)
		return entry{}
	}
	c.T.Logf("%s after %v: %s", asker.Hostname, took.Round(100*time.Millisecond), found[0].Text)
	return found[0]
}

// allowed matches the rule in a step for a firewall, for which Muster names no command.
var allowed = regexp.MustCompile(`allow (incoming|outgoing) (.*) (?:from|to) (\S+)$`)

// follow runs every command of an entry's steps, on the board that it names, and wants this exit code. Namespace boards
// have no systemd, so run has the commands that need it, and those that need more than to be typed.
func (c *clinic) follow(e entry, want int, run map[string]func(*boards.Board)) {
	c.T.Helper()
	for _, step := range e.Steps {
		b, command := c.Leader, step.Command
		if step.Board != "" {
			b = c.withID(step.Board)
		}
		if rule := allowed.FindStringSubmatch(step.Text); rule != nil {
			chain := map[string]string{"incoming": "input ip saddr", "outgoing": "output ip daddr"}[rule[1]]
			for _, port := range regexp.MustCompile(`(\d+)/(\w+)`).FindAllStringSubmatch(rule[2], -1) {
				c.Must(b, "nft", "insert rule inet filter", chain, rule[3], port[2], "dport", port[1], "accept")
			}
		}
		if command == "" {
			continue
		}
		if do := run[command]; do != nil {
			do(b)
		} else if !regexp.MustCompile(`^(ping|ip|agent (explain|status|doctor|recover --check))\b`).MatchString(command) {
			c.T.Errorf("no test follows the hint %q", command)
		} else if out, stderr, code := b.Exec(c.T.Context(), "sh", "-c", command); code != want {
			c.T.Errorf("%s on %s: exit %d, want %d: %s%s", command, b.Hostname, code, want, out, stderr)
		}
	}
}

// withID finds a board by the ID on its disk, because its agent may not run.
func (c *clinic) withID(id string) *boards.Board {
	c.T.Helper()
	for _, b := range c.Boards() {
		if record, _ := b.ReadFile("/var/lib/muster/board.json"); regexp.MustCompile(`"id": ?"` + id + `"`).Match(record) {
			return b
		}
	}
	c.T.Fatalf("a step is for the unknown board %s", id)
	return nil
}

// port plants a rule in the tables of Debian's nftables.conf. The hint alone has to cure it.
func (c *clinic) port(victim, asker *boards.Board, chain, protocol string, port int) {
	c.T.Helper()
	device, words := "iifname", fmt.Sprintf("incoming traffic to %s port %d on %s", strings.ToUpper(protocol), port,
		victim.Hostname)
	if chain == "output" {
		device, words = "oifname", fmt.Sprintf("outgoing traffic from %s to %s port %d", victim.Hostname,
			strings.ToUpper(protocol), port)
	}
	defer victim.UnblockPorts()
	c.Must(victim, "nft", fmt.Sprintf("add table inet filter; add chain inet filter %[1]s { type filter hook %[1]s "+
		"priority 0; }; add rule inet filter %[1]s %s eth0 %s dport %d drop", chain, device, protocol, port))
	if e := c.names(asker, "port", words, victim); e.Check != "" {
		c.follow(e, 0, nil)
		c.well()
	}
}

func (c *clinic) mtu(victim, asker *boards.Board) {
	c.T.Helper()
	victim.SetSwitchMTU(1200)
	e := c.names(asker, "port/large", "", victim)
	c.follow(e, 1, nil)
	victim.SetSwitchMTU(1500)
	c.follow(e, 0, nil)
}

func (c *clinic) hungEtcd(victim, asker *boards.Board) {
	c.T.Helper()
	for _, pid := range fleet.Etcds(victim) {
		fleet.StopProcess(c.T, pid)
		defer fleet.Signal(c.T, pid, syscall.SIGCONT)
	}
	c.follow(c.names(asker, "etcd/hangs", "", victim), 0, nil)
}

func (c *clinic) stoppedAgent(victim, asker *boards.Board) {
	c.T.Helper()
	c.StopAgent(victim)
	c.follow(c.names(asker, "agent/stopped", "", victim), 0, map[string]func(*boards.Board){
		"agent status":        func(*boards.Board) {}, // only for an agent that runs
		"agent service start": func(b *boards.Board) { c.Must(b, "agent", "service", "start", "--help") }})
	c.names(victim, "agent", "the agent on this board does not respond")
	c.Start(victim)
}

// restartWith starts a board's agent with a profile, and waits until it gossips.
func (c *clinic) restartWith(b *boards.Board, p fleet.Profile, flags ...string) {
	c.T.Helper()
	c.StopAgent(b)
	b.WriteFile(fleet.ProfilePath, p.YAML(), 0o600)
	b.Start(append([]string{"join", "--foreground", "--profile", fleet.ProfilePath}, flags...)...)
	c.Await("its agent runs", c.Pick(b.Index))
}

// TestDoctor_NamesEachFault asks straight after a fault was planted. The answer has one entry, which names the board
// and the cause, and whose commands work.
func TestDoctor_NamesEachFault(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	boards.Require(t, map[string]string{"ping": "iputils-ping"})
	f, _ := fleet.NewFrom(t, agentWithClock(t), 6)
	c := &clinic{Fleet: f, carded: f.Board(6)}
	c.carded.PowerCut()
	c.carded.GiveDisk(fleet.DiskSize)
	c.carded.PowerOn()
	c.profile, c.Roles = f.Found(fleet.Profile{Cluster: "lab", Boards: 6, Voters: 3, HealthyFor: 5 * time.Second})
	for _, fault := range []struct {
		name  string
		plant func()
	}{
		{"peer port in", func() { c.port(c.Followers[0], c.Standbys[0], "input", "tcp", 2380) }},
		{"peer port out", func() { c.port(c.Leader, c.Leader, "output", "tcp", 2380) }},
		{"client port in", func() { c.port(c.Leader, c.Followers[0], "input", "tcp", 2379) }},
		{"client port out", func() { c.port(c.Standbys[0], c.Standbys[0], "output", "tcp", 2379) }},
		{"gossip UDP in", func() { c.port(c.Standbys[1], c.Leader, "input", "udp", 7946) }},
		{"gossip UDP out", func() { c.port(c.Followers[1], c.Followers[1], "output", "udp", 7946) }},
		{"gossip TCP in", func() { c.port(c.Followers[0], c.Followers[0], "input", "tcp", 7946) }},
		{"gossip TCP out", func() { c.port(c.Standbys[2], c.Followers[1], "output", "tcp", 7946) }},
		{"MTU", func() { c.mtu(c.Followers[0], c.Standbys[0]) }},
		{"MTU of the asker", func() { c.mtu(c.Standbys[1], c.Standbys[1]) }},
		{"clock", func() {
			b := c.Followers[0]
			b.WriteFile(clockFile, []byte("-10m"), 0o644)
			c.names(c.Leader, "clock", "behind the other boards", b)
			b.WriteFile(clockFile, nil, 0o644)
			// To the board that is behind, all others are ahead.
			for _, other := range fleet.Without(c.Boards(), b) {
				other.WriteFile(clockFile, []byte("10m"), 0o644)
				defer other.WriteFile(clockFile, nil, 0o644)
			}
			c.names(b, "clock", "behind the other boards", b)
		}},
		{"hung follower", func() { c.hungEtcd(c.Followers[0], c.Followers[0]) }},
		{"hung leader", func() { c.hungEtcd(c.Leader, c.Standbys[0]) }},
		{"stopped leader", func() { c.stoppedAgent(c.Leader, c.Followers[0]) }},
		{"stopped standby", func() { c.stoppedAgent(c.Standbys[0], c.Leader) }},
		{"disk", func() {
			c.carded.FillDisk()
			defer c.carded.FreeDisk()
			c.names(c.Board(1), "disk/no-blocks", "", c.carded)
			c.names(c.carded, "disk/no-blocks", "", c.carded)
		}},
		{"dead switch", func() {
			c.dropouts = true
			behind := []*boards.Board{c.Leader, c.Followers[0], c.Standbys[0]}
			for _, b := range behind {
				b.Unplug()
				defer b.Plug()
			}
			e := c.names(c.Standbys[1], "gone", "Writes have stopped", behind...)
			c.follow(e, 1, map[string]func(*boards.Board){"agent recover --check": func(*boards.Board) {
				if out, stderr, code := c.Followers[1].Run(c.T.Context(), "recover", "--check"); code != 0 && code != 5 {
					c.T.Errorf("recover --check: exit %d: %s%s", code, out, stderr)
				}
			}})
			c.names(c.Followers[1], "gone", "Writes have stopped", behind...)
			c.names(c.Leader, "cut-off", "", c.Leader)
		}},
		{"lost address", func() {
			b := c.Standbys[0]
			defer b.SetAddress(fleet.Prefix(b.Address() + "/16"))
			b.RemoveAddresses()
			c.names(c.Leader, "address/gone", "lost its IP address", b)
			c.follow(c.names(b, "address/gone", "lost its IP address", b), 0, nil)
			b.PowerCut()
			b.PowerOn()
			b.RemoveAddresses()
			c.Start(b)
			c.Await("its agent runs", c.Pick(b.Index))
			c.names(c.Standbys[1], "address/gone", "lost its IP address", b)
		}},
		{"shared address", func() {
			b, taken := c.Standbys[0], c.Standbys[1]
			defer b.SetAddress(fleet.Prefix(b.Address() + "/16"))
			b.SetAddress(fleet.Prefix(taken.Address() + "/16"))
			c.names(c.Leader, "address/shared", taken.Address(), b, taken)
			e := c.names(b, "address/gone", "lost its IP address", b)
			if !strings.Contains(strings.Join(e.Help, " "), "another online board") {
				c.T.Errorf("the help does not say that the address is taken: %q", e.Help)
			}
			c.Await("it gives up waiting, and uses the address", c.Pick(b.Index), outside.Each(func(s outside.Status) error {
				if s.Address() != taken.Address() {
					return fmt.Errorf("its address is %s", s.Address())
				}
				return nil
			}))
			// Until packets of both have arrived, the displaced board looks like one that has died.
			passedOn := diagnosis.Blames(taken, "gone/address-passed-on", b.Hostname, taken.Address())
			for _, asker := range []*boards.Board{c.Leader, c.Followers[0]} {
				found, err := c.examine(c.T.Context(), asker)
				if err != nil || len(found) != 1 || !(found[0].Check == "address/shared" &&
					strings.Contains(found[0].Text, taken.Address()) && len(found[0].Boards) == 2 ||
					passedOn(fleet.Diagnosis{Findings: found}) == nil) {
					c.T.Errorf("%s: %+v, %v", asker.Hostname, found, err)
				}
			}
		}},
		{"profile", func() {
			b, odd := c.Standbys[0], c.profile
			odd.Quota, odd.BackupEvery = "64MiB", 2*time.Hour
			c.restartWith(b, odd)
			c.Await("it is back", c.Boards(), outside.SeesAlive(6), outside.Settled(3, 3))
			c.names(b, "settings", "etcd.quota", b)
			c.follow(c.names(c.Leader, "settings", "backup.every", b), 0, map[string]func(*boards.Board){
				"agent profile set KEY=VALUE": func(on *boards.Board) {
					c.Within(fleet.UntilRolledOut).Must(on, "agent", "profile", "set", "etcd.quota=", "backup.every=",
						"--yes")
				}})
		}},
		{"another key", func() {
			b, odd := c.Standbys[1], c.profile
			odd.Secret = c.NewSecret()
			b.PowerCut()
			b.Wipe()
			c.Join(odd.YAML(), b)
			c.Await("its agent runs", c.Pick(b.Index))
			e := c.names(c.Followers[0], "secret", "", b)
			c.names(b, "secret", "", b)
			c.follow(e, 0, map[string]func(*boards.Board){
				"agent join --profile FILE --instead": func(on *boards.Board) {
					c.restartWith(on, c.profile, "--instead")
				}})
		}},
	} {
		t.Run(fault.name, func(t *testing.T) {
			c.Fleet = f.In(t)
			c.well()
			fault.plant()
		})
	}
	c.Fleet = f
	c.well()
	expelled := c.Standbys[0]
	f.ChangeSecret(c.Leader, "expel", expelled.Hostname, "--yes")
	f.Within(fleet.UntilTold).Eventually("an expelled board's own doctor says so", func(ctx context.Context) error {
		found, err := c.examine(ctx, expelled)
		if err == nil && (len(found) != 1 || found[0].Grade != "broken" || !strings.Contains(found[0].Text, "secret")) {
			err = fmt.Errorf("%+v", found)
		}
		return err
	})
}

// TestDoctor_MixedVersions has one board with the oldest release. It is no fault, and its ports are still probed.
func TestDoctor_MixedVersions(t *testing.T) {
	testtier.Long(t)
	testtier.Timed(t) // for the limit in clinic.names
	before := testbuild.Oldest(t)
	f, upgrade := fleet.NewFrom(t, before, 4)
	c := &clinic{Fleet: f}
	c.profile, c.Roles = f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	old, upgraded := c.Followers[0], c.Standbys[0]
	upgrade()
	for _, b := range fleet.Without(f.Boards(), old) {
		f.StopAgent(b)
		f.Start(b)
		f.AwaitRoles("it is back", f.Boards(), outside.Settled(3, 1), outside.SeesAlive(4), outside.SeesVoters(3))
	}
	for _, b := range []*boards.Board{upgraded, old} {
		if found, err := c.examine(t.Context(), b); err != nil || len(found) > 0 {
			t.Errorf("%s: %+v, %v", b.Hostname, found, err)
		}
	}
	old.BlockPorts("tcp", 2380)
	c.names(upgraded, "port", "TCP port 2380 on "+old.Hostname, old)
}
