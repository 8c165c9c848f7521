package api

import (
	"muster/agent/control"
	"muster/bootstrap"
)

// checks sums up the application checks of all online boards.
func (v *View) checks() (all []control.Check) {
	for _, c := range v.State.Checks {
		sum := control.Check{URL: c.URL}
		count := func(state bootstrap.CheckState) {
			if sum.Boards++; state.Up() {
				sum.Passing++
			} else if !state.Known() {
				sum.Unknown++
			}
		}
		count(c.State)
		for _, p := range v.State.Peers {
			if p.Alive && !p.Left {
				count(bootstrap.CheckOf(p, c.Tag))
			}
		}
		all = append(all, sum)
	}
	return all
}
