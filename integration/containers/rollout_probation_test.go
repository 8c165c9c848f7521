package containers

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	probationUnit = "muster-upgrade-probation.service"
	// electionsOnly is the longest stop of writes that elections explain. A board needs over 20 s to go back.
	electionsOnly = 10 * time.Second
)

// awaitTakenBack waits until the fleet is whole on the old version, and all boards report the failure.
func awaitTakenBack(t *testing.T, all []*Board, failed, old string) {
	t.Helper()
	for _, b := range all {
		awaitSlowRollout(t, "the failure is reported", versionFailed(failed), b)
	}
	outside.Await(t, "all run version "+old, upgradeLimit,
		func(ctx context.Context) ([]outside.Status, error) { return views(ctx, all) }, runs(old))
	awaitUpgraded(t, old, all...)
	awaitNoProbation(t, all...)
	awaitPlaces(t, "whole again", 3, all...)
	t.Log(must(t, all[0], "sh", "-c", "! agent rollout"))
}

func awaitNoProbation(t *testing.T, on ...*Board) {
	t.Helper()
	for _, b := range on {
		awaitShell(t, b, "! ls -d "+upgradeDir+"/probation /etc/systemd/system/{,*/}"+probationUnit+" | grep .")
	}
}

// TestRolloutDiesAsVoter runs "agent upgrade" on all boards under a writer, and types nothing more. A board goes back
// without an agent, and the standby that has passed follows.
func TestRolloutDiesAsVoter(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	const version = voterBugVersion
	f := gatedFleet(t, 1, "rollout: {healthy_for: 3s}", firstVersion, version)
	all := f.Boards()
	w := f.write(all...)
	voters := boardsInRole(t, all, "voter")
	var commands []*upgradeCommand
	for _, b := range all {
		if !slices.Contains(voters, b) {
			// A standby goes first only if it has asked by then, and each command checks its package before it asks.
			commands = append(commands, startUpgrade(t, b, version, firstVersion))
			awaitShell(t, b, "grep ' upgrade muster:.* "+version+"$' /var/log/dpkg.log")
		}
	}
	commands = append(commands, startUpgrades(t, voters, version, firstVersion)...)
	// The way back then has its own time.
	awaitSlowRollout(t, "a failure is known", func(r outside.Rollout) bool { return len(r.Failures) > 0 }, all[0])
	awaitTakenBack(t, all, version, firstVersion)
	w.stopWithin(electionsOnly)
	tried := 0
	for _, c := range commands {
		n := installs(t, c.board, version)
		if tried += n; n == 0 {
			c.mustEnd(5, "version "+version+" failed on")
		} else if log := must(t, c.board, "agent", "logs", "--previous"); !strings.Contains(log, "version="+version) {
			t.Errorf("board %d has lost the log of the failed version:\n%s", c.board.Index, log)
		}
		mustShow(t, c.board, map[string]string{"RuntimeDirectoryPreserve": "restart"})
	}
	if tried != 2 {
		t.Errorf("%d boards have installed the package, want the standby and one voter", tried)
	}
}

func passOnAll(t *testing.T, on []*Board, version string) {
	t.Helper()
	for _, c := range startUpgrades(t, on, version, firstVersion) {
		c.mustEnd(0, "has passed")
	}
}

// Each fault lasts until the probation is over. Then no board goes back by itself, and the owner still can.
func TestRolloutProbationEnds(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	f := gatedFleet(t, 1, "rollout: {healthy_for: 1s, probation: 150s}", firstVersion, cueBugVersion)
	all := f.Boards()
	passOnAll(t, all, cueBugVersion)
	awaitRollout(t, "on probation", hasProbation(cueBugVersion), all...)
	voters, standby := boardsInRole(t, all, "voter"), boardsInRole(t, all, "standby")[0]
	for range 3 {
		must(t, standby, "agent", "service", "restart")
	}
	for range 3 {
		must(t, standby, "sh", "-c", "systemctl restart muster && agent wait")
	}
	must(t, voters[0], "ip", "link", "set", "eth0", "down")
	must(t, voters[1], "systemctl", "stop", "muster")
	awaitNoProbation(t, all...)
	must(t, voters[0], "ip", "link", "set", "eth0", "up")
	must(t, voters[1], "systemctl", "start", "muster")
	awaitPlaces(t, "after the faults", 3, all...)
	awaitUpgraded(t, cueBugVersion, all...)
	awaitNoRollout(t, all)

	for _, b := range voters {
		must(t, b, "touch", "/run/cue")
		awaitShell(t, b, "! agent status")
	}
	hint := "agent upgrade " + upgradeDir + "/muster_" + firstVersion + ".deb"
	goBack := func(b *Board) error {
		_, err := tryWithin(t.Context(), upgradeLimit, b, "sh", "-c", hint+" --yes")
		return err
	}
	each(t, voters, goBack)
	awaitPlaces(t, "taken back by hand", 3, all...)
	awaitUpgraded(t, firstVersion, voters...)

	// The standby's probation is over, so no report of a failure downgrades it. Its hint does.
	outside.Await(t, "it names the way back", upgradeLimit,
		func(ctx context.Context) ([]outside.Status, error) { return views(ctx, []*Board{standby}) },
		outside.Reports("rollout/kept"), outside.Advises(hint))
	awaitUpgraded(t, cueBugVersion, standby)
	each(t, []*Board{standby}, goBack)
	awaitUpgraded(t, firstVersion, standby)
}
