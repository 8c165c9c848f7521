package api

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
)

const (
	// surveyTimeout is the wait for all surveys: one of 4.5 s that began with the second question by datagram, and its
	// way back.
	surveyTimeout = 6500 * time.Millisecond
	// askAgainAfter is the pause before each question by datagram to the boards that have not answered.
	askAgainAfter = 700 * time.Millisecond
)

// Survey is Reports, and has every living board probe its paths to others now.
func (s *Server) Survey(ctx context.Context) (control.Reports, error) {
	q, asked, err := s.ask(ctx, Question{}, true)
	if err != nil {
		return control.Reports{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	calls := make(chan []control.Distress, 1)
	go func() { calls <- s.view.Load().Distress.Listen(ctx) }()
	again, reportsDue := time.NewTicker(askAgainAfter), time.After(questionTimeout)
	defer again.Stop()
	reports, silent, surveys := []control.Report{}, slices.Clone(asked), map[string]control.Survey{}
	unsurveyed := append(asked, s.view.Load().State.Self.ID)
	for ctx.Err() == nil && (len(unsurveyed) > 0 || len(silent) > 0 && reportsDue != nil) {
		select {
		case r := <-q.Answers:
			if slices.Contains(silent, r.Board) {
				silent, reports = withoutBoard(silent, r.Board), append(reports, r)
			}
			if !r.Probes {
				unsurveyed = withoutBoard(unsurveyed, r.Board)
			}
		case survey := <-q.Surveys:
			surveys[survey.Board], unsurveyed = survey, withoutBoard(unsurveyed, survey.Board)
		case <-again.C:
			if len(silent) > 0 {
				select {
				case s.Questions <- Question{Number: q.Number, Again: slices.Clone(silent)}:
				case <-ctx.Done():
				}
			}
		case <-reportsDue:
			reportsDue = nil
		case <-ctx.Done():
		}
	}
	cancel()
	v := s.view.Load()
	out := v.reports(reports, silent, s.Report())
	out.Distress, out.Outage = <-calls, outageOf(bootstrap.Assess(v.State, bootstrap.RollCall{}).Outage)
	out.Listed, out.Voters = v.listed(out.Gone)
	for _, board := range slices.Sorted(maps.Keys(surveys)) {
		out.Surveys = append(out.Surveys, surveys[board])
	}
	return out, nil
}

func withoutBoard(boards []string, board string) []string {
	return slices.DeleteFunc(boards, func(b string) bool { return b == board })
}

// listed returns this board, the living ones and those named as gone, and the number of voters; 0: not known.
func (v *View) listed(gone []string) (all []control.Listed, voters int) {
	s, seats, names := v.State, v.seats(), bootstrap.BoardNames(v.State)
	self := bootstrap.Peer{ID: s.Self.ID, Address: s.Self.Address, Alive: true, Member: s.Disk.Member,
		GossipPort: s.Want.GossipPort, ClientURL: s.Self.ClientURL, PeerURL: s.Self.PeerURL}
	for _, p := range append([]bootstrap.Peer{self}, s.Peers...) {
		if p.Left || !p.Alive && !slices.Contains(gone, names[p.ID]) {
			continue
		}
		// A standby keeps no member list, so without a quorum it has only the badges.
		voter := len(seats) == 0 && p.Member != "" && p.Role != "learner" ||
			slices.ContainsFunc(seats, func(m bootstrap.Member) bool { return m.ID == p.Member && !m.Learner })
		all = append(all, control.Listed{Board: p.ID, Name: names[p.ID], Address: p.Address, Alive: p.Alive,
			Voter: voter, GossipPort: p.GossipPort, ClientPort: portOf(p.ClientURL), PeerPort: portOf(p.PeerURL)})
	}
	slices.SortFunc(all, func(a, b control.Listed) int { return cmp.Compare(a.Name, b.Name) })
	for _, m := range seats {
		if !m.Learner {
			voters++
		}
	}
	return all, voters
}

// portOf returns the port of a member's URL, or 0.
func portOf(memberURL string) (port int) {
	if u, err := url.Parse(memberURL); err == nil {
		port, _ = strconv.Atoi(u.Port())
	}
	return port
}
