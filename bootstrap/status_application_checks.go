package bootstrap

import (
	"slices"
	"strings"
	"time"

	"muster/internal/plain"
	"muster/internal/problem"
)

// Check is what a board knows of one URL of rollout.checks. Only warnings rest on it.
type Check struct {
	Tag   string     `json:"Tag"` // CheckTagLength characters that stand for the URL in gossip metadata
	URL   string     `json:"URL"` // without its query
	State CheckState `json:"State"`
}

// CheckTagLength is the length of Check.Tag.
const CheckTagLength = 4

// CheckState is one letter in gossip metadata and on disk. Any other value than those below means unknown.
type CheckState string

// The states. A URL is "alone" until it has answered on two boards at once: it may follow a role, such as a primary's.
const (
	CheckPending    CheckState = "p" // it has answered here, and may be starting, or has only just begun to fail
	CheckNever      CheckState = "n" // it fails, and has never answered on this board
	CheckUp         CheckState = "u"
	CheckUpAlone    CheckState = "a"
	CheckFails      CheckState = "f" // it has answered on this board
	CheckFailsAlone CheckState = "l"
)

// Up reports whether the URL answers.
func (c CheckState) Up() bool { return c == CheckUp || c == CheckUpAlone }

// Fails reports whether the URL has answered, and has stopped.
func (c CheckState) Fails() bool { return c == CheckFails || c == CheckFailsAlone }

// encodeChecks returns Peer.Checks.
func encodeChecks(checks []Check) string {
	var encoded strings.Builder
	for _, c := range checks {
		if c.State != "" {
			encoded.WriteString(c.Tag + string(c.State))
		}
	}
	return encoded.String()
}

// checks calls visit for each entry of the gossip metadata.
func (p Peer) checks(visit func(tag string, state CheckState)) {
	for rest := p.Checks; len(rest) > CheckTagLength; rest = rest[CheckTagLength+1:] {
		visit(rest[:CheckTagLength], CheckState(rest[CheckTagLength:CheckTagLength+1]))
	}
}

// CheckOf returns the state of a URL on a board; "" if that board is gone or does not tell.
func CheckOf(p Peer, tag string) (state CheckState) {
	p.checks(func(t string, s CheckState) {
		if t == tag && p.Alive && !p.Left {
			state = s
		}
	})
	return state
}

// Known reports whether a board has given a result.
func (c CheckState) Known() bool { return c.Up() || c.Fails() || c == CheckPending || c == CheckNever }

// fewerChecks is Peer.Checks for gossip metadata without room for all entries. It has those that fail, and at most so
// many others. Those that pass alone come first, because they show that a role has moved, and not failed.
func fewerChecks(p Peer, most int) (encoded string) {
	for _, keep := range []func(CheckState) bool{CheckState.Fails,
		func(c CheckState) bool { return c == CheckUpAlone },
		func(c CheckState) bool { return c != CheckUpAlone && !c.Fails() }} {
		p.checks(func(tag string, state CheckState) {
			if !keep(state) || !state.Fails() && most <= 0 {
				return
			}
			if encoded += tag + string(state); !state.Fails() {
				most--
			}
		})
	}
	return encoded
}

// checkTally is the state of one URL in the fleet.
type checkTally struct {
	failing []string // board IDs
	in      map[CheckState]int
	unknown int
}

func tallyCheck(s State, c Check) checkTally {
	t := checkTally{in: map[CheckState]int{}}
	count := func(board string, state CheckState) {
		if t.in[state]++; state.Fails() {
			t.failing = append(t.failing, board)
		} else if !state.Up() && state != CheckNever {
			t.unknown++
		}
	}
	count(s.Self.ID, c.State)
	for _, p := range s.Peers {
		if !p.Left {
			count(p.ID, CheckOf(p, c.Tag))
		}
	}
	return t
}

func (t checkTally) up() int { return t.in[CheckUp] + t.in[CheckUpAlone] }

// moved reports whether the URL has only ever answered on one board at a time, and another board has it now, or may.
func (t checkTally) moved() bool {
	return t.in[CheckUp]+t.in[CheckFails] == 0 && (t.up() == 1 || t.up() == 0 && t.in[CheckPending] > 0)
}

// firstGossip is the time in which an agent that has started meets the standbys.
const firstGossip = 10 * time.Second

// knowsAllBoards reports whether Peers can be taken for the fleet. A new agent knows no board that it has not met.
func knowsAllBoards(s State) bool {
	members, _ := reportedMembers(s)
	return len(members) > 0 && !s.Backlog && (len(s.Peers) > 0 || lasts(s.Here, s.Now, firstGossip)) &&
		!slices.ContainsFunc(members, func(m Member) bool {
			return m.ID != s.Disk.Member && !slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Member == m.ID })
		})
}

// applicationWarnings warns of URLs that have stopped answering on any board, or answer on none. Each kind is one
// warning, because doctor shows one wording of a warning about the cluster.
func applicationWarnings(s State) []problem.Problem {
	if outOfFleet(s) {
		return nil
	}
	var down, failing, atFault []string
	everAnswered := false
	for _, c := range s.Checks {
		switch t, check := tallyCheck(s, c), "the check "+c.URL; {
		case t.up()+t.unknown == 0 && knowsAllBoards(s):
			if len(t.failing) == 0 {
				down = append(down, check+" has never passed on any board")
			} else {
				down, everAnswered = append(down, check+" now fails on all boards"), true
			}
		case len(t.failing) > 0 && !t.moved():
			fault := check + " now fails on " + someBoards(s, t.failing)
			if t.up() == 0 {
				fault += ", and is not known to pass on any other board"
			}
			failing, atFault = append(failing, fault), append(atFault, t.failing...)
		}
	}
	everywhere := problem.ApplicationDown.Found(strings.Join(down, ", and "))
	if !everAnswered {
		everywhere = everywhere.Because(problem.NeverAnswered.Remedy()).Briefly("an application has not started yet")
	}
	somewhere := problem.ApplicationFailing.Found(strings.Join(failing, ", and "))
	if atFault = slices.Compact(atFault); len(atFault) == 1 {
		somewhere = somewhere.On(atFault[0])
	}
	return Warn(everywhere, somewhere)
}

// failingBoards returns the IDs of the boards on which a URL has stopped answering.
func failingBoards(s State) (ids []string) {
	for _, c := range s.Checks {
		if t := tallyCheck(s, c); !t.moved() && !outOfFleet(s) {
			ids = append(ids, t.failing...)
		}
	}
	return ids
}

// someBoards names the first boards, and counts the rest.
func someBoards(s State, ids []string) string {
	const most = 5
	all, names := BoardNames(s), make([]string, len(ids))
	for i, id := range ids {
		names[i] = all[id]
	}
	slices.Sort(names)
	return plain.List(names, most)
}
