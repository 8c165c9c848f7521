package containers

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// followDoctor runs the doctor's hints that need systemd. The scenarios on namespace boards run the others.
func followDoctor(t *testing.T, all []*Board) {
	var standby *Board
	var standbyID string
	for _, b := range all {
		if s, err := view(t.Context(), b); err == nil && s.Board.Role == "standby" {
			standby, standbyID = b, s.Board.ID
		}
	}
	if standby == nil {
		t.Fatal("no board is a standby")
	}
	leader := leaderOf(t, all)
	// An empty boardID matches a step on any board.
	awaitHint := func(on *Board, hint, boardID string, want bool) {
		t.Helper()
		eventually(t, fmt.Sprintf("doctor names %q: %t", hint, want), func(ctx context.Context) error {
			out, stderr, _ := on.Exec(ctx, "agent", "doctor", "-o", "json")
			findings, err := parseFindings(out)
			named := slices.ContainsFunc(findings, func(f outside.Finding) bool {
				return slices.ContainsFunc(f.Steps, func(s outside.Step) bool {
					return s.Command == hint && (boardID == "" || s.Board == boardID)
				})
			})
			if err != nil || len(findings) == 0 || named != want {
				return fmt.Errorf("%s%s", out, stderr)
			}
			return nil
		})
	}

	must(t, standby, "systemctl", "stop", "muster")
	awaitHint(standby, "agent service status", "", true)
	if out, stderr, _ := standby.Exec(t.Context(), "agent", "service", "status"); !strings.Contains(out, "inactive") {
		t.Errorf("agent service status does not say that the service is stopped: %s%s", out, stderr)
	}
	const start = "agent service start"
	awaitHint(leader, start, standbyID, true)
	must(t, standby, "agent", "service", "start")
	await(t, "the standby is back", all, outside.Settled(3, len(all)-3))
	awaitHint(leader, start, standbyID, false)

	const rename = "agent hostname NAME"
	must(t, standby, "hostname", leader.Hostname())
	awaitHint(leader, rename, "", true)
	must(t, standby, "sh", "-c", strings.Replace(rename, "NAME", standby.Hostname(), 1))
	awaitHint(leader, rename, "", false)

	// The agent reads this file from inside its sandbox.
	const update = "systemctl start muster-setup"
	must(t, standby, "sh", "-c", "umask 022; mkdir -p /run/muster-setup; echo /etc/example >/run/muster-setup/edited")
	awaitHint(leader, update, standbyID, true)
	must(t, standby, "rm", "/run/muster-setup/edited")
	awaitHint(leader, update, standbyID, false)
}

// hintRun is one command of a hint, and what comes of it.
type hintRun struct {
	hint    string // as in the source; TestHintsRun in cmd/agent demands a row for each command that it cannot run
	with    string // replaces the placeholders
	before  string // a script that brings about what the hint answers
	answer  string // typed at a terminal; "": the command has no terminal
	code    int
	reboots bool
	says    string
	after   string // a script that succeeds if the command had its effect
}

const (
	labProfile = "/root/lab.yaml"
	installedV = "test $(dpkg-query --show --showformat='${Version}' muster) = "
	isActive   = "systemctl is-active muster"
)

// hintRuns are the life of one board, in this order.
var hintRuns = []hintRun{
	{hint: "useradd --system --user-group --home-dir /var/lib/muster --shell /usr/sbin/nologin %s", with: "_muster",
		after: "getent group _muster"},
	{hint: "apt install ./FILE.deb", with: "second", after: installedV + secondVersion},
	{hint: "apt install --allow-downgrades ./FILE.deb", with: "first", answer: "y", after: installedV + firstVersion},
	{hint: "apt install muster", says: "already the newest version"},
	{hint: "dpkg --audit", before: "dpkg --unpack first.deb", says: "not yet configured"},
	{hint: "dpkg --configure --pending", after: `test -z "$(dpkg --audit)"`},
	{hint: "apt-mark hold muster", after: "apt-mark showhold | grep muster && apt-mark unhold muster"},
	{hint: "apt clean", before: "touch /var/cache/apt/archives/a.deb", after: "! ls /var/cache/apt/archives/a.deb"},
	{hint: "install -m 0755 agent /usr/local/bin/agent", before: "cp /usr/bin/agent .",
		after: "/usr/local/bin/agent version && rm /usr/local/bin/agent"},
	{hint: "agent service install", code: 5, says: "installed by the package"},
	{hint: "agent service print", says: "ExecStart=/usr/bin/agent"},
	{hint: "agent join --profile FILE", with: labProfile, says: "voter",
		before: "umask 077; agent profile new --cluster lab --boards 1 >" + labProfile},
	{hint: "agent join --profile FILE --instead", with: labProfile, says: "voter"},
	{hint: "agent join --profile FILE --foreground", with: labProfile, code: 5, says: "another agent"},
	{hint: "agent adopt --profile FILE", with: labProfile, answer: "n", code: 1, says: "no etcd server is running"},
	{hint: "agent adopt --undo", answer: "n", code: 5},
	{hint: "agent eject", answer: "n", code: 1, says: "not confirmed", after: isActive},
	{hint: "agent upgrade FILE.deb", with: "second", answer: "n", code: 5, says: "--from",
		after: installedV + firstVersion},
	{hint: "agent reboot --if-required"},
	{hint: "agent reboot -- apt-get -y full-upgrade", says: "0 upgraded", reboots: true, after: "agent wait"},
	{hint: "agent owner new", answer: "typed only once", code: 1, says: "Passphrase for the new key"},
	{hint: "agent demo --keep DIR", with: "demo", answer: "q", after: "ls demo/*"},
	{hint: "agent report", after: "ls muster-report*"},
	{hint: "agent service status", says: "running"},
	{hint: "systemctl status muster", says: "active (running)"},
	{hint: "systemctl status muster-action.path muster-action", code: 3, says: "muster-action.service"},
	{hint: "systemctl status muster-upgrade.path muster-upgrade", code: 3, says: "muster-upgrade.service"},
	{hint: "systemctl stop muster-reboot"},
	{hint: "systemctl start muster-setup"},
	{hint: "journalctl -u muster", says: "started"},
	{hint: "journalctl -u muster -u %s", with: "muster-upgrade", says: "started"},
	{hint: "journalctl -u %s", with: "muster-upgrade"},
	{hint: "journalctl --vacuum-size=50M", says: "Vacuuming done"},
	{hint: "ss -tnp dst %s", with: "127.0.0.1:2379", says: `"sleep"`,
		before: "bash -c 'exec 3<>/dev/tcp/127.0.0.1/2379; sleep 60 >/dev/null 2>&1 &'"},
	{hint: "ip -brief address", says: "eth0"},
	{hint: "ping -c 3 -M do -s 1472 ADDRESS", with: "127.0.0.1", says: "3 received"},
	{hint: "agent hostname NAME", with: "board1", before: "hostname other", after: "hostname | grep board1"},
	{hint: "chgrp _muster %s", with: "/srv/file", before: "install -m 0600 /dev/null /srv/file", after: "find /srv/file -group _muster | grep ."},
	{hint: "chmod g+r %s", with: "/srv/file", after: "runuser --user _muster cat /srv/file"},
	{hint: "chown root %s", with: "/srv/file", before: "chown nobody /srv/file", after: "test -O /srv/file"},
	{hint: "chmod go-w %s", with: "/srv/file", before: "chmod 666 /srv/file", after: "stat -c %a /srv/file | grep 644"},
	{hint: "chmod o= %s", with: "/srv/file", after: "stat -c %a /srv/file | grep 640"},
	{hint: "agent service restart", after: isActive},
	{hint: "agent service restart --now", after: isActive},
	{hint: "agent service stop", after: "! " + isActive},
	{hint: "agent service start", after: isActive},
	{hint: "systemctl stop muster", after: "! " + isActive + " && systemctl start muster"},
	{hint: "systemctl disable --now muster", after: "! " + isActive},
	{hint: "systemctl unmask muster", before: "systemctl mask muster"},
	{hint: "systemctl enable muster", after: "systemctl is-enabled muster"},
	{hint: "systemctl disable muster", after: "! systemctl is-enabled muster"},
	{hint: "systemctl start muster", after: isActive},
	{hint: "apt remove muster", answer: "y", after: "! test -e /usr/bin/agent"},
}

// TestHints runs the commands of hints that need root, systemd or dpkg.
func TestHints(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	boards.Require(t, map[string]string{"dpkg-deb": "dpkg"})
	f := New(t, 1, upgrading(t))
	f.PowerOn()
	b := f.Board(1)
	// Their hour must not come while apt is at work for the test.
	must(t, b, "systemctl", "disable", "--now", "apt-daily.timer", "apt-daily-upgrade.timer")
	t.Run("clock", func(t *testing.T) { followClockHint(t, b) })
	t.Run("others", func(t *testing.T) {
		b.CopyFile("/root/first.deb", debPath(t, firstVersion), 0o644)
		b.CopyFile("/root/second.deb", debPath(t, secondVersion), 0o644)
		for _, run := range hintRuns {
			began := time.Now()
			run.on(t, b)
			t.Logf("%s: %v", run.hint, time.Since(began).Round(time.Millisecond))
		}
	})
}

var placeholder = regexp.MustCompile(`%s|\b[A-Z]{3,}\b`)

func (r hintRun) on(t *testing.T, b *Board) {
	t.Helper()
	const home = "cd /root; "
	if r.before != "" {
		must(t, b, "sh", "-c", home+r.before)
	}
	command := placeholder.ReplaceAllLiteralString(r.hint, r.with)
	if r.answer != "" {
		command = fmt.Sprintf("echo '%s' | script --quiet --return --command '%s' /dev/null", r.answer, command)
	}
	boot := b.Boot()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	if out, stderr, code := b.Exec(ctx, "sh", "-c", home+command); code != r.code ||
		!strings.Contains(out+stderr, r.says) {
		t.Errorf("%s: exit %d, want %d and %q:\n%s%s", command, code, r.code, r.says, out, stderr)
	}
	if r.reboots {
		b.must(b.AwaitReboot(boot, bootLimit))
	}
	if r.after == "" {
		return
	}
	if _, err := try(t.Context(), b, "sh", "-c", home+r.after); err != nil {
		t.Errorf("after %s: %v", command, err)
	}
}

// followClockHint switches time synchronization on. A container shares the host's clock, so the test first makes sure
// that the board can neither set the clock nor reach a time server.
func followClockHint(t *testing.T, b *Board) {
	const capSysTime = 1 << 25 // capability.h
	// PID 1 starts the services. No process gains a capability that its bounding set lacks.
	for _, process := range []string{"self", "1"} {
		for _, set := range []string{"CapPrm", "CapBnd"} {
			line := must(t, b, "grep", set, "/proc/"+process+"/status")
			held, err := strconv.ParseUint(strings.TrimPrefix(line, set+":\t"), 16, 64)
			if err != nil || held&capSysTime != 0 {
				t.Fatalf("process %s of the board may set the host's clock: %s, %v", process, line, err)
			}
		}
	}
	// The default route leads only to the lab's switch, but the agent takes its address from that route.
	route := must(t, b, "ip", "route", "show", "default")
	defer must(t, b, "sh", "-c", "ip route add "+route)
	for _, family := range []string{"-4", "-6"} {
		must(t, b, "ip", family, "route", "flush", "exact", "default")
		if routes := must(t, b, "ip", family, "route"); strings.Contains(routes, " via ") {
			t.Fatalf("the board has a route out of its network:\n%s", routes)
		}
	}
	const unit = "systemd-timesyncd"
	// The unit is not started in a container: ConditionVirtualization=!container.
	off := "systemctl disable " + unit + " && ! systemctl is-enabled " + unit
	hintRun{hint: "timedatectl set-ntp true", before: off}.on(t, b)
	eventually(t, unit+" is enabled", func(ctx context.Context) error {
		_, err := try(ctx, b, "systemctl", "is-enabled", unit)
		return err
	})
	must(t, b, "systemctl", "disable", unit)
}

// TestHintForKeysOfEtcd2 follows the hint of a refused adoption with the etcd 3.4 of Debian 12.
func TestHintForKeysOfEtcd2(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	f := New(t, 1, Image{over: debian{suite: bookworm, with: "etcd2", more: []string{"etcd-server", "etcd-client"}}})
	b := f.Board(1)
	b.WriteFile("/etc/default/etcd", []byte("ETCD_ENABLE_V2=true\n"), 0o644)
	f.PowerOn()
	hintRun{hint: "etcdctl migrate --data-dir DIR", with: "/var/lib/etcd/default",
		before: "ETCDCTL_API=2 etcdctl set /answer 42 && systemctl stop etcd",
		after:  "systemctl start etcd && etcdctl get /answer | grep 42"}.on(t, b)
}
