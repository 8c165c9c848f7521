package page

import (
	"cmp"
	"slices"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
)

// upToDate adds the changes that the status shows and that have not been recorded yet, so that the timeline ends in
// the state that the headline describes.
func upToDate(events []control.Event, s control.Status, now time.Time) []control.Event {
	if len(events) == 0 {
		return nil
	}
	writes, boards := "", map[string]string{}
	run := events[len(events)-1].Run
	for _, e := range events {
		if e.Run != run {
			continue
		}
		if e.Kind == "writes" {
			writes = e.Name
		} else if e.Subject() != "" && e.Kind != "leader" {
			boards[cmp.Or(e.BoardID, e.Name)] = e.Kind
		}
	}
	all, justNow := slices.Clone(events), now.Add(-time.Second)
	add := func(e control.Event, since time.Time) {
		e.Run, e.At, e.LastedSeconds = run, now, new(now.Sub(since).Seconds())
		all = append(all, e)
	}
	switch {
	case s.Outage == nil && *cmp.Or(s.Cluster.Quorum, new(false)):
		add(control.Event{Kind: "writes", Name: "yes"}, justNow)
	case s.Outage != nil && s.Margin.Stopped:
		add(control.Event{Kind: "writes", Name: "no"}, justNow)
	case s.Outage != nil && writes != "no":
		add(control.Event{Kind: "writes", Name: unknown}, justNow)
	}
	const well = string(bootstrap.Well)
	for _, b := range s.Boards {
		e, since := control.Event{Kind: b.Standing, Name: b.Name, BoardID: b.ID}, justNow
		switch bootstrap.Standing(b.Standing) {
		case bootstrap.Gone:
			since = *cmp.Or(b.Since, &justNow)
		case bootstrap.Busy:
			e.Kind = well // it is online, and needs no attention
		}
		if e.Subject() != "" && e.Kind != cmp.Or(boards[b.ID], boards[b.Name], well) {
			add(e, since)
		}
	}
	return all
}
