package bootstrap

// Words describes the row to an owner, for a board with this role; "" is an unknown role. The table of states in
// docs/reference/status.md lists the same words. A row of a newer version has no words here, and is shown by its name.
func (r Row) Words(role string) string {
	switch r {
	case FoundAgreed, Restart, Resume, JoinSeated:
		// A board stays in the row under which its etcd was started, so the role tells how far the start has come.
		switch role {
		case "voter":
			return "running"
		case "learner":
			return "catching up"
		case "":
			if r != Resume {
				return "has a seat"
			}
		}
	case Leave:
		if role == "none" {
			return "left"
		}
	case PlanKnowsMeNot:
		if role == "standby" {
			return JoinStandby.Words(role)
		}
	}
	if words, ok := rowWords()[r]; ok {
		return words
	}
	return string(r)
}

// rowWords are short enough for a column of a table. The seat rows are the leader's, which acts on another board.
func rowWords() map[Row]string {
	return map[Row]string{
		NoProfile:       "needs a profile",
		NoAddress:       "has no address",
		NoDisk:          "needs a disk",
		FoundAgreed:     "founding the cluster",
		FoundAgreeing:   "choosing founders",
		FoundWaiting:    "waiting to found",
		FoundTooMany:    "too many boards",
		FoundNever:      "sees no cluster",
		PlanKnowsMeNot:  "waiting to join",
		JoinStandby:     "standing by",
		JoinSeated:      "joining the cluster",
		SeatAdd:         "adding a member",
		SeatPromote:     "promoting a learner",
		SeatStalled:     "dropping a learner",
		SeatReplace:     "replacing a voter",
		SeatFlapping:    "unseating a voter",
		SeatSurplus:     "removing a member",
		SeatBetter:      "moving a seat",
		Restart:         "starting etcd",
		RestartAsked:    "due to restart",
		Moved:           "address changed",
		MovedAll:        "addresses changed",
		Removed:         "lost its seat",
		Reflashed:       "back with empty disk",
		StaleData:       "other cluster's data",
		Clone:           "other board's disk",
		Twin:            "duplicate identity",
		Damaged:         "data damaged",
		Corrupt:         "members' data differs",
		DiskOlder:       "disk out of date",
		Forked:          "history diverged",
		DiskFull:        "disk full",
		DiskReadOnly:    "disk read-only",
		DiskHangs:       "disk hangs",
		SpaceTight:      "compacting history",
		SpaceLoose:      "defragmenting",
		SpaceFull:       "database full",
		LeaderCongested: "too slow to lead",
		LeaderLossy:     "losing packets",
		LostQuorum:      "no quorum",
		TwoClusters:     "two clusters",
		Leave:           "leaving",
		Recover:         "recovering",
		Resume:          "resuming",
		Rotate:          "changing the secret",
		Late:            "missed a new secret",
		NewerVersion:    "needs an upgrade",
		EtcdVersion:     "wrong etcd version",
	}
}
