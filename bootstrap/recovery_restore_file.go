package bootstrap

import (
	"fmt"
	"time"

	"muster/internal/problem"
)

// A snapshot file beside the profile is the owner's request to start the fleet with that data. Blank boards agree on a
// plan as usual, so the file takes effect only where a founding would. That plan names a restorer, and no board starts
// etcd from it. The restorer makes the next generation from its file, and the other boards join that.

// RestoreFile is the snapshot file beside this board's profile. The zero value means that there is none, or that it can
// no longer apply.
type RestoreFile struct {
	Path     string `json:"Path"`
	Revision int64  `json:"Revision"` // 0: the file is being read, or is unusable
	Problem  string `json:"Problem"`  // why it is unusable; "" if it is usable or still being read
	Cluster  string `json:"Cluster"`  // ID of the cluster that it was taken from; "": unknown
	TooLate  bool   `json:"TooLate"`  // the fleet's cluster has taken writes

	Remedy problem.Remedy `json:"Remedy,omitzero"` // for Problem
}

// Values of Peer.Restore other than a revision.
const (
	fileUnread   = -1
	fileUnusable = -2
)

// shown returns the file's value for Peer.Restore.
func (f RestoreFile) shown() int64 {
	switch {
	case f.Path == "" || f.Revision > 0:
		return f.Revision
	case f.Problem != "":
		return fileUnusable
	}
	return fileUnread
}

// fileHolders returns the boards that show a restore file, this one included.
func fileHolders(s State) (list []Peer) {
	if own := s.RestoreFile.shown(); own != 0 {
		list = append(list, Peer{ID: s.Self.ID, Life: s.Self.Life, Name: s.Self.Name, Alive: true, Restore: own})
	}
	for _, p := range s.Peers {
		if p.Restore != 0 {
			list = append(list, p)
		}
	}
	return list
}

// bestFile returns the living board with the newest usable file, or the zero Peer. The lowest ID wins a tie.
func bestFile(s State) (best Peer) {
	for _, p := range fileHolders(s) {
		if p.Alive && (p.Restore > best.Restore || p.Restore == best.Restore && p.ID < best.ID) {
			best = p
		}
	}
	return best
}

// Restorer returns the life of the board whose file a new plan restores, or "".
func Restorer(s State) string { return bestFile(s).Life }

// beforeFounding delays a proposal until it is clear which snapshot the fleet starts from. An unusable file never leads
// to an empty cluster. It returns false if the board may propose.
func beforeFounding(s State) (Action, bool) {
	wait := Action{Do: Wait, Row: FoundWaiting, Again: recheckInterval}
	if p := recoveringPeer(s); p != nil {
		wait.Why, wait.WaitsFor = peerName(s, *p)+" is creating the cluster from a snapshot", []string{p.Name}
		if !p.Alive {
			wait = wait.advise(problem.RestorerOff.Remedy())
		}
		return wait, true
	}
	best := bestFile(s)
	for _, p := range fileHolders(s) {
		wait.WaitsFor = []string{p.Name}
		switch unusable := p.Restore == fileUnusable; {
		case best.Restore > 0 && (unusable || !p.Alive && p.Restore <= best.Restore), p.Alive && p.Restore > 0:
			continue
		case p.ID == s.Self.ID:
			return ownFileNotReady(s, FoundWaiting), true
		case !p.Alive:
			wait.Why = peerName(s, p) + " has a snapshot to create the cluster from, but is offline"
			wait = wait.advise(problem.RestorerOff.Remedy())
		case unusable:
			wait.Do, wait.Again = Hold, 0
			wait.Why = peerName(s, p) + " has a snapshot to create the cluster from, but the snapshot cannot be used"
			wait = wait.advise(problem.RestoreFileOfAnother.Remedy())
		default:
			wait.Why = peerName(s, p) + " is verifying the snapshot that the cluster will be created from"
		}
		return wait, true
	}
	return Action{}, false
}

func ownFileNotReady(s State, row Row) Action {
	f := s.RestoreFile
	if f.Problem == "" {
		return Action{Do: Wait, Row: row,
			Why: "this board is verifying " + f.Path + ", the snapshot that the cluster will " +
				"be created from",
			WaitsFor: []string{f.Path}, Again: recheckInterval}
	}
	return Action{Do: Hold, Row: row, WaitsFor: []string{"the owner"},
		Why: fmt.Sprintf("cannot create the cluster from the snapshot %s: %s", f.Path, f.Problem)}.
		advise(problem.RestoreFileBroken.Remedy().After(f.Remedy))
}

// awaitsRestore reports whether the known plan names a restorer, so that no board may start etcd from it. If a cluster
// runs from it nonetheless, it is an ordinary plan.
func awaitsRestore(s State) bool {
	if s.Plan == nil || s.Plan.Restorer == "" || s.Disk.State != DiskEmpty {
		return false
	}
	mine := clusterID(s.Plan)
	for _, p := range s.Peers {
		if p.Alive && p.Cluster == mine {
			return false
		}
	}
	return true
}

// awaitRestore handles an empty board while awaitsRestore is true.
func awaitRestore(s State) Action {
	if a, ok := switchPlan(s); ok {
		return a
	}
	a := Action{Do: Wait, Row: FoundWaiting, WaitsFor: []string{"cluster"}, Again: time.Second}
	if p := peerWithOtherData(s, clusterID(s.Plan)); p != nil {
		a.Why = fmt.Sprintf("%s belongs to cluster %s. This board will join that cluster once it is healthy",
			peerName(s, *p), p.Cluster)
		if !p.Healthy {
			a = a.advise(problem.RestoredClusterWaits.Remedy())
		}
		return a
	}
	byHand := problem.RestoreByHand.Remedy()
	a.Why = "the cluster must be created from a snapshot, but the board that has the snapshot is offline"
	a = a.advise(problem.RestorerAbsent.Remedy().Then(byHand))
	for _, p := range s.Peers {
		if p.Alive && (p.Life == s.Plan.Restorer || p.State == Recover) {
			a = a.advise(problem.Remedy{})
			a.Why = peerName(s, p) +
				" is creating the cluster from a snapshot. Clients cannot connect until it has finished"
			a.WaitsFor = []string{p.Name}
			if p.State == Recover {
				return a
			}
		}
	}
	switch f := s.RestoreFile; {
	case s.Plan.Restorer != s.Self.Life:
		return a
	case f.Path == "":
		return Action{Do: Hold, Row: FoundWaiting,
			Why: "the cluster must be created from the snapshot on this board, but the file is missing"}.
			advise(problem.RestoreFileMissing.Remedy().Then(byHand))
	case f.Revision == 0:
		return ownFileNotReady(s, FoundWaiting)
	}
	return beginRecovery(s, s.RestoreFile.Path, false)
}

// mayRestoreLate reports whether the fleet created its cluster without this board's restore file, and is not known to
// have written to it.
func mayRestoreLate(s State) bool {
	f := s.RestoreFile
	if f.Revision <= 0 {
		// There is no file, or it is unusable or still being verified.
		return false
	}
	if f.TooLate {
		// Clients have written to the cluster, and the restore would lose those writes.
		return false
	}
	if s.Plan == nil {
		// This board knows of no cluster yet, so the file can still take effect during the bootstrap.
		return false
	}
	if len(s.Plan.Former) > 0 || s.Plan.Adopted != "" {
		// Only a command replaces a cluster that was restored, recovered or adopted.
		return false
	}
	// Replacing the cluster that the snapshot was taken from needs a command too.
	return f.Cluster != clusterID(s.Plan)
}

// restoresLate reports whether this board, which missed the bootstrap, restores its file over a cluster that has never
// taken a write.
func restoresLate(s State) bool {
	if !mayRestoreLate(s) {
		return false
	}
	if !s.Cluster.known(s.Now) || s.Cluster.Keys != KeysNone {
		// Only a recent answer from a quorum proves that the cluster is empty.
		return false
	}
	if s.Founding.Rival != nil {
		// The fleet has a second plan, so the empty cluster may not be its only one.
		return false
	}
	if s.Disk.Intent.Do != "" {
		// The board stores only one intent, so it must finish the operation that it has begun. That may be this restore.
		return false
	}
	blank := s.Disk.State == DiskEmpty && !s.Disk.Born
	if s.Disk.State != DiskMember && !blank {
		// This board's own data is damaged, missing or unexplained, and other rows deal with that first.
		return false
	}
	if inMemory(s.Want, s.Disk) {
		// A power cut would erase the restored data.
		return false
	}
	if p := recoveringPeer(s); p != nil && p.Alive {
		// Another board is already creating a new cluster, and only one may do that.
		return false
	}
	// The data of another cluster may be newer than the snapshot.
	return peerWithOtherData(s, clusterID(s.Plan)) == nil
}
