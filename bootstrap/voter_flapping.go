package bootstrap

import (
	"slices"
	"strings"
	"time"

	"muster/internal/problem"
)

// A board flaps if it drops out again and again, each time for less than replace_after. Every board counts the dropouts
// of the others and publishes whom it suspects, so that a new leader and the flapping board know too.
const (
	// flapDropouts make a suspect. The count ends once the board has neither come nor gone for flapMemory.
	flapDropouts = 3
	flapMemory   = 30 * time.Minute
	// flapWitnesses must agree: to a board with a loose cable, it is the others that come and go.
	flapWitnesses = 2
	// A board's gossip metadata names up to maxSuspects, by the last suspectDigits of their IDs.
	maxSuspects   = 4
	suspectDigits = 6
)

// Dropouts counts the unplanned absences of another board. Only its return shows whether an absence was planned,
// because the last update of the metadata before a clean stop may reach nobody.
type Dropouts struct {
	Count int       `json:"Count"`
	Last  time.Time `json:"Last"` // when it last came or went
	// The rest describes an absence that has not ended.
	Away    bool   `json:"Away,omitempty"`
	Seq     uint64 `json:"Seq,omitempty"`     // of its last metadata; the same afterwards if only its network was gone
	Excused bool   `json:"Excused,omitempty"` // the cause may lie with this board, or with the whole fleet
}

// watchDropouts counts dropouts, and finds the boards that flap.
func (s State) watchDropouts(prev State) State {
	all, here, away := map[string]Dropouts{}, 1, 0
	for _, m := range s.Moves {
		if !m.At.Equal(s.Now) {
			continue
		}
		if p := peerByID(s.Peers, m.Board); p != nil && !p.Alive {
			all[p.ID] = Dropouts{Count: prev.Dropouts[p.ID].Count, Last: s.Now, Away: true, Seq: p.Seq}
		}
	}
	for _, p := range s.Peers {
		d, went := all[p.ID]
		if !went {
			d = prev.Dropouts[p.ID]
		}
		if p.Alive {
			here++
		}
		if d.Last.IsZero() || lasts(d.Last, s.Now, flapMemory) || p.Left {
			delete(all, p.ID)
			continue
		}
		if !p.Alive {
			away++
		} else if d.Away {
			if !d.Excused && (p.Abrupt || p.Seq == d.Seq) {
				d.Count++
			}
			d = Dropouts{Count: d.Count, Last: s.Now}
		}
		all[p.ID] = d
	}
	if here < max(away, flapWitnesses) || s.Self.Lacks != "" {
		for id, d := range all {
			d.Excused = d.Away
			all[id] = d
		}
	}
	if s.Dropouts = all; len(all) == 0 {
		s.Dropouts = nil
	}
	s.Flapping = flappingBoards(s)
	return s
}

func suspectSuffix(board string) string { return board[max(len(board)-suspectDigits, 0):] }

// suspects returns the value of Peer.Suspects, with members first.
func suspects(s State) string {
	var members, others []string
	for _, p := range s.Peers {
		switch {
		case s.Dropouts[p.ID].Count < flapDropouts:
		case p.Data:
			members = append(members, suspectSuffix(p.ID))
		default:
			others = append(others, suspectSuffix(p.ID))
		}
	}
	all := slices.Concat(members, others)
	return strings.Join(all[:min(len(all), maxSuspects)], " ")
}

// flappingBoards returns the IDs of the boards that enough living boards suspect. A few boards behind one bad switch
// agree with each other, so a suspect also needs more than half as many witnesses as the most suspected one.
func flappingBoards(s State) (boards []string) {
	witnesses, most := map[string]int{}, 0
	hear := func(suffixes string) {
		for suffix := range strings.FieldsSeq(suffixes) {
			witnesses[suffix]++
			most = max(most, witnesses[suffix])
		}
	}
	hear(suspects(s))
	for _, p := range s.Peers {
		if p.Alive {
			hear(p.Suspects)
		}
	}
	if most < flapWitnesses {
		return nil
	}
	for _, p := range append(slices.Clone(s.Peers), ownPeer(s)) {
		if 2*witnesses[suspectSuffix(p.ID)] > most {
			boards = append(boards, p.ID)
		}
	}
	slices.Sort(boards)
	return boards
}

func (s State) flaps(board string) bool { return slices.Contains(s.Flapping, board) }

// removeFlapping removes a flapping voter while it is offline, which costs no vote. A standby is added afterwards. The
// opposite order would need the voter to stay online until the standby has all data.
func removeFlapping(s State) (Action, bool) {
	if len(s.Flapping) == 0 || replaceAfter(s) <= 0 || profileForbidsReplacement(s) != "" {
		return Action{}, false
	}
	var goes *Member
	sound, spare := 0, 0
	for i, m := range s.Cluster.Members {
		p, flaps := memberPeer(s, m.ID), s.flaps(boardOf(s, m.ID))
		switch {
		case m.ID == s.Disk.Member || progress(s, m.ID).Active:
			if !flaps {
				sound++
			}
		case !flaps || s.Unseen[m.ID].IsZero() || p != nil && p.Restarts:
			return Action{}, false // etcd would add no standby while this voter is down
		default:
			goes = &s.Cluster.Members[i]
			spare--
		}
	}
	for _, p := range standbys(s) {
		if !s.flaps(p.ID) && lasts(p.Since, s.Now, churnWindow) {
			spare++
		}
	}
	// The quorum of the rest must not depend on another flapping voter.
	if goes == nil || spare < 0 || sound <= (s.Cluster.voters()-1)/2 {
		return Action{}, false
	}
	return removeMember(s, SeatFlapping, goes,
		"voter "+nameOf(s, goes)+" has gone offline again. Removing it so that a "+
			"standby can replace it")
}

// flappingWarning has the same text on every board, so that doctor reports it once.
func flappingWarning(s State) []problem.Problem {
	if len(s.Flapping) == 0 {
		return nil
	}
	var names []string
	known := BoardNames(s)
	for _, id := range s.Flapping {
		names = append(names, known[id])
	}
	what := someOf(names) + " keeps going offline"
	if len(names) > 1 {
		what = someOf(names) + " keep going offline"
	}
	p := problem.Flapping.Found(what, number(int(flapMemory/time.Minute))).Briefly(what)
	if len(s.Flapping) == 1 {
		p = p.On(s.Flapping[0])
	}
	return Warn(p)
}
