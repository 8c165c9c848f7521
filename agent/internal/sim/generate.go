package sim

import (
	"math/rand/v2"
	"slices"
	"time"
)

// deal is what a seed deals, and how often.
var deal = []struct {
	kind  Kind
	share int
}{
	{Kill, 6}, {KillAtStep, 14}, {PowerCut, 6}, {Mains, 3}, {Part, 5}, {PartOneWay, 3}, {Split, 4}, {Loss, 3},
	{Late, 2},
	{Move, 8}, {MoveAll, 2}, {MoveOff, 2}, {Swap, 2}, {Unplug, 3}, {Wipe, 7}, {Clone, 4}, {CopyData, 2}, {Damage, 4},
	{TailLost, 3},
	{DataLost, 3}, {Unreadable, 3}, {Full, 2}, {ReadOnly, 2}, {Clock, 3}, {Slow, 3}, {Leave, 3}, {Yield, 1},
	{Voters, 2}, {Plug, 3}, {RemoveByHand, 3}, {OldData, 3},
	{Twin, 2}, {Diverge, 2}, {Unsure, 2}, {Unowned, 2}, {Forget, 2}, {Bare, 2}, {Restart, 3},
}

// Generate makes the scenario of a seed: three to five boards, up to two spare
// ones, and up to eight faults within some minutes. In one of eight a disk becomes
// slow besides, in one of four an image of a card is put back, in one of four a board is
// not like the others, and in one of sixteen boards begin with their state in memory. In one of
// eight nothing proves which board is which, in one of eight the card of a board goes on in
// another one, and in one of eight somebody plays recorded packets again. One in six ends with a trouble.
func Generate(seed uint64) Scenario {
	s := generate(seed)
	// From numbers of its own: the other faults stay what they were.
	if r := rand.New(rand.NewPCG(seed, 11)); r.IntN(8) == 0 {
		s.Faults = append(s.Faults, slowDisk(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 13)); r.IntN(4) == 0 && !s.TwoClusters {
		s.Faults = append(s.Faults, oldCards(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 17)); r.IntN(4) == 0 && !s.TwoClusters {
		s.Faults = append(s.Faults, odd(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 19)); r.IntN(8) == 0 && !s.TwoClusters {
		s.Weak = true
		if s.Stable = r.IntN(2) == 0; s.Stable {
			s.Faults = append(s.Faults, Fault{At: time.Duration(20000+r.IntN(100000)) * time.Millisecond,
				Kind: CopyFirst, Board: r.IntN(s.Boards), Other: r.IntN(s.Boards),
				For: time.Duration(r.IntN(30000)) * time.Millisecond})
		}
	}
	if r := rand.New(rand.NewPCG(seed, 23)); r.IntN(8) == 0 && !s.TwoClusters {
		at := time.Duration(20000+r.IntN(100000)) * time.Millisecond
		s.Faults = append(s.Faults, fillFault(r, Claim, at, s.Boards+s.Spare, s))
	}
	if r := rand.New(rand.NewPCG(seed, 31)); r.IntN(8) == 0 {
		s.Faults = append(s.Faults, recordings(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 211)); r.IntN(8) == 0 && !s.TwoClusters {
		s.Faults = append(s.Faults, badStorage(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 47)); r.IntN(8) == 0 && !s.TwoClusters {
		s.Faults = append(s.Faults, rotations(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 61)); r.IntN(16) == 0 && !s.TwoClusters {
		s.Faults = append(s.Faults, Fault{At: time.Duration(20000+r.IntN(100000)) * time.Millisecond, Kind: RollBack,
			Board: r.IntN(s.Boards), N: r.IntN(2), For: time.Duration(1+r.IntN(40)) * time.Second})
	}
	if r := rand.New(rand.NewPCG(seed, 307)); r.IntN(12) == 0 && !s.TwoClusters {
		s.Faults = append(s.Faults, flapping(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 107)); r.IntN(8) == 0 && !s.TwoClusters {
		s.Faults = append(s.Faults, bursts(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 311)); r.IntN(8) == 0 && !s.TwoClusters {
		s.Faults = append(s.Faults, zoned(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 331)); r.IntN(8) == 0 && !s.TwoClusters {
		s.Faults = append(s.Faults, outgrowing(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 29)); r.IntN(16) == 0 && !s.TwoClusters {
		// Alone: the fleet is founded late, and founding bears no lost disk before the
		// boards that were off meanwhile have heard of the plan.
		s.Faults = forgetful(r, s)
	}
	if r := rand.New(rand.NewPCG(seed, 37)); r.IntN(16) == 0 && !s.TwoClusters && s.Voters > 1 && !s.Weak {
		// These faults replace all others: a fleet with one card left cannot survive another loss.
		s.Faults = recovered(r, s)
	}
	if r := rand.New(rand.NewPCG(seed, 41)); r.IntN(8) == 0 && !s.TwoClusters {
		s.Faults = append(s.Faults, preferred(r, s)...)
	}
	if r := rand.New(rand.NewPCG(seed, 59)); r.IntN(12) == 0 && !s.TwoClusters && s.Voters > 1 && !s.Weak {
		// These faults replace all others, because a fork must leave the data of both sides whole.
		s.Faults = forks(r, s)
	}
	if r := rand.New(rand.NewPCG(seed, 337)); r.IntN(6) == 0 && !s.TwoClusters && !s.Weak {
		s.Trouble = trouble(r)
	}
	return s
}

func generate(seed uint64) Scenario {
	r := rand.New(rand.NewPCG(seed, 3))
	if r.IntN(20) == 0 {
		return overfull(r, seed)
	}
	s := Scenario{Seed: seed, Voters: []int{1, 3, 3, 3, 3, 5}[r.IntN(6)]}
	s.Boards = s.Voters + r.IntN(3)
	s.Spare = r.IntN(2)
	all := s.Boards + s.Spare
	total := 0
	for _, d := range deal {
		total += d.share
	}
	at := time.Duration(r.IntN(20)) * time.Second / 2
	for range 1 + r.IntN(8) {
		n, kind := r.IntN(total), Kill
		for _, d := range deal {
			if n -= d.share; n < 0 {
				kind = d.kind
				break
			}
		}
		s.Faults = append(s.Faults, fillFault(r, kind, at, all, s))
		at += time.Duration(r.IntN(4)) * time.Duration(r.IntN(15000)) * time.Millisecond
	}
	return s
}

// plain are the faults that befall a fleet in every state.
var plain = []Kind{Kill, KillAtStep, PowerCut, Mains, Late, Loss, Move, Slow, Bare, Part, Wipe}

// overfull makes a fleet that is larger than its profile allows at founding, which
// may be cut in two while it founds: then it founds nothing, or one cluster, or a
// second one that the others do not see. Its owner corrects the profile later.
func overfull(r *rand.Rand, seed uint64) Scenario {
	s := Scenario{Seed: seed, Voters: []int{1, 3, 3}[r.IntN(3)], TwoClusters: true, Unwritten: r.IntN(2) == 0}
	s.Profile = s.Voters
	s.Boards = 2*s.Voters + r.IntN(2)
	if r.IntN(3) > 0 {
		s.Faults = append(s.Faults, Fault{Kind: Split, Board: r.IntN(s.Boards - 1),
			For: time.Duration(20+r.IntN(60)) * time.Second})
	}
	at := time.Duration(0)
	for range r.IntN(4) {
		at += time.Duration(r.IntN(40000)) * time.Millisecond
		s.Faults = append(s.Faults, fillFault(r, plain[r.IntN(len(plain))], at, s.Boards, s))
	}
	s.Faults = append(s.Faults, Fault{At: at + time.Duration(30+r.IntN(60))*time.Second, Kind: Boards, N: s.Boards})
	return s
}

// fillFault fills in one fault.
func fillFault(r *rand.Rand, kind Kind, at time.Duration, all int, s Scenario) Fault {
	f := Fault{At: at, Kind: kind, Board: r.IntN(all)}
	long := time.Duration(1+r.IntN(40)) * time.Second
	switch kind {
	case Kill, KillAtStep, PartOneWay, Part, Split, Loss, Late, Mains, MoveOff, Wipe, Clone, CopyData, Damage, TailLost,
		DataLost, OldData, OldCard, Unplug, Unreadable, Full, ReadOnly, Slow, Twin, Diverge, Unsure, Unowned, Bare,
		Congest:
		f.For = long
	case Profile, Wedge:
		f.For = long * time.Duration(1+r.IntN(2)*5)
	case PowerCut:
		f.For = long * time.Duration(1+r.IntN(3))
	}
	switch kind {
	case KillAtStep:
		f.N, f.For = 1+r.IntN(10), time.Duration(r.IntN(5))*time.Second
	case Bare, Restart:
		f.N = r.IntN(2)
	case Claim:
		f.Other, f.N, f.For = (f.Board+1+r.IntN(max(all-1, 1)))%all, r.IntN(2), long
	case PartOneWay, Clone, CopyData, Swap, Twin:
		f.Other = (f.Board + 1 + r.IntN(max(all-1, 1))) % all
	case Loss:
		f.N = 10 + r.IntN(80)
	case LossyLink:
		f.N, f.For = f.Board, 3*long
	case Diverge:
		f.N = int(long/time.Second) % 2
	case Alarm:
		f.N, f.For = 1+r.IntN(3), long
	case Late:
		f.N = 1 + r.IntN(8)
	case TailLost:
		f.N = 1 + r.IntN(30)
	case OldCard:
		f.N = r.IntN(int(max(at.Milliseconds(), 1)))
		if r.IntN(2) == 0 {
			f.N = min(f.N, r.IntN(60000))
		}
	case Clock:
		f.N = r.IntN(2000) - 1000
	case Slow:
		f.N = 2 + r.IntN(20)
	case SlowWrites:
		f.N, f.For = []int{0, 90, 150, 200, 201, 900}[r.IntN(6)],
			time.Duration(r.IntN(2))*time.Duration(r.IntN(200))*time.Second
	case Voters, Profile:
		f.N = []int{1, 3, 5}[r.IntN(3)]
	case Plug:
		f.Board = s.Boards + s.Spare - 1
	}
	return f
}

// Shrink makes the list of faults as short as it can be while the scenario still
// breaks something.
func Shrink(s Scenario, breaks func(Scenario) bool) Scenario {
	for size := max(len(s.Faults)/2, 1); size > 0; {
		smaller := false
		for i := 0; i+size <= len(s.Faults); {
			try := s
			try.Faults = slices.Delete(slices.Clone(s.Faults), i, i+size)
			if breaks(try) {
				s, smaller = try, true
			} else {
				i += size
			}
		}
		if !smaller || size > 1 {
			size /= 2
		}
	}
	if s.Spare > 0 {
		if try := s; !slices.ContainsFunc(s.Faults,
			func(f Fault) bool { return f.Board >= s.Boards || f.Other >= s.Boards }) {
			if try.Spare = 0; breaks(try) {
				s = try
			}
		}
	}
	return s
}
