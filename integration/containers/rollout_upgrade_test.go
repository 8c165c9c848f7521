package containers

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	upgradeDir = "/var/lib/muster-upgrade"
	guardUnit  = "muster-upgrade-guard.service"
	// upgradeLimit is for a board that waits for all others to upgrade.
	upgradeLimit = 10 * time.Minute
	shortGate    = "rollout: {healthy_for: 1s, timeout: 20s}"
)

// upgradeFleet founds a fleet of three voters and some standbys on a version. The packages of that version and of the
// others are on every board, as onBoard names them.
func upgradeFleet(t *testing.T, standbys int, version string, others ...string) *Fleet {
	t.Helper()
	return gatedFleet(t, standbys, shortGate, version, others...)
}

// cardFleet is gatedFleet with true power cuts.
func cardFleet(t *testing.T, standbys int, lines, version string, others ...string) *Fleet {
	t.Helper()
	f := New(t, 3+standbys, installed(t, suite(t)))
	for _, b := range f.Boards() {
		b.GiveCard()
	}
	foundOn(t, f, lines, version, others...)
	return f
}

// gatedFleet is upgradeFleet with other lines at the end of the profile.
func gatedFleet(t *testing.T, standbys int, lines, version string, others ...string) *Fleet {
	t.Helper()
	f := New(t, 3+standbys, installed(t, suite(t)))
	foundOn(t, f, lines, version, others...)
	return f
}

// foundOn is gatedFleet for boards that the caller has made.
func foundOn(t *testing.T, f *Fleet, lines, version string, others ...string) {
	t.Helper()
	f.PowerOn()
	profile := fmt.Sprintf("cluster: lab\nsecret: mst1-%s\nboards: %d\ndiscovery: {seeds: [%s]}\n%s\n",
		secretOf(newProfile(t, f.Board(1))), len(f.Boards()), f.Board(1).Address(), lines)
	logRolloutsOnFailure(t, f)
	for _, b := range f.Boards() {
		b.WriteFile("/root/lab.yaml", []byte(profile), 0o600)
		for _, v := range append(others, version) {
			b.CopyFile(onBoard(v), debPath(t, v), 0o644)
		}
		if version != firstVersion {
			must(t, b, "dpkg", "--install", onBoard(version))
		}
	}
	await(t, "the version to begin with", f.Boards(), runs(version))
	each(t, f.Boards(), func(b *Board) error {
		_, err := try(t.Context(), b, "agent", "join", "--profile", "/root/lab.yaml")
		return err
	})
	awaitPlaces(t, "founded", 3, f.Boards()...)
}

func onBoard(version string) string { return "/root/" + version + ".deb" }

// upgradeCommand is an "agent upgrade" that runs on a board.
type upgradeCommand struct {
	t     *testing.T
	board *Board
	done  chan struct{}
	code  int    // to be read when done is closed
	said  string // likewise
}

// startUpgrade upgrades a board to a version. from may be "".
func startUpgrade(t *testing.T, b *Board, version, from string) *upgradeCommand {
	args := []string{"-c", `echo $$ >/run/upgrade.pid; exec agent upgrade --yes "$@"`, "sh", onBoard(version)}
	if from != "" {
		args = append(args, "--from", onBoard(from))
	}
	c := &upgradeCommand{t: t, board: b, done: make(chan struct{})}
	go func() {
		defer close(c.done)
		ctx, cancel := context.WithTimeout(t.Context(), upgradeLimit)
		defer cancel()
		stdout, stderr, code := b.Exec(ctx, "sh", args...)
		c.code, c.said = code, stdout+stderr
	}()
	return c
}

func startUpgrades(t *testing.T, on []*Board, version, from string) (all []*upgradeCommand) {
	for _, b := range on {
		all = append(all, startUpgrade(t, b, version, from))
	}
	return all
}

// mustEnd wants the command to end with a code, and to have said the words.
func (c *upgradeCommand) mustEnd(code int, words ...string) {
	c.t.Helper()
	<-c.done
	if c.code != code || slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(c.said, w) }) {
		c.t.Fatalf("board %d: exit %d, want %d and %q:\n%s", c.board.Index, c.code, code, words, c.said)
	}
}

// awaitShell waits until a script succeeds on a board.
func awaitShell(t *testing.T, b *Board, script string) {
	t.Helper()
	outside.Eventually(t, script, upgradeLimit, func(ctx context.Context) error {
		_, err := try(ctx, b, "bash", "-c", script)
		return err
	})
}

// awaitUpgraded waits until the boards have and run a version, and no guard and no lock is left.
func awaitUpgraded(t *testing.T, version string, on ...*Board) {
	t.Helper()
	for _, b := range on {
		awaitShell(t, b, "! ls -d "+upgradeDir+"/{note.json,guard} /etc/systemd/system/{,*/}"+guardUnit+" | grep .")
		if got := must(t, b, "dpkg-query", "--show", "--showformat=${Version} ${db:Status-Status}",
			"muster"); got != version+" installed" {
			t.Fatalf("board %d has %s, want %s", b.Index, got, version)
		}
		awaitShell(t, b, `agent rollout -o json | grep '"holder": null'`)
	}
	await(t, "the agents run "+version, on, runs(version))
}

// hold keeps apt from changing Muster's package on the boards, and returns a check that it still does.
func hold(t *testing.T, on ...*Board) (mustBeHeld func()) {
	for _, b := range on {
		must(t, b, "apt-mark", "hold", "muster")
	}
	return func() {
		t.Helper()
		for _, b := range on {
			if held := must(t, b, "apt-mark", "showhold"); held != "muster" {
				t.Errorf("board %d no longer holds the package", b.Index)
			}
		}
	}
}

// putLoop runs "agent etcdctl put" on a board until stop, which wants all of them to have worked.
func putLoop(t *testing.T, b *Board) (stop func()) {
	must(t, b, "touch", "/run/put")
	result, pause := make(chan string, 1), "1"
	if testtier.Measuring() {
		pause = "0.1" // this takes half a core
	}
	go func() {
		stdout, stderr, _ := b.Exec(t.Context(), "sh", "-c", `n=0; while [ -e /run/put ]; do
			out=$(agent etcdctl put loop $n 2>&1) || echo "failed: $out"; n=$((n+1)); sleep $0; done; echo "$n puts"`, pause)
		result <- stdout + stderr
	}()
	return func() {
		t.Helper()
		must(t, b, "rm", "/run/put")
		said := <-result
		if t.Logf("board %d: %s", b.Index, said); strings.Contains(said, "failed") || !strings.Contains(said, " puts") {
			t.Error("agent etcdctl put has failed")
		}
	}
}

// TestRolloutUpgradeAll upgrades all boards at once, as Ansible does, and then takes them to the version before.
func TestRolloutUpgradeAll(t *testing.T) {
	testtier.Long(t)
	testtier.Timed(t)
	f := upgradeFleet(t, 1, firstVersion, secondVersion)
	all, standby := f.Boards(), boardsInRole(t, f.Boards(), "standby")[0]
	must(t, standby, "agent", "snapshot", "save")
	w, stopPuts := f.write(all...), putLoop(t, leaderOf(t, all))
	for _, change := range [][2]string{{secondVersion, firstVersion}, {firstVersion, ""}} {
		begin := time.Now()
		for _, c := range startUpgrades(t, all, change[0], change[1]) {
			c.mustEnd(0, "Version "+change[0]+" has passed")
		}
		t.Logf("%d boards to version %s: %v", len(all), change[0], time.Since(begin).Round(time.Second))
		awaitUpgraded(t, change[0], all...)
		awaitPlaces(t, "upgraded", 3, all...)
	}
	stopPuts()
	w.stopWithoutGap()
	must(t, standby, "grep", `"rehearse": *true`, upgradeDir+"/last.json")
	startUpgrade(t, standby, firstVersion, "").mustEnd(0, "already installed")
	must(t, standby, "dpkg", "--purge", "muster")
	must(t, standby, "test", "!", "-e", upgradeDir)
}

// TestRolloutUpgradeKeepsTheHold: dpkg ends a hold with every installation.
func TestRolloutUpgradeKeepsTheHold(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	f := upgradeFleet(t, 0, firstVersion, secondVersion, thirdVersion, failsVersion)
	b := f.Board(1)
	mustBeHeld := hold(t, b)
	startUpgrade(t, b, secondVersion, firstVersion).mustEnd(0, "has passed")
	mustBeHeld()
	awaitUpgraded(t, secondVersion, b)
	for range 3 { // the version on probation crashes
		awaitPlaces(t, "etcd runs", 3, f.Boards()...)
		must(t, b, "sh", "-c", `kill -SEGV $(cat /proc/$(systemctl show --value -p MainPID muster)/task/*/children)`)
	}
	await(t, "the board has gone back", []*Board{b}, runs(firstVersion))
	awaitUpgraded(t, firstVersion, b)
	mustBeHeld()
	startUpgrade(t, b, failsVersion, "").mustEnd(1, "rolled back to "+firstVersion)
	mustBeHeld()
	awaitUpgraded(t, firstVersion, b)
	must(t, b, "apt-mark", "unhold", "muster")
	startUpgrade(t, b, thirdVersion, "").mustEnd(0, "has passed")
	if held := must(t, b, "apt-mark", "showhold"); held != "" {
		t.Errorf("a hold that the owner has ended is back: %s", held)
	}
}

// TestRolloutUpgradeGoesBack offers broken packages to several boards at once.
func TestRolloutUpgradeGoesBack(t *testing.T) {
	testtier.Extended(t)
	testtier.Timed(t)
	t.Parallel()
	f := upgradeFleet(t, 1, firstVersion, crashesVersion, cutOffVersion)
	all := f.Boards()
	w := f.write(all...)
	for _, c := range []struct {
		version, role, why string
		on                 []*Board
	}{
		{crashesVersion, "standby", "its agent did not answer", all},
		{cutOffVersion, "voter", "not healthy within 20s", boardsInRole(t, all, "voter")},
	} {
		begin := time.Now()
		var tried []*Board
		// The queue orders only the boards that have asked, and on a busy machine the commands check their package for
		// seconds longer than each other.
		early := boardsInRole(t, c.on, c.role)
		commands := startUpgrades(t, early, c.version, firstVersion)
		awaitShell(t, early[0], "agent rollout | grep -F 'version "+c.version+"'")
		late := slices.DeleteFunc(slices.Clone(c.on), func(b *Board) bool { return slices.Contains(early, b) })
		for _, command := range append(commands, startUpgrades(t, late, c.version, firstVersion)...) {
			if <-command.done; command.code == 5 {
				command.mustEnd(5, "version "+c.version+" failed on", c.why, "agent rollout resume")
				must(t, command.board, "sh", "-c", "! grep -F ' "+c.version+"' /var/log/dpkg.log")
			} else {
				command.mustEnd(1, "rolled back to "+firstVersion, c.why)
				tried = append(tried, command.board)
			}
		}
		t.Logf("version %s was taken back after %v", c.version, time.Since(begin).Round(time.Second))
		awaitUpgraded(t, firstVersion, all...)
		awaitPlaces(t, "whole again", 3, all...)
		if len(tried) != 1 || !slices.Contains(boardsInRole(t, all, c.role), tried[0]) {
			t.Fatalf("%d boards have tried version %s, want one %s", len(tried), c.version, c.role)
		}
		startUpgrade(t, tried[0], c.version, "").mustEnd(5, "failed on "+tried[0].Hostname())
	}
	w.stopWithoutGap()
}

// holdPostinst stops the postinst of the version in /run/hold, which a power cut removes.
const holdPostinst = `#!/bin/sh
if [ "$(cat /run/hold 2>/dev/null)" = "$(dpkg-query --show --showformat='${Version}' muster)" ]; then
	touch /run/held
	sleep infinity
fi
exec /bin/systemd-sysusers "$@"
`

// upgradeCut is an upgrade with power cuts. Whatever holds its step up ends with that boot.
type upgradeCut struct {
	name, version string
	hold          string   // a script to run before the command
	at            []string // conditions, one for each cut
	want, why     string   // the version afterwards, and the failure that the fleet knows
}

// cutUpgrades cuts the power of one follower in one upgrade after the other, and returns that board.
func cutUpgrades(t *testing.T, cuts ...upgradeCut) *Board {
	var versions []string
	for _, c := range cuts {
		versions = append(versions, c.version)
	}
	f := cardFleet(t, 0, shortGate, firstVersion, versions...)
	all, leader := f.Boards(), leaderOf(t, f.Boards())
	followers := slices.DeleteFunc(f.Boards(), func(b *Board) bool { return b == leader })
	b, third := followers[0], followers[1]
	b.WriteFile("/usr/local/sbin/systemd-sysusers", []byte(holdPostinst), 0o755)
	startUpgrade(t, b, firstVersion, "").mustEnd(0, "already installed") // which keeps the package
	mustBeHeld, w := hold(t, b), f.write(all...)
	for _, c := range cuts {
		t.Log("a power cut", c.name)
		must(t, b, "sh", "-c", c.hold)
		command := startUpgrade(t, b, c.version, "")
		for _, condition := range c.at {
			awaitShell(t, b, condition)
			// The board leads once it has passed, and the leader's power cut would cost an election.
			if leaderOf(t, []*Board{leader, b, third}) == b {
				must(t, b, "sh", "-c", `agent etcdctl --endpoints "https://$1:2379" move-leader \
					$(agent etcdctl member list | grep ", $2," | cut -d, -f1)`, "sh", b.Address(), leader.Hostname())
			}
			b.PowerCut()
			b.PowerOn()
		}
		<-command.done
		awaitUpgraded(t, c.want, b)
		mustBeHeld()
		awaitPlaces(t, "after the power cut", 3, all...)
		if c.why != "" {
			awaitRolloutText(t, all, c.why)
			must(t, leader, "agent", "rollout", "resume")
		}
		awaitNoRollout(t, all)
	}
	w.stopWithoutGap()
	return b
}

func TestRolloutUpgradeCutAroundDpkg(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	cutUpgrades(t,
		upgradeCut{"before the note", secondVersion, "systemd-run flock " + upgradeDir + "/guard.lock sleep infinity",
			[]string{"agent rollout | grep 'this board holds the rollout lock'"}, firstVersion, ""},
		upgradeCut{"during dpkg", secondVersion, "echo " + secondVersion + " >/run/hold",
			[]string{"test -e /run/held"}, firstVersion, "the installation was interrupted"},
		upgradeCut{"while going back", failsVersion, "echo " + firstVersion + " >/run/hold",
			[]string{"test -e /run/held"}, firstVersion, "post-installation script"})
}

func TestRolloutUpgradeCutAroundTheGate(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	const checked = "agent rollout | grep 'is not healthy yet'"
	b := cutUpgrades(t,
		upgradeCut{"twice during the check", cutOffVersion, "true", []string{checked, checked}, firstVersion,
			"started 3 times"},
		upgradeCut{"during the check", secondVersion, "mkdir /run/systemd/system/muster.service.d && printf " +
			`'[Service]\nPrivateNetwork=yes\n' >/run/systemd/system/muster.service.d/off.conf`,
			[]string{checked}, secondVersion, ""},
		upgradeCut{"after the verdict", thirdVersion, "mount --bind /dev/null " + upgradeDir + "/last.json",
			[]string{`grep '"ended": *true' ` + upgradeDir + "/note.json"}, thirdVersion, ""})
	want := "muster_" + secondVersion + ".deb\nmuster_" + thirdVersion + ".deb"
	if kept := must(t, b, "sh", "-c", "cd "+upgradeDir+" && ls *.deb"); kept != want {
		t.Errorf("the board keeps:\n%s", kept)
	}
}

// TestRolloutUpgradeRefuses meets each refusal and follows its hint, and then upgrades while apt is at work.
func TestRolloutUpgradeRefuses(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	f := upgradeFleet(t, 0, firstVersion)
	b := f.Board(1)
	for _, v := range []string{secondVersion, foreignVersion, otherVersion, skipsVersion, tooOldVersion, hugeVersion} {
		b.CopyFile(onBoard(v), debPath(t, v), 0o644)
	}
	must(t, b, "sh", "-c", `cd /root; head -c 100000 1.1.deb >truncated.deb
		cp 1.0.deb damaged.deb; printf damage | dd of=damaged.deb bs=1 seek=100000 conv=notrunc`)
	fails(t, b, 1, []string{"only root", "sudo"}, "setpriv", "--reuid=65534", "agent", "upgrade", "x.deb")
	fails(t, b, 2, []string{"--yes"}, "agent", "upgrade", onBoard(secondVersion), "--from", onBoard(firstVersion))
	for _, c := range [][]string{
		{"truncated", firstVersion, "is truncated", "again"},
		{foreignVersion, firstVersion, "not a Muster package"},
		{otherVersion, firstVersion, "is built for s390x", "use muster_"},
		{skipsVersion, firstVersion, "cannot skip a minor version"},
		{tooOldVersion, firstVersion, "older than 0.6.0", "use a package of 0.6.0 or later"},
		{hugeVersion, firstVersion, "not enough disk space", "apt clean"},
		{secondVersion, "damaged", "damaged.deb is damaged"},
		{secondVersion, secondVersion, "rollback package is version 1.1", "--from muster_1.0_"},
		{secondVersion, "", "does not have the package of its current version, 1.0", "--from muster_1.0_"},
	} {
		startUpgrade(t, b, c[0], c[1]).mustEnd(5, c[2:]...)
	}
	b.CopyFile("/etc/apt/apt.conf.d/52muster", "../../packaging/52muster", 0o644)
	startUpgrade(t, b, secondVersion, firstVersion).mustEnd(5, "unattended-upgrades", `Package-Blacklist { "muster$"; };`)
	b.WriteFile("/etc/apt/apt.conf.d/53own", []byte(`Unattended-Upgrade::Package-Blacklist { "muster$"; };`), 0o644)
	awaitUpgraded(t, firstVersion, b)

	must(t, b, "systemd-run", "--unit=busy", "dpkg", "--install", busyDeb(t, b))
	awaitShell(t, b, "test -e /run/busy")
	first := startUpgrade(t, b, secondVersion, firstVersion)
	awaitShell(t, b, "grep 'apt or dpkg is running' "+upgradeDir+"/note.json")
	fails(t, b, 5, []string{"another `agent upgrade`"}, "agent", "upgrade", "--yes", onBoard(secondVersion))
	must(t, b, "sh", "-c", "kill -HUP $(cat /run/upgrade.pid)") // ssh drops
	first.mustEnd(1, "the upgrade continues")
	startUpgrade(t, b, firstVersion, "").mustEnd(5, "version 1.1 is in progress")
	again := startUpgrade(t, b, secondVersion, "")
	must(t, b, "rm", "/run/busy")
	again.mustEnd(0, "has passed")
	awaitUpgraded(t, secondVersion, b)
}

// busyDeb builds a package on the board whose installation lasts until /run/busy is removed.
func busyDeb(t *testing.T, b *Board) string {
	b.WriteFile("/root/busy/DEBIAN/control",
		[]byte("Package: busy\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: waits\n"), 0o644)
	b.WriteFile("/root/busy/DEBIAN/postinst",
		[]byte("#!/bin/sh\ntouch /run/busy\nwhile [ -e /run/busy ]; do sleep 0.2; done\n"), 0o755)
	must(t, b, "dpkg-deb", "--build", "/root/busy")
	return "/root/busy.deb"
}

// TestRolloutUpgradeOfEtcd goes from an etcd that calls itself 3.6 to this one. The last member fails the gate after
// etcd has converted the data, and a standby comes late.
func TestRolloutUpgradeOfEtcd(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	f := upgradeFleet(t, 1, oldEtcdVersion, secondVersion, failsVersion)
	all := f.Boards()
	voters, standby := boardsInRole(t, all, "voter"), boardsInRole(t, all, "standby")[0]
	last := leaderOf(t, all)
	first := slices.DeleteFunc(slices.Clone(voters), func(b *Board) bool { return b == last })
	w := f.write(all...)
	startUpgrade(t, first[0], failsVersion, oldEtcdVersion).mustEnd(1, "rolled back to "+oldEtcdVersion)
	awaitUpgraded(t, oldEtcdVersion, first[0])
	for _, c := range startUpgrades(t, first, secondVersion, oldEtcdVersion) {
		c.mustEnd(0, "agent rollout confirm", "has passed")
	}
	startUpgrade(t, first[0], oldEtcdVersion, "").mustEnd(5, "cannot read the data of a newer minor version")
	waiting := startUpgrade(t, last, secondVersion, oldEtcdVersion)
	awaitRollout(t, "unconfirmed", needsConfirmation(last), all...)
	await(t, "the last member waits", []*Board{last}, runs(oldEtcdVersion))

	// The next agent cannot serve its page: the board does not have this address.
	must(t, last, "sh", "-c", `echo 'page: {listen: "192.0.2.1:7980"}' >>`+placeProfile)
	if out := must(t, standby, "agent", "rollout", "confirm"); !strings.Contains(out, "Saved and verified") {
		t.Errorf("confirm says: %s", out)
	}
	waiting.mustEnd(1, "etcd has already converted the data", "agent rollout resume")
	awaitRollout(t, "halted", isHalted, all...)
	must(t, last, "agent", "join", "--profile", "/root/lab.yaml")
	awaitShell(t, last, "agent rollout resume")
	awaitUpgraded(t, secondVersion, voters...)

	await(t, "the standby is no spare", []*Board{standby}, outside.InState("etcd-version"))
	startUpgrade(t, standby, secondVersion, oldEtcdVersion).mustEnd(0, "has passed")
	awaitPlaces(t, "all have the new etcd", 3, all...)
	w.stop()
}
