package doctor

import (
	"cmp"
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// healthOf sums a diagnosis up. The level is the grade of the first problem, if there is one.
func healthOf(f fleet, d Diagnosis) control.Health {
	var first Finding
	if problems := d.Problems(); len(problems) > 0 {
		first = problems[0]
	}
	if x, found := consequence(d.Problems()); found {
		first = x
	}
	stillWork := "Writes still work"
	if !sqlWritesWork(f) {
		stillWork = "etcd still works"
	}
	health := func(otherwise control.Level, text string) control.Health {
		return control.Health{Level: cmp.Or(control.Level(first.Grade), otherwise), Text: text}
	}
	unknown := namesOf(f.where(func(b *board) bool {
		return b.seen.ID != "" && !slices.Contains([]string{"well", "busy", "wrong", "gone", "left"}, b.seen.Standing)
	}))
	limit := reachedLimit(d.Problems())
	switch s := f.status; {
	case d.Outage != nil:
		return health(control.LevelBroken, d.Outage.Text)
	case s == nil:
		return health(control.LevelOK, cmp.Or(first.Fault, "All is well")) // no agent answers, or it gives no status
	case s.Fleet == nil && f.asker.in(string(bootstrap.Damaged), string(bootstrap.NewerVersion)):
		return health(control.LevelBroken, "The agent's state files on this board are damaged, or need a newer "+
			"version of Muster")
	case s.Fleet == nil:
		return health(control.LevelBroken, "This board has not joined a fleet yet")
	case f.asker.seen.Left:
		return health(control.LevelBusy, "This board has left the fleet")
	case !s.Cluster.Founded:
		return health(control.LevelBusy, "The cluster has not been created yet")
	case s.Cluster.Quorum == nil:
		return health(control.LevelUnknown, "Cannot determine whether the cluster accepts writes")
	case !*s.Cluster.Quorum && first.Grade == "" && awaitsFirstLeader(*s):
		return health(control.LevelBusy, "The cluster is being created")
	case !*s.Cluster.Quorum && !f.asker.hasQuorum():
		return health(control.LevelUnknown, "This board cannot reach a quorum")
	case limit != nil:
		return health("", "Clients are being refused, because "+limit.Brief)
	case first.Grade != "" && onlyApplications(d.Problems()) && s.Margin.MayFail != nil && len(s.Margin.Down) == 0 &&
		len(f.where(f.mayVote)) >= s.Fleet.Voters:
		return health("", "etcd is healthy, but "+first.clause())
	case first.Grade != "":
		return health("", stillWork+", but "+first.clause())
	case s.Margin.MayFail == nil:
		return health(control.LevelUnknown, stillWork+", but the cluster's fault tolerance is unknown")
	case len(unknown) > 0:
		return health(control.LevelUnknown, stillWork+", but "+subject(unknown, " is", " are")+" in an unknown state")
	case s.PostgreSQL != nil && s.PostgreSQL.Busy != "":
		return health(control.LevelBusy, "etcd works, and "+s.PostgreSQL.Busy)
	case activity(f) != "" && !sqlWritesWork(f):
		return health(control.LevelBusy, "etcd works, and "+activity(f))
	case activity(f) != "":
		return health(control.LevelBusy, "Writes work, and "+activity(f))
	case f.unasked: // the other boards were not probed
		return health(control.LevelOK, "All is well (reported by "+cmp.Or(s.Board.Name, "this board")+")")
	}
	return health(control.LevelOK, "All is well")
}

// sqlWritesWork is also false in the seconds before PostgreSQL's verdict misses a board that it needs, when only gossip
// or the list of etcd's members shows that the board is down.
func sqlWritesWork(f fleet) bool {
	if f.status == nil || f.status.PostgreSQL == nil {
		return true
	}
	database := f.status.PostgreSQL
	gone := namesOf(f.where(func(b *board) bool { return b.seen.Standing == string(bootstrap.Gone) }))
	isUp := func(name string) bool {
		return !slices.Contains(f.status.Margin.Down, name) && !slices.Contains(gone, name)
	}
	if len(database.Synchronous) > 0 && !slices.ContainsFunc(database.Synchronous, isUp) {
		return false
	}
	return database.TakesWrites() && isUp(control.Known(database.Primary))
}

// consequence returns a broken problem that matters more than the fault behind it. PostgreSQL's own verdict says more
// than the check of its URL.
func consequence(problems []Finding) (Finding, bool) {
	for _, ids := range [][]string{{problem.SplitDatabase.ID, problem.NoPrimary.ID, problem.WritesFail.ID, problem.DatabaseFull.ID},
		{problem.LostWrites.ID, problem.ApplicationDown.ID, problem.RolloutHalted.ID, problem.SingleCopy.ID}} {
		if i := slices.IndexFunc(problems, func(x Finding) bool { return isBroken(x) && slices.Contains(ids, x.ID) }); i >= 0 {
			return problems[i], true
		}
	}
	return Finding{}, false
}

// awaitsFirstLeader reports whether a status without a quorum and without an outage is that of a normal first start.
// The initial members stay in found/agreed for as long as their etcd runs, but an agent that has once seen a quorum
// reports an outage when it loses it. A start that is stuck has a hint, or moves on to lost-quorum.
func awaitsFirstLeader(s control.Status) bool {
	const agreed = string(bootstrap.FoundAgreed)
	someBoardIs := func(standing bootstrap.Standing) bool {
		return slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool { return b.Standing == string(standing) })
	}
	switch {
	case s.Board.Hint != "", s.Board.Holding, s.Board.State == string(bootstrap.LostQuorum), someBoardIs(bootstrap.Gone):
		return false
	case s.Board.State == agreed:
		return true
	}
	// Any other board may merely have restarted beside a cluster that works.
	return !someBoardIs(bootstrap.Well) &&
		slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool { return control.Known(b.State) == agreed })
}

// reachedLimit returns the first limit at which a board keeps refusing clients, or nil.
func reachedLimit(problems []Finding) *problem.Kind {
	for _, x := range problems {
		if limit := problem.OfLimit(x.ID); limit != nil {
			return limit
		}
	}
	return nil
}

// onlyApplications reports whether all problems are those of applications.
func onlyApplications(problems []Finding) bool {
	return !slices.ContainsFunc(problems, func(x Finding) bool { return !problem.OfApplication(x.ID) })
}

// activity says what keeps a fleet without problems busy, or returns "".
func activity(f fleet) string {
	s := f.status
	busy := namesOf(f.where(func(b *board) bool { return b.seen.Standing == string(bootstrap.Busy) }))
	switch r := cmp.Or(s.Rollout, &control.Rollout{Informed: true}); {
	case r.State == rollout.Running:
		return "a rollout is in progress"
	case r.State == rollout.Halted, r.State == rollout.Stopped:
		return "a rollout has just stopped" // its warning follows with the agent's next decision
	case s.Fleet.Secret.Phase == control.SecretNext && len(s.Fleet.Secret.WaitsFor) == 0:
		return "the old secret is still accepted until you finish the rotation"
	case s.Fleet.Secret.Words() != "":
		return "the fleet's secret is being rotated"
	case len(busy) > 0:
		return subject(busy, " is", " are") + " busy"
	case s.Board.State == string(bootstrap.SeatPromote):
		return "a new member is not a voter yet" // it may have no name yet
	case len(s.Board.WaitsFor) > 0:
		return "this board is waiting for " + control.WaitWords(s.Board.WaitsFor)
	case !r.Informed:
		return "this board has only just started" // it cannot tell yet whether a rollout is running
	}
	return ""
}

// clause returns the finding in a few words that can follow "but".
func (f Finding) clause() string {
	if f.Brief == "" && len(f.Boards) > 0 {
		return subject(f.Boards, " needs", " need") + " attention"
	}
	return cmp.Or(f.Brief, f.Fault)
}
