package agent

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/discovery"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/profiles"
)

// localWarnings returns the warnings about this machine. Package bootstrap adds those about the fleet.
func (a *Agent) localWarnings() []problem.Problem {
	b := a.board
	all := slices.Concat(bootstrap.Warn(a.profileProblems()...), a.rollout.Warnings, bootstrap.Warn(
		a.changer.refusal.warning(time.Now()),
		b.crashWarning(),
		a.power.warning(),
		b.speed.Problem(),
		b.replacedDirectory(),
		fullRunDirectory(b.config.RunDir),
		a.pruner.oversized,
		ignoredWarning(b.config.Ignored),
		openProfile(a.profile.path),
		placing.UnfinishedEject(b.config.ConfigDir),
	))
	if a.fleet != nil {
		all = slices.Concat(all, bootstrap.Warn(a.fleetProblems()...), a.fleet.backups.FleetWarnings(),
			a.fleet.restoreFile.Warnings(b.state, b.cluster()))
	}
	if a.restart.request.Since.IsZero() { // the installer did not request a restart, or not in time
		all = append(all, bootstrap.Warn(problem.OtherVersionInstalled.Found(replacedBinary(b.config.Version)))...)
	}
	return all
}

// profileProblems leaves out what the board's state says already, and an edit that a pending restart will apply.
func (a *Agent) profileProblems() (all []problem.Problem) {
	if a.profile.boot != a.profile.problem {
		all = append(all, problem.ProfileOnBoot.Found(a.profile.boot))
	}
	if p := a.profile.warning; p.ID != problem.ProfileEdited.ID || a.restartRequest().Since.IsZero() {
		all = append(all, p)
	}
	return all
}

// fleetProblems are those of the parts that run only once the board has a profile.
func (a *Agent) fleetProblems() (all []problem.Problem) {
	f, b, now := a.fleet, a.board, time.Now()
	if gossip := f.peers.gossip; gossip != nil {
		all = append(all, natWarning(gossip.BehindNAT(), f.peers.id), gossipFlood(gossip.Rejected(), now),
			tooManyBoards(gossip.Overflow()), f.peers.newer.warning(now), a.router.Unshared())
	} else if f.peers.trouble != "" && f.address.ip.IsValid() {
		all = append(all, problem.GossipDown.Found("this board cannot communicate with the other boards: "+f.peers.trouble).
			Because(problem.GossipPortTaken.Remedy()))
	}
	all = append(all, quotaWarning(f.profile.Etcd.Quota, strconv.IntSize),
		renamed(f.profile, b.record.Listed, b.host, b.record.ID), unmatched(f.profile, b.state))
	all = append(all, f.departures.Read().EjectedDown(b.state)...)
	all = append(all, f.pinger.Problem(b.state))
	all = append(all, f.database.Verdict().Problems...)
	if dump := f.database.Dumps().Overdue; dump != "" && !f.backups.DumpsOutsideCards() {
		all = append(all, problem.DumpOverdue.Found(problem.DumpOverdue.Brief+": "+displayable(dump)))
	}
	if f.profile.Boards == 1 && len(b.state.Peers) == 0 {
		all = append(all, lostRecords(f.issuer.Lost(), a.rollouts != nil && a.rollouts.Lost())...)
	}
	if f.endpoint != nil {
		all = append(all, f.endpoint.Refusing(now), f.endpoint.Problem())
	}
	if f.page != nil {
		all = append(all, f.page.Problem())
	}
	if b.notify.Managed() { // a demo or a container does not answer for its host
		all = append(all, setupProblems(setupReports)...)
		a.reboots.look("/", now)
		all = append(all, a.reboots.automatic, a.reboots.overdue)
	}
	return all
}

// lostRecords warns of damaged files that a board would relearn from the others, if it had any.
func lostRecords(certificates, settings bool) (all []problem.Problem) {
	if certificates {
		all = append(all, problem.RecordLost.Found("the list of issued certificates (certs.json) was unreadable. "+
			"Existing certificates still work, but cannot be listed, renewed or revoked").
			Because(problem.CertificatesLost.Remedy()))
	}
	if settings {
		all = append(all, problem.RecordLost.Found("the applied settings (rollout.json) were unreadable, so this "+
			"board has gone back to the settings in its profile file").Because(problem.SettingsLost.Remedy()))
	}
	return all
}

// replacedDirectory only warns. After a restart etcd would run from what lies there now, which may be stale or nothing.
func (b *board) replacedDirectory() problem.Problem {
	if b.dir == nil || b.health.Hangs || !b.dir.Replaced() {
		return problem.Problem{}
	}
	return problem.DiskReplaced.Found(b.dir.Path()+" was moved or replaced while the agent was running, and etcd is "+
		"still writing to the old directory", b.dir.Path())
}

func fullRunDirectory(dir string) problem.Problem {
	lacks, full := statedir.Full(dir)
	if !full {
		return problem.Problem{}
	}
	fault, _ := lacks.Words()
	return problem.RunDirectoryFull.Found("the file system of " + dir + " " + fault + ", so restarts and upgrades may fail")
}

// tooManyBoards warns that gossip ignores boards beyond the limit most, unless most is 0.
func tooManyBoards(most int) problem.Problem {
	if most == 0 {
		return problem.Problem{}
	}
	return problem.GossipOverflow.Found(fmt.Sprintf("more than %d boards were discovered, and this board ignores "+
		"those beyond that limit", most))
}

// gossipFlood warns of addresses that flood the gossip port.
func gossipFlood(refused []discovery.Rejection, now time.Time) problem.Problem {
	var from []string
	for _, r := range refused {
		if r.Why == discovery.TooMany && now.Sub(r.Last) < time.Minute {
			from = append(from, r.Address.String())
		}
	}
	if len(from) == 0 {
		return problem.Problem{}
	}
	return problem.GossipFull.Found("the gossip port is receiving unusually many connections from " +
		strings.Join(from, ", "))
}

// openProfile warns if the profile is world-readable.
func openProfile(path string) problem.Problem {
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm()&0o004 == 0 {
		return problem.Problem{}
	}
	return problem.ProfileOpen.Found(fmt.Sprintf("%s has mode %04o, so every user on this board can read the fleet's "+
		"secret in it", path, info.Mode().Perm()), quote.Shell(path))
}

// quotaWarning warns if the configured quota exceeds what a process of the given word size can map. The default quota
// gets no warning, because it adapts to the board.
func quotaWarning(quota int64, bits int) problem.Problem {
	most := etcd.MostQuota(bits)
	if quota <= most || quota == profiles.DefaultQuota {
		return problem.Problem{}
	}
	return problem.Quota32Bit.Found(fmt.Sprintf("on this 32-bit system, the database can grow only to %d MiB, "+
		"although etcd.quota is %d MiB", most>>20, quota>>20))
}
