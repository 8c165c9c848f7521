package sim

import (
	"testing"
	"time"

	"muster/bootstrap"
)

// rowScenarios shows each row of the design table happen and end well. Where a
// person is needed the row itself is the end.
var rowScenarios = map[bootstrap.Row]Scenario{
	bootstrap.NoProfile: faulty(3, 3, Fault{At: 0, Kind: Bare, Board: 1, For: 20 * time.Second}),
	bootstrap.NoAddress: faulty(3, 3, Fault{At: 20 * time.Second, Kind: Unplug, Board: 1, For: 10 * time.Second}),
	bootstrap.NoDisk: faulty(3, 3, Fault{At: 0, Kind: InMemory, Board: 0, For: 2 * time.Minute},
		Fault{At: 0, Kind: InMemory, Board: 1, For: 2 * time.Minute},
		Fault{At: 0, Kind: InMemory, Board: 2, For: 2 * time.Minute}, Fault{At: time.Minute, Kind: Mains,
			For: 5 * time.Second}),
	bootstrap.FoundAgreed:   faulty(3, 3),
	bootstrap.FoundAgreeing: faulty(3, 3),
	bootstrap.FoundWaiting:  faulty(3, 3, Fault{At: 0, Kind: Part, Board: 0, For: 20 * time.Second}),
	bootstrap.FoundTooMany: {Seed: 1, Boards: 7, Voters: 3, Profile: 3,
		Expect: []bootstrap.Row{bootstrap.FoundTooMany}, Faults: []Fault{{At: 0, Kind: Late, N: 1,
			For: 3 * time.Second}}},
	bootstrap.FoundNever: {Seed: 1, Boards: 3, Voters: 3, Spare: 1,
		Faults: []Fault{{At: 21 * time.Second, Kind: Plug, Board: 3}}},
	bootstrap.PlanKnowsMeNot: faulty(4, 3),
	bootstrap.JoinStandby:    faulty(4, 3),
	bootstrap.JoinSeated:     faulty(3, 1, Fault{At: 20 * time.Second, Kind: Voters, N: 3}),
	bootstrap.SeatAdd:        faulty(3, 1, Fault{At: 20 * time.Second, Kind: Voters, N: 3}),
	bootstrap.SeatPromote:    faulty(3, 1, Fault{At: 20 * time.Second, Kind: Voters, N: 3}),
	bootstrap.SeatStalled: faulty(4, 1, Fault{At: 20 * time.Second, Kind: Voters, N: 3},
		Fault{At: 21500 * time.Millisecond, Kind: Part, Board: 1, For: time.Minute},
		Fault{At: 21500 * time.Millisecond, Kind: Part, Board: 2, For: time.Minute}),
	bootstrap.SeatReplace:  faulty(4, 3, Fault{At: 20 * time.Second, Kind: PowerCut, Board: 0, For: 3 * time.Minute}),
	bootstrap.SeatFlapping: faulty(4, 3, flaps(Part, 1, time.Minute, 5)...),
	bootstrap.SeatSurplus:  faulty(5, 5, Fault{At: 20 * time.Second, Kind: Voters, N: 3}),
	bootstrap.SeatBetter: faulty(4, 3, Fault{At: 20 * time.Second, Kind: Prefer, Board: 0,
		N: int(bootstrap.VoteNever)}, Fault{At: 5 * time.Minute, Kind: Prefer, Board: 1, N: int(bootstrap.VoteNever)},
		Fault{At: 5 * time.Minute, Kind: Prefer, Board: 0, N: int(bootstrap.VoteAny)}),
	bootstrap.Restart:      faulty(3, 3, Fault{At: 20 * time.Second, Kind: Kill, Board: 0, For: time.Second}),
	bootstrap.RestartAsked: faulty(3, 3, Fault{At: 20 * time.Second, Kind: Restart, N: 1}),
	bootstrap.Moved:        faulty(3, 3, Fault{At: 20 * time.Second, Kind: Move, Board: 0}),
	bootstrap.MovedAll:     faulty(3, 3, Fault{At: 20 * time.Second, Kind: MoveOff, For: 5 * time.Second}),
	bootstrap.Removed:      faulty(3, 3, Fault{At: 20 * time.Second, Kind: RemoveByHand, Board: 1}),
	bootstrap.Reflashed:    faulty(3, 3, Fault{At: 20 * time.Second, Kind: Wipe, Board: 1, For: 5 * time.Second}),
	bootstrap.StaleData:    faulty(3, 3, Fault{At: 20 * time.Second, Kind: OldData, Board: 1, For: 5 * time.Second}),
	bootstrap.Clone: faulty(4, 3, Fault{At: 20 * time.Second, Kind: Clone, Board: 3, Other: 0,
		For: 5 * time.Second}, Fault{At: 40 * time.Second, Kind: Clone, Board: 2, Other: 1, For: 5 * time.Second}),
	bootstrap.Damaged: faulty(3, 3, Fault{At: 20 * time.Second, Kind: Damage, Board: 1, For: 5 * time.Second}),
	bootstrap.Corrupt: faulty(4, 3, Fault{At: 20 * time.Second, Kind: Diverge, Board: 1, N: 1, For: 5 * time.Second}),
	bootstrap.DiskOlder: faulty(3, 3, Fault{At: 70 * time.Second, Kind: OldCard, Board: 1, N: 40000,
		For: 5 * time.Second}),
	bootstrap.Forked: faulty(3, 3, Fault{At: 30 * time.Second, Kind: PowerCut, Board: 2, For: 45 * time.Second},
		Fault{At: 70 * time.Second, Kind: Unwitnessed, Board: 1, N: 45000, For: 5 * time.Second},
		Fault{At: 70 * time.Second, Kind: PowerCut, Board: 0, For: 2 * time.Minute}),
	bootstrap.DiskFull:        faulty(3, 3, Fault{At: 20 * time.Second, Kind: Full, Board: 1, For: 30 * time.Second}),
	bootstrap.DiskReadOnly:    faulty(3, 3, Fault{At: 20 * time.Second, Kind: ReadOnly, Board: 1, For: 30 * time.Second}),
	bootstrap.DiskHangs:       faulty(4, 3, Fault{At: 20 * time.Second, Kind: Hang, Board: 1, For: 3 * time.Minute}),
	bootstrap.LeaderCongested: faulty(3, 3, Fault{At: 20 * time.Second, Kind: Congest, For: 10 * time.Second}),
	bootstrap.LeaderLossy:     faulty(3, 3, Fault{At: 20 * time.Second, Kind: LossyLink, N: 1, For: 40 * time.Second}),
	bootstrap.SpaceTight:      faulty(3, 3, Fault{At: 20 * time.Second, Kind: Burst, N: 2, Other: 1, For: time.Minute}),
	bootstrap.SpaceLoose: faulty(2, 1, Fault{At: 20 * time.Second, Kind: Hoard, N: 2, Other: 1, For: 42 * time.Second},
		Fault{At: 70 * time.Second, Kind: Burst, N: 2, Other: 1, For: time.Minute}),
	bootstrap.SpaceFull: faulty(4, 3, Fault{At: 20 * time.Second, Kind: Hoard, N: 100, For: 30 * time.Second},
		Fault{At: 25 * time.Second, Kind: PowerCut, Board: 1, For: 10 * time.Second}),
	bootstrap.LostQuorum: faulty(3, 3, Fault{At: 20 * time.Second, Kind: PowerCut, Board: 1, For: 30 * time.Second},
		Fault{At: 20 * time.Second, Kind: PowerCut, Board: 2, For: 30 * time.Second}),
	bootstrap.Twin: {Seed: 1, Boards: 4, Voters: 3, Expect: []bootstrap.Row{bootstrap.Twin},
		Faults: []Fault{{At: 20 * time.Second, Kind: Twin, Board: 3, Other: 1}, {At: time.Minute, Kind: Late, N: 1,
			For: time.Second}}},
	bootstrap.TwoClusters: {Seed: 1, Boards: 6, Voters: 3, Profile: 3, TwoClusters: true, Unwritten: true,
		Faults: []Fault{{At: 0, Kind: Split, Board: 2, For: time.Minute}, {At: 3 * time.Minute, Kind: Late, N: 1,
			For: time.Second}}},
	bootstrap.Leave:   faulty(4, 3, Fault{At: 20 * time.Second, Kind: Leave, Board: 0}),
	bootstrap.Recover: faulty(4, 3, Fault{At: 30 * time.Second, Kind: Recover, Board: 1, For: 5 * time.Second}),
	bootstrap.EtcdVersion: faulty(3, 3, Fault{At: 20 * time.Second, Kind: RollBack, Board: 1, N: 1,
		For: 30 * time.Second}),
	bootstrap.NewerVersion: faulty(3, 3, Fault{At: 20 * time.Second, Kind: RollBack, Board: 1,
		For: 30 * time.Second}),
	bootstrap.Rotate: faulty(4, 3, Fault{At: 20 * time.Second, Kind: Rotate, For: 10 * time.Second}),
	bootstrap.Late: faulty(4, 3, Fault{At: 20 * time.Second, Kind: Wipe, Board: 3, For: 5 * time.Minute},
		Fault{At: 20 * time.Second, Kind: Rotate, For: 10 * time.Second}),
	bootstrap.Resume: faulty(3, 3, Fault{At: 0, Kind: KillAtStep, Board: 1, N: 7, For: time.Second},
		Fault{At: 20 * time.Second, Kind: Damage, Board: 2, For: time.Second}, Fault{At: 20500 * time.Millisecond,
			Kind: KillAtStep, Board: 2, N: 2, For: time.Second}),
}

func faulty(boards, voters int, faults ...Fault) Scenario {
	return Scenario{Seed: 1, Boards: boards, Voters: voters, Faults: faults}
}

// TestRows plays the scenario of each row, under its name.
func TestRows(t *testing.T) {
	for _, row := range bootstrap.Rows() {
		t.Run(string(row), func(t *testing.T) {
			s, ok := rowScenarios[row]
			if !ok {
				t.Fatal("the row has no simulation")
			}
			for seed := range uint64(8) {
				s.Seed = seed
				r := replayed(t, s)
				if r.Broken != "" {
					return
				}
				if r.Rows[row] > 0 {
					ok = false
				}
			}
			if ok {
				t.Errorf("the row never happened in 8 runs")
			}
		})
	}
}

func TestLeadershipStaysIfAllLinksAreLossy(t *testing.T) {
	s := faulty(3, 3, Fault{At: 20 * time.Second, Kind: LossyLink, N: 2, For: 3 * time.Minute})
	if r := replayed(t, s); r.Rows[bootstrap.LeaderLossy] > 0 {
		t.Error("leadership was moved")
	}
}

// TestTwoWrittenClustersBothContinue shows that keys in both leave the choice to a
// person: nothing is given up.
func TestTwoWrittenClustersBothContinue(t *testing.T) {
	s := rowScenarios[bootstrap.TwoClusters]
	s.Unwritten = false
	if r := replayed(t, s); r.Rows[bootstrap.TwoClusters] == 0 {
		t.Error("the row never happened")
	}
}

// TestMovedTwice moves all boards while they run, cuts the mains within moments of
// the update of their addresses, and brings them back at other addresses again: the
// log then holds addresses that the database, which was corrected, does not.
func TestMovedTwice(t *testing.T) {
	for after := 20 * time.Millisecond; after < 6*time.Second; after += 20 * time.Millisecond {
		s := faulty(3, 3, Fault{At: 20 * time.Second, Kind: MoveAll}, Fault{At: 20*time.Second + after, Kind: MoveOff,
			For: 5 * time.Second})
		s.Seed = uint64(after)
		if r := replayed(t, s); r.Broken != "" {
			return
		}
	}
}

// TestClaimKeepsTheOnlyCopy moves the card of the only voter to another board. Nobody else has its data.
func TestClaimKeepsTheOnlyCopy(t *testing.T) {
	s := faulty(2, 1, Fault{At: 30 * time.Second, Kind: Claim, Board: 0, Other: 1},
		Fault{At: 31 * time.Second, Kind: Claim, Board: 1, Other: 0})
	r := replayed(t, s)
	if r.Rows[bootstrap.Clone] == 0 || r.Skipped != 1 {
		t.Errorf("rows %v, %d faults left out: want one card that was claimed", r.Rows, r.Skipped)
	}
}

// TestClaimOfACopyIsRefused has an owner who claims the copy of a card whose board runs.
func TestClaimOfACopyIsRefused(t *testing.T) {
	for _, weak := range []bool{false, true} {
		s := faulty(4, 3, Fault{At: 30 * time.Second, Kind: Claim, Board: 3, Other: 0, N: 1},
			Fault{At: 30 * time.Second, Kind: Claim, Board: 2, Other: 0, N: 1},
			Fault{At: 30 * time.Second, Kind: Claim, Board: 1, Other: 0, N: 1}, Fault{At: 30 * time.Second, Kind: Claim,
				Board: 0, Other: 1, N: 1})
		s.Weak = weak
		if r := replayed(t, s); r.Rows[bootstrap.Clone] == 0 || r.Skipped != 3 {
			t.Errorf("weak %v: rows %v, %d faults left out: want one copy", weak, r.Rows, r.Skipped)
		}
	}
}

// TestWeakBoardsComeBack cuts the power of boards that have another network address after each boot.
func TestWeakBoardsComeBack(t *testing.T) {
	s := faulty(4, 3, Fault{At: 30 * time.Second, Kind: Mains, For: 10 * time.Second},
		Fault{At: 2 * time.Minute, Kind: PowerCut, Board: 1, For: 5 * time.Second},
		Fault{At: 3 * time.Minute, Kind: Clone, Board: 2, Other: 1, For: 5 * time.Second})
	s.Weak = true
	if r := replayed(t, s); r.Rows[bootstrap.Removed] > 0 {
		t.Errorf("rows %v: a board gave its data up", r.Rows)
	}
}
