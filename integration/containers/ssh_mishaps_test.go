package containers

import (
	"fmt"
	"runtime"
	"testing"

	"muster/internal/testtier"
)

// TestInstallOverSSH_Mishaps gives the boards the package of the oldest release that may run. The laptop cannot reach
// their gossip port, so all that it learns about the fleet comes through ssh.
func TestInstallOverSSH_Mishaps(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	released := debPath(t, oldestVersion)
	o := newSSHOwner(t, 2)
	one, two := o.boards[0], o.boards[1]
	o.laptop.CopyFile(laptopHome+"/old.deb", released, 0o644)
	for _, b := range o.boards {
		o.lab.Drop(o.laptop.Index, b.Index, 7946)
	}
	// join warns of this seed's port. The file with the secret exists only on the laptop.
	o.types("agent init --boards 2 --no-passphrase --seed " + one.Address() + `:7000; cd .config/muster; umask 077
		grep -o 'mst1-[^" ]*' profile.yaml >secret; sed -i 's/^secret:.*/secret_file: secret/' profile.yaml`)
	const installOne = "agent install pi1 --package old.deb --yes"

	o.configure("StrictHostKeyChecking ask\n")
	o.fails(1, installOne, "pi1: cannot log in", "Host key verification failed", "log in once with ssh")
	o.start(installOne).answer("(yes/no", "yes").answer("Password for sudo on", "wrong").
		ends(1, "pi1: the password for sudo was not accepted")
	if tries := must(t, one, "sh", "-c", "journalctl -t sudo | grep -o '[0-9]* incorrect password attempt'"); tries !=
		"1 incorrect password attempt" {
		t.Errorf("sudo has logged: %s", tries)
	}
	o.configure("")
	useSudoRS(t, two)
	must(t, two, "sh", "-c", "echo pi:another | chpasswd")
	for typed, code := range map[string]int{"another": 0, "wrong": 1} {
		o.start("agent install pi1 pi2 --check").answerSudo().
			answer("pi2 did not accept that password. Password for sudo on pi2:", typed).ends(code)
	}
	o.fails(1, installOne, "the password that sudo needs", "run the command in a terminal")
	followSudoHints(t, o)
	for _, b := range o.boards {
		b.WriteFile("/etc/sudoers.d/pi", []byte("pi ALL=(ALL) NOPASSWD: ALL\n"), 0o440)
	}
	o.fails(5, installOne+" root@"+one.Address(), "this is the same board as pi1")
	must(t, two, "chage", "--lastday", "0", "pi")
	o.fails(1, installOne+" pi2", "pi2: cannot log in", "password has expired")
	must(t, two, "chage", "--lastday", "-1", "pi")
	o.start("agent install pi1").answer("[y/N]", "n").ends(1, "not confirmed")
	mustBeUntouched(t, o.boards...)

	interruptInstallation(t, o, installOne)
	o.fails(4, installOne+" --timeout 2s", "you named only 1", "pi1: timed out after 2s", "2 are needed",
		"pi1: agent: ", "discovery.seeds: ", "uses a port other than the gossip port")
	must(t, o.laptop, "test", "-e", ownersProfile+".bootstrap")

	two.CopyFile("/root/old.deb", released, 0o644)
	must(t, two, "dpkg", "--unpack", "/root/old.deb")
	mustContain(t, o.types(installOne+" pi2"), "pi2: repeat the interrupted installation", "Both boards have")
	awaitPlaces(t, "a voter and a standby", 1, o.boards...)
	must(t, o.laptop, "test", "!", "-e", ownersProfile+".bootstrap")

	// The laptop's own version is newer, so the board must get the package that the laptop has kept.
	standby, voter := two, one
	if s, err := view(t.Context(), one); err != nil || s.Board.Role != "voter" {
		standby, voter = one, two
	}
	both := fmt.Sprintf("agent install pi%d pi%d --yes", standby.Index, voter.Index)
	must(t, standby, "agent", "leave", "--yes")
	mustContain(t, o.types(both), "rejoin the fleet, which this board had left")
	must(t, standby, "systemctl", "stop", "muster")
	mustContain(t, o.types(both), "start the service")
	must(t, standby, "dpkg", "--purge", "muster")
	o.types("echo 'rollout: {healthy_for: 7s}' >>" + ownersProfile)
	mustContain(t, o.types(both), "install Muster "+oldestVersion+" ("+runtime.GOARCH+")",
		"come from the running fleet, and differ from your profile: rollout.healthy_for")

	other := fmt.Sprintf("agent install pi%d --profile other.yaml --yes", standby.Index)
	mustContain(t, o.types("agent init --boards 1 --cluster other --application postgresql --out other.yaml"),
		"agent install HOST")
	o.fails(5, other, `belongs to cluster "lab"`, "move /var/lib/muster and /etc/muster/profile.yaml elsewhere")
	must(t, standby, "systemctl", "stop", "muster")
	o.fails(5, other, `belongs to cluster "lab"`)
	must(t, standby, "mv", "/var/lib/muster", placeProfile, "/root")
	o.fails(5, other, "Muster "+oldestVersion+" is already installed", "apt remove muster")
	must(t, standby, "sh", "-c", "apt remove muster --yes")
	mustContain(t, o.types(other), "The board has its role in cluster other", "The setup of postgresql continues")
	must(t, standby, "grep", "-x", "postgresql", "/etc/muster-application")
	awaitShell(t, standby, "systemctl show --property=ActiveState --value muster-setup | grep ^activ")
	mustContain(t, o.types(other), nothingToDo)
}

// followSudoHints leaves pi1 as it finds it, with a sudo that needs a password.
func followSudoHints(t *testing.T, o sshOwner) {
	const check, rules = "agent install pi1 --check", "/etc/sudoers.d/rules"
	b := o.boards[0]
	b.WriteFile(rules, []byte("Defaults noexec\n"), 0o440)
	o.start(check).answerSudo().ends(1, "sudo's option noexec")
	for _, option := range []string{"requiretty", "noexec"} {
		strict := "pi ALL=(ALL) NOPASSWD: ALL\nDefaults " + option + "\n"
		b.WriteFile(rules, []byte(strict), 0o440)
		o.fails(1, check, "Defaults:USER !"+option)
		b.WriteFile(rules, []byte(strict+"Defaults:pi !"+option+"\n"), 0o440)
		o.types(check)
	}
	must(t, b, "sh", "-ec", "rm "+rules+"; passwd --lock pi")
	o.start(check).ends(1, "this user does not have one", "root@HOST")
	must(t, b, "sh", "-ec", "passwd --unlock pi; gpasswd --delete pi sudo")
	o.start(check).ends(1, "may not run sudo", "root@HOST")
	must(t, b, "gpasswd", "--add", "pi", "sudo")
	mustContain(t, o.types("agent install ssh://root@pi1:22 --check"), "All checks passed")
}

// interruptInstallation lets the command wait for dpkg's lock, and then interrupts it while its own dpkg runs.
func interruptInstallation(t *testing.T, o sshOwner, command string) {
	b := o.boards[0]
	pause := func(name string) []byte {
		return fmt.Appendf(nil, "#!/bin/sh\ntouch /run/%[1]s\nwhile [ -e /run/%[1]s ]; do sleep 0.1; done\n", name)
	}
	b.WriteFile("/root/slow/DEBIAN/control",
		[]byte("Package: slow\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: slow\n"), 0o644)
	b.WriteFile("/root/slow/DEBIAN/postinst", pause("locked"), 0o755)
	b.WriteFile("/usr/sbin/policy-rc.d", pause("configuring"), 0o755)
	must(t, b, "sh", "-ec", "dpkg-deb --build /root/slow; systemd-run dpkg --install /root/slow.deb")
	awaitShell(t, b, "test -e /run/locked")
	term := o.start(command).await("waiting for another program that is installing packages")
	must(t, b, "rm", "/run/locked")
	awaitShell(t, b, "test -e /run/configuring")
	term.press("\x03").ends(1, "interrupted", "run the same command again")
	awaitShell(t, b, "! pgrep sshd-session")
	must(t, b, "rm", "/usr/sbin/policy-rc.d", "/run/configuring")
	awaitShell(t, b, "dpkg-query --show --showformat='${Status}' muster | grep 'ok installed'")
}
