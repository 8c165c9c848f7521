package bootstrap

import (
	"fmt"

	"muster/internal/problem"
)

// spaceRemedies are for live data that fills the quota. Deleting cannot be undone, so it comes last.
func spaceRemedies(s State) problem.Remedy {
	return raiseQuota(s).Or(problem.DeleteForSpace.Remedy()).Then(problem.BoardsMakeRoom.Remedy())
}

func spaceByHand(s State) problem.Remedy {
	return problem.CompactByHand.Remedy().Or(raiseQuota(s)).Then(problem.BoardsEndAlarm.Remedy())
}

func freeDisk(boards []string) problem.Remedy {
	return problem.DefragNeedsRoom.Remedy(someOf(boards), inMiB(diskSpare))
}

// spaceAlarm warns of etcd's alarm NOSPACE, and of a database that nears its quota.
func spaceAlarm(s State) []problem.Problem {
	active, member := activeAlarms(s)
	// A member answers nobody while it defragments, which shows no end of the alarm. s.Warnings are still the last
	// ones.
	unknown := s.Etcd.Proc == ProcRunning && s.Etcd.Quorum == QuorumUnknown && !healthySeen(s)
	if active&AlarmSpace == 0 && !(unknown && s.Warns("alarm/space")) {
		return spaceLow(s)
	}
	if active&AlarmCorrupt != 0 {
		member = "" // it belongs to the CORRUPT alarm
	}
	p := problem.SpaceAlarm.Found("etcd has raised the NOSPACE alarm" + raisedFor(s, member) +
		": the cluster refuses all " +
		"writes, because a member's database has reached its quota (etcd.quota)")
	switch cramped := namesWithSign(s, SignCramped); {
	case len(namesWithSign(s, SignFilled)) > 0:
		p = p.Because(problem.LiveDataFills.Remedy().Then(spaceRemedies(s)))
	case s.Want.SpaceByOrder:
		p = p.Because(spaceByHand(s))
	case len(cramped) > 0:
		p = p.Because(freeDisk(cramped))
	}
	return Warn(p)
}

// spaceLow warns while any member's file is above nearQuotaPercent of its quota.
func spaceLow(s State) []problem.Problem {
	if len(namesWithSign(s, SignLow)) == 0 {
		return nil
	}
	when := "if live data fills the quota"
	if s.Want.SpaceByOrder {
		when = "at 100%"
	}
	p := problem.SpaceLow.Found(fmt.Sprintf("the database has exceeded %d%% of its quota (etcd.quota). The cluster "+
		"will refuse all writes %s", nearQuotaPercent, when))
	switch cramped := namesWithSign(s, SignCramped); {
	case s.Want.SpaceByOrder:
		return Warn(p.Because(problem.CompactByHand.Remedy().Or(raiseQuota(s)).Or(problem.DeleteForSpace.Remedy())))
	case len(cramped) > 0:
		return Warn(p.Because(freeDisk(cramped)))
	}
	return Warn(p.Then(spaceRemedies(s)))
}

// namesWithSign names the boards that publish the given flag, including this one.
func namesWithSign(s State, sign SpaceSigns) (names []string) {
	if spaceSigns(s)&sign != 0 {
		names = append(names, s.Self.Name)
	}
	for _, p := range peersWithSign(s, sign) {
		names = append(names, peerName(s, p))
	}
	return names
}
