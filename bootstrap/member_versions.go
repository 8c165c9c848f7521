package bootstrap

import (
	"fmt"
	"strconv"
	"strings"

	"muster/internal/problem"
	"muster/internal/release"
)

// metadataFormat is the format of gossip metadata that this version writes and fully understands. Metadata without a
// format has format 1. docs/dev/formats.md says when to raise it.
const metadataFormat = 1

// newerFile holds a board whose state directory has a file that only a newer version may use.
func newerFile(s State) Action {
	return hold(NewerVersion, s.Self.Newer,
		problem.StateTooNew.Remedy())
}

// withVersionGuard blocks irreversible actions while an online board publishes gossip metadata of a newer format, which
// this version may misread. The member keeps running, and the board may restart for its upgrade.
func withVersionGuard(s State, a Action) Action {
	switch a.Do {
	case Propose, Add, Promote, Remove, ArchiveData, Readdress, TakePlan:
		// Archiving that has begun was decided earlier, and must finish.
		if why := newerMetadata(s); why != "" && s.Disk.Intent.Do != IntentArchive {
			return hold(NewerVersion, fmt.Sprintf("%s, so this board has paused its next automatic step (%s), which "+
				"would change the cluster's membership or this board's data", why, a.Row),
				problem.InstallSameVersion.Remedy())
		}
	}
	return a
}

// newerBoards warns of living boards whose gossip metadata has a newer format.
func newerBoards(s State) []problem.Problem {
	why := newerMetadata(s)
	if why == "" {
		return nil
	}
	return Warn(problem.NewerMetadata.Found(why + ", so this board will not change the cluster's membership or move " +
		"data to the archive").
		Because(problem.InstallSameVersion.Remedy()))
}

// newerMetadata names the living boards whose gossip metadata has a newer format; "" if there are none.
func newerMetadata(s State) string {
	var boards []string
	for i := range s.Peers {
		if p := &s.Peers[i]; p.Alive && p.Format > metadataFormat {
			boards = append(boards, fmt.Sprintf("%s (%s)", orUnknown(p.Name), orUnknown(p.Version)))
		}
	}
	if len(boards) == 0 {
		return ""
	}
	return "a newer version of Muster on " + strings.Join(boards, ", ") +
		" sends gossip metadata that this version cannot fully read"
}

// TooOld reports whether the board is known to run a version that cannot work with this one. Such a board counts as
// present, but does not become a member.
func (p Peer) TooOld() bool { return release.TooOld(p.Version) }

// OldBoards returns the problem of the online boards whose version is too old; zero if there are none.
func OldBoards(s State) problem.Problem {
	var names, ids []string
	for i := range s.Peers {
		if p := &s.Peers[i]; p.Alive && !p.Left && p.TooOld() {
			names, ids = append(names, fmt.Sprintf("%s (%s)", peerName(s, *p), p.Version)), append(ids, p.ID)
		}
	}
	if len(ids) == 0 {
		return problem.Problem{}
	}
	return problem.VersionTooOld.Found("the version of Muster on " + someOf(names) + " is older than " +
		release.Oldest + ". Such a board cannot become a voter, and no rollout can start while it is online").
		Because(problem.UpgradeStopped.Remedy().At(ids...))
}

func oldBoardsWarning(s State) []problem.Problem { return Warn(OldBoards(s)) }

// etcd moves one minor version at a time, and never back. A cluster takes the lowest version among its members
// (etcd v3.7.5 server/etcdserver/version/monitor.go, decideClusterVersion).

// firstMinor is the minor version of etcd with which Muster began to store data.
const firstMinor = 7

// wrongEtcd reports whether this board's etcd version must not use the stored data. This is checked before damage,
// because a newer version's files may look damaged to this one.
func wrongEtcd(s State) bool {
	why, _ := dataMismatch(s)
	return why != "" && s.Etcd.Proc != ProcRunning && s.Etcd.Proc != ProcStarting
}

// etcdMismatch keeps such data until the right version is installed, or the owner gives it up.
func etcdMismatch(s State) Action {
	if removedAfterLeave(s) {
		return archiveData(s, Removed, "this board is no longer in the cluster's member list")
	}
	why, install := dataMismatch(s)
	return awaitYield(s, EtcdVersion, why, problem.EtcdKeptOff.Remedy().Then(install).Then(
		problem.YieldBesideQuorum.Remedy()))
}

// removedAfterLeave reports whether this board was asked to leave, and a quorum confirms that its member is gone.
func removedAfterLeave(s State) bool {
	if s.Disk.Intent.Do != IntentLeave {
		return false
	}
	if !s.Cluster.known(s.Now) || s.Cluster.ID != s.Disk.Cluster {
		// Only a recent member list from the data's own cluster is proof.
		return false
	}
	if s.Disk.Member == "" {
		// A member whose ID is unknown would be missing from every list.
		return false
	}
	return !s.Cluster.lists(s.Disk.Member)
}

// dataMismatch returns why this board's etcd must not use the stored data, and what to install; "" if no mismatch is
// known.
func dataMismatch(s State) (why string, install problem.Remedy) {
	const has = "this board's data was written by etcd %d.%d, but this version of Muster includes etcd 3.%d: %s"
	own := s.Self.Etcd
	major, minor := parseVersion(s.Disk.Etcd)
	// Adoption and snapshots bring data of 3.4 to 3.6, which keeps its version until the cluster runs.
	imported := minor < firstMinor && (s.Plan == nil || s.Plan.Adopted != "" || s.Plan.Generation > 1)
	switch {
	case own == 0 || s.Disk.State == DiskEmpty:
	case major > 3 || major == 3 && minor > own:
		return fmt.Sprintf(has, major, minor, own, "a downgrade is not possible"),
			problem.InstallNewerEtcd.Remedy(fmt.Sprintf("%d.%d", major, minor))
	case s.Etcd.Fault == FaultDowngrade:
		return fmt.Sprintf("the cluster was upgraded to a newer etcd, but this version of Muster includes etcd 3.%d: "+
			"a downgrade is not possible", own), problem.InstallOthersVersion.Remedy()
	// A cluster has version 3.0 until all its founders have answered.
	case major == 3 && minor > 0 && minor < own-1 && !imported:
		return fmt.Sprintf(has, major, minor, own, "an upgrade cannot skip a minor version"),
			problem.InstallNextMinor.Remedy(strconv.Itoa(minor + 1))
	}
	return "", problem.Remedy{}
}

// parseVersion parses the major and minor number of a version such as "3.7.0"; zeros if it is invalid.
func parseVersion(version string) (major, minor int) {
	first, rest, _ := strings.Cut(version, ".")
	second, _, _ := strings.Cut(rest, ".")
	major, majorErr := strconv.Atoi(first)
	minor, minorErr := strconv.Atoi(second)
	if majorErr != nil || minorErr != nil {
		return 0, 0
	}
	return major, minor
}

// etcdMinors summarises the minor versions of a cluster's members.
type etcdMinors struct {
	lowest  int  // the lowest known minor version; 0: none is known
	unknown bool // some member's version is unknown, and may be lower
}

// clusterEtcd collects the versions of the running members, except leaving: without the others, the cluster upgrades to
// the version of these.
func clusterEtcd(s State, leaving *Member) (c etcdMinors) {
	note := func(member string, minor int) {
		switch {
		case leaving != nil && leaving.ID == member:
		case minor == 0:
			c.unknown = true
		case c.lowest == 0 || minor < c.lowest:
			c.lowest = minor
		}
	}
	if s.Etcd.Proc == ProcRunning {
		note(s.Disk.Member, s.Self.Etcd)
	}
	cluster := ownCluster(s)
	for i := range s.Peers {
		if p := &s.Peers[i]; p.runs() && p.Cluster == cluster {
			note(p.Member, p.Etcd)
		}
	}
	return c
}

// admits reports whether an etcd of that minor version may join. Unknown versions exclude nobody.
func (c etcdMinors) admits(minor int) bool {
	if minor == 0 || c.lowest == 0 {
		return true
	}
	if minor > c.lowest+1 {
		// An upgrade of etcd cannot skip a minor version.
		return false
	}
	// etcd refuses a version below the cluster's, but a member whose version is unknown may keep that lower.
	return minor >= c.lowest || c.unknown
}

// etcdCannotJoin reports whether this board is empty and its etcd cannot join.
func etcdCannotJoin(s State) bool {
	return s.Self.Etcd != 0 && s.Etcd.Proc != ProcRunning && s.Etcd.Proc != ProcStarting &&
		!clusterEtcd(s, nil).admits(s.Self.Etcd)
}

// holdEtcdCannotJoin blocks an empty board whose etcd version cannot join. Its role is then none, so that no leader
// adds it.
func holdEtcdCannotJoin(s State) Action {
	own, cluster := s.Self.Etcd, clusterEtcd(s, nil).lowest
	if own < cluster {
		return hold(EtcdVersion, fmt.Sprintf("this board cannot be a standby: its etcd 3.%d is too old to join a "+
			"cluster of etcd 3.%d", own, cluster), problem.InstallVotersVersion.Remedy())
	}
	return hold(EtcdVersion, fmt.Sprintf("this board cannot be a standby: its etcd 3.%d is more than one minor "+
		"version ahead of the cluster's etcd 3.%d",
		own, cluster), problem.UpgradeVotersInSteps.Remedy())
}
