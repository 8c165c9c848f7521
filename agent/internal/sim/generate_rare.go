package sim

// What only some seeds deal, besides the faults of all.

import (
	"math/rand/v2"
	"slices"
	"time"
)

// preferred has the owner write into all profiles, or into one alone, which boards are to vote, again and again, while
// boards come and go.
func preferred(r *rand.Rand, s Scenario) []Fault {
	at := time.Duration(20000+r.IntN(60000)) * time.Millisecond
	var faults []Fault
	for range 1 + r.IntN(4) {
		faults = append(faults, Fault{At: at, Kind: []Kind{Prefer, Prefer, PreferHere}[r.IntN(3)],
			Board: r.IntN(s.Boards + s.Spare), N: r.IntN(3)})
		at += time.Duration(r.IntN(100000)) * time.Millisecond
		if r.IntN(2) == 0 {
			kind := []Kind{Kill, KillAtStep, PowerCut, Restart, Move, Mains, Part}[r.IntN(7)]
			faults = append(faults, fillFault(r, kind, at, s.Boards+s.Spare, s))
		}
	}
	return faults
}

// rotations has the secret changed once or twice, and disturbs the boards meanwhile.
func rotations(r *rand.Rand, s Scenario) (faults []Fault) {
	all := s.Boards + s.Spare
	at := time.Duration(20000+r.IntN(100000)) * time.Millisecond
	for range 1 + r.IntN(2) {
		faults = append(faults, Fault{At: at, Kind: []Kind{Rotate, Rotate, Rotate, Expel}[r.IntN(4)],
			Board: r.IntN(all), For: time.Duration(r.IntN(60)) * time.Second, N: int(at.Milliseconds() % 2)})
		for range r.IntN(4) {
			kind := []Kind{Kill, KillAtStep, PowerCut, Mains, Part, PartOneWay, Split, Loss, Late, Wipe, Move, Restart,
				Leave}[r.IntN(13)]
			faults = append(faults, fillFault(r, kind, at+time.Duration(r.IntN(60000))*time.Millisecond, all, s))
		}
		at += time.Duration(r.IntN(300000)) * time.Millisecond
	}
	return faults
}

// recovered leaves a fleet with the data of one voter, and disturbs its owner and its boards while they go on with
// that.
func recovered(r *rand.Rand, s Scenario) []Fault {
	all := s.Boards + s.Spare
	at := time.Duration(30000+r.IntN(90000)) * time.Millisecond
	faults := []Fault{{At: at, Kind: Recover, Board: r.IntN(s.Boards), N: r.IntN(2),
		For: time.Duration(1+r.IntN(40)) * time.Second}}
	if r.IntN(2) == 0 {
		step := Fault{At: at + 5*time.Second, Kind: KillAtStep, Board: faults[0].Board, N: 1 + r.IntN(10),
			For: time.Duration(r.IntN(5)) * time.Second}
		faults = append(faults, step)
	}
	for range r.IntN(5) {
		kind := []Kind{Kill, KillAtStep, PowerCut, Mains, Part, PartOneWay, Late, Loss, Move, MoveAll, Slow,
			Clock}[r.IntN(12)]
		faults = append(faults, fillFault(r, kind, at+time.Duration(r.IntN(300000))*time.Millisecond, all, s))
	}
	return faults
}

// recordings plays packets of any moment again. In half of the scenarios a board was flashed since, and is off just
// then: the packets show its former life.
func recordings(r *rand.Rand, s Scenario) []Fault {
	at := time.Duration(r.IntN(150000)) * time.Millisecond
	again := Fault{At: at, Kind: Replay, N: r.IntN(int(at.Milliseconds()) + 1),
		For: time.Duration(r.IntN(60)) * time.Second}
	if r.IntN(2) == 0 {
		return []Fault{again}
	}
	flashed := Fault{At: at + time.Minute, Kind: Wipe, Board: r.IntN(s.Boards), For: time.Second}
	again.At = flashed.At + time.Duration(30+r.IntN(90))*time.Second
	again.N = int((again.At - time.Duration(r.Int64N(int64(flashed.At)))).Milliseconds())
	return []Fault{flashed, {At: again.At - time.Second, Kind: PowerCut, Board: flashed.Board, For: again.For +
		time.Second}, again}
}

// forgetful lets one board or all of them begin with their state in memory, and cuts the
// mains before their owner gives them disks.
func forgetful(r *rand.Rand, s Scenario) []Fault {
	long := time.Duration(60+r.IntN(60)) * time.Second
	faults := []Fault{{Kind: Mains, At: long / 2, For: time.Duration(1+r.IntN(10)) * time.Second}}
	only := r.IntN(2 * s.Boards) // at or above Boards: all
	for i := range s.Boards {
		if i == only || only >= s.Boards {
			faults = append(faults, Fault{Kind: InMemory, Board: i, For: long})
		}
	}
	return faults
}

// odd makes one board unlike the others, by its profile, its etcd or its identity, while
// leadership and boards come and go.
func odd(r *rand.Rand, s Scenario) []Fault {
	all := s.Boards + s.Spare
	at := time.Duration(10000+r.IntN(60000)) * time.Millisecond
	f := fillFault(r, []Kind{Profile, Profile, Wedge, Wedge, Twin, Dead, Dead, Alarm}[r.IntN(8)], at, all, s)
	faults := []Fault{f}
	if f.Kind == Twin {
		faults[0].N, faults[0].For = 1, time.Duration(60+r.IntN(120))*time.Second
		original := fillFault(r, []Kind{Kill, PowerCut}[r.IntN(2)],
			at+time.Duration(36000+r.IntN(30000))*time.Millisecond, all, s)
		original.Board = f.Other
		faults = append(faults, original)
	}
	for range r.IntN(4) {
		kind := []Kind{Kill, KillAtStep, PowerCut, Part, PartOneWay, Mains, Voters, Restart, Wedge, Profile, Leave,
			Wipe, OutOfMemory, Congest, LossyLink}[r.IntN(15)]
		next := fillFault(r, kind, at+time.Duration(r.IntN(100000))*time.Millisecond, all, s)
		faults = append(faults, next)
	}
	if at.Milliseconds()%4 == 0 {
		faults = append(faults, Fault{At: at, Kind: Downgrade, For: 2 * at})
	}
	return faults
}

// oldCards puts an image of a card back, of any moment before, in the middle of what else
// may go on: a mains cut, a board that is off meanwhile, a voter that goes for good.
func oldCards(r *rand.Rand, s Scenario) []Fault {
	all := s.Boards + s.Spare
	at := time.Duration(r.IntN(150000)) * time.Millisecond
	if r.IntN(3) == 0 {
		return partners(r, at, all)
	}
	var faults []Fault
	if r.IntN(2) == 0 {
		f := fillFault(r, PowerCut, at-time.Duration(r.IntN(60000))*time.Millisecond, all, s)
		f.At = max(f.At, 0)
		faults = append(faults, f)
	}
	faults = append(faults, fillFault(r, OldCard, at, all, s))
	for range r.IntN(3) {
		kind := []Kind{Mains, PowerCut, Kill, KillAtStep, Part, Split, Move, MoveOff, Leave, Voters, OldCard,
			TailLost}[r.IntN(12)]
		faults = append(faults, fillFault(r, kind, at+time.Duration(r.IntN(20000))*time.Millisecond, all, s))
	}
	return faults
}

// partners puts an image back onto a board while one of its partners was off for so long
// that the other one alone has what both have written, and lets that one be away for a
// while: those who come first lack it, and could be a quorum.
func partners(r *rand.Rand, at time.Duration, all int) []Fault {
	boards := r.Perm(all)
	for len(boards) < 3 {
		boards = append(boards, boards[0])
	}
	off := time.Duration(40+r.IntN(60)) * time.Second
	back := at + off - time.Duration(r.IntN(20))*time.Second
	long := func(most int) time.Duration { return time.Duration(1+r.IntN(most)) * time.Second }
	return []Fault{
		{At: at, Kind: PowerCut, Board: boards[0], For: off},
		{At: back, Kind: OldCard, Board: boards[1], N: 10000 + r.IntN(60000), For: long(15)},
		{At: back + time.Duration(r.IntN(3000))*time.Millisecond, Kind: []Kind{PowerCut, Mains, Kill, Part}[r.IntN(4)],
			Board: boards[2], For: long(40)},
	}
}

// slowDisk makes a board's disk slow, and faults at about the time at which the
// fleet changes its raft timing for that.
func slowDisk(r *rand.Rand, s Scenario) []Fault {
	all := s.Boards + s.Spare
	at := time.Duration(r.IntN(60000)) * time.Millisecond
	if r.IntN(4) == 0 {
		at = 0 // before there is a plan
	}
	faults := []Fault{fillFault(r, SlowWrites, at, all, s)}
	kinds := append(slices.Clone(plain), SlowWrites, KillAtStep)
	if !s.TwoClusters {
		kinds = append(kinds, SlowWrites, KillAtStep, Split, MoveAll, Damage, Restart, Leave, Voters)
	}
	for range r.IntN(5) {
		at := max(at+slowDownAfter+time.Duration(r.IntN(30000)-10000)*time.Millisecond, 0)
		faults = append(faults, fillFault(r, kinds[r.IntN(len(kinds))], at, all, s))
	}
	return faults
}
