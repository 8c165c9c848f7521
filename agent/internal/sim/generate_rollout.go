package sim

import (
	"math/rand/v2"
	"time"

	"muster/bootstrap"
)

// generateLargeRollout makes a scenario with enough standbys for batches, and up to four faults while they change.
func generateLargeRollout(seed uint64) Scenario {
	r := rand.New(rand.NewPCG(seed, 337))
	start := Fault{At: 45 * time.Second, Kind: []Kind{RollSettings, RollSettings, RollPackage, RollReboot}[r.IntN(4)],
		N:   []int{harmless, harmless, crashesSome, crashesSome, killsSome, killsSome, kills}[r.IntN(7)],
		For: 30 * time.Second}
	if start.Kind == RollReboot && start.N == crashesSome {
		start.N = killsSome // nothing undoes a reboot
	}
	s := largeRollout(seed, largeFleet+r.IntN(4), start)
	kinds := []Kind{CutAtWrite, CutHolder, CutHolder, CutLeader, Depose, PowerCut, PowerCut, Mains, Kill, Part, Loss, Late}
	for range r.IntN(5) {
		at := start.At + time.Duration(60+r.IntN(120))*time.Second
		f := fillFault(r, kinds[r.IntN(len(kinds))], at, s.Boards+s.Spare, s)
		switch f.Kind {
		case CutAtWrite:
			f.N, f.For = 1+r.IntN(100), time.Duration(1+r.IntN(60))*time.Second
		case CutHolder, CutLeader:
			f.For = time.Duration(1+r.IntN(60)) * time.Second
		case Depose:
			f.N = r.IntN(s.Voters)
		}
		s.Faults = append(s.Faults, f)
	}
	return withChecks(s, r)
}

// withChecks gives two scenarios in three an application, on all boards or on every second or third.
func withChecks(s Scenario, r *rand.Rand) Scenario {
	if r.IntN(3) > 0 {
		s.Faults = append(s.Faults, Fault{Kind: Checks, N: 1 + r.IntN(3), For: time.Duration(r.IntN(15)) * time.Second})
	}
	return s
}

// generateOrdinaryRollout deals a harmless change with the default times to a fleet with two to four standbys. One
// scenario in four has no standby instead, and one in two loses a board for good.
func generateOrdinaryRollout(seed uint64) Scenario {
	r := rand.New(rand.NewPCG(seed, 353))
	s := Scenario{Seed: seed, Voters: []int{3, 3, 5}[r.IntN(3)], Quiet: time.Hour}
	s.Boards = s.Voters + []int{0, 2, 2, 4}[r.IntN(4)]
	s.Boards, s.Spare = min(s.Boards, 7), max(s.Boards-7, 0)
	start := Fault{At: 40 * time.Second, Kind: []Kind{RollSettings, RollSettings, RollPackage, RollReboot}[r.IntN(4)],
		For: defaultTimeout}
	s.Faults = []Fault{start}
	for i := range s.Spare {
		s.Faults = append(s.Faults, Fault{At: 20 * time.Second, Kind: Plug, Board: s.Boards + i})
	}
	if r.IntN(2) == 0 {
		s.Faults = append(s.Faults, Fault{At: time.Duration(30+r.IntN(2)*r.IntN(200)) * time.Second, Kind: Dead,
			Board: r.IntN(s.Boards)})
	}
	return withChecks(s, r)
}

// largeRollout is three voters and the given number of standbys, with one rollout and no fault.
func largeRollout(seed uint64, standbys int, start Fault) Scenario {
	s := Scenario{Seed: seed, Boards: 3, Voters: 3, Spare: standbys, Quiet: 30 * time.Minute, Faults: []Fault{start}}
	for i := range standbys {
		s.Faults = append(s.Faults, Fault{At: 30 * time.Second, Kind: Plug, Board: s.Boards + i})
	}
	return s
}

// generateRollout makes a scenario with one rollout: up to five voters, up to six standbys, which may come after the
// rollout has started, and up to six faults. In one of eight the database is full instead.
func generateRollout(seed uint64) Scenario {
	r := rand.New(rand.NewPCG(seed, 331))
	seconds := func(least, most int) time.Duration {
		return time.Duration(least*1000+r.IntN((most-least)*1000)) * time.Millisecond
	}
	// A voter that is cut off for the longer timeout loses its seat meanwhile.
	start := Fault{At: seconds(30, 35), Kind: []Kind{RollSettings, RollSettings, RollPackage, RollReboot}[r.IntN(4)],
		N:   []int{harmless, harmless, cutsOff, crashes, kills, kills}[r.IntN(6)],
		For: time.Duration(30+45*r.IntN(2)) * time.Second}
	if start.Kind == RollReboot && start.N != harmless {
		start.N = kills // nothing undoes a reboot
	}
	s := Scenario{Seed: seed, Voters: []int{1, 3, 3, 3, 3, 5}[r.IntN(6)], Spare: []int{0, 1, 1, 2, 2, 3, 6}[r.IntN(7)],
		Quiet: 30 * time.Minute}
	if start.N != harmless {
		s.Voters = max(s.Voters, 3) // one board must not be the whole cluster
	}
	s.Boards = s.Voters
	all := s.Boards + s.Spare
	start.Board = r.IntN(all)
	s.Faults = []Fault{start}
	full := start.Kind == RollSettings && r.IntN(4) == 0
	// If there is no standby when the rollout starts, a voter goes first.
	late := !full && r.IntN(3) == 0
	for i := s.Boards; i < all; i++ {
		at := seconds(15, 20)
		if late {
			at = start.At + seconds(5, 90)
		}
		s.Faults = append(s.Faults, Fault{At: at, Kind: Plug, Board: i})
	}
	kinds := []Kind{CutAtWrite, CutAtWrite, CutAtWrite, CutHolder, CutHolder, CutLeader, Depose, Depose, PowerCut,
		PowerCut,
		Mains, Kill, KillAtStep, Part, Loss, Loss, Late}
	if start.Kind == RollSettings && start.N == harmless {
		kinds = append(kinds, Wipe)
	}
	if full {
		// A claim lives in gossip alone, and promises nothing if that fails or an agent forgets it.
		kinds = []Kind{Depose}
		s.Faults = append(s.Faults, Fault{At: 25 * time.Second, Kind: Alarm, N: int(bootstrap.AlarmSpace),
			For: seconds(20, 200)})
	}
	span := 60
	if start.N == harmless {
		span = 20 * all
	}
	for range r.IntN(7) {
		f := fillFault(r, kinds[r.IntN(len(kinds))], start.At+seconds(-5, span), all, s)
		switch f.Kind {
		case CutAtWrite:
			f.At, f.N, f.For = start.At-time.Second, 1+r.IntN(2*all+span/3), seconds(1, 60)
		case CutHolder, CutLeader:
			f.For = seconds(1, 60)
		case Depose:
			f.N = r.IntN(s.Voters)
		case Loss, Late:
			f.For *= 3
		}
		s.Faults = append(s.Faults, f)
	}
	return withChecks(s, r)
}

// simProbation stands for a day. A trigger's delay leaves ten minutes of it for the rollout and the way back.
const simProbation = 20 * time.Minute

// lateFailure is a fleet that takes a package which fails in a role, in a way and after a delay.
func lateFailure(seed uint64, voters, standbys, role, way int, delay time.Duration) Scenario {
	const at = 30 * time.Second
	return Scenario{Seed: seed, Boards: voters + standbys, Voters: voters, Quiet: simProbation, Faults: []Fault{
		{At: at, Kind: RollPackage, N: failsLate, For: 75 * time.Second},
		{At: at, Kind: Trigger, N: role, Other: way, For: delay}}}
}

// generateLateFailure deals each role, way and delay, in half of the scenarios with power cuts.
func generateLateFailure(seed uint64) Scenario {
	r := rand.New(rand.NewPCG(seed, 347))
	role, way, standbys := int(seed%4), int(seed/4%3), r.IntN(3)
	if role == asStandby {
		way, standbys = way%etcdCrashes, max(standbys, 1)
	}
	delay := []time.Duration{0, 0, time.Minute, 2 * time.Minute, simProbation / 2}[r.IntN(5)]
	delay = time.Duration(r.Int64N(int64(delay) + 1)).Round(time.Second)
	s := lateFailure(seed, []int{1, 3, 3, 3, 5}[r.IntN(5)], standbys, role, way, delay)
	for range r.IntN(2) * (1 + r.IntN(4)) {
		s.Faults = append(s.Faults, Fault{Kind: []Kind{PowerCut, Mains, CutHolder, CutLeader}[r.IntN(4)],
			At:    time.Duration(r.IntN(2))*delay + time.Duration(30+r.IntN(120))*time.Second,
			Board: r.IntN(s.Boards), For: time.Duration(1+r.IntN(60)) * time.Second})
	}
	return s
}

// generateUnrelatedFaults deals faults that the old version would have too, while a harmless package is on probation.
func generateUnrelatedFaults(seed uint64) Scenario {
	r := rand.New(rand.NewPCG(seed, 349))
	s := Scenario{Seed: seed, Boards: 3 + r.IntN(2), Voters: 3,
		Faults: []Fault{{At: 30 * time.Second, Kind: RollPackage, For: 75 * time.Second}}}
	kinds := []Kind{PowerCut, Mains, Part, Split, Unplug, Full, ReadOnly, Hang, OutOfMemory, Move, Restart, Loss}
	for range 1 + r.IntN(8) {
		f := fillFault(r, kinds[r.IntN(len(kinds))], time.Duration(180+r.IntN(120))*time.Second, s.Boards, s)
		f.For *= 3
		s.Faults = append(s.Faults, f)
	}
	return s
}
