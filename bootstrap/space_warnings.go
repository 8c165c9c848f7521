package bootstrap

import "fmt"

// spaceRemedies are for live data that fills the quota. No remedy names `etcdctl alarm disarm`, which also lifts the
// fence and clears CORRUPT.
func spaceRemedies(s State) string {
	return "delete keys (`agent delete PREFIX`; only a snapshot from before can undo that), or " + raiseQuota(s) +
		" in the profile and run `agent profile apply FILE`; the boards do the rest"
}

func spaceByHand(s State) string {
	return "run `agent etcdctl compact REVISION` with the revision in `agent status`, and `agent etcdctl defrag " +
		"--cluster`; or " + raiseQuota(s) + " and run `agent profile apply FILE`; the boards clear the alarm NOSPACE " +
		"once there is room"
}

func freeDisk(boards []string) string {
	return fmt.Sprintf("free as much disk space on %s as the database has, plus %d MiB; the boards do the rest",
		someOf(boards), diskSpare>>20)
}

// spaceAlarm warns of etcd's alarm NOSPACE, and of a database that nears its quota.
func spaceAlarm(s State) []Warning {
	active, member := activeAlarms(s)
	if active&AlarmSpace == 0 {
		return spaceLow(s)
	}
	if active&AlarmCorrupt != 0 {
		member = "" // it belongs to the CORRUPT alarm
	}
	remedy := "the leader's board makes room and clears the alarm; `agent etcdctl endpoint status --cluster` shows " +
		"the sizes"
	switch cramped := signedBy(s, SignCramped); {
	case len(signedBy(s, SignFilled)) > 0:
		remedy = "live data fills the quota: " + spaceRemedies(s)
	case s.Want.SpaceByOrder:
		remedy = spaceByHand(s)
	case len(cramped) > 0:
		remedy = "a defragmentation needs room: " + freeDisk(cramped)
	}
	return []Warning{{Name: "alarm/space", What: "the cluster refuses all writes", Text: "etcd raises the alarm NOSPACE" +
		raisedFor(s, member) + ": the cluster refuses all writes, because a member's database has reached its " +
		"quota (etcd.quota); " + remedy}}
}

// spaceLow warns while any member's file is above lowPercent of its quota.
func spaceLow(s State) []Warning {
	if len(signedBy(s, SignLow)) == 0 {
		return nil
	}
	remedy := "the boards drop history and defragment by themselves; if this stays, " + spaceRemedies(s)
	switch cramped := signedBy(s, SignCramped); {
	case s.Want.SpaceByOrder:
		remedy = "delete keys if you can (`agent delete PREFIX`), then run `agent etcdctl compact REVISION` and " +
			"`agent etcdctl defrag --cluster`; or " + raiseQuota(s)
	case len(cramped) > 0:
		remedy = "a defragmentation needs room: " + freeDisk(cramped)
	}
	return []Warning{{Name: "space", What: "the database nears its quota", Text: fmt.Sprintf("the database has passed %d %% of its "+
		"quota (etcd.quota), and the cluster will refuse all writes at 100 %%; %s", lowPercent, remedy)}}
}

// signedBy names the boards that show a sign, this one included.
func signedBy(s State, sign SpaceSigns) (names []string) {
	if spaceSigns(s)&sign != 0 {
		names = append(names, s.Self.Name)
	}
	for _, p := range showing(s, sign) {
		names = append(names, called(s, p))
	}
	return names
}
