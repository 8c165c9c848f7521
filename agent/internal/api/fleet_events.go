package api

import (
	"cmp"
	"maps"
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
)

// FleetEvents describes the fleet's current state as events: whether the cluster takes writes, its leader, and each
// board's standing. The caller logs those that have changed for long enough, except that a board is busy.
func (v *View) FleetEvents() []control.Event {
	var seen []control.Event
	health := bootstrap.Assess(v.State, bootstrap.RollCall{})
	if v.cluster().Founded {
		writes := control.Event{Kind: "writes", Name: "unknown",
			Text: "this board cannot determine whether the cluster accepts writes"}
		switch yes, known := bootstrap.TakesWrites(v.State); {
		case yes && v.Reading.FailedAt.After(v.Reading.ListAt):
			// A standby would otherwise vouch for a short outage by its last answer before it.
		case known && yes:
			writes.Name, writes.Text = "yes", "the cluster accepts writes"
		case known:
			writes.Name, writes.Text = "no", cmp.Or(health.Outage.Text, health.Margin.String())
		}
		seen = append(seen, writes)
	}
	names := bootstrap.BoardNames(v.State)
	for _, m := range v.Reading.Members {
		if board := v.boardOf(m); m.ID == v.Reading.Local.Leader && board != nil {
			seen = append(seen, control.Event{Kind: "leader", Name: names[*board], LeaderID: *board,
				Text: names[*board] + " is the leader"})
		}
	}
	standings := map[string]bootstrap.Standing{v.State.Self.ID: bootstrap.Standing(v.own(names).Standing)}
	// While writes are in doubt, a voter's last report does not show that it works.
	doubt := len(seen) > 0 && seen[0].Kind == "writes" && seen[0].Name != "yes"
	for _, p := range v.State.Peers {
		standings[p.ID] = bootstrap.StandingOf(p)
		if doubt && p.Role == "voter" && standings[p.ID] == bootstrap.Well {
			standings[p.ID] = bootstrap.Busy
		}
	}
	for _, id := range slices.Sorted(maps.Keys(standings)) {
		standings[id] = health.Verdict(id, standings[id]).Standing
		e := control.Event{Kind: string(standings[id]), Name: names[id], BoardID: id}
		switch standings[id] {
		case bootstrap.Gone:
			e.Text = e.Name + " has been offline for a minute"
		case bootstrap.Left:
			e.Kind, e.Cause, e.Text = string(bootstrap.Well), string(bootstrap.Left), e.Name+" was taken out of the "+
				"fleet by an operator"
		case bootstrap.Wrong:
			e.Text = e.Name + " has been unhealthy for a minute"
		case bootstrap.Well:
			// A recovery is recorded at once. Any later, the board may have failed again before gossip has noticed.
			e.Text, e.LastedSeconds = e.Name+" is healthy again", new(0.0)
		}
		seen = append(seen, e)
	}
	return seen
}
