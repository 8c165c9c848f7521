package bootstrap

import (
	"fmt"
	"maps"
	"time"

	"muster/internal/problem"
)

// duplicateAfter is how long this board's ID may be seen alive elsewhere before the board counts as a duplicate.
// State.Shadow is the other address (discovery/boards.go). It is set once a board has answered there, or at once if
// that board's version answers no probes.
const duplicateAfter = 20 * time.Second

// duplicateConfirmed reports whether another online board has shown this board's ID for duplicateAfter.
func (s State) duplicateConfirmed() bool { return lasts(s.Shadowed, s.Now, duplicateAfter) }

// holdDuplicateID blocks the board until one of the two boards has an identity of its own.
func holdDuplicateID(s State) Action {
	if otherIsCopy(s) || otherIsOriginal(s) {
		which := map[bool]string{true: "That board", false: "This board"}[otherIsCopy(s)]
		return hold(Twin, "another running board at "+s.Shadow+" has the same board ID. "+which+" has the copied "+
			"disk, which may contain the newest data", problem.CopyNeeded.Remedy())
	}
	return hold(Twin, "another running board at "+s.Shadow+" has the same board ID",
		problem.TwinUndecided.Remedy())
}

// watchDuplicateIDs tracks the board IDs that two boards show, or showed within duplicateWindow.
func (s State) watchDuplicateIDs(prev State) State {
	twins := maps.Clone(prev.Twins)
	maps.DeleteFunc(twins, func(_ string, at time.Time) bool { return s.Now.Sub(at) >= duplicateWindow })
	note := func(board string) {
		if twins == nil {
			twins = map[string]time.Time{}
		}
		twins[board] = s.Now
	}
	for _, p := range s.Peers {
		if p.Alive && p.Doubled {
			note(p.ID)
		}
	}
	if s.duplicateConfirmed() && !s.Disk.Overtaken {
		// An overtaken member must be removed as soon as the copy gives way.
		note(s.Self.ID)
	}
	if s.Twins = twins; len(twins) == 0 {
		s.Twins = nil
	}
	return s
}

// IsTwin reports, for the gossip metadata, whether another living board shows or recently showed this board's ID.
func IsTwin(s State) bool { return s.duplicated(s.Self.ID) }

// awaitDuplicateCheck waits until it is clear whether this board's ID at another address is a stale gossip entry or a
// duplicate.
func awaitDuplicateCheck(s State, row Row) Action {
	return Action{Do: Wait, Row: row, Why: "a running board at " + s.Shadow +
		" has the same board ID, so this board is not starting etcd",
		WaitsFor: []string{s.Shadow}, Again: time.Second}.advise(problem.TwinOrMove.Remedy())
}

// duplicateWindow is how long an ID that two boards showed is no basis for irreversible steps. One of the two may only
// be restarting.
const duplicateWindow = 10 * time.Minute

// peerWithOwnID returns another online board that shows the ID on this board's disk, or nil. It finds one only while
// this board gossips under the ID of its hardware.
func peerWithOwnID(s State) *Peer {
	if p := peerByID(s.Peers, s.Self.ID); p != nil && p.Alive {
		return p
	}
	return nil
}

// otherHost returns another living board that shows the member on this board's disk as its own, or nil.
func otherHost(s State) *Peer {
	for i, p := range s.Peers {
		if p.Alive && p.Member != "" && p.Member == s.Disk.Member {
			return &s.Peers[i]
		}
	}
	return nil
}

// livesElsewhere returns the evidence that the ID or the member on this disk is in use elsewhere, or was removed; "" if
// there is none.
func livesElsewhere(s State) string {
	if s.Shadow != "" {
		return "another running board at " + s.Shadow + " is using the board ID that this data belongs to"
	}
	if s.duplicateMayBeHidden() {
		return "another board was recently using the board ID that this data belongs to, and may still be running " +
			"with a different secret"
	}
	if p := peerWithOwnID(s); p != nil {
		return fmt.Sprintf("%s at %s is running with the board ID that this data belongs to", p.Name, p.Address)
	}
	if p := otherHost(s); p != nil {
		return fmt.Sprintf("%s at %s is running the member that this data belongs to", p.Name, p.Address)
	}
	if s.Cluster.known(s.Now) && s.Cluster.ID == s.Disk.Cluster && !s.Cluster.lists(s.Disk.Member) {
		return "the member that this data belongs to is no longer in the cluster"
	}
	return ""
}

// duplicateMayBeHidden reports whether a duplicate that has just disappeared may still be on: during a rotation it may
// already use a secret that this board lacks.
func (s State) duplicateMayBeHidden() bool {
	return s.Secret.Epoch.Open() && !s.Parted.IsZero() && s.Now.Sub(s.Parted) < s.gossipTime(cloneAfter)
}

// duplicated reports whether two boards show or recently showed an ID, or one of them reports a duplicate. The gossip
// metadata seen for that ID then says nothing about the other board.
func (s State) duplicated(board string) bool {
	if p := peerByID(s.Peers, board); p != nil {
		return s.shownTwice(*p)
	}
	return s.shownTwice(Peer{ID: board})
}

// shownTwice is duplicated for a peer that has already been looked up.
func (s State) shownTwice(p Peer) bool {
	at := s.Twins[p.ID]
	return !at.IsZero() && s.Now.Sub(at) < duplicateWindow || p.Alive && p.Twin
}
