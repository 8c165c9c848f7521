package containers

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// cutStep is a command with a true power cut right after it.
type cutStep struct {
	script string   // runs in /home/pi, as if pi had called sudo
	at     []string // calls of systemctl, as shell patterns: the power first fails after each, and the script is repeated
	shows  string   // a script that must print the same before and after the cut
	down   bool     // no agent serves afterwards
}

// listFiles prints the name, type, owner, mode and content of all that a command may change outside the agent's state.
const listFiles = `set -- /etc /home /usr/local/bin /var/lib/muster-certs /var/lib/etcd/pki /var/lib/etcd/*.*
find "$@" -printf '%p %y %u:%g %m %l\n' 2>/dev/null || :
find "$@" -type f -exec cksum {} + 2>/dev/null || :
`

// holdSystemctl stops after the call in /run/hold. It first commits the journal of ext4, as any program's fsync does.
const holdSystemctl = `#!/bin/sh
/bin/systemctl "$@" || exit
case "$*" in $(cat /run/hold 2>/dev/null || echo none))
	echo >/var/tmp/commit; sync /var/tmp/commit; touch /run/held; sleep infinity
esac
`

const asPi = "cd /home/pi; export SUDO_UID=1000 SUDO_GID=1000 HOME=/home/pi\n"

// boardWithCard is a board with true power cuts, on which the user pi has a profile for one board.
func boardWithCard(t *testing.T, image Image) *Board {
	t.Helper()
	program := filepath.Join(installed(t, suite(t)).layer, "usr/bin/agent")
	b := New(t, 1, image).Board(1)
	b.CopyFile("/opt/agent", program, 0o755)
	b.CopyFile("/opt/muster.deb", debPath(t, firstVersion), 0o644)
	b.WriteFile("/usr/local/sbin/systemctl", []byte(holdSystemctl), 0o755)
	b.GiveCard()
	b.PowerOn()
	must(t, b, "sh", "-ec", `useradd --create-home --uid 1000 pi; cd /home/pi; umask 077
		/opt/agent profile new --cluster lab --boards 1 >lab.yaml
		echo 'rollout: {healthy_for: 1s}' >>lab.yaml; sync -f .`)
	return b
}

// cutWhenHeld runs a script until a stand-in on the board has made /run/held, and then cuts the power.
func cutWhenHeld(t *testing.T, b *Board, hold, script string, beforeCut ...func()) {
	t.Helper()
	must(t, b, "sh", "-c", `echo "$1" >/run/hold`, "sh", hold)
	ended := make(chan string, 1)
	go func() {
		out, stderr, _ := b.Exec(t.Context(), "bash", "-ec", asPi+script)
		ended <- out + stderr
	}()
	outside.Eventually(t, "held at "+hold, upgradeLimit, func(ctx context.Context) error {
		if len(ended) > 0 {
			t.Fatalf("%s ended before %q: %v", script, hold, <-ended)
		}
		_, err := try(ctx, b, "test", "-e", "/run/held")
		return err
	})
	for _, step := range beforeCut {
		step()
	}
	b.PowerCut()
	<-ended
	b.PowerOn()
}

func cutAfterEach(t *testing.T, b *Board, steps ...cutStep) {
	t.Helper()
	cuts := 0
	for _, s := range steps {
		t.Log(s.script)
		for _, call := range s.at {
			cutWhenHeld(t, b, call, s.script)
		}
		look := listFiles + s.shows
		ctx, cancel := context.WithTimeout(t.Context(), upgradeLimit)
		out, stderr, code := b.Exec(ctx, "bash", "-ec", asPi+s.script+"\necho =====\n"+look)
		cancel()
		said, before, _ := strings.Cut(strings.TrimSpace(out), "=====\n")
		if code != 0 {
			t.Errorf("%s: exit %d: %s%s", s.script, code, said, stderr)
			continue
		}
		b.PowerCut()
		b.PowerOn()
		cuts += 1 + len(s.at)
		if !s.down {
			if _, err := try(t.Context(), b, "agent", "wait", "--timeout", "50s"); err != nil {
				t.Errorf("after %s: %v", s.script, err)
			}
		}
		after := must(t, b, "bash", "-c", asPi+look)
		if lost, left := linesOnlyIn(before, after), linesOnlyIn(after, before); lost+left != "" {
			t.Errorf("%s\nbefore the power cut:\n%safter it:\n%s", s.script, lost, left)
		}
	}
	t.Logf("%d true power cuts", cuts)
}

func linesOnlyIn(text, other string) (lines string) {
	others := strings.Split(other, "\n")
	for line := range strings.SplitSeq(text, "\n") {
		if !slices.Contains(others, line) {
			lines += fmt.Sprintf("  %s\n", line)
		}
	}
	return lines
}

const (
	joinLab   = "agent join --profile lab.yaml"
	allKeys   = "agent etcdctl get --prefix app/"
	isEnabled = "systemctl is-enabled muster || :"
)

// TestCutWithoutAPackage copies the program as "make install" does.
func TestCutWithoutAPackage(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	cutAfterEach(t, boardWithCard(t, suite(t).bare()),
		cutStep{script: "install /opt/agent /usr/local/bin/agent; " + joinLab + "; agent etcdctl put app/a 1",
			at: []string{"enable muster.service"}, shows: allKeys},
		cutStep{script: "agent report r.tar.gz; agent snapshot save - >s.db; agent profile new >new.yaml"})
}

func TestCutAfterEveryVerb(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	const (
		snapshots = "agent snapshot list -o json | grep '\"name\"' || :"
		quota     = "agent profile show | grep quota"
	)
	join := cutStep{script: joinLab + "; agent etcdctl put app/a 1; agent etcdctl put app/b 2", shows: allKeys}
	bare, packaged := suite(t).bare(), installed(t, suite(t))
	for name, c := range map[string]struct {
		image Image
		steps []cutStep
	}{"installation": {bare, []cutStep{
		{script: "install /opt/agent /usr/local/bin/agent; agent service install", down: true, shows: isEnabled},
		{script: "agent service uninstall", down: true, shows: isEnabled},
		{script: "rm /usr/local/bin/agent; apt-get install --yes /opt/muster.deb", down: true,
			shows: "dpkg --verify muster; dpkg-query --show muster; " + isEnabled},
		join,
		{script: "agent hostname shelf"},
		{script: "agent service restart"},
		{script: "dpkg --purge muster", down: true, shows: "ls -d /var/lib/muster* || :"},
	}}, "files": {packaged, []cutStep{
		join,
		{script: "agent profile new >new.yaml"},
		{script: "agent profile show --full --out shown.yaml"},
		{script: "agent owner new --no-passphrase --key keys/of/owner.key"},
		{script: "agent rollout sign --cluster lab --reboot --key keys/of/owner.key >reboot.rollout"},
		{script: "agent report report.tar.gz"},
		{script: "agent cert issue laptop --role app/:r --out certs/laptop"},
		{script: "agent cert issue laptop --role app/:r --out certs/laptop"}, // replaces the files
	}}, "snapshots": {packaged, []cutStep{
		join,
		{script: "agent snapshot save; agent etcdctl put app/c 3; agent snapshot save", shows: snapshots},
		{script: `set -- /var/lib/muster/snapshots/*.db.gz; agent snapshot rm "$(basename $1 .db.gz)"`, shows: snapshots},
		{script: "agent snapshot save saved.db"},
		{script: "agent snapshot save - >piped.db"},
		{script: "agent snapshot export --warn-after 0 -- cat >exported.db"},
		{script: "agent etcdctl snapshot save etcdctl.db"},
		{script: "agent etcdutl snapshot restore saved.db --data-dir restored"},
		{script: "agent delete --yes app/", shows: allKeys},
		{script: "agent restore --yes saved.db", shows: allKeys},
	}}, "requests": {packaged, []cutStep{
		join,
		{script: "agent cert issue web --role app/:rw --for pi"},
		{script: "agent cert revoke web", shows: "agent cert list -o json | grep -i 'name\\|revoked'"},
		{script: "agent access off", shows: "agent etcdctl auth status | grep Status"},
		{script: "agent access on", shows: "agent etcdctl auth status | grep Status"},
		{script: `sed 's/^  #* *quota: .*/  quota: 100MiB/' lab.yaml >/run/next.yaml
			agent profile apply --yes /run/next.yaml`, shows: quota},
		{script: "agent profile back --yes", shows: quota},
		{script: "agent rotate --yes", shows: "cksum /var/lib/muster/pki/ca.*; " + allKeys},
	}}, "absences": {packaged, []cutStep{
		{script: `sed 's/^boards: 1/boards: 3/' lab.yaml >/run/three.yaml
			agent join --profile /run/three.yaml --no-wait; agent leave --yes`, down: true,
			shows: isEnabled + "; systemctl is-active muster || :"},
		join,
		// The power fails before the shutdown has synced anything.
		{script: `mkdir /run/bin; printf '#!/bin/sh\n[ "$1" = reboot ] || exec /bin/systemctl "$@"' >/run/bin/systemctl
			chmod +x /run/bin/systemctl; PATH=/run/bin:$PATH agent reboot -- cp lab.yaml /etc/updated`},
		{script: "until agent events | grep 'reboot passed'; do sleep 0.5; done", shows: allKeys},
	}}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cutAfterEach(t, boardWithCard(t, c.image), c.steps...)
		})
	}
}

// dpkg does not sync a conffile, and later takes an empty one for the owner's edit.
func TestCutInTheFirstPostinst(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	b := boardWithCard(t, suite(t).bare())
	b.WriteFile("/usr/local/sbin/systemd-sysusers", []byte(holdPostinst), 0o755)
	cutWhenHeld(t, b, firstVersion, "dpkg --install /opt/muster.deb")
	cutAfterEach(t, b, cutStep{script: "dpkg --configure -a", down: true, shows: isEnabled})
	must(t, b, "grep", "override_rc", "/etc/needrestart/conf.d/muster.conf")
	mustShow(t, b, map[string]string{"ActiveState": "active", "UnitFileState": "enabled"})
}

func TestCutInAdoptAndEject(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	b := boardWithCard(t, installed(t, suite(t)))
	runByHand(t, []*Board{b})
	must(t, b, "sh", "-ec", `etcdctl --endpoints "$1:2379" put app/a 1
		sed -i 's/  tls: true/  tls: false/' /home/pi/lab.yaml; sync -f /`, "sh", b.Address())
	const units = "systemctl is-enabled muster etcd || :"
	cutAfterEach(t, b,
		cutStep{script: "agent adopt --profile lab.yaml --check --snapshot old.db", down: true},
		cutStep{script: "agent adopt --profile lab.yaml --yes", shows: units + "; " + allKeys,
			at: []string{"disable etcd*", "stop *etcd*", "enable muster*"}},
		cutStep{script: "agent eject --yes", shows: units, down: true, at: []string{"disable muster*"}},
		cutStep{script: "agent adopt --profile /etc/muster/profile.yaml --data-dir /var/lib/etcd/data --yes",
			shows: units + "; " + allKeys, at: []string{"enable muster*"}})
	if got := must(t, b, "agent", "etcdctl", "get", "--print-value-only", "app/a"); got != "1" {
		t.Errorf("the key is %q", got)
	}
}

// The board has a profile of its own, with which an agent would found a cluster beside the old server.
func TestCutInTheCopyAndTheUndoOfAdopt(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	b := boardWithCard(t, installed(t, suite(t)))
	runByHand(t, []*Board{b})
	must(t, b, "sh", "-ec", `etcdctl --endpoints "$1:2379" put app/a 1; systemctl stop muster
		sed -i 's/  tls: true/  tls: false/' /home/pi/lab.yaml
		install -D -g _muster -m 640 /home/pi/lab.yaml /etc/muster/profile.yaml; sync -f /`, "sh", b.Address())
	const (
		adopt   = "agent adopt --profile lab.yaml --yes"
		copying = adopt + ` & until [ -e /var/lib/muster/etcd.staging/member/snap/db ]; do kill -0 $!; done
			kill -STOP $!; echo $! >/run/copier; touch /run/held; sleep infinity`
	)
	// The script sends the signal itself, because the copy takes less time than a command from outside.
	syncHalfCopied := func() {
		stopProcess(t, b, must(t, b, "cat", "/run/copier"))
		must(t, b, "sync", "/var/lib/muster")
	}
	serves := "until etcdctl --endpoints " + b.Address() + ":2379 get app/a | grep -x 1; do sleep 0.2; done"
	undo := cutStep{script: "agent adopt --undo --yes", down: true,
		shows: "systemctl is-enabled muster etcd || :; find /var/lib/muster/ -name 'etcd*' -o -name 'adopting*'; " + serves}
	interrupted := undo
	interrupted.at = []string{"start --no-block etcd*", "show --property=UnitFileState --value muster.service"}

	cutWhenHeld(t, b, "none", copying, syncHalfCopied)
	cutAfterEach(t, b, interrupted)
	mustShow(t, b, map[string]string{"ActiveState": "inactive", "UnitFileState": "disabled"})
	cutAfterEach(t, b, cutStep{script: adopt + " --no-start", down: true,
		shows: "find /var/lib/muster/etcd.given -printf '%p %u %m\\n' -type f -exec cksum {} +"}, undo)
	cutWhenHeld(t, b, "none", copying, syncHalfCopied)
	cutAfterEach(t, b, cutStep{script: adopt, shows: allKeys})
	if got := must(t, b, "agent", "etcdctl", "get", "--print-value-only", "app/a"); got != "1" {
		t.Errorf("the key is %q", got)
	}
}
