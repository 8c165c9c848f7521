package doctor

import (
	"muster/agent/control"
	"muster/internal/problem"
)

// systems are the weaknesses of the boards' own setup. A stock Raspberry Pi without internet has both, and works.
func systems(r control.Reports) (all []Finding) {
	var unbounded, unset []string
	for _, b := range r.Boards {
		if b.NoMemoryCgroup {
			unbounded = append(unbounded, b.Name)
		}
		if b.ClockUnset {
			unset = append(unset, b.Name)
		}
	}
	if unbounded != nil {
		all = append(all, FindingAt(unbounded, problem.NoMemoryCgroup.Found("the memory cgroup is off on "+join(unbounded)+
			": MemoryMax has no effect, and etcd and the secret can be swapped out", join(unbounded))))
	}
	if unset != nil {
		all = append(all, FindingAt(unset, problem.ClockUnset.Found("no time server or battery clock has set the time on "+
			join(unset)+" since the boot")))
	}
	return all
}
