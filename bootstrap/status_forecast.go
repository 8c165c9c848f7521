package bootstrap

import (
	"fmt"
	"slices"
	"time"
)

// Outlook is the forecast: how many more voters may fail, and what the fleet will do next. Every board computes it from
// its own view, so the owner can ask any board.
type Outlook struct {
	Margin Margin
	Next   []Step // the soonest first; steps without a time come last
}

// Forecast returns the fault tolerance and the next steps as this board sees them.
func Forecast(s State) Outlook { return Outlook{Assess(s, RollCall{}).Margin, nextSteps(s)} }

// Step is a change that the fleet will make by itself.
type Step struct {
	What string    // a sentence without its full stop
	At   time.Time // when; zero: as soon as the condition in What is met
}

func nextSteps(s State) []Step {
	if !s.Cluster.known(s.Now) || s.Warns("alarm/corrupt") { // no seat changes under that alarm
		return nil
	}
	steps := plannedReplacements(s)
	slices.SortStableFunc(steps, func(a, b Step) int { return a.At.Compare(b.At) })
	if l := learner(s); l != nil {
		steps = append(steps, Step{What: "the learner " + nameOf(s, l) + " will become a voter once it has caught up"})
	} else if low, _ := voterBounds(s); s.Cluster.voters() < low {
		if to := seatCandidates(s); to != "" {
			what := to + " will be added as a voter"
			if needsSecondStandby(s.Cluster.voters(), low, len(eligibleStandbys(s))) {
				what += " once a second standby is online, to keep the number of voters odd"
			}
			steps = append(steps, Step{What: what})
		}
	} else if m, to, byWord := findBetterBoard(s); m != nil && s.Cluster.voters() >= minVoters && len(steps) == 0 {
		reason := "if its disk stays much faster for a day"
		if byWord {
			reason = "because the profile prefers it"
		}
		if spreads(s, to, m) {
			reason = forSpread
		}
		if outgrown(s, m) {
			reason = forMemory
		}
		steps = append(steps, Step{
			What: fmt.Sprintf("%s will take over as a voter from %s, %s", peerName(s, to), nameOf(s, m), reason)})
	}
	if names := restarting(s); len(names) == 1 {
		steps = append(steps, Step{What: "the agent or etcd on " + names[0] + " will restart as soon as it is safe"})
	} else if len(names) > 1 {
		steps = append(steps, Step{What: "the agents or etcd members on " + someOf(names) + " will restart one at a time"})
	}
	return steps
}

// plannedReplacements forecasts the replacement of missing voters, if a standby is available.
func plannedReplacements(s State) []Step {
	after, to := replaceAfter(s), seatCandidates(s)
	if after <= 0 || to == "" || profileForbidsReplacement(s) != "" {
		return nil
	}
	var steps []Step
	for i, m := range s.Cluster.Members {
		missed := Absence{Unseen: s.Unseen[m.ID], Silent: s.Silent[m.ID]}
		if s.Unseen == nil {
			missed = s.Heard[m.ID]
		}
		var at time.Time
		if !missed.Silent.IsZero() {
			at = missed.Silent.Add(silentFactor * after)
		}
		if unseen := missed.Unseen.Add(after); !missed.Unseen.IsZero() && (at.IsZero() || unseen.Before(at)) {
			at = unseen
		}
		if m.Learner || at.IsZero() {
			continue
		}
		name := nameOf(s, &s.Cluster.Members[i])
		steps = append(steps, Step{fmt.Sprintf("%s will replace %s as a voter, unless %[2]s comes back", to, name), at})
	}
	return steps
}

// seatCandidates names the standby that would get a seat, or returns "". Among several, only the leader can name one,
// because only the leader remembers which boards failed to take a seat.
func seatCandidates(s State) string {
	boards := eligibleStandbys(s)
	switch {
	case len(boards) == 0 || downgrading(s):
		return ""
	case len(boards) == 1 || s.isLeader():
		return BoardNames(s)[boards[0]]
	}
	return "a standby"
}

// eligibleStandbys returns the IDs of the standbys that could become voters, including this board.
func eligibleStandbys(s State) (boards []string) {
	if Role(s) == "standby" && !tooSmall(s, ownPeer(s)) {
		boards = append(boards, s.Self.ID)
	}
	for _, p := range standbys(s) {
		boards = append(boards, p.ID)
	}
	return boards
}
