package bootstrap

import (
	"slices"
	"time"
)

// historyFresh is how long another board's account of its log is used before the board is asked again.
const historyFresh = 2 * time.Second

// OwnHistory is the answer to a board that asks where the log here stands.
func OwnHistory(d Disk) *History {
	if d.State != DiskMember || d.Signature != MatchSame || d.Hardware != MatchSame {
		return &History{}
	}
	h := d.History
	h.Cluster, h.Member = d.Cluster, d.Member
	return &h
}

// logHolder is a living board that holds another member of this board's cluster.
type logHolder struct {
	Peer
	history History
	at      time.Time // when it told its history; zero: only its badge speaks for it
}

// logHolders lists them. A board of an older version tells no history, and the badge stands in for it.
func logHolders(s State) []logHolder {
	var all []logHolder
	for _, p := range s.Peers {
		if !p.Alive || p.Member == "" || p.Member == s.Disk.Member || p.Cluster != s.Disk.Cluster {
			continue
		}
		h := logHolder{Peer: p}
		if r := recallOf(s, p.ID); r != nil && r.History != nil && r.History.Member == p.Member {
			h.history, h.at = *r.History, r.At
		}
		if p.Log.known() {
			h.history = h.history.Applied(p.Log)
		}
		all = append(all, h)
	}
	return all
}

func recallOf(s State, board string) *Recall {
	if i := slices.IndexFunc(s.Recalled, func(r Recall) bool { return r.Board == board }); i >= 0 {
		return &s.Recalled[i]
	}
	return nil
}

// lineage is all that this board and one other know of the cluster's eras.
func (h logHolder) lineage(s State) Lineage {
	return lineageOf(s.Disk.Cluster, h.history.Branches, s.Disk.History.Branches, s.Ledger.Branches)
}

// byHistory sorts the other members by whether their committed entries and those here belong to one history.
func byHistory(s State) (same, forked, unknown []logHolder) {
	for _, h := range logHolders(s) {
		switch yes, known := h.lineage(s).forked(h.history.Commit, s.Disk.History.Commit); {
		case yes:
			forked = append(forked, h)
		case known:
			same = append(same, h)
		case h.history.Commit.known() && s.Disk.History.Commit.known():
			unknown = append(unknown, h)
		}
	}
	return same, forked, unknown
}

// historyUnasked lists the boards whose logs a member without a leader needs a fresh account of.
func historyUnasked(s State) []string {
	if s.Disk.State != DiskMember || s.Etcd.Quorum == QuorumHeld || s.Etcd.Proc == ProcBackoff {
		return nil
	}
	_, defers := deferToHolder(s, s.Row)
	if !defers && s.Etcd.Fault != FaultUnverified && s.Row != Forked && !lasts(s.Leaderless, s.Now, stranded) {
		return nil
	}
	var boards []string
	for _, h := range logHolders(s) {
		r := recallOf(s, h.ID)
		if r == nil || !r.At.After(s.Etcd.Ended) || s.Now.Sub(r.At) >= historyFresh {
			boards = append(boards, h.ID)
		}
	}
	return boards
}
