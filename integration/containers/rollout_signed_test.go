package containers

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/outside"
	"muster/internal/testtier"
)

var rolloutBoards = flag.Int("rollout-boards", 5, "boards in the scenarios of a good setting, package and reboot")

// signedLimit is for a rollout on so many boards.
func signedLimit(boards int) time.Duration { return limit + time.Duration(boards)*2*time.Minute }

// owner is a laptop without an agent: this machine, with the program of the first package and a key.
type owner struct {
	t    *testing.T
	dir  string
	keys string // the line for the profile
}

func newOwner(t *testing.T) *owner {
	t.Helper()
	boards.Require(t, Needed())
	o := &owner{t: t, dir: t.TempDir()}
	o.run(`dpkg-deb --extract "$1" . && usr/bin/agent owner new --no-passphrase >keys`, debPath(t, firstVersion))
	o.keys = o.read("keys")
	return o
}

func (o *owner) run(script string, args ...string) {
	o.t.Helper()
	script = `cd "$1" && export XDG_CONFIG_HOME="$1" && shift && ` + script
	if err := sh(script, append([]string{o.dir}, args...)...); err != nil {
		o.t.Fatal(err)
	}
}

func (o *owner) read(name string) string {
	o.t.Helper()
	text, err := os.ReadFile(filepath.Join(o.dir, name))
	if err != nil {
		o.t.Fatal(err)
	}
	return string(text)
}

const requestFile = "/root/x.rollout"

// sign signs a request and takes it to a board.
func (o *owner) sign(to *Board, args ...string) {
	o.t.Helper()
	o.run(`usr/bin/agent rollout sign --cluster lab "$@" >x.rollout`, args...)
	to.CopyFile(requestFile, filepath.Join(o.dir, "x.rollout"), 0o600)
}

func (o *owner) signUpgrade(to *Board, version string) {
	o.t.Helper()
	o.sign(to, "--new", debPath(o.t, version), "--from", debPath(o.t, firstVersion))
}

// signedFleet founds a fleet that trusts the owner.
func signedFleet(t *testing.T, o *owner, boards int) *Fleet {
	t.Helper()
	f := rebootFleet(t, boards, 3, o.keys)
	logRolloutsOnFailure(t, f)
	return f
}

func logRolloutsOnFailure(t *testing.T, f *Fleet) {
	t.Cleanup(func() {
		for _, b := range f.Boards() {
			if t.Failed() {
				out, _ := try(context.Background(), b, "sh", "-c",
					"agent rollout; journalctl --no-pager -n 30 -t muster-upgrade")
				t.Logf("board %d:\n%s", b.Index, out)
			}
		}
	})
}

// startRequest runs "agent rollout start" to its end.
func startRequest(t *testing.T, b *Board, boards, want int, words string, flags ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), signedLimit(boards))
	defer cancel()
	out, errs, code := b.Exec(ctx, "agent", append([]string{"rollout", "start", requestFile, "--yes"}, flags...)...)
	if t.Log(out + errs); code != want || !strings.Contains(out+errs, words) {
		t.Fatalf("agent rollout start: exit %d, want %d and %q", code, want, words)
	}
}

// switchOneOff shuts a standby down, and returns it and the other boards.
func switchOneOff(t *testing.T, all []*Board) (off *Board, on []*Board) {
	t.Helper()
	off = boardsInRole(t, all, "standby")[0]
	off.ShutDown()
	on = slices.DeleteFunc(slices.Clone(all), func(b *Board) bool { return b == off })
	eventually(t, "the board is seen to be off", func(ctx context.Context) error {
		out, err := try(ctx, on[0], "sh", "-c", "agent rollout -o json | tr -d ' \n'")
		if err == nil && !strings.Contains(out, `"step":"off"`) {
			err = fmt.Errorf("it says %s", out)
		}
		return err
	})
	return off, on
}

// installs counts how often dpkg has installed a version on a board.
func installs(t *testing.T, b *Board, version string) int {
	t.Helper()
	n := 0
	for line := range strings.Lines(must(t, b, "cat", "/var/log/dpkg.log") + "\n") {
		if strings.Contains(line, " upgrade muster:") && strings.HasSuffix(line, " "+version+"\n") {
			n++
		}
	}
	return n
}

func TestRolloutSignedUpgrade(t *testing.T) {
	testtier.Extended(t)
	testtier.Timed(t)
	o := newOwner(t)
	f := signedFleet(t, o, *rolloutBoards)
	all := f.Boards()
	founded := awaitPlaces(t, "before", 3, all...)
	off, on := switchOneOff(t, all)
	o.signUpgrade(on[0], secondVersion)
	mustBeHeld, w := hold(t, on...), f.write(boardsInRole(t, on, "voter")...)
	begin := time.Now()
	startRequest(t, on[0], len(all), 0, "catch up when they return: "+off.Hostname())
	t.Logf("%d boards were upgraded in %v", len(on), time.Since(begin).Round(time.Second))
	for _, b := range on {
		if n := installs(t, b, secondVersion); n != 1 {
			t.Errorf("board %d had installed the package %d times when the command ended", b.Index, n)
		}
	}
	mustBeHeld()
	// The late board must get the packages from a board that has fetched them.
	must(t, on[0], "rm", "-r", "/var/lib/muster/packages")
	off.GiveCard()
	off.PowerOn()
	// Its power fails while root copies them.
	must(t, off, "sh", "-c", "until [ -e /var/lib/muster-upgrade/orders/new.deb ]; do sleep 0.1; done")
	off.PowerCut()
	off.PowerOn()
	outside.Await(t, "the late board follows", signedLimit(1),
		func(ctx context.Context) ([]outside.Status, error) { return views(ctx, all) }, runs(secondVersion))
	awaitNoRollout(t, all)
	t.Logf("all %d after %v", len(all), time.Since(begin).Round(time.Second))
	w.stopWithoutGap()
	mustBeSame(t, founded, awaitPlaces(t, "after", 3, all...))
	startRequest(t, on[0], 0, 5, "has already been used")
}

// TestRolloutSignedCutAtEachStep has one board, so that no other can tell it what its card has lost.
func TestRolloutSignedCutAtEachStep(t *testing.T) {
	testtier.Extended(t)
	o := newOwner(t)
	t.Parallel()
	debPath(t, cueBugVersion)
	f := New(t, 1, installed(t, suite(t)))
	all, b := f.Boards(), f.Board(1)
	b.WriteFile("/usr/local/sbin/systemd-sysusers", []byte(holdPostinst), 0o755)
	b.CopyFile(onBoard(oldEtcdVersion), debPath(t, oldEtcdVersion), 0o644)
	b.GiveCard()
	b.PowerOn()
	logRolloutsOnFailure(t, f)
	b.WriteFile("/root/lab.yaml", fmt.Appendf(nil, "cluster: lab\nsecret: mst1-%s\nboards: 1\n%s\n%s",
		secretOf(newProfile(t, b)), "rollout: {healthy_for: 1s, timeout: 60s}", o.keys), 0o600)
	must(t, b, "dpkg", "--install", onBoard(oldEtcdVersion))
	await(t, "the version to begin with", all, runs(oldEtcdVersion))
	must(t, b, "sh", "-ec", "agent join --profile /root/lab.yaml; agent etcdctl put app/a 1")
	cut := func(when string) {
		t.Log("a power cut", when)
		b.PowerCut()
		b.PowerOn()
	}
	awaitVersion := func(version string) {
		t.Helper()
		outside.Await(t, "it runs version "+version, upgradeLimit,
			func(ctx context.Context) ([]outside.Status, error) { return views(ctx, all) }, runs(version))
		awaitUpgraded(t, version, b)
	}

	o.sign(b, "--new", debPath(t, secondVersion), "--from", debPath(t, oldEtcdVersion))
	must(t, b, "systemctl", "stop", "muster-upgrade.path")
	startRequest(t, b, 0, 0, "The rollout has started", "--no-wait")
	cut("after the request is stored")
	awaitSlowRollout(t, "unconfirmed", needsConfirmation(b), b)
	cut("after root has copied the packages")
	awaitSlowRollout(t, "unconfirmed", needsConfirmation(b), b)
	must(t, b, "systemd-run", "flock", upgradeDir+"/guard.lock", "sleep", "infinity") // dpkg must not begin
	must(t, b, "agent", "rollout", "confirm")
	cut("after the confirmation")
	awaitVersion(secondVersion)
	awaitNoRollout(t, all)

	o.sign(b, "--new", debPath(t, cueBugVersion), "--from", debPath(t, secondVersion))
	startRequest(t, b, 1, 0, "has finished on all online boards.")
	cut("after the request is followed")
	awaitVersion(cueBugVersion)
	awaitRollout(t, "on probation", hasProbation(cueBugVersion), all...)
	must(t, b, "sh", "-c", "echo "+secondVersion+" >/run/hold; touch /run/cue")
	awaitShell(t, b, "test -e /run/held")
	cut("on the way back from the probation")
	awaitVersion(secondVersion)
	cut("after the way back")
	awaitRollout(t, "the failure is reported", versionFailed(cueBugVersion), all...)
	awaitShell(t, b, "agent rollout resume")
	cut("after the resumption")
	awaitNoRollout(t, all)
	awaitVersion(secondVersion)
	awaitNoProbation(t, b)
	must(t, b, "sh", "-ec", "! dpkg --verify muster | grep .; agent etcdctl get app/a | grep -x 1")
	if n := installs(t, b, cueBugVersion); n > 1 {
		t.Errorf("the package that failed was installed %d times", n)
	}
}

func TestRolloutSignedReboot(t *testing.T) {
	testtier.Long(t)
	o := newOwner(t)
	f := signedFleet(t, o, *rolloutBoards)
	all := f.Boards()
	off, on := switchOneOff(t, all)
	o.sign(on[0], "--reboot")
	w := f.write(boardsInRole(t, on, "voter")...)
	boots := map[*Board]Boot{}
	for _, b := range on {
		boots[b] = b.Boot()
	}
	begin := time.Now()
	startRequest(t, on[0], 0, 0, "The rollout has started", "--no-wait")
	each(t, on, func(b *Board) error { return b.AwaitReboot(boots[b], signedLimit(len(all))) })
	awaitNoRollout(t, on)
	t.Logf("%d boards rebooted in %v", len(on), time.Since(begin).Round(time.Second))
	off.PowerOn()
	off.must(off.AwaitReboot(off.Boot(), signedLimit(1)))
	awaitNoRollout(t, all)
	t.Logf("all %d after %v", len(all), time.Since(begin).Round(time.Second))
	w.stopWithoutGap()
	awaitPlaces(t, "after", 3, all...)
	// A board that meant to reboot again would show a step, and would have left a request.
	awaitNoRollout(t, all)
	for _, b := range all {
		must(t, b, "test", "!", "-e", "/run/muster/order.json")
	}
}

func TestRolloutSignedBadPackage(t *testing.T) {
	testtier.Extended(t)
	o := newOwner(t)
	f := signedFleet(t, o, 4)
	all := f.Boards()
	voters := boardsInRole(t, all, "voter")
	// The wait for an agent that cannot start is the gate's timeout.
	applyEdited(t, voters[0], len(all), "s/timeout: 60s/timeout: 20s/", 0, "(revision 1)")
	o.signUpgrade(voters[0], crashesVersion)
	w := f.write(voters...)
	startRequest(t, voters[0], len(all), 1, "version "+crashesVersion+" failed on ")
	awaitPlaces(t, "after", 3, all...)
	await(t, "all run the old version", all, runs(firstVersion))
	w.stopWithoutGap()
	o.signUpgrade(voters[0], crashesVersion)
	startRequest(t, voters[0], 0, 5, "upgrade to a fixed version")
	must(t, voters[1], "agent", "rollout", "resume", "--yes")
	awaitNoRollout(t, all)
	tried := 0
	for _, b := range all {
		tried += installs(t, b, crashesVersion)
	}
	if tried != 1 {
		t.Errorf("the package was installed %d times", tried)
	}
}

// A board that holds the fleet's secret trusts a key of its own, and offers the others a request signed with that key.
func TestRolloutSignedNeedsTheOwnersKey(t *testing.T) {
	testtier.Long(t)
	o, other := newOwner(t), newOwner(t)
	f := signedFleet(t, o, 4)
	all := f.Boards()
	stolen, voters := boardsInRole(t, all, "standby")[0], boardsInRole(t, all, "voter")
	// All boards share one disk, so these copies would stall the writer.
	other.signUpgrade(stolen, secondVersion)
	other.run("tar -xf x.rollout")
	voters[0].CopyFile(requestFile, filepath.Join(other.dir, "x.rollout"), 0o600)
	for _, b := range []*Board{stolen, voters[0]} {
		must(t, b, "sh", "-ec", "cd /root; tar -xf x.rollout; sync -f .")
	}
	w := f.write(voters...)
	profile := strings.Replace(must(t, stolen, "cat", placeProfile)+"\n", o.keys, other.keys, 1)
	stolen.WriteFile("/root/lab.yaml", []byte(profile), 0o600)
	must(t, stolen, "agent", "join", "--profile", "/root/lab.yaml")
	awaitPlaces(t, "with its own key", 3, all...)
	eventually(t, "the command refuses", func(ctx context.Context) error {
		_, errs, code := stolen.Exec(ctx, "agent", "rollout", "start", requestFile, "--yes")
		if code != 5 || !strings.Contains(errs, "the key that signed this rollout is not in `owner_keys`") {
			return fmt.Errorf("exit %d: %s", code, errs)
		}
		return nil
	})

	envelope, _ := json.Marshal(map[string]string{"text": other.read("order.json"),
		"signature": other.read("order.json.minisig")})
	// place leaves the packages and a file where the agent would.
	place := func(b *Board, text, path string) {
		b.WriteFile("/root/text", []byte(text), 0o600)
		must(t, b, "sh", "-ec", `cd /root; own="-o _muster -g _muster"
			install $own -d /var/lib/muster/packages
			for deb in muster_*.deb; do
				chown _muster: $deb
				mv $deb /var/lib/muster/packages/$(sha256sum <$deb | cut -c-64).deb
			done
			install $own text "$1"`, "sh", path)
	}
	must(t, stolen, "systemctl", "stop", "muster")
	place(stolen, `{"journal":{"orders":[`+string(envelope)+`]}}`, "/var/lib/muster/rollout.json")
	must(t, stolen, "systemctl", "start", "muster")
	place(voters[0], string(envelope), "/run/muster/order.json")
	eventually(t, "root refuses the forged request", func(ctx context.Context) error {
		_, err := try(ctx, voters[0], "grep", "not in this board's", "/var/lib/muster-upgrade/orders/followed.json")
		return err
	})
	// That its own board follows shows that nothing but the key is wrong with the request.
	outside.Await(t, "the board with the key follows", signedLimit(1),
		func(ctx context.Context) ([]outside.Status, error) { return views(ctx, []*Board{stolen}) }, runs(secondVersion))
	awaitNoRollout(t, all)
	w.stopWithoutGap()
	for _, b := range voters {
		if n := installs(t, b, secondVersion); n != 0 {
			t.Errorf("board %d has installed the package", b.Index)
		}
		record, _, _ := b.Exec(t.Context(), "cat", "/var/lib/muster/rollout.json")
		if strings.Contains(record, "muster_order") {
			t.Errorf("board %d keeps the signed request", b.Index)
		}
	}
}
