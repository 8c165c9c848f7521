package reboot

import (
	"cmp"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

// A board whose disk takes no writes cannot store that it holds the rollout lock, so it would never release it after a
// reboot. If its etcd runs, the agent uses a claim in gossip instead, and the restart lock keeps the quorum as always.
// If not, the cluster does not depend on the board, and it needs no lock and no quorum.

// DiskRefusal returns why the board of this status must not reboot because of its disk, if that is so.
func (o Options) DiskRefusal(s control.Status) problem.Problem {
	fault := s.Board.DiskFault()
	disk := "this board's disk " + fault
	const staysDown = ", so its etcd may not start again after a reboot, and "
	switch {
	case fault == "":
		return problem.Problem{}
	case s.Board.State == string(bootstrap.DiskHangs):
		return problem.PowerCycle.Refuses(disk + ", so the board could not shut down")
	case o.unattended() || len(o.Command) > 0:
		// These go from board to board, and rely on the health check after the reboot.
		return problem.DiskStopsCommand.Refuses(disk + ", so it cannot record the reboot and check its health afterwards")
	case dispensableOnBadDisk(s):
		return problem.Problem{}
	case cmp.Or(output.Voters(s), s.Fleet.Voters) < 3:
		return problem.DiskStopsReboot.Refuses(disk + staysDown + "the cluster has no quorum without it")
	}
	if why := absentMember(s); why != "" {
		return problem.DiskStopsReboot.Refuses(disk + staysDown + why)
	}
	return problem.Problem{}
}

// dispensableOnBadDisk reports whether the board's disk takes no writes, and no etcd runs on it.
func dispensableOnBadDisk(s control.Status) bool {
	b := s.Board
	return b.State == string(bootstrap.DiskFull) || b.State == string(bootstrap.DiskReadOnly) ||
		b.Role == "standby" && b.DiskFault() != ""
}
