package bootstrap

import "time"

// stepDownInterval is the least time between two attempts of one board to give up leadership. If all links are slow,
// another leader does no better, and each election drops the requests that are under way.
const stepDownInterval = time.Minute

// stepDown gives up leadership when this board's link is too slow for the log, and the other voters can do without it.
// The slow link may be why a follower is not heard, so one also counts if its board is on. One that is heard campaigns.
func stepDown(s State) (Action, bool) {
	if !s.Etcd.Congested || !s.SteppedDown.IsZero() && !lasts(s.SteppedDown, s.Now, stepDownInterval) {
		return Action{}, false
	}
	voters, heard, unheard := 0, 0, 0
	for _, p := range s.Etcd.Progress {
		if p.Learner {
			continue
		}
		voters++
		switch board := memberPeer(s, p.Member); {
		case p.Member == s.Disk.Member:
		case p.Active:
			heard++
		case board != nil && board.Alive && !board.Restarts && !board.PowersOff:
			unheard++
		}
	}
	return Action{Do: StepDown, Row: LeaderCongested, Again: recheckInterval,
			Why: "this board's network is too slow for the current write load, so it is stepping down as leader. The " +
				"voters elect a new leader automatically"},
		heard > 0 && heard+unheard > voters/2
}
