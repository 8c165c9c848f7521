package bootstrap

import "time"

// stepDownRest is the least time between two attempts of one board to give up leadership. If all links are slow,
// another leader does no better, and each election drops the requests that are under way.
const stepDownRest = time.Minute

// stepDown gives up leadership when this board's link is too slow for the log, and the other voters can do without it.
func stepDown(s State) (Action, bool) {
	if !s.Etcd.Congested || !s.SteppedDown.IsZero() && !lasts(s.SteppedDown, s.Now, stepDownRest) {
		return Action{}, false
	}
	voters, others := 0, 0
	for _, p := range s.Etcd.Progress {
		if p.Learner {
			continue
		}
		if voters++; p.Active && p.Member != s.Disk.Member {
			others++
		}
	}
	return Action{Do: StepDown, Row: LeaderCongested, Again: recheckInterval,
		Why: "this board's network is too slow for what clients write, so another voter is asked to lead"}, others > voters/2
}
