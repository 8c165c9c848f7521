package containers

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	piCmdline = bootFolder + "cmdline.txt"
	// imagedUserData has the Imager's settings. Its runcmd counts how often it has run.
	imagedUserData = "#cloud-config\nusers: []\nlocale: false\nruncmd: [echo ran >>/root/runs]\n"
	laptopsProfile = laptopHome + "/.config/muster/profile.yaml"
)

// TestCardsDayOne takes three cards to a cluster with "agent init" and "agent card", adds a board, and upgrades.
func TestCardsDayOne(t *testing.T) {
	testtier.Extended(t)
	l, all := newReaderLaptop(t, 4)
	first, early, used, added := all[0], all[1], all[2], all[3]
	for _, b := range all {
		flashWithImager(b)
	}
	// Raspberry Pi OS of this date has no files for cloud-init.
	early.WriteFile(bootFolder+"issue.txt", []byte("Raspberry Pi reference 2025-10-01\n"), 0o644)
	early.WriteFile(piCmdline, []byte("root=PARTUUID=1-02 resize\n"), 0o644)
	early.must(os.Remove(early.upper(bootFolder + "user-data")))
	early.must(os.Remove(early.upper(bootFolder + "meta-data")))
	bootPi(t, used)
	used.ShutDown()

	l.types("agent init --boards 3 --no-passphrase", "agent card")
	profile, err := l.ReadFile(laptopsProfile)
	l.must(err)
	card := addPackageForPis(l)
	l.withCard(first, "agent card --yes", "for arm64", "will create the cluster", "cgroup_enable=memory", "Eject")
	l.withCard(first, card, "Eject")
	l.withCard(first, card, "nothing needs to be written")
	l.withCard(first, "agent card --check", "has not booted yet")
	l.withCard(early, card, "add user-data", "add meta-data")
	l.withCard(used, card, "used before", ";i=")
	mustRefuseCards(l, card)

	mustTellWhyItWaits(t, l, first, secretOf(profile))
	for _, b := range all[:3] {
		bootPi(t, b)
	}
	founded := l.awaitFleet(3, firstVersion)
	l.types("agent status", "lab-")
	for _, b := range all[:3] {
		mustBeInstalledFromCard(t, b, profile)
	}
	for _, b := range []*Board{first, used} {
		if got := must(t, b, "cat", "/root/runs"); got != "ran" {
			t.Errorf("board %d: the owner's runcmd has left %q, want one run", b.Index, got)
		}
	}
	// The first card has kept the Imager's ID. That shows what would have become of the used card with it.
	if _, err := try(t.Context(), first, "grep", "restored from checked cache", "/var/log/cloud-init.log"); err != nil {
		t.Errorf("cloud-init has not seen the ID in cmdline.txt: %v", err)
	}

	l.types("echo 'rollout: {healthy_for: 2s}' | cat " + laptopsProfile + " - >faster.yaml; " +
		"agent profile apply faster.yaml --yes")
	l.withCard(added, "agent card --yes", "only join", "rollout.healthy_for")
	for _, want := range []string{"founding: never", "healthy_for: 2s"} {
		if !bytes.Contains(onCard(t, added, bootProfile), []byte(want)) {
			t.Errorf("the profile on the later card lacks %q", want)
		}
	}
	bootPi(t, added)
	l.awaitFleet(4, firstVersion)

	l.CopyFile(laptopHome+"/new.deb", debPath(t, secondVersion), 0o644)
	l.types("agent upgrade new.deb --all --yes")
	if upgraded := l.awaitFleet(4, secondVersion); upgraded.ClusterID() != founded.ClusterID() {
		t.Errorf("cluster %s after the upgrade, %s before", upgraded.ClusterID(), founded.ClusterID())
	}

	// The package of the archive is now out of date, so a new card gets the one of the upgrade.
	added.PowerCut()
	l.withCard(added, "agent card --check", "has reported no problem", "may hold a voter's data")
	flashWithImager(added)
	l.withCard(added, "agent card --yes", "Muster "+secondVersion+" for")
}

// TestCardsWithTheOldestRelease gives today's hook and profile to a board of a fleet that has not been upgraded yet,
// and changes that fleet's settings from today's laptop.
func TestCardsWithTheOldestRelease(t *testing.T) {
	testtier.Extended(t)
	l, all := newReaderLaptop(t, 2)
	l.CopyFile(laptopHome+"/old.deb", debPath(t, oldestVersion), 0o644)
	l.types("agent init --boards 1 --no-passphrase; echo 'rollout: {healthy_for: 2s}' >>" + laptopsProfile)
	profile, err := l.ReadFile(laptopsProfile)
	l.must(err)
	for i, command := range []string{"agent card --yes --package old.deb", "agent card --yes"} {
		flashWithImager(all[i])
		l.withCard(all[i], command, "Muster "+oldestVersion+" for")
		bootPi(t, all[i])
		l.awaitFleet(i+1, oldestVersion)
		awaitPrinted(t, all[i], "systemctl is-active muster-card-report", "^inactive")
		mustHaveFailed(t, all[i])
		must(t, all[i], "test", "!", "-e", cardLog)
		mustHide(t, all[i], secretOf(profile))
	}

	l.types("agent profile set rollout.timeout=30s --yes", "Settings applied to 2 boards", "Updated "+laptopsProfile)
	// The standby goes first, and may not use this port. The voter only passes the reason on.
	standby := must(t, all[1], "hostname")
	l.types("agent profile set page.listen=127.0.0.1:1 --yes --board "+all[0].Address()+" || echo exit $?",
		"failed on "+standby, standby+" cannot serve its dashboard", "exit 1")
	l.types("agent profile apply "+laptopsProfile+" --check", "The online boards already use these values")
}

// TestCardsBringBackARetiredBoard prepares the card of a board that has left. Only its cmdline.txt has the instance ID.
func TestCardsBringBackARetiredBoard(t *testing.T) {
	testtier.Extended(t)
	l, all := newReaderLaptop(t, 2)
	retired := all[1]
	l.types("agent init --boards 1 --no-passphrase")
	card := addPackageForPis(l)
	for i, b := range all {
		flashWithImager(b)
		b.WriteFile(bootFolder+"meta-data", []byte("instance_id: cloud-image\n"), 0o644)
		l.withCard(b, card, "Eject")
		bootPi(t, b)
		l.awaitFleet(i+1, firstVersion)
	}
	must(t, retired, "agent", "leave", "--yes")
	retired.ShutDown()
	l.awaitFleet(1, firstVersion)

	l.withCard(retired, card, "edit meta-data", ";i=", "Eject")
	bootPi(t, retired)
	l.awaitFleet(2, firstVersion)
	mustHaveFailed(t, retired)
	if got := must(t, retired, "cat", "/root/runs"); got != "ran" {
		t.Errorf("the owner's runcmd has left %q, want one run", got)
	}
}

// addPackageForPis completes the archive, which the tests build only for this machine. It returns the command for the
// first cards of this machine's boards: until a fleet runs, a card that does not show its architecture counts as arm64.
func addPackageForPis(l readerLaptop) (card string) {
	if runtime.GOARCH == "arm64" {
		return "agent card --yes"
	}
	deb := filepath.Join(l.t.TempDir(), "arm64.deb")
	relabel := editControl(`s/^Architecture: .*/Architecture: arm64/`)
	l.must(repack(debPath(l.t, firstVersion), deb, firstVersion, relabel))
	packages := l.archive + "/packages/muster_" + firstVersion
	l.CopyFile(packages+"_arm64.deb", deb, 0o644)
	return "agent card --yes --package " + packages + "_" + runtime.GOARCH + ".deb"
}

// mustRefuseCards has the refusals that depend on what is mounted.
func mustRefuseCards(l readerLaptop, card string) {
	refuses := func(dir, words string) {
		l.t.Helper()
		before := l.asRoot("ls -Al " + dir)
		l.types(card+" "+dir+" || echo exit $?", words, "exit 5")
		if after := l.asRoot("ls -Al " + dir); after != before {
			l.t.Errorf("%s has changed from\n%s\nto\n%s", dir, before, after)
		}
	}
	l.asRoot("cd " + bootFolder + "; touch user-data meta-data; chown " + laptopUser + " .")
	refuses(bootFolder, "own boot partition")
	l.types("agent card --yes || echo exit $?", "found no mounted boot partition", "exit 1")

	l.asRoot("mount -t tmpfs -o size=1m tmpfs /mnt; touch /mnt/user-data /mnt/meta-data")
	refuses("/mnt", "too full")
	l.asRoot("mount -o remount,ro,size=100m /mnt")
	refuses("/mnt", "lock switch")
}

// mustTellWhyItWaits boots one board of three, and reads its card when it has waited in vain.
func mustTellWhyItWaits(t *testing.T, l readerLaptop, b *Board, secret string) {
	bootPi(t, b)
	// The boot has ended, with the owner's runcmd, while the hook still waits.
	must(t, b, "sh", "-c", "test -e /root/runs && systemctl is-active muster-card-report && test ! -e "+cardLog)
	outside.Eventually(t, "the board writes muster.log", cloudBootLimit, func(ctx context.Context) error {
		_, err := try(ctx, b, "grep", "discovered 1 board", cardLog)
		return err
	})
	name := must(t, b, "hostname")
	l.types("agent status --board "+b.Address(), name) // as the log suggests
	b.PowerCut()
	out := l.withCard(b, "HOME=/nonexistent agent card --check", "Name: "+name, b.Address(), "discovered 1 board")
	if strings.Contains(out+string(onCard(t, b, cardLog)), secret) {
		t.Error("muster.log holds the secret")
	}
}

// flashWithImager gives a board that is off the files of Raspberry Pi OS, after Imager 2 has customized them.
func flashWithImager(b *Board) {
	b.Wipe()
	for name, text := range map[string]string{
		"/etc/hostname":                         "raspberrypi\n",
		"/etc/hosts":                            "127.0.0.1 localhost\n127.0.1.1 raspberrypi\n",
		"/etc/cloud/cloud.cfg.d/99_nocloud.cfg": noCloud + "users: []\nlocale: false\n",
		bootFolder + "issue.txt":                "Raspberry Pi reference 2025-12-04\n",
		bootFolder + "meta-data":                "instance-id: rpi-imager-1\n",
		bootFolder + "user-data":                imagedUserData,
		piCmdline:                               "root=PARTUUID=1-02 resize ds=nocloud;i=rpi-imager-1\n",
	} {
		b.WriteFile(name, []byte(text), 0o644)
	}
}

// bootPi plays the firmware, which passes cmdline.txt on, and the first boot, which removes "resize" from it. A
// container has no kernel, so cloud-init gets the line through its variable for debugging.
func bootPi(t *testing.T, b *Board) {
	t.Helper()
	line := bytes.Replace(onCard(t, b, piCmdline), []byte(" resize"), nil, 1)
	b.WriteFile(piCmdline, line, 0o644)
	b.WriteFile("/etc/systemd/system.conf.d/cmdline.conf",
		fmt.Appendf(nil, "[Manager]\nDefaultEnvironment=\"DEBUG_PROC_CMDLINE=%s\"\n", bytes.TrimSpace(line)), 0o644)
	bootStock(t, b)
}

// awaitFleet waits until the laptop sees a cluster in which n boards have their roles and run this version.
func (l readerLaptop) awaitFleet(n int, version string) (s outside.Status) {
	l.t.Helper()
	what := fmt.Sprintf("%d boards run version %s", n, version)
	outside.Eventually(l.t, what, cloudBootLimit, func(ctx context.Context) error {
		out, err := l.try(ctx, "agent status -o json 2>/dev/null")
		if err == nil {
			s, err = outside.Parse(out)
		}
		if err != nil {
			return err
		}
		ready := 0
		for _, b := range s.Boards {
			if b.Alive && (b.Role == "voter" || b.Role == "standby") && b.Version == version {
				ready++
			}
		}
		if ready != n || !s.Quorum() {
			return fmt.Errorf("%d are ready: %v", ready, s)
		}
		return nil
	})
	return s
}
