package containers

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// rebootLimit is for a board that waits for all others to reboot.
const rebootLimit = 10 * time.Minute

// rebootFleet founds a fleet whose boards pass the health gate quickly. more is added to the profile.
func rebootFleet(t *testing.T, boards, voters int, more string) *Fleet {
	t.Helper()
	f := New(t, boards, installed(t, suite(t)))
	f.PowerOn()
	profile := fmt.Sprintf("cluster: lab\nsecret: mst1-%s\nboards: %d\nvoters: %d\ndiscovery: {seeds: [%s]}\n"+
		"rollout: {healthy_for: 1s, timeout: 60s}\n%s\n", secretOf(newProfile(t, f.Board(1))), boards, voters,
		f.Board(1).Address(), more)
	for _, b := range f.Boards() {
		b.WriteFile("/root/lab.yaml", []byte(profile), 0o600)
	}
	each(t, f.Boards(), func(b *Board) error {
		_, err := try(t.Context(), b, "agent", "join", "--profile", "/root/lab.yaml")
		return err
	})
	awaitPlaces(t, "founded", voters, f.Boards()...)
	return f
}

// boardsInRole returns the boards that have a role.
func boardsInRole(t *testing.T, all []*Board, role string) (found []*Board) {
	t.Helper()
	for i, s := range await(t, "the roles", all) {
		if s.Board.Role == role {
			found = append(found, all[i])
		}
	}
	return found
}

// rebootCommand is an "agent reboot" that runs on a board.
type rebootCommand struct {
	t     *testing.T
	board *Board
	boot  Boot
	log   string // of stdout and stderr, on the host
	done  chan struct{}
	code  int // to be read when done is closed
}

func startReboot(t *testing.T, b *Board, args ...string) *rebootCommand {
	t.Helper()
	c := &rebootCommand{t: t, board: b, boot: b.Boot(), log: filepath.Join(t.TempDir(), "log"), done: make(chan struct{})}
	cmd, err := b.Command(t.Context(), "sh", append([]string{"-c", `echo $$ >/run/reboot.pid; exec agent reboot "$@"`,
		"sh"}, args...)...)
	b.must(err)
	log, err := os.Create(c.log)
	b.must(err)
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	b.must(cmd.Start())
	go func() {
		defer close(c.done)
		_ = cmd.Wait()
		c.code = cmd.ProcessState.ExitCode()
	}()
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("board %d: agent reboot %s:\n%s", b.Index, strings.Join(args, " "), c.output())
		}
	})
	return c
}

func (c *rebootCommand) output() string {
	text, _ := os.ReadFile(c.log)
	return string(text)
}

func (c *rebootCommand) awaitLine(words string) {
	c.t.Helper()
	eventually(c.t, fmt.Sprintf("board %d says %q", c.board.Index, words), func(context.Context) error {
		if !strings.Contains(c.output(), words) {
			return fmt.Errorf("it says:\n%s", c.output())
		}
		return nil
	})
}

func (c *rebootCommand) signal(name string) {
	c.t.Helper()
	must(c.t, c.board, "sh", "-c", "kill -"+name+" $(cat /run/reboot.pid)")
}

// mustEnd wants the command to end with a code, and to have said the words.
func (c *rebootCommand) mustEnd(code int, words ...string) {
	c.t.Helper()
	select {
	case <-c.done:
	case <-time.After(rebootLimit):
		c.t.Fatalf("board %d: agent reboot has not ended", c.board.Index)
	}
	if c.code != code || slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(c.output(), w) }) {
		c.t.Fatalf("board %d: exit %d, want %d and %q", c.board.Index, c.code, code, words)
	}
}

func (c *rebootCommand) mustReboot() {
	c.t.Helper()
	c.mustEnd(0, "Rebooting")
	c.board.must(c.board.AwaitReboot(c.boot, rebootLimit))
}

func (c *rebootCommand) mustStillWait() {
	c.t.Helper()
	if out := c.output(); strings.Contains(out, "Powering off") || strings.Contains(out, "agent: ") {
		c.t.Fatalf("board %d does not wait", c.board.Index)
	}
}

// awaitRolloutText waits until "agent rollout" has the words on every board.
func awaitRolloutText(t *testing.T, on []*Board, words string) {
	t.Helper()
	eventually(t, "agent rollout says "+words, func(ctx context.Context) error {
		for _, b := range on {
			if out, errs, _ := b.Exec(ctx, "agent", "rollout"); !strings.Contains(out, words) {
				return fmt.Errorf("board %d: %s%s", b.Index, out, errs)
			}
		}
		return nil
	})
}

// lockPeriodOf returns when a board began its reboot and when its agent was back. All boards share one clock.
func lockPeriodOf(t *testing.T, b *Board) (began, back string) {
	t.Helper()
	journal := must(t, b, "journalctl", "--no-pager", "--output=short-unix", "--unit=muster")
	first := func(words string) string {
		found := regexp.MustCompile(`(?m)^(\d+\.\d+) .*` + words).FindStringSubmatch(journal)
		if found == nil {
			t.Fatalf("board %d: no %q in the journal:\n%s", b.Index, words, journal)
		}
		return found[1]
	}
	return first("rollout=changing"), first("rollout=checking")
}

// TestRolloutRebootAll is "agent reboot" on all boards at once, as Ansible runs it.
func TestRolloutRebootAll(t *testing.T) {
	testtier.Extended(t)
	testtier.Timed(t)
	f := rebootFleet(t, 6, 3, "")
	all := f.Boards()
	founded, standbys, leader := awaitPlaces(t, "before", 3, all...), boardsInRole(t, all, "standby"), leaderOf(t, all)
	w := f.write(boardsInRole(t, all, "voter")...)
	begin := time.Now()
	var commands []*rebootCommand
	for _, b := range all {
		commands = append(commands, startReboot(t, b))
	}
	for _, c := range commands {
		c.mustReboot()
	}
	awaitNoRollout(t, all)
	t.Logf("six boards rebooted in %v", time.Since(begin).Round(time.Second))
	w.stopWithoutGap()
	mustBeSame(t, founded, awaitPlaces(t, "after", 3, all...))

	began, back := map[*Board]string{}, map[*Board]string{}
	for _, b := range all {
		began[b], back[b] = lockPeriodOf(t, b)
	}
	slices.SortFunc(all, func(a, b *Board) int { return strings.Compare(began[a], began[b]) })
	for i, b := range all {
		t.Logf("board %d: from %s to %s", b.Index, began[b], back[b])
		if i > 0 && began[b] < back[all[i-1]] {
			t.Errorf("board %d began before board %d was back", b.Index, all[i-1].Index)
		}
	}
	if !slices.Contains(standbys, all[0]) || all[3] != leader {
		t.Errorf("want a standby first, and the leader, board %d, after the two followers", leader.Index)
	}
}

// TestRolloutRebootSparesTheQuorum has five voters, of which one is dead, and two more are to be powered off.
func TestRolloutRebootSparesTheQuorum(t *testing.T) {
	testtier.Extended(t)
	f := rebootFleet(t, 5, 5, "")
	all, leader := f.Boards(), leaderOf(t, f.Boards())
	followers := slices.DeleteFunc(f.Boards(), func(b *Board) bool { return b == leader })
	dead, other := followers[0], followers[1]
	w := f.write(append([]*Board{leader}, followers[1:]...)...)
	first := startReboot(t, other, "--poweroff", "--", "sh", "-c", "until [ -e /run/go ]; do sleep 0.1; done")
	first.awaitLine("Running sh")
	second := startReboot(t, leader, "--poweroff", "--yes")

	// The first board goes on before gossip has missed the dead one.
	dead.PowerCut()
	must(t, other, "touch", "/run/go")
	first.awaitLine(dead.Hostname() + " is not healthy")
	down := "this board cannot restart safely: the voter " + dead.Hostname() + " is offline"
	second.awaitLine(down)
	fails(t, followers[2], 4, []string{"cannot restart safely", "nothing was changed"}, "agent", "reboot", "--timeout", "5s")
	first.mustStillWait()
	second.mustStillWait()

	dead.PowerOn()
	first.mustEnd(0, "Powering off")
	other.AwaitPowerOff()
	second.awaitLine("the voter " + other.Hostname() + " is offline")
	second.mustStillWait()
	other.PowerOn()
	second.mustEnd(0, "Powering off")
	leader.AwaitPowerOff()
	leader.PowerOn()
	awaitNoRollout(t, all)
	w.stopWithoutGap()
}

// TestRolloutRebootFails follows each hint after a command that fails, and ends "agent reboot" in two ways.
func TestRolloutRebootFails(t *testing.T) {
	testtier.Extended(t)
	f := rebootFleet(t, 3, 3, "reboot: {when: required}")
	all := f.Boards()
	one, two := all[0], all[1]
	w := f.write(all...)
	halt := func() (waiting *rebootCommand) {
		startReboot(t, one, "--", "sh", "-c", "echo no kernel; exit 7").mustEnd(1, "no kernel", "exit status 7",
			"still holds the rollout lock", "agent rollout resume", "agent rollout cancel")
		awaitRollout(t, "halted with the lock", haltedAt(one, "halted", "rollout/lock"), all...)
		waiting = startReboot(t, two)
		waiting.awaitLine(one.Hostname() + " is ahead in the queue")
		return waiting
	}

	waiting := halt()
	must(t, one, "touch", "/run/reboot-required")
	fails(t, one, 5, []string{"halted"}, "agent", "reboot", "--if-required") // the timer must not free the lock
	must(t, one, "rm", "/run/reboot-required")
	must(t, all[2], "agent", "rollout", "cancel")
	waiting.mustEnd(5, "the reboot was cancelled", "agent rollout resume")
	awaitNoRollout(t, all)
	fails(t, one, 5, []string{"the reboot was cancelled"}, "agent", "reboot")
	must(t, one, "agent", "rollout", "resume")

	waiting = halt()
	must(t, all[2], "agent", "rollout", "resume")
	waiting.mustReboot()
	awaitNoRollout(t, all)

	waiting = halt()
	again := startReboot(t, one, "--", "touch", "/root/mended")
	again.awaitLine("Acquired the rollout lock")
	waiting.signal("INT")
	waiting.mustEnd(1, "interrupted", "nothing was changed")
	again.mustReboot()
	must(t, one, "test", "-e", "/root/mended")
	awaitNoRollout(t, all)

	// The leader holds the lock for seconds before it is spared.
	leader := leaderOf(t, all)
	interrupted := startReboot(t, leader)
	interrupted.awaitLine("Acquired the rollout lock")
	interrupted.signal("INT")
	interrupted.mustEnd(1, "interrupted", "nothing was changed")
	awaitNoRollout(t, all)

	// The agent takes the lock for a command that it has heard lately.
	killed := startReboot(t, two)
	killed.awaitLine("Waiting")
	killed.signal("KILL")
	awaitRollout(t, "it gets the rollout lock", func(r outside.Rollout) bool {
		return anyInStep("changing", two)(r) || r.State == "running" && r.Holder == two.Hostname()
	}, all[0])
	awaitNoRollout(t, all)
	must(t, two, "test", "-e", "/run/reboot.pid") // the same boot
	w.stopWithoutGap()
}

// TestRolloutRebootTimer lets the timer fire every two seconds, without and with the profile's leave.
func TestRolloutRebootTimer(t *testing.T) {
	testtier.Extended(t)
	b := rebootFleet(t, 1, 1, "").Board(1)
	must(t, b, "systemctl", "is-active", "muster-reboot.timer")
	b.WriteFile("/run/systemd/system/muster-reboot.timer.d/test.conf", []byte("[Timer]\nOnCalendar=*:*:0/2\n"), 0o644)
	// systemd allows five starts in ten seconds.
	b.WriteFile("/run/systemd/system/muster-reboot.service.d/test.conf", []byte("[Unit]\nStartLimitIntervalSec=0\n"), 0o644)
	// It is stopped before the agent, and takes longer than a request counts.
	b.WriteFile("/run/systemd/system/slow.service", []byte("[Unit]\nAfter=muster.service\n[Service]\nType=oneshot\n"+
		"RemainAfterExit=yes\nExecStart=/bin/true\nExecStop=/bin/sleep 18\n"), 0o644)
	b.WriteFile("/usr/bin/unattended-upgrade", nil, 0o755)
	b.WriteFile("/etc/apt/apt.conf.d/53reboot", []byte(`Unattended-Upgrade::Automatic-Reboot "true";`), 0o644)
	must(t, b, "systemctl", "daemon-reload")
	must(t, b, "systemctl", "start", "slow")
	must(t, b, "systemctl", "restart", "muster-reboot.timer")
	boot := b.Boot()
	time.Sleep(3 * time.Second)
	must(t, b, "touch", "--date=8 days ago", "/run/reboot-required")
	eventually(t, "the timer's command has run", func(ctx context.Context) error {
		_, err := try(ctx, b, "sh", "-c", "systemctl show -p ExecMainCode -p ExecMainStatus muster-reboot | "+
			"xargs | grep -x 'ExecMainCode=1 ExecMainStatus=0'")
		return err
	})
	eventually(t, "both warnings", func(ctx context.Context) error {
		out, _, _ := b.Exec(ctx, "agent", "doctor")
		if !strings.Contains(out, "53reboot") || !strings.Contains(out, "/run/reboot-required") {
			return fmt.Errorf("doctor says:\n%s", out)
		}
		return nil
	})
	if out := must(t, b, "agent", "reboot", "--if-required"); !strings.Contains(out, "reboot.when: never") {
		t.Errorf("without leave: %s", out)
	}
	for line := range strings.Lines(must(t, b, "journalctl", "--quiet", "--unit=muster-reboot.service")) {
		// systemd says that of every unit with PrivateNetwork= in a container that may not configure networks.
		if !strings.Contains(line, "loopback network") && !strings.Contains(line, "PrivateNetwork=yes") {
			t.Errorf("an idle run has logged: %s", line)
		}
	}

	must(t, b, "sh", "-c", `echo 'reboot: {when: required}' >>/root/lab.yaml`)
	must(t, b, "agent", "join", "--profile", "/root/lab.yaml", "--no-wait")
	b.must(b.AwaitReboot(boot, rebootLimit))
	awaitNoRollout(t, []*Board{b})
	journal := must(t, b, "journalctl", "--no-pager", "--unit=muster*")
	if !strings.Contains(journal, "because it is the only voter") || !strings.Contains(journal, "reboot passed") ||
		strings.Contains(journal, "did not reboot") || strings.Contains(journal, "without rebooting") {
		t.Errorf("want a warning, and a reboot that passed without a halt:\n%s", journal)
	}
	must(t, b, "systemctl", "is-active", "muster-reboot.timer")
}

// startDpkg begins an installation that lasts until finish is called, and that writes Armbian's marker.
func startDpkg(t *testing.T, b *Board) (finish func()) {
	t.Helper()
	b.WriteFile("/root/slow/DEBIAN/control", []byte("Package: slow\nVersion: 1\nArchitecture: all\n"), 0o644)
	b.WriteFile("/root/slow/DEBIAN/postinst", []byte("#!/bin/sh\ntouch /var/run/.reboot_required\n"+
		"until [ -e /run/finish ]; do sleep 0.1; done\n"), 0o755)
	must(t, b, "sh", "-ec", `dpkg-deb --build /root/slow
		systemd-run dpkg --install /root/slow.deb
		until [ -e /run/.reboot_required ]; do sleep 0.1; done`)
	return func() { must(t, b, "touch", "/run/finish") }
}

// TestRolloutRebootUnattended: both units wait for dpkg, and a signed reboot that systemd refuses stays open.
func TestRolloutRebootUnattended(t *testing.T) {
	testtier.Extended(t)
	o := newOwner(t)
	b := rebootFleet(t, 1, 1, o.keys+"\nreboot: {when: required}").Board(1)
	says := func(command, words string) {
		t.Helper()
		eventually(t, command+" says "+words, func(ctx context.Context) error {
			if out, errs, _ := b.Exec(ctx, "sh", "-c", command); !strings.Contains(out, words) {
				return fmt.Errorf("%s%s", out, errs)
			}
			return nil
		})
	}
	boot, finish := b.Boot(), startDpkg(t, b)
	must(t, b, "systemctl", "start", "muster-reboot.service")
	says("journalctl --unit=muster-reboot", "apt or dpkg is running")
	finish()
	b.must(b.AwaitReboot(boot, rebootLimit))
	says("dpkg --status slow", "install ok installed")
	awaitNoRollout(t, []*Board{b})

	must(t, b, "systemctl", "stop", "muster-reboot.timer")
	boot, finish = b.Boot(), startDpkg(t, b)
	// Only systemd 257 and later refuse root.
	const refusing = "/usr/local/bin/systemctl"
	b.WriteFile(refusing, []byte("#!/bin/sh\n[ \"$1\" = reboot ] || exec /bin/systemctl \"$@\"\n"+
		"echo Operation inhibited >&2; exit 1\n"), 0o755)
	o.sign(b, "--reboot")
	startRequest(t, b, 0, 0, "The rollout has started", "--no-wait")
	says("journalctl --unit=muster-upgrade", "apt or dpkg is running")
	finish()
	says("agent doctor", "Operation inhibited")
	must(t, b, "rm", refusing)
	must(t, b, "agent", "rollout", "resume")
	b.must(b.AwaitReboot(boot, rebootLimit))
	awaitNoRollout(t, []*Board{b})
	must(t, b, "test", "!", "-e", "/run/muster/order.json")
}
