package bootstrap

import (
	"cmp"
	"slices"
)

// This file ranks everything that a new cluster can be created from. The choice that follows from the ranking is in
// recovery_choice.go, and the refusals, warnings and hints are in recovery_newer_source.go and recovery_hints.go.

// SourceKind says what a Source is. Of equally new sources, the kind with the lowest value is used.
type SourceKind int

// The kinds of sources.
const (
	SourceMember   SourceKind = iota + 1 // the log and the database of a surviving member
	SourceVerified                       // a snapshot that a majority of the voters has confirmed
	SourceRescued                        // the database of a member whose log was damaged
	SourceNamed                          // any other snapshot or file, which is used only if the operator names it
)

// Source is data that a new cluster can be created from. The zero value means none.
type Source struct {
	Kind   SourceKind
	Board  string // the ID of the board that has it
	Name   string // that board's name, fit for display
	Online bool
	// Snapshot is the name in the board's store. It is "" for a member's data, and for a snapshot that is known only
	// from gossip metadata, because its entry in the ledger has not arrived yet.
	Snapshot string
	// Revision is 0 if it is unknown. For a member it is a lower bound, because its log may be ahead of its database.
	Revision int64
	Last     LogPosition // the last log entry in it; zero: unknown
}

// usable reports whether a recovery can start from the source now.
func (a Source) usable() bool { return a.Online && (a.Kind == SourceMember || a.Snapshot != "") }

// covers reports whether a is known to be at least as new as b, which must be of the same cluster.
//
// Log positions decide by raft's voting rule. They also count what does not raise the revision, such as a change of a
// role, and writes that a member has only in its log. A snapshot holds only committed entries, so a log that ends later
// has all of them.
func (a Source) covers(b Source) bool {
	if a.Last.known() && b.Last.known() {
		return !b.Last.Newer(a.Last)
	}
	if b.Kind == SourceMember {
		// Its revision does not show how far its log goes.
		return false
	}
	return a.Revision >= b.Revision
}

// newerThan reports whether a is known to have something that b lacks.
func (a Source) newerThan(b Source) bool { return a.covers(b) && !b.covers(a) }

// sources returns what the fleet knows of the data of this board's cluster, in the order that breaks ties: usable
// sources first, then by kind and by board ID, so that all boards agree. Members count as far as s.Survivors has them.
//
// Other clusters and earlier generations are left out, because their terms and revisions cannot be compared, and the
// operator may have replaced them on purpose.
func sources(s State) []Source {
	var all []Source
	for board, last := range s.Survivors {
		if p := peerByID(s.Peers, board); p != nil && ownCluster(s) != "" && followsOtherCluster(s, *p) {
			continue
		}
		all = append(all, Source{Kind: SourceMember, Board: board, Online: true, Revision: s.Revisions[board],
			Last: last})
	}
	all = append(all, snapshotSources(s)...)
	names := BoardNames(s)
	for i, a := range all {
		all[i].Name = cmp.Or(names[a.Board], a.Name, a.Board)
	}
	unusable := func(a Source) int {
		if a.usable() {
			return 0
		}
		return 1
	}
	slices.SortFunc(all, func(a, b Source) int {
		return cmp.Or(unusable(a)-unusable(b), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Board, b.Board))
	})
	return all
}

// snapshotSources returns the newest verified snapshot and the rescued database of each board.
func snapshotSources(s State) (all []Source) {
	cluster := ownCluster(s)
	if cluster == "" {
		return nil
	}
	announced := map[string]int64{} // the revision of each board's verified snapshot
	add := func(kind SourceKind, own StoredSnapshot, ledger []StoredSnapshot) {
		others := slices.DeleteFunc(slices.Clone(ledger), func(k StoredSnapshot) bool {
			return k.Board == s.Self.ID || hasNewID(s, k.Board)
		})
		for _, k := range append(others, own) {
			if k.Snapshot == "" || k.Cluster != cluster {
				continue
			}
			a, p := k.source(), peerByID(s.Peers, k.Board)
			a.Kind = kind
			a.Online = k.Board == s.Self.ID || p != nil && p.Alive
			all = append(all, a)
			if kind == SourceVerified {
				announced[k.Board] = k.Revision
			}
		}
	}
	verified, rescued := ownSnapshots(s)
	add(SourceVerified, verified, s.Ledger.Snapshots)
	add(SourceRescued, rescued, s.Ledger.Rescues)
	for _, p := range s.Peers {
		if p.Snapshot > announced[p.ID] && !followsOtherCluster(s, p) && !hasNewID(s, p.ID) {
			all = append(all, Source{Kind: SourceVerified, Board: p.ID, Online: p.Alive, Revision: p.Snapshot})
		}
	}
	return all
}

// hasNewID reports whether a board is online under another ID. It announces under that ID what it still has.
func hasNewID(s State, board string) bool {
	return slices.Contains(s.Self.Was, board) ||
		slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && p.Was == board })
}

// followsOtherCluster reports whether a board's data, and the snapshot in its gossip metadata, are known to be of
// another cluster.
func followsOtherCluster(s State, p Peer) bool {
	if p.Cluster != "" {
		return p.Cluster != ownCluster(s)
	}
	return p.Plan != "" && s.Plan != nil && p.Plan != s.Plan.Digest()
}

// newest returns the newest of the sources for which fits is true, or the zero value. The first one wins a tie.
func newest(all []Source, fits func(Source) bool) (best Source) {
	for _, a := range all {
		if fits(a) && (best.Kind == 0 || a.newerThan(best)) {
			best = a
		}
	}
	return best
}

// newestSource returns the source of a recovery for which the operator has named none. That is the newest one that can
// be used now, or the zero value. newerSourceRefusal says whether another one stands in its way.
func newestSource(s State) Source {
	// A snapshot never replaces a working cluster by itself, nor data that nobody has been able to rank.
	membersOnly := clusterSeen(s) || unrankedData(s)
	return newest(sources(s), func(a Source) bool { return a.usable() && (a.Kind == SourceMember || !membersOnly) })
}

// unrankedData reports whether an online board has data, or waits for it, and s.Survivors lacks its position.
func unrankedData(s State) bool {
	if _, ranked := s.Survivors[s.Self.ID]; !ranked && (hasOwnData(s) || s.Disk.Born && s.Disk.State == DiskEmpty) {
		return true
	}
	return len(unrankedHolders(s)) > 0
}

// hasOwnData reports whether this board's data directory may hold anything of a cluster.
func hasOwnData(s State) bool {
	return s.Disk.State != DiskEmpty && !lacksData(s.Etcd.Learner, s.Disk.Log)
}

// unrankedHolders returns the other online boards with data whose position s.Survivors lacks, or is of another
// cluster.
func unrankedHolders(s State) []Peer {
	return slices.DeleteFunc(holders(s), func(p Peer) bool {
		_, ranked := s.Survivors[p.ID]
		return ranked && p.Cluster == ownCluster(s)
	})
}

// memberSource describes the data of a board as a source. Its position is unknown unless s.Survivors has it.
func memberSource(s State, board string) Source {
	return Source{Kind: SourceMember, Board: board, Name: BoardNames(s)[board], Online: true,
		Revision: s.Revisions[board], Last: s.Survivors[board]}
}

// namedSnapshotSource describes a snapshot that the operator has named, or a file, as a source.
func namedSnapshotSource(s State, board string, k KeptSnapshot) Source {
	return Source{Kind: SourceNamed, Board: board, Name: BoardNames(s)[board], Online: true, Snapshot: k.Name,
		Revision: k.Revision, Last: k.Applied}
}

// snapshotElsewhere returns the snapshot of this name that another online board has announced, or the zero value. Each
// board numbers its own snapshots, so several may have the name.
func snapshotElsewhere(s State, name string) Source {
	if clusterSeen(s) {
		// Replacing a working cluster takes a command on the board with the snapshot.
		return Source{}
	}
	return newest(sources(s), func(a Source) bool { return a.usable() && a.Snapshot == name && a.Board != s.Self.ID })
}

// passedOver returns the newest source that a recovery from used would, or might, pass over. It returns the zero value
// if used is known to be the newest.
func passedOver(s State, used Source) Source {
	return newest(sources(s), func(a Source) bool {
		same := a.Board == used.Board && a.Snapshot == used.Snapshot && (a.Kind == SourceMember) == (used.Kind == SourceMember)
		return !same && !used.covers(a)
	})
}

// Rescues returns the rescued databases of this board's cluster, the newest first.
func Rescues(s State) []Source {
	all := slices.DeleteFunc(sources(s), func(a Source) bool { return a.Kind != SourceRescued })
	slices.SortStableFunc(all, func(a, b Source) int { return cmp.Compare(b.Revision, a.Revision) })
	return all
}
