package control

import (
	"cmp"
	"fmt"
	"slices"

	"muster/bootstrap"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// Summary says whether all is well. The status and the page open with it.
type Summary struct {
	Text     string             // one sentence without its full stop
	Standing bootstrap.Standing // Well, Busy or Wrong
}

// Summary returns the Headline if there is one, and else the gravest thing that is amiss or unknown.
func (s Status) Summary() Summary {
	switch {
	case s.Headline() != "":
		return Summary{s.Headline(), bootstrap.Wrong}
	case s.Fleet == nil && slices.Contains([]bootstrap.Row{bootstrap.Damaged, bootstrap.NewerVersion},
		bootstrap.Row(s.Board.State)):
		return Summary{"This board cannot read its own state", bootstrap.Wrong}
	case s.Fleet == nil:
		return Summary{"This board is in no fleet yet", bootstrap.Wrong}
	case slices.ContainsFunc(s.Boards, func(b BoardSeen) bool { return b.Left && b.ID == s.Board.ID }):
		return Summary{"This board has left the fleet", bootstrap.Busy}
	case !s.Cluster.Founded:
		return Summary{"There is no cluster yet", bootstrap.Wrong}
	case s.Cluster.Quorum == nil:
		return Summary{"It is not known whether writes work", bootstrap.Wrong}
	case !*s.Cluster.Quorum:
		return Summary{"No quorum answers this board", bootstrap.Wrong}
	}
	boards, voters := map[bootstrap.Standing][]string{}, 0
	for _, b := range s.Boards {
		switch standing := bootstrap.Standing(b.Standing); standing {
		case bootstrap.Well, bootstrap.Left:
		case bootstrap.Gone, bootstrap.Wrong, bootstrap.Busy:
			boards[standing] = append(boards[standing], b.Name)
		default:
			boards[""] = append(boards[""], b.Name)
		}
	}
	for _, m := range s.Members {
		if !m.Learner {
			voters++
		}
	}
	but := func(text string) Summary { return Summary{"Writes work, but " + text, bootstrap.Wrong} }
	and := func(text string) Summary { return Summary{"Writes work, and " + text, bootstrap.Busy} }
	r := cmp.Or(s.Rollout, &Rollout{})
	// A running rollout takes one board away on purpose.
	missed := func(names []string) bool {
		return len(names) > 0 && !(r.State == rollout.Running && slices.Equal(names, []string{Known(r.Holder)}))
	}
	switch {
	case len(s.LostWrites) > 0:
		return but("some earlier ones were lost")
	case slices.Contains(s.Board.WarningIDs, problem.ApplicationDown.ID):
		return but(problem.ApplicationDown.Brief)
	case r.State == rollout.Halted:
		return but("a rollout has halted")
	case missed(boards[bootstrap.Gone]):
		return but(subject(boards[bootstrap.Gone], "is", "are") + " gone")
	case boards[bootstrap.Wrong] != nil:
		return but(subject(boards[bootstrap.Wrong], "needs", "need") + " attention")
	case missed(s.Margin.Down):
		return but(subject(s.Margin.Down, "is", "are") + " down")
	case r.State == rollout.Stopped:
		return but("the last rollout failed")
	case slices.Contains(s.Board.WarningIDs, problem.ApplicationFailing.ID):
		return but(problem.ApplicationFailing.Brief)
	case len(s.Board.Warnings) > 0:
		return but("this board has " + plain.Count(len(s.Board.Warnings), "warning"))
	case s.Margin.MayFail == nil:
		return but("the safety margin is not known")
	case boards[""] != nil:
		return but(subject(boards[""], "is", "are") + " in an unknown state")
	case voters < s.Fleet.Voters:
		return but(fmt.Sprintf("the cluster has %d of %d voters", voters, s.Fleet.Voters))
	case r.State == rollout.Running:
		return and("a rollout is running")
	case s.Fleet.Secret.Phase == SecretNext && len(s.Fleet.Secret.WaitsFor) == 0:
		return and("the old secret is still accepted")
	case s.Fleet.Secret.Words() != "":
		return and("the secret is being changed")
	case boards[bootstrap.Busy] != nil:
		return and(subject(boards[bootstrap.Busy], "is", "are") + " busy")
	case len(s.Board.WaitsFor) > 0:
		return and("this board waits for " + WaitWords(s.Board.WaitsFor))
	case s.Rollout != nil && !r.Informed:
		return and("this board has only just started") // it cannot tell yet whether a rollout is running
	}
	// Only doctor collects the warnings of the other boards.
	return Summary{"All is well, as far as this board sees", bootstrap.Well}
}

// subject names one board or counts several, with the verb that agrees.
func subject(names []string, one, several string) string {
	if len(names) == 1 {
		return names[0] + " " + one
	}
	return plain.Count(len(names), "board") + " " + several
}
