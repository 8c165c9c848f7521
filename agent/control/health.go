package control

import (
	"cmp"
	"slices"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// Level is the overall health of a fleet.
type Level string

// The health levels, starting with the most severe.
const (
	LevelBroken  Level = "broken"  // the operator has to act
	LevelWeak    Level = "weak"    // writes work, but something should be fixed
	LevelUnknown Level = "unknown" // too little could be observed
	LevelBusy    Level = "busy"    // a change is in progress, and will finish without help
	LevelOK      Level = "ok"
)

// Health is the overall result of a diagnosis. It is computed by package doctor.
type Health struct {
	Level Level  `json:"level"`
	Text  string `json:"text"` // one sentence, without the final period
}

// Summary is [Health] reduced to three levels.
type Summary struct {
	Text     string             // one sentence, without the final period
	Standing bootstrap.Standing // Well (healthy), Busy or Wrong (unhealthy)
}

// Summary returns the health in the status. Agents up to 0.3.0 do not report their health, so it is estimated for them.
// Muster itself uses doctor.OfStatus instead, which can diagnose the status of every version.
func (s Status) Summary() Summary {
	h := s.Health
	if h.Level == "" {
		h = s.estimatedHealth()
	}
	standings := map[Level]bootstrap.Standing{LevelOK: bootstrap.Well, LevelBusy: bootstrap.Busy}
	return Summary{h.Text, cmp.Or(standings[h.Level], bootstrap.Wrong)}
}

func (s Status) estimatedHealth() Health {
	r := cmp.Or(s.Rollout, &Rollout{Informed: true})
	unplanned := func(name string) bool { return r.State != rollout.Running || name != Known(r.Holder) }
	some := func(is func(BoardSeen) bool) bool { return slices.ContainsFunc(s.Boards, is) }
	voters := slices.DeleteFunc(slices.Clone(s.Members), func(m Member) bool { return m.Learner })
	switch {
	case s.Headline() == "" && some(func(b BoardSeen) bool { return b.Left && b.ID == s.Board.ID }):
		return Health{LevelBusy, "This board has left the fleet"}
	case s.Headline() != "", s.Fleet == nil, len(voters) < s.Fleet.Voters, s.Margin.MayFail == nil,
		len(s.Board.Warnings) > 0, slices.ContainsFunc(s.Margin.Down, unplanned),
		some(func(b BoardSeen) bool { return b.Standing == "wrong" || b.Standing == "gone" && unplanned(b.Name) }):
		return Health{LevelWeak, cmp.Or(s.Headline(), "The fleet needs attention")}
	case r.State == rollout.Running, !r.Informed, s.Fleet.Secret.Words() != "", len(s.Board.WaitsFor) > 0,
		some(func(b BoardSeen) bool { return b.Standing == "busy" }):
		return Health{LevelBusy, "Writes work, and a change to the fleet is in progress"}
	}
	return Health{LevelOK, "All is well (reported by " + cmp.Or(s.Board.Name, "this board") + ")"}
}
