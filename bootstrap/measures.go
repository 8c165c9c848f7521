package bootstrap

import (
	"cmp"
	"time"

	"muster/bootstrap/founding"
)

// DefaultPace is etcd's own: it suits what answers within 100 ms.
const DefaultPace Pace = 100

// maxPace is the slowest that etcd takes: an election timeout of 50 s.
const maxPace Pace = 5000

// Pace is etcd's heartbeat in milliseconds, of which ten are the election
// timeout. Zero is not known.
type Pace int

// Heartbeat is how often a leader shows itself; zero if the pace is not known.
func (p Pace) Heartbeat() time.Duration { return time.Duration(p) * time.Millisecond }

// Election is the silence after which a new leader is elected.
func (p Pace) Election() time.Duration { return 10 * p.Heartbeat() }

// Measures are what a board measured, in whole milliseconds rounded up; zero is
// not known.
type Measures struct {
	Sync int `json:"Sync" badge:"f"` // 99 of 100 writes were on its disk within that time, before etcd ran there
	Trip int `json:"Trip" badge:"i"` // a message to another board and back, the slowest of those boards
	Used int `json:"Used" badge:"0"` // as Sync, of its member's writes in the best of its last six busy hours
}

// StartPace is the pace with which etcd starts: the plan's for a founder, else the fleet's.
func StartPace(p *founding.Plan, fleet Pace) Pace {
	if p != nil {
		return PlanPace(p)
	}
	return cmp.Or(fleet, DefaultPace)
}

// PlanPace is the pace that the founders start with.
func PlanPace(p *founding.Plan) Pace { return cmp.Or(Pace(p.Heartbeat), DefaultPace) }
