package containers

import (
	"slices"
	"strings"
	"testing"

	"muster/internal/testtier"
)

// mustKeep wants the boards to know of a failure, to have no way back ahead of them, and to run the version still. A
// board queues for the way back in the moment in which it hears of the failure.
func mustKeep(t *testing.T, version string, on ...*Board) {
	t.Helper()
	for _, b := range on {
		awaitSlowRollout(t, "the failure is reported", versionFailed(version), b)
		must(t, b, "systemctl", "is-active", probationUnit)
	}
	awaitUpgraded(t, version, on...)
}

// A typing error stops one board's agent. Later the package really fails, and the owner stops the way back.
func TestRolloutOneBoardAtFault(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f := upgradeFleet(t, 1, firstVersion, cueBugVersion)
	all := f.Boards()
	passOnAll(t, all, cueBugVersion)
	voters, standby := boardsInRole(t, all, "voter"), boardsInRole(t, all, "standby")[0]
	w := f.write(all...)
	must(t, standby, "sh", "-c", "echo MUSTER_LOG_LEVEL=verbose >/etc/default/muster; ! systemctl restart muster")
	awaitShell(t, standby, "grep going-back "+upgradeDir+"/note.json")
	must(t, standby, "sh", "-c", "echo MUSTER_LOG_LEVEL=debug >/etc/default/muster")
	awaitUpgraded(t, firstVersion, standby)
	mustKeep(t, cueBugVersion, voters...)

	t.Log("a voter dies, and apt holds up the next board on its way back")
	for _, b := range voters[1:] {
		must(t, b, "systemd-run", "--unit=busy", "dpkg", "--install", busyDeb(t, b))
		awaitShell(t, b, "test -e /run/busy")
	}
	must(t, voters[0], "touch", "/run/cue")
	for _, b := range []*Board{voters[0], standby} {
		awaitSlowRollout(t, "the next voter goes back", anyInStep("going-back", voters[1:]...), b)
	}
	begun := 1
	if checkRollout(t.Context(), standby, anyInStep("going-back", voters[2])) == nil {
		begun = 2
	}
	fails(t, standby, 5, []string{"agent rollout cancel"}, "agent", "rollout", "resume")
	if said := must(t, standby, "agent", "rollout", "cancel"); !strings.Contains(said, "The rollback from version") {
		t.Fatalf("cancel says: %s", said)
	}
	for _, b := range voters[1:] {
		must(t, b, "rm", "/run/busy")
	}
	awaitUpgraded(t, firstVersion, voters[0], voters[begun])
	mustKeep(t, cueBugVersion, voters[3-begun])
	startUpgrade(t, standby, cueBugVersion, "").mustEnd(5, "failed on")
	w.stopWithin(electionsOnly)
}

// lateGuard lets the new agent begin its gate after a boot, and keeps it from hearing the guard.
const lateGuard = `[Service]
ExecStartPre=/bin/sh -c 'until grep -q checking /var/lib/muster/rollout.json; do sleep 0.1; done; systemctl stop muster'
`

func TestRolloutCutInDpkgTakesNoOtherBoardBack(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f := cardFleet(t, 1, shortGate, firstVersion, secondVersion)
	all := f.Boards()
	voter, standby := boardsInRole(t, all, "voter")[0], boardsInRole(t, all, "standby")[0]
	startUpgrade(t, voter, secondVersion, firstVersion).mustEnd(0, "has passed")
	standby.WriteFile("/usr/local/sbin/systemd-sysusers", []byte(holdPostinst), 0o755)
	must(t, standby, "sh", "-c", "echo "+secondVersion+" >/run/hold")
	command := startUpgrade(t, standby, secondVersion, firstVersion)
	awaitShell(t, standby, "test -e /run/held")
	standby.WriteFile("/etc/systemd/system/"+guardUnit+".d/late.conf", []byte(lateGuard), 0o644)
	standby.PowerCut()
	standby.PowerOn()
	<-command.done
	awaitUpgraded(t, firstVersion, slices.DeleteFunc(all, func(b *Board) bool { return b == voter })...)
	mustKeep(t, secondVersion, voter)
	t.Log(must(t, voter, "sh", "-c", "! agent rollout"))
	awaitRolloutText(t, []*Board{voter}, "the installation was interrupted")
}

// The application on the second board fails with the new version, and works again with the old one.
func TestRolloutCheckPointsAtThePackage(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f := gatedFleet(t, 0, `rollout: {healthy_for: 1s, timeout: 20s, checks: ["http://127.0.0.1:8008/"]}`, firstVersion,
		secondVersion)
	all, second := f.Boards(), f.Board(2)
	must(t, second, "sh", "-ec", application)
	must(t, second, "sed", "-i", "2i dpkg-query --show muster | grep -qF "+firstVersion+" || exit", "/root/app")
	passOnAll(t, all[:1], secondVersion)
	startUpgrade(t, second, secondVersion, firstVersion).mustEnd(1, "the check ", "version "+firstVersion+" works on the same board")
	awaitTakenBack(t, all, secondVersion, firstVersion)
}
