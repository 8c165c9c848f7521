package bootstrap

import (
	"cmp"

	"muster/internal/problem"
)

// Decide returns the one action that a board takes next. It is pure. The first matching case wins, and the cases are
// ordered so that safety comes before progress.
func Decide(s State) Action {
	a := withRotation(s, withRestart(s, withVersionGuard(s, onBadDisk(s, decide(s)))))
	if s.Failed != "" && cmp.Or(s.FailedChange, a.Do) == a.Do && (a.Do != Wait && a.Do != Hold || a.Row == FoundAgreeing) {
		a.Why += ". The last attempt failed: " + s.Failed
		switch {
		case a.Do == ArchiveData && s.Disk.Fixed != "":
			a.Why += ", and " + s.Disk.Fixed
			a = a.advise(problem.MakeDirectoryPlain.Remedy())
		case a.onDisk():
			a = a.advise(problem.StepNeedsDisk.Remedy())
		default:
			a = a.advise(problem.StepRetried.Remedy())
		}
	}
	if s.Refused != "" && !a.onDisk() {
		a.Why += ". etcd refused the request: " + s.Refused
	}
	return withWarnings(s, a)
}

func decide(s State) Action {
	if s.Plan != nil && s.Cluster.ID != ownCluster(s) {
		// Ignore the member list of any cluster but the plan's.
		s.Cluster = Cluster{}
	}
	switch {
	case s.Self.Newer != "":
		return newerFile(s)
	case s.Self.Damage != "":
		return hold(Damaged, "this board cannot read its stored identity, because the file is damaged: "+s.Self.Damage,
			problem.IdentityUnreadable.Remedy())
	case s.Want.Cluster == "":
		return noProfile(s)
	case s.Disk.State == DiskUnknown:
		return decideUnreadable(s)
	case s.Disk.Intent.Do == IntentArchive:
		return resume(s)
	case s.Request == RequestClaim && !StillLooks(s) && ClaimRefusal(s) == "":
		return claim()
	case s.Disk.Hardware == MatchOther:
		return decideCopiedDisk(s)
	case s.Disk.Hardware == MatchLikely:
		return awaitIdentityCheck(s)
	case s.Disk.Hardware == MatchUnknown:
		return awaitFingerprint(s)
	case s.Disk.Signature == MatchOther && s.Disk.State != DiskEmpty:
		return decideForeignData(s)
	case s.Disk.Signature == MatchUnknown && s.Disk.State == DiskMember:
		return decideUnownedData(s)
	case s.duplicateConfirmed():
		return holdDuplicateID(s)
	case s.Disk.Intent.Do == IntentLeave && (s.Disk.State == DiskEmpty || s.Disk.State == DiskUnborn):
		return archiveData(s, Leave, "this board is leaving the cluster as requested")
	case s.Disk.Intent.Do == IntentLeft:
		return decideLeft(s)
	case leaveLapsed(s):
		return withdrawLeave()
	case s.Request == RequestLeave && s.Disk.Intent.Do != IntentLeave:
		return Action{Do: Pledge, Row: Leave, Why: "this board was asked to leave the cluster",
			Intent: Intent{Do: IntentLeave},
			Again:  recheckInterval}
	case s.Request == RequestRecover && RecoverRefusal(s) == "":
		return beginRecovery(s, s.From, s.Replace && clusterSeen(s))
	case restoresLate(s):
		return beginRecovery(s, s.RestoreFile.Path, false)
	case s.Disk.Intent.Do == IntentYield:
		return finishYield(s)
	case inMemory(s.Want, s.Disk):
		return noDisk(s)
	case wrongEtcd(s):
		return etcdMismatch(s)
	case s.Disk.State == DiskDamaged && !unfinished(s.Disk):
		return decideDamaged(s, s.Disk.Why)
	case s.Disk.Born && s.Disk.State != DiskMember:
		// Checked before resume: a leftover intent must not restart a member with an empty log.
		return decideDataMissing(s)
	}
	if a, ok := checkOutdatedEmptyDisk(s); ok {
		// Also checked before resume: an intent on a rolled-back disk was completed long ago.
		return a
	}
	switch {
	case s.Disk.Intent.Do != "" && s.Disk.Intent.Do != IntentLeave:
		return resume(s)
	case s.Disk.State == DiskMember && s.Disk.Overtaken:
		return decideOvertaken(s)
	case s.Disk.State == DiskMember:
		return decideMember(s)
	case s.Disk.Fixed != "":
		return holdUnmovableDir(s)
	case s.Disk.State == DiskUnborn:
		return awaitYield(s, Damaged, "the data directory contains files but no write-ahead log, and this board has "+
			"never started etcd",
			orYield(problem.DataStrange.Remedy()))
	case s.Self.PeerURL == "":
		return noAddress(s)
	case awaitsRestore(s):
		return awaitRestore(s)
	case s.Plan != nil:
		return decideWithPlan(s)
	}
	return decideFounding(s)
}

func noProfile(s State) Action {
	if s.Want.Problem != "" {
		return Action{Do: Hold, Row: NoProfile, Why: s.Want.Problem,
			WaitsFor: []string{"profile"}}.advise(problem.ProfileUnusable.Remedy())
	}
	return Action{Do: Wait, Row: NoProfile, Why: "this board has no profile, so it cannot join a fleet",
		WaitsFor: []string{"profile"}}.advise(problem.ProfileMissing.Remedy())
}

func noAddress(s State) Action {
	if s.Self.Trouble != "" {
		return Action{Do: Wait, Row: NoAddress, Why: "this board cannot communicate with the fleet: " + s.Self.Trouble,
			WaitsFor: []string{"address"}}.advise(problem.GossipPortTaken.Remedy())
	}
	a := Action{Do: Wait, Row: NoAddress, Why: "this board has no IP address yet",
		WaitsFor: []string{"address"}}.advise(problem.NoAddressYet.Remedy())
	if s.Self.Lacks != "" {
		a.Why = "this board has no IP address that it can use: " + s.Self.Lacks
		a = a.advise(problem.Remedy{Steps: s.Self.Remedy}.As(problem.NoAddressYet))
	}
	return a
}
