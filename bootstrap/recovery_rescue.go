package bootstrap

import (
	"cmp"
	"fmt"
	"slices"

	"muster/internal/problem"
	"muster/internal/quote"
)

// Rescue is a board's copy of its stopped database, as `agent yield` saves it (RescuedCluster). It may be the newest
// data of the cluster. It is in the ledger rather than in the gossip metadata, because the other boards must still know
// of it when that board is offline and they have restarted.
type Rescue struct {
	Board string `json:"board"`
	Name  string `json:"name"` // of the board
	Seq   int    `json:"seq"`  // orders the entries of one board
	// Snapshot is the name of the copy in that board's store. It is "" once the board no longer has one.
	Snapshot string `json:"snapshot"`
	Cluster  string `json:"cluster"`
	Revision int64  `json:"revision"`
	Applied  Mark   `json:"applied"` // the last log entry in the copy; zero: unknown
}

// mergeRescues keeps the latest entry of each board.
func mergeRescues(a, b []Rescue) []Rescue {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y Rescue) int {
		return cmp.Or(cmp.Compare(x.Board, y.Board), cmp.Compare(y.Seq, x.Seq), cmp.Compare(y.Revision, x.Revision),
			cmp.Compare(x.Snapshot, y.Snapshot), cmp.Compare(x.Cluster, y.Cluster), cmp.Compare(x.Name, y.Name),
			cmp.Compare(y.Applied.Term, x.Applied.Term), cmp.Compare(y.Applied.Index, x.Applied.Index))
	})
	return slices.CompactFunc(all, func(x, y Rescue) bool { return x.Board == y.Board })
}

// RescueNews returns what this board must add to the ledger, so that its entry matches the snapshots that it has.
func RescueNews(s State, known Ledger, kept []KeptSnapshot) Ledger {
	// Two boards with one ID would correct each other's entry for ever.
	if ownCluster(s) == "" || s.Shadow != "" {
		return Ledger{}
	}
	s.Kept = kept
	told := Rescue{Board: s.Self.ID}
	if i := slices.IndexFunc(known.Rescues, func(r Rescue) bool { return r.Board == s.Self.ID }); i >= 0 {
		told = known.Rescues[i]
	}
	own := ownRescue(s)
	if own.Seq = told.Seq; own == told {
		return Ledger{}
	}
	own.Seq++
	return Ledger{Rescues: []Rescue{own}}
}

// ownRescue returns this board's entry, without Seq.
func ownRescue(s State) Rescue {
	k := newestKept(s)
	if !k.Stopped {
		return Rescue{Board: s.Self.ID}
	}
	return Rescue{Board: s.Self.ID, Name: s.Self.Name, Snapshot: k.Name, Cluster: k.Cluster, Revision: k.Revision,
		Applied: k.Applied}
}

// Rescues returns the rescued databases of this board's cluster, the newest first. Of equally new ones, this board's
// comes first, and those of offline boards last. The names are fit for display.
func Rescues(s State) []Rescue {
	var online, offline []Rescue
	if own := ownRescue(s); own.Snapshot != "" {
		own.Name = BoardNames(s)[own.Board]
		online = append(online, own)
	}
	for _, r := range s.Ledger.Rescues {
		if r.Board == s.Self.ID || r.Snapshot == "" || r.Cluster != ownCluster(s) {
			continue
		}
		r.Name, r.Snapshot = Printable(r.Name), Printable(r.Snapshot)
		if p := peerByID(s.Peers, r.Board); p != nil {
			r.Name = peerName(s, *p)
		}
		if r.online(s) {
			online = append(online, r)
		} else {
			offline = append(offline, r)
		}
	}
	all := append(online, offline...)
	slices.SortStableFunc(all, func(x, y Rescue) int { return cmp.Compare(y.Revision, x.Revision) })
	return all
}

func (r Rescue) online(s State) bool {
	p := peerByID(s.Peers, r.Board)
	return r.Board == s.Self.ID || p != nil && p.Alive
}

// outdated reports whether an online board has a verified snapshot that makes the copy unnecessary.
func (r Rescue) outdated(s State) bool {
	own := newestKept(s)
	return own.Verified && own.Revision >= r.Revision ||
		slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && p.Snapshot > r.Revision })
}

// text says where the copy is.
func (r Rescue) text() string {
	return fmt.Sprintf("%s saved its database as snapshot %s, at revision %d", r.Name, r.Snapshot, r.Revision)
}

// powerOn returns the step that makes the copy available, if it needs one.
func (r Rescue) powerOn(s State) problem.Remedy {
	if r.online(s) {
		return problem.Remedy{}
	}
	return problem.RescuerOff.Remedy(r.Name, fmt.Sprint(r.Revision))
}

// usableRescue returns the rescued database to recover from, if no online board has anything newer.
func usableRescue(s State) (Rescue, bool) {
	for _, r := range Rescues(s) {
		if r.online(s) {
			return r, !r.outdated(s)
		}
	}
	return Rescue{}, false
}

// powerOnRescuer returns the step that comes before any recovery from a snapshot, if the newest data is a rescued
// database on an offline board.
func powerOnRescuer(s State) problem.Remedy {
	all := Rescues(s)
	if len(all) == 0 || all[0].outdated(s) {
		return problem.Remedy{}
	}
	return all[0].powerOn(s)
}

// RescueBeyondSnapshot describes the rescued data that a recovery from a snapshot of this revision would pass over. It
// is a warning and no refusal: no voter has verified that data, so the operator may prefer the snapshot.
func RescueBeyondSnapshot(s State, revision int64) problem.Problem {
	all := Rescues(s)
	if len(all) == 0 || all[0].Revision <= revision || all[0].outdated(s) || ClusterWorks(s) {
		return problem.Problem{}
	}
	return all[0].preferred(s)
}

// rescueInstead keeps a refusal from sending the operator to a snapshot of this revision while an online board has
// rescued newer data.
func rescueInstead(s State, revision int64) problem.Problem {
	if r, found := usableRescue(s); found && r.Revision > revision {
		return r.preferred(s)
	}
	return problem.Problem{}
}

// preferred advises a recovery from the copy.
func (r Rescue) preferred(s State) problem.Problem {
	return problem.OrderRefused.Found("newer data exists: " + r.text()).On(r.Board).
		Because(problem.UseRescue.Remedy(quote.Shell(r.Snapshot), r.Name).At(r.Board).After(r.powerOn(s)))
}

// RescueBeyondLog describes the rescued data that a recovery from a board's data would pass over. last is the end of
// that board's log. Revisions cannot be compared here, because a member does not report its own without a quorum.
func RescueBeyondLog(s State, board string, last Mark) problem.Problem {
	name := BoardNames(s)[board]
	for _, r := range Rescues(s) {
		known, fault := r.Applied.known() && last.known(), ""
		switch {
		case known && r.Applied.Newer(last):
			fault = r.text() + ", which is newer than the data on " + name
		case !known && !r.outdated(s):
			fault = r.text() + ", which may be newer than the data on " + name
		default:
			continue
		}
		remedy := problem.RestoreRescue.Remedy(quote.Shell(name), quote.Shell(r.Snapshot), r.Name).At(r.Board)
		return problem.OrderRefused.Found(fault).On(r.Board).Because(remedy.After(r.powerOn(s)))
	}
	return problem.Problem{}
}
