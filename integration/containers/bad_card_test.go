package containers

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// cardFault is a state of the root file system. Its script puts the card into that state, and order says when.
type cardFault struct{ name, order, script, problem string }

// fillRoot leaves no block, not even to root. The journal would free some.
const fillRoot = `journalctl --relinquish-var; sync -f /
fallocate -l $(($(df -B1 --output=avail / | tail -1) - 9000000)) /filler
for size in 1M 4k 4k; do dd if=/dev/zero of=/filler bs=$size oflag=append conv=notrunc; sync -f /; done`

var (
	fullCard     = cardFault{"full", "After=systemd-tmpfiles-setup.service systemd-journal-flush.service", fillRoot, "disk/full"}
	readOnlyCard = cardFault{"read-only", "Before=systemd-journal-flush.service", "mount -o remount,bind,ro /",
		"disk/read-only"}
)

// atEveryBoot gives a board with a card the fault, from its next boot on. Debian 12 has /tmp on the card, but a container
// gets it in memory.
func (c cardFault) atEveryBoot(t *testing.T, b *Board) {
	t.Helper()
	b.WriteFile("/usr/local/sbin/card-fault", []byte("umount /tmp\n"+c.script+"\nexit 0\n"), 0o755)
	b.WriteFile("/etc/systemd/system/card-fault.service", []byte("[Unit]\nDefaultDependencies=no\nBefore=sysinit.target\n"+
		c.order+"\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh /usr/local/sbin/card-fault\n"+
		"[Install]\nWantedBy=sysinit.target\n"), 0o644)
	must(t, b, "sh", "-ec", "systemctl enable card-fault; systemctl mask tmp.mount")
}

// mustReachItsProgram starts a unit whatever its conditions say, and wants systemd to run a program in its sandbox. The
// unit's own program may then wait or fail, because it has nothing to do or needs the disk.
func mustReachItsProgram(t *testing.T, b *Board, unit string) {
	t.Helper()
	const reached = "reached-its-program"
	b.WriteFile("/run/systemd/system/"+unit+".d/test.conf", []byte("[Unit]\nConditionPathExists=\n[Service]\n"+
		"LogLevelMax=info\nExecStartPre=echo "+reached+" %n\nExecPaths=/usr\n"), 0o644)
	must(t, b, "sh", "-ec", "systemctl stop $0; systemctl daemon-reload; systemctl --no-block start $0", unit)
	var log string
	eventually(t, unit+" starts or fails", func(ctx context.Context) (err error) {
		log, err = try(ctx, b, "journalctl", "--boot", "--output=cat", "--grep="+unit+": Failed (at step|to run)|"+reached+" "+unit)
		return err
	})
	if !strings.HasPrefix(log, reached) {
		t.Errorf("systemd cannot start %s:\n%s", unit, log)
	}
}

// TestUnitsStartOnABadCard boots a board whose card takes no writes, and starts every service of the package there.
func TestUnitsStartOnABadCard(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	for _, on := range []Suite{bookworm, newest} {
		for _, fault := range []cardFault{fullCard, readOnlyCard} {
			t.Run(string(on)+"/"+fault.name, func(t *testing.T) {
				f := New(t, 1, installed(t, on))
				b := f.Board(1)
				b.GiveCard()
				f.PowerOn()
				must(t, b, "sh", "-ec", "umask 077; agent profile new --cluster lab --boards 1 >"+labProfile+
					"; agent join --profile "+labProfile+"; agent etcdctl put before kept")
				// The setup of PostgreSQL needs room, and has started its service once.
				must(t, b, "sh", "-ec", "echo u postgres | systemd-sysusers -; mkdir /etc/patroni; touch /etc/patroni/config.yml; "+
					"systemctl start muster-postgresql; until test -d /var/lib/muster-postgresql; do sleep 0.1; done")
				fault.atEveryBoot(t, b)
				b.Reboot()

				if _, err := try(t.Context(), b, "systemctl", "is-active", "muster"); err != nil {
					t.Error(err)
				} else {
					awaitShell(t, b, "agent status -o json | grep '\""+fault.problem+"\"'")
				}
				units := strings.FieldsSeq(must(t, b, "sh", "-c", "cd /usr/lib/systemd/system && ls muster*.service"))
				for unit := range units {
					mustReachItsProgram(t, b, unit)
				}
				if t.Failed() {
					return
				}

				must(t, b, "sh", "-ec", "mount -o remount,bind,rw /; rm -f /filler /usr/local/sbin/card-fault")
				b.Reboot()
				await(t, "the board works again", f.Boards(), outside.Whole(1, 0))
				if got := must(t, b, "agent", "etcdctl", "get", "before", "--print-value-only"); got != "kept" {
					t.Errorf("the key has the value %q", got)
				}
			})
		}
	}
}

// TestSignedCommandsOnABadCard has no login on a voter whose card fills up while it runs, and later turns read-only.
func TestSignedCommandsOnABadCard(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f := New(t, 4, installed(t, suite(t)))
	all, o := f.Boards()[:3], cardOwner{t: t, laptop: f.Board(4)}
	bad, name := all[0], all[0].Hostname()
	bad.GiveCard()
	o.laptop.Flash(suite(t).bare())
	o.laptop.CopyFile("/root/muster.deb", debPath(t, firstVersion), 0o644)
	f.PowerOn()
	keys := o.types("dpkg-deb --extract muster.deb unpacked", "install unpacked/usr/bin/agent /usr/local/bin",
		"agent owner new --no-passphrase")
	profile := fmt.Appendf(nil, "cluster: lab\nsecret: mst1-%s\nboards: 3\nrollout: {healthy_for: 1s}\n%s\n",
		secretOf(newProfile(t, bad)), keys)
	o.laptop.WriteFile("/root/.config/muster/profile.yaml", profile, 0o600)
	each(t, all, func(b *Board) error {
		b.WriteFile("/root/lab.yaml", profile, 0o600)
		_, err := try(t.Context(), b, "agent", "join", "--profile", "/root/lab.yaml")
		return err
	})
	awaitPlaces(t, "founded", 3, all...)
	refusesAll := func(fault string) {
		t.Helper()
		for _, command := range []string{"reboot --all", "leave --board " + name, "hostname shelf --board " + name} {
			o.runsCommand("agent " + command + " --yes --timeout 1m 2>errors && exit 1 || code=$?; cat errors; " +
				"test $code = 5; tr -s ' \n' ' ' <errors | grep -q 'disk is " + fault + "'; ! grep -E 'ssh|systemctl' errors")
		}
	}
	reboots := func(b *Board) {
		t.Helper()
		boot := b.Boot()
		o.runsCommand("agent reboot --yes --timeout 3m --board " + b.Hostname())
		b.must(b.AwaitReboot(boot, limit))
	}

	fullCard.atEveryBoot(t, bad)
	must(t, bad, "systemctl", "start", "card-fault")
	awaitShell(t, bad, `agent status -o json | grep '"disk/full"'`)
	refusesAll("full")
	must(t, bad, "systemctl", "is-enabled", "muster")
	// No client writes meanwhile, because that would stop this board's etcd, and make it the easier case.
	must(t, bad, "rm", "/usr/local/sbin/card-fault")
	must(t, bad, "sh", "-c", fillRoot)
	reboots(bad)
	must(t, all[1], "agent", "etcdctl", "put", "after", "the reboot")

	t.Log("the reboot has left no lock behind")
	must(t, bad, "rm", "/filler")
	awaitPlaces(t, "the board has room again", 3, all...)
	reboots(all[2])

	t.Log("a board without etcd needs no quorum to reboot")
	awaitPlaces(t, "whole", 3, all...)
	awaitShell(t, bad, "agent rollout -o json | grep '\"state\": \"idle\"'")
	readOnlyCard.atEveryBoot(t, bad)
	bad.Reboot()
	awaitShell(t, all[1], `agent status -o json | grep '"disk/read-only"'`)
	refusesAll("read-only")
	all[2].PowerCut()
	reboots(bad)
}
