package bootstrap

import (
	"fmt"
	"strconv"
	"strings"
)

// badgeFormat is the format of the badges that this version shows and fully understands. A badge without one has
// format 1. docs/formats.md says when it rises.
const badgeFormat = 1

// newerFile holds a board whose state directory has a file that only a newer version may use.
func newerFile(s State) Action {
	return hold(NewerVersion, s.Self.Newer,
		"nothing is started or changed; install the newer version again and run `agent service restart`; or, while "+
			"the other voters hold the quorum, stop the agent, move the whole state directory away and start it "+
			"again: the board comes back as an empty one")
}

const upgradeHint = "install the same version on this board"

// besideNewer replaces an action that cannot be undone with a hold while a living board shows a badge of a newer
// format: this version may misread that badge. The member keeps running, and the board may restart for its upgrade.
func besideNewer(s State, a Action) Action {
	switch a.Do {
	case Propose, Add, Promote, Remove, SetAside, Readdress, TakePlan:
		// Data that is half set aside was decided on earlier.
		if why := newerBadges(s); why != "" && s.Disk.Intent.Do != IntentSetAside {
			return hold(NewerVersion, fmt.Sprintf("%s, so this board does not go on with %s", why, a.Row), upgradeHint)
		}
	}
	return a
}

// newerBoards warns of living boards whose badges have a newer format.
func newerBoards(s State) []Warning {
	why := newerBadges(s)
	if why == "" {
		return nil
	}
	return []Warning{{Name: "newer-version", What: "other boards use a format that this version does not know",
		Text: why + ", so this board changes no seats and gives up no data; " + upgradeHint}}
}

// newerBadges names the living boards whose badges have a newer format; "" if there are none.
func newerBadges(s State) string {
	var boards []string
	for i := range s.Peers {
		if p := &s.Peers[i]; p.Alive && p.Format > badgeFormat {
			boards = append(boards, fmt.Sprintf("%s (%s)", orUnknown(p.Name), orUnknown(p.Version)))
		}
	}
	if len(boards) == 0 {
		return ""
	}
	return "the badge of " + strings.Join(boards, ", ") + " was written by a newer version"
}

// etcd moves one minor version at a time, and never back. A cluster takes the lowest version among its members
// (etcd v3.7.3 server/etcdserver/version/monitor.go, decideClusterVersion).

// firstMinor is the minor version of etcd in the first release of Muster.
const firstMinor = 7

// wrongEtcd reports whether this board's etcd must not start from the stored data. That is decided before any verdict
// on damage: a newer version's files may look damaged to this one.
func wrongEtcd(s State) bool {
	why, _ := dataMismatch(s)
	return why != "" && s.Etcd.Proc != ProcRunning && s.Etcd.Proc != ProcStarting
}

// etcdMismatch keeps such data until the right version is installed, or the owner gives it up.
func etcdMismatch(s State) Action {
	if s.Disk.Intent.Do == IntentLeave && s.Cluster.known(s.Now) && s.Cluster.ID == s.Disk.Cluster &&
		s.Disk.Member != "" && !s.Cluster.lists(s.Disk.Member) {
		return archiveData(s, Removed, "the quorum does not list this board's member any more")
	}
	why, install := dataMismatch(s)
	return awaitYield(s, EtcdVersion, why, "etcd is not started, and the data is kept; "+install+
		"; or, if the other voters hold the quorum: "+yieldHint)
}

// dataMismatch says why this board's etcd must not use the stored data, and what to install; "" if nothing is known
// against it.
func dataMismatch(s State) (why, install string) {
	const has = "the data here was written by etcd %d.%d, and this version of Muster has etcd 3.%d: %s"
	own := s.Self.Etcd
	major, minor := release(s.Disk.Etcd)
	// Adoption and snapshots bring data of 3.4 to 3.6, which keeps its version until the cluster runs.
	imported := minor < firstMinor && (s.Plan == nil || s.Plan.Adopted != "" || s.Plan.Generation > 1)
	switch {
	case own == 0 || s.Disk.State == DiskEmpty:
	case major > 3 || major == 3 && minor > own:
		return fmt.Sprintf(has, major, minor, own, "a downgrade is not possible"),
			fmt.Sprintf("install the newer version of Muster again, with etcd %d.%d", major, minor)
	case s.Etcd.Fault == FaultDowngrade:
		return fmt.Sprintf("the cluster has moved on to a newer etcd than the 3.%d of this version of Muster: a "+
			"downgrade is not possible", own), "install the version of Muster that the other voters have"
	// A cluster has version 3.0 until all its founders have answered.
	case major == 3 && minor > 0 && minor < own-1 && !imported:
		return fmt.Sprintf(has, major, minor, own, "an upgrade cannot skip a minor version"),
			fmt.Sprintf("install a version of Muster with etcd 3.%d on all boards first", minor+1)
	}
	return "", ""
}

// release reads the 3 and the 7 of "3.7.0"; zeros if that is no version.
func release(version string) (major, minor int) {
	first, rest, _ := strings.Cut(version, ".")
	second, _, _ := strings.Cut(rest, ".")
	major, majorErr := strconv.Atoi(first)
	minor, minorErr := strconv.Atoi(second)
	if majorErr != nil || minorErr != nil {
		return 0, 0
	}
	return major, minor
}

// etcdMinors is what is known of the minor versions of a cluster's members.
type etcdMinors struct {
	lowest  int  // of those that are known; 0: none is
	unknown bool // some member does not tell, and may be lower
}

// clusterEtcd counts only the members that run, and not the one that is leaving: without the others the cluster moves
// on to the version of the rest.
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

// admits reports whether an etcd of that minor version may join. What is not known speaks against nobody.
func (c etcdMinors) admits(minor int) bool {
	return minor == 0 || c.lowest == 0 || (minor >= c.lowest || c.unknown) && minor <= c.lowest+1
}

// unfitSpare reports whether this board is empty and its etcd cannot join.
func unfitSpare(s State) bool {
	return s.Self.Etcd != 0 && s.Etcd.Proc != ProcRunning && s.Etcd.Proc != ProcStarting &&
		!clusterEtcd(s, nil).admits(s.Self.Etcd)
}

// noSpare holds such a board. Its role is then none, so that even a steward of an older version gives it no seat.
func noSpare(s State) Action {
	const install = "install the version of Muster that the voters have"
	own, cluster := s.Self.Etcd, clusterEtcd(s, nil).lowest
	if own < cluster {
		return hold(EtcdVersion, fmt.Sprintf("this board is no spare: its etcd 3.%d is too old to join a cluster of "+
			"etcd 3.%d", own, cluster), install)
	}
	return hold(EtcdVersion, fmt.Sprintf("this board is no spare: its etcd 3.%d is more than one minor version ahead "+
		"of the cluster's etcd 3.%d", own, cluster), install+", or upgrade them one minor version at a time")
}
