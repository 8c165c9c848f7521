package containers

import (
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestTooOld_RefusedAndUpgradedBothWays follows the message with which the package refuses to replace a running 0.5.0.
func TestTooOld_RefusedAndUpgradedBothWays(t *testing.T) {
	testtier.Long(t)
	bothWays := []string{"Upgrade all boards to " + oldestVersion + " first", `run "systemctl stop muster" on all boards`}
	aptInstall := []string{"install", "--yes", onBoard(firstVersion)}
	oldFleet := func(t *testing.T, standbys int) []*Board {
		all := gatedFleet(t, standbys, "rollout: {healthy_for: 1s}", refusedVersion, oldestVersion, firstVersion).Boards()
		must(t, all[0], "agent", "etcdctl", "put", "stored", "by "+refusedVersion)
		return all
	}
	mustBeUpgraded := func(t *testing.T, all []*Board) {
		t.Helper()
		awaitUpgraded(t, firstVersion, all...)
		await(t, "whole, and without the warning", all, outside.Settled(3, len(all)-3),
			outside.LacksWarnings("version/too-old"))
		for _, b := range all {
			if got := must(t, b, "agent", "etcdctl", "get", "--print-value-only", "stored"); got != "by "+refusedVersion {
				t.Errorf("board %d reads %q", b.Index, got)
			}
		}
	}

	t.Run("through the oldest release that may run", func(t *testing.T) {
		all := oldFleet(t, 0)
		startUpgrade(t, all[0], firstVersion, refusedVersion).mustEnd(1, bothWays...)
		awaitUpgraded(t, refusedVersion, all...)
		awaitPlaces(t, "still whole", 3, all...)
		for _, c := range startUpgrades(t, all, oldestVersion, refusedVersion) {
			c.mustEnd(0, "has passed")
		}
		awaitUpgraded(t, oldestVersion, all...)
		must(t, all[0], "agent", "rollout", "resume")
		awaitNoRollout(t, all)
		for _, c := range startUpgrades(t, all, firstVersion, "") {
			c.mustEnd(0, "has passed")
		}
		mustBeUpgraded(t, all)
	})

	t.Run("with all boards stopped", func(t *testing.T) {
		all := oldFleet(t, 1)
		spare := boardsInRole(t, all, "standby")[0]
		voters := slices.DeleteFunc(slices.Clone(all), func(b *Board) bool { return b == spare })
		process := shows(t.Context(), voters[0], "MainPID")
		// apt passes dpkg's messages on to its standard output.
		fails(t, voters[0], 100, bothWays, "sh", "-c", "apt-get "+strings.Join(aptInstall, " ")+" >&2")
		awaitUpgraded(t, refusedVersion, all...)
		mustShow(t, voters[0], map[string]string{"MainPID": process, "ActiveState": "active"})

		for _, b := range all {
			must(t, b, "systemctl", "stop", "muster")
		}
		for _, b := range voters {
			must(t, b, "apt-get", aptInstall...)
		}
		awaitPlaces(t, "the voters are back", 3, voters...)

		t.Log("the spare was forgotten, and is switched on")
		must(t, spare, "systemctl", "start", "muster")
		await(t, "it is reported", voters, outside.Reports("version/too-old"), outside.Advises("systemctl stop muster"),
			outside.Advises("apt install ./FILE.deb"))
		fails(t, voters[0], 5, []string{spare.Hostname() + " (" + refusedVersion + ")"}, "agent",
			strings.Fields("profile set etcd.history=3h --yes")...)
		must(t, spare, "systemctl", "stop", "muster")
		must(t, spare, "apt-get", aptInstall...)
		mustBeUpgraded(t, all)
	})
}
