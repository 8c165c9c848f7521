package bootstrap

// Row names a row of the decision table in docs/dev/design.md: the situation that a board is in. Operators see it as
// the board's state.
type Row string

// The rows. Each has a case in the table test, a scenario in the simulation and a test on namespace boards, all under
// the same name.
const (
	NoProfile       Row = "idle/no-profile"
	NoAddress       Row = "idle/no-address"
	NoDisk          Row = "idle/no-disk"
	FoundAgreed     Row = "found/agreed"
	FoundAgreeing   Row = "found/agreeing"
	FoundWaiting    Row = "found/waiting"
	FoundTooMany    Row = "found/too-many"
	FoundNever      Row = "found/never"
	PlanKnowsMeNot  Row = "found/plan-knows-me-not"
	JoinStandby     Row = "join/standby"
	JoinSeated      Row = "join/seated"
	SeatAdd         Row = "seat/add"
	SeatPromote     Row = "seat/promote"
	SeatStalled     Row = "seat/stalled"
	SeatReplace     Row = "seat/replace"
	SeatFlapping    Row = "seat/flapping"
	Restart         Row = "restart"
	RestartAsked    Row = "restart/asked"
	Moved           Row = "moved"
	MovedAll        Row = "moved/all"
	Removed         Row = "removed"
	Reflashed       Row = "re-flashed"
	StaleData       Row = "stale-data"
	Clone           Row = "clone"
	Twin            Row = "twin"
	Damaged         Row = "damaged"
	Corrupt         Row = "corrupt"
	DiskOlder       Row = "disk/older"
	Forked          Row = "forked"
	DiskFull        Row = "disk/full"
	DiskReadOnly    Row = "disk/read-only"
	DiskHangs       Row = "disk/hangs"
	SpaceTight      Row = "space/tight"
	LeaderCongested Row = "leader/congested"
	LeaderLossy     Row = "leader/lossy"
	SpaceLoose      Row = "space/loose"
	SpaceFull       Row = "space/full"
	LostQuorum      Row = "lost-quorum"
	TwoClusters     Row = "two-clusters"
	SeatSurplus     Row = "seat/surplus"
	SeatBetter      Row = "seat/better"
	Leave           Row = "leave"
	Recover         Row = "recover"
	Resume          Row = "resume"
	Rotate          Row = "rotate"
	Late            Row = "late"
	NewerVersion    Row = "newer-version"
	EtcdVersion     Row = "etcd-version"
)

// Rows lists all rows in the order of the table.
func Rows() []Row {
	return []Row{NoProfile, NoAddress, NoDisk, FoundAgreed, FoundAgreeing, FoundWaiting, FoundTooMany, FoundNever,
		PlanKnowsMeNot, JoinStandby, JoinSeated, SeatAdd, SeatPromote, SeatStalled, SeatReplace, SeatFlapping,
		SeatSurplus, SeatBetter, Restart, RestartAsked, Moved, MovedAll, Removed, Reflashed, StaleData, Clone, Twin,
		Damaged, Corrupt, DiskOlder, Forked, DiskFull, DiskReadOnly, DiskHangs, LostQuorum, TwoClusters, Leave,
		Recover, Resume, Rotate, Late, NewerVersion, EtcdVersion, SpaceTight, SpaceLoose, SpaceFull, LeaderCongested,
		LeaderLossy}
}
