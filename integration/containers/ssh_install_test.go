package containers

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/internal/testtier"
)

const (
	ownersProfile = laptopHome + "/.config/muster/profile.yaml"
	// nothingToDo is the plan for a member.
	nothingToDo = "nothing to do, it already belongs to the fleet"
)

// TestInstallOverSSH follows a fleet from day one to its first upgrade. Each part continues where the last one ended.
func TestInstallOverSSH(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	newPackage := debPath(t, secondVersion)
	o := newSSHOwner(t, 4)
	first, later := o.boards[:3], o.boards[3]
	const settings = "Host pi2\n  PubkeyAuthentication no\nHost pi3\n  User root\n" +
		"Host *\n  RequestTTY force\n  RemoteCommand tmux attach\n"
	o.configure(settings)
	makeRaspberryPi(t, first[0])
	useSudoRS(t, first[1])
	makeDietPi(t, first[2])
	login := func(command string) *terminal {
		return o.start(command).answerSudo().answer("'s password:", sudoPassword)
	}

	o.types("agent init --boards 3 --no-passphrase")
	etcd := startPlainEtcd(t, first[2])
	must(t, first[0], "sh", "-c", "echo root:1234 | chpasswd") // harmless, because OpenSSH takes only root's keys
	swarm := startListener(t, first[0], "udp", 7946)
	must(t, first[1], "sh", "-ec", "useradd ubuntu; echo ubuntu:ubuntu | chpasswd")
	login("agent install pi1 pi2 pi3 --yes").ends(5, "pi3: the host already runs etcd", "agent adopt",
		"pi2: ssh accepts the image's default password for ubuntu", "No host was changed")
	must(t, first[2], "systemctl", "stop", etcd)
	must(t, first[1], "passwd", "--lock", "ubuntu")
	must(t, first[2], "sh", "-c", "echo root:dietpi | chpasswd")
	o.fails(5, "agent install pi3 --check", "default password for root", "passwd root")
	must(t, first[2], "sh", "-c", `printf 'a new one\na new one\n' | passwd root`)
	login("agent install pi1 pi2 pi3 --yes").ends(5, "pi1: Muster's ports are in use: perl (process ",
		"listens on UDP port 7946", "No host was changed")
	mustBeUntouched(t, first...)
	must(t, first[0], "systemctl", "stop", swarm)

	login("agent install pi1 pi2 pi3").confirm().ends(0, "its first boards will create the cluster",
		"pi1: its host name is now lab-", "All 3 boards have their roles")
	before := awaitPlaces(t, "three voters", 3, first...)
	mustHoldNoSecret(t, o, first...)
	// The search has covered the arguments of programs only if sudo has logged them.
	must(t, first[0], "sh", "-c", "journalctl --identifier=sudo | grep 'COMMAND=/usr/bin/agent join --profile -'")
	must(t, first[0], "sh", "-c", "grep -r 'join_fleet [0-9]' /var/log/sudo-io && ! find /tmp -type p | grep .")

	o.types("(cat " + ownersProfile + "; echo 'rollout: {healthy_for: 2s}') >changed.yaml\n" +
		"agent profile apply changed.yaml --yes && rm changed.yaml")
	running := processes(t, first...)
	screen := login("agent install pi1 pi2 pi3").ends(0, "All 3 boards have their roles")
	if strings.Count(screen, nothingToDo) != 3 {
		t.Error("the repeated command has work for a member")
	}

	// From here on, only pi1's ssh is within reach, so the fleet's settings can come only from that member.
	o.configure("Host pi4\n  ProxyJump pi1\n")
	for _, b := range o.boards[1:] {
		must(t, o.laptop, "ip", "route", "add", "prohibit", b.Address())
	}
	o.lab.Drop(o.laptop.Index, 1, 7946)
	o.start("agent install pi4 --check").answerSudo().ends(0, "also name a host that belongs to it",
		"New boards will only join", "Nothing was changed")
	mustBeUntouched(t, later)
	o.start("agent install pi4 pi1").answerSudo().confirm().ends(0, "rollout.healthy_for", "pi4 is a standby")
	o.lab.Heal()
	must(t, o.laptop, "ip", "route", "flush", "type", "prohibit")
	mustBeSame(t, before, awaitPlaces(t, "three voters and a standby", 3, o.boards...))
	mustStillRun(t, running, first...)
	for _, b := range o.boards {
		must(t, b, "sh", "-c", "agent profile show | grep 'healthy_for: 2s'")
		must(t, b, "test", "-f", upgradeDir+"/muster_"+firstVersion+".deb")
	}
	must(t, later, "grep", "^founding: never", placeProfile)

	// Muster's own sockets are no conflict, even if the agent does not answer where join looks for it.
	must(t, later, "agent", "join", "--profile", placeProfile)
	must(t, later, "sh", "-c", "agent join --run-dir /run/none --timeout 1s --profile "+placeProfile+"; test $? = 4")
	must(t, later, "systemctl", "disable", "--now", "muster")
	k3s := startListener(t, later, "tcp", 2380)
	fails(t, later, 5, []string{"perl (process ", "TCP port 2380"}, "agent", "join", "--profile", placeProfile)
	must(t, later, "sh", "-c", "! systemctl is-enabled muster && systemctl stop "+k3s)
	must(t, later, "agent", "join", "--profile", placeProfile)

	// Only the copy that the laptop has kept can now stand in for --from.
	o.laptop.CopyFile(laptopHome+"/new.deb", newPackage, 0o644)
	o.types("rm -r " + o.folder + "/packages && agent upgrade new.deb --all --yes")
	awaitUpgraded(t, secondVersion, o.boards...)
}

// makeRaspberryPi gives a board a stock host name, and a talkative login shell without POSIX syntax. Its sudo logs the
// input, the output and the arguments of every program that runs below it.
func makeRaspberryPi(t *testing.T, b *Board) {
	b.WriteFile("/etc/hostname", []byte("raspberrypi\n"), 0o644)
	b.WriteFile("/etc/hosts", []byte("127.0.0.1 localhost\n127.0.1.1 raspberrypi\n"), 0o644)
	b.WriteFile("/home/pi/.tcshrc", []byte("echo -n 'Welcome! arch s390x'\n"), 0o644)
	b.WriteFile("/etc/sudoers.d/log", []byte("Defaults log_subcmds, log_input, log_output, !compress_io\n"), 0o440)
	must(t, b, "sh", "-ec", "hostname raspberrypi; usermod --shell /usr/bin/tcsh pi")
}

// useSudoRS gives a board the sudo of Ubuntu 25.10 and later.
func useSudoRS(t *testing.T, b *Board) {
	must(t, b, "sh", "-ec", "ln -sf /usr/bin/sudo-rs /usr/bin/sudo; sudo --version 2>&1 | grep sudo-rs")
}

// makeDietPi leaves a board with Dropbear, and without scp, sftp, sudo and D-Bus.
func makeDietPi(t *testing.T, b *Board) {
	must(t, b, "sh", "-ec", `systemctl disable --now ssh.service
		rm /usr/bin/sudo /usr/bin/scp /usr/lib/openssh/sftp-server
		mkdir -p /etc/dropbear
		systemd-run --unit=dropbear --property=Type=forking /usr/sbin/dropbear -R
		systemctl mask --now dbus.socket dbus.service`)
}

// startPlainEtcd starts a stock etcd, and returns its unit.
func startPlainEtcd(t *testing.T, b *Board) string {
	b.CopyFile("/usr/local/bin/etcd", stockProgram(t, "etcd", "go.etcd.io/etcd/server/v3"), 0o755)
	b.WriteFile("/etc/systemd/system/etcd.service",
		[]byte("[Service]\nType=notify\nExecStart=/usr/local/bin/etcd --data-dir /var/lib/etcd\n"), 0o644)
	must(t, b, "systemctl", "start", "etcd.service")
	return "etcd.service"
}

// startListener starts a program that holds a port, and returns its unit.
func startListener(t *testing.T, b *Board, protocol string, port int) string {
	b.WriteFile("/root/listen.pl", []byte(`use IO::Socket::INET;
		($protocol, $port) = @ARGV;
		$socket = IO::Socket::INET->new(Proto => $protocol eq "tcp" ? 6 : 17, LocalPort => $port,
			$protocol eq "tcp" ? (Listen => 1, Type => SOCK_STREAM) : (Type => SOCK_DGRAM)) or die $!;
		fork ? exit : sleep;`), 0o644)
	unit := fmt.Sprint("listener-", port)
	must(t, b, "systemd-run", "--unit", unit, "--property=Type=forking", "perl", "/root/listen.pl", protocol,
		fmt.Sprint(port))
	return unit
}

func mustBeUntouched(t *testing.T, on ...*Board) {
	t.Helper()
	for _, b := range on {
		if found := must(t, b, "find", "/etc", "/usr", "/var", "/tmp", "/run", "-name", "*muster*"); found != "" {
			t.Fatalf("board %d was changed:\n%s", b.Index, found)
		}
	}
}

// processes returns the IDs of the agent and of etcd on each board.
func processes(t *testing.T, on ...*Board) (ids []string) {
	for _, b := range on {
		agent := shows(t.Context(), b, "MainPID")
		ids = append(ids, agent, must(t, b, "pgrep", "--parent", agent))
	}
	return ids
}

func mustStillRun(t *testing.T, before []string, on ...*Board) {
	t.Helper()
	if now := processes(t, on...); !slices.Equal(now, before) {
		t.Errorf("members were restarted: their processes were %v, and are %v", before, now)
	}
}

// mustHoldNoSecret searches the files and journals of the laptop and the boards for the secret and the password.
func mustHoldNoSecret(t *testing.T, o sshOwner, on ...*Board) {
	t.Helper()
	secret := secretOf([]byte(must(t, o.laptop, "cat", ownersProfile)))
	for _, b := range append(slices.Clone(on), o.laptop) {
		journal := must(t, b, "journalctl", "--no-pager", "--all", "--output=verbose")
		if strings.Contains(journal, secret) || strings.Contains(journal, "$ecret") {
			t.Errorf("the journal of board %d has the secret or the password", b.Index)
		}
		// The agent keeps the last profile that worked in its state directory.
		found := must(t, b, "sh", "-c", `grep -rlsF -D skip -e "$0" -e "$1" /etc /home /root /run /tmp /var /dev/shm |
			grep -v ^/var/lib/muster/`, secret, sudoPassword)
		if found != placeProfile && found != ownersProfile {
			t.Errorf("on board %d, the secret or the password is in:\n%s", b.Index, found)
		}
	}
}

func mustContain(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, word := range words {
		if !strings.Contains(text, word) {
			t.Errorf("the command did not print %q", word)
		}
	}
}
