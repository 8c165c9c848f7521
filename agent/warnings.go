package agent

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/discovery"
	"muster/internal/quote"
	"muster/profiles"
)

// localWarnings returns the warnings about this machine. Package bootstrap adds those about the fleet.
func (a *Agent) localWarnings() []bootstrap.Warning {
	var all []bootstrap.Warning
	add := func(name, what, text string) {
		if text != "" {
			all = append(all, bootstrap.Warning{Name: name, What: what, Text: text})
		}
	}
	if a.profile.boot != a.profile.problem {
		add("profile/boot", "a profile on the boot partition was not taken", a.profile.boot)
	}
	if w := a.profile.warning; w.Name != "profile/edited" || a.restartWish().Since.IsZero() {
		add(w.Name, w.What, w.Text)
	}
	all = append(all, a.rollout.Warnings...)
	add("power", "this board's power supply is weak", a.power.warning())
	add("disk/slow", "this board's disk is slow", a.board.speed.Warning())
	if lacks, full := statedir.Full(a.board.config.RunDir); full {
		fault, _ := lacks.Words()
		add("disk/run", "this board's run directory is full", "the file system of "+a.board.config.RunDir+" "+fault+
			", so restarts and upgrades may fail; delete what another program has piled up there")
	}
	add("archive", "the archive takes too much of the disk", a.pruner.crowded)
	if a.fleet != nil && a.fleet.peers.gossip != nil {
		all = append(all, bootstrap.Warn(natWarning(a.fleet.peers.gossip.BehindNAT(), a.fleet.peers.id))...)
		add("gossip/full", "something keeps other boards from reaching this one",
			gossipFlood(a.fleet.peers.gossip.Rejected(), time.Now()))
		add("gossip/crowded", "gossip shows more boards than this fleet can have",
			tooManyBoards(a.fleet.peers.gossip.Crowded()))
		add("newer-version/message", "other boards use a format that this version does not know",
			a.fleet.peers.newer.warning(time.Now()))
	}
	add("environment", "etcd's variables are ignored", ignoredWarning(a.board.config.Ignored))
	add("profile/open", "every user of this board can read the fleet's secret", openProfile(a.profile.path))
	if a.fleet != nil {
		add("quota", "this board's database cannot grow to the quota", quotaWarning(a.fleet.profile.Etcd.Quota,
			strconv.IntSize))
	}
	if a.fleet != nil {
		all = append(all, bootstrap.Warn(renamed(a.fleet.profile, a.board.record.Listed, a.board.host, a.board.record.ID),
			unmatched(a.fleet.profile, a.board.state))...)
		all = append(all, a.fleet.backups.FleetWarnings()...)
		all = append(all, a.fleet.restoreFile.Warnings(a.board.state, a.board.cluster())...)
	}
	if a.fleet != nil && a.fleet.endpoint != nil {
		add("local-endpoint", "clients on this board cannot use the local endpoint", a.fleet.endpoint.Warning())
	}
	if a.fleet != nil && a.fleet.page != nil {
		add("page", "this board's page cannot be shown", a.fleet.page.Warning())
	}
	if a.fleet != nil && a.board.notify.Managed() { // a demo or a container does not answer for its host
		a.reboots.look("/", time.Now())
		add("reboot/automatic", "this board may reboot without waiting for its turn", a.reboots.automatic)
		add("reboot/required", "a required reboot has waited for a week", a.reboots.overdue)
	}
	if w := replacedBinary(a.board.config.Version); w != "" && a.restart.wish.Since.IsZero() {
		// The installer did not request a restart, or not in time.
		add("version", "the agent that runs is not the one installed",
			w+"; `agent service restart` lets it take over when the cluster can do without this board")
	}
	return all
}

// tooManyBoards warns that gossip ignores boards beyond the limit most. It returns "" if most is 0.
func tooManyBoards(most int) string {
	if most == 0 {
		return ""
	}
	return fmt.Sprintf("gossip shows more than %d boards, and this board ignores the rest: if you have that many, set "+
		"`boards` in the profile; if not, somebody who has the fleet's secret invents them, and the fleet needs a "+
		"new secret", most)
}

// gossipFlood warns of addresses that flood the gossip port, or returns "".
func gossipFlood(refused []discovery.Rejection, now time.Time) string {
	var from []string
	for _, r := range refused {
		if r.Why == discovery.TooMany && now.Sub(r.Last) < time.Minute {
			from = append(from, r.Address.String())
		}
	}
	if len(from) == 0 {
		return ""
	}
	return fmt.Sprintf("%s opens more connections to the gossip port than boards need: find out which program that "+
		"is, or let a firewall block it",
		strings.Join(from, ", "))
}

// openProfile warns if the profile is world-readable, or returns "".
func openProfile(path string) string {
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm()&0o004 == 0 {
		return ""
	}
	return fmt.Sprintf("%s has mode %04o, and every user of this board can read the fleet's secret in it: "+
		"`chmod o= %s`", path, info.Mode().Perm(), quote.Shell(path))
}

// quotaWarning warns if the configured quota exceeds what a process of the given word size can map. The default quota
// gets no warning, because it adapts to the board.
func quotaWarning(quota int64, bits int) string {
	most := etcd.MostQuota(bits)
	if quota <= most || quota == profiles.DefaultQuota {
		return ""
	}
	return fmt.Sprintf("this is a 32-bit system, whose database can grow to %d MiB, not to the %d MiB of etcd.quota; "+
		"the cluster refuses writes when its first member is full, so this holds for all of it", most>>20, quota>>20)
}
