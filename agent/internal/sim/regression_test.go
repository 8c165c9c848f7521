package sim

import (
	"strings"
	"testing"
	"time"
)

// replays are rare sequences of faults that can break a rule, reduced by Shrink. Each is named after its situation.
var replays = []struct {
	name string
	Scenario
}{
	{"one voter has the data of another cluster, and a second one is slow to start",
		Scenario{Seed: 304715600, Boards: 3, Voters: 3, Weak: true, Faults: []Fault{
			{At: 47215 * time.Millisecond, Kind: OldData, Board: 2, For: 4 * time.Second},
			{At: 50503 * time.Millisecond, Kind: Unplug, Board: 2, For: 31 * time.Second},
			{At: 69635 * time.Millisecond, Kind: PowerCut, Board: 2, For: 20 * time.Second},
			{At: 99635 * time.Millisecond, Kind: PowerCut, Board: 2, For: 20 * time.Second},
			{At: 119473 * time.Millisecond, Kind: PowerCut, For: 20 * time.Second},
		}}},
	{"the owner claims a card in a board that has no fingerprint to compare",
		Scenario{Seed: 2575577367, Boards: 5, Voters: 3, Faults: []Fault{
			{At: 45595 * time.Millisecond, Kind: Unsure, Board: 3, For: 33 * time.Second},
			{At: 63206 * time.Millisecond, Kind: Claim, Board: 3, Other: 1, For: time.Second},
		}}},
	{"a board that lost its data is given the data directory of a voter that is off",
		Scenario{Seed: 304717287, Boards: 5, Voters: 5, Faults: []Fault{
			{At: 5 * time.Second, Kind: Damage, Board: 2, For: time.Second},
			{At: 5 * time.Second, Kind: Wipe, For: 32 * time.Second},
			{At: 57553 * time.Millisecond, Kind: CopyData, Board: 2, Other: 1, For: 11 * time.Second},
			{At: 34070 * time.Millisecond, Kind: Kill, Board: 1, For: 38 * time.Second},
		}}},
	{"the quorum is lost before a follower has read that the learner was promoted",
		Scenario{Seed: 304720308, Boards: 3, Spare: 1, Voters: 3, Faults: []Fault{
			{At: 25122 * time.Millisecond, Kind: TailLost, Board: 2, N: 12, For: 26 * time.Second},
			{At: 53850 * time.Millisecond, Kind: Wipe, For: 3 * time.Second},
			{At: 53850 * time.Millisecond, Kind: Kill, Board: 2, For: 30 * time.Second},
		}}},
	{"an old image has a learner's data, from before it stored a member list",
		Scenario{Seed: 304722041, Boards: 4, Voters: 3, Stable: true, Weak: true, Faults: []Fault{
			{At: 40904 * time.Millisecond, Kind: Wipe, Board: 1, For: 23 * time.Second},
			{At: 67100 * time.Millisecond, Kind: PowerCut, Board: 1, For: 90 * time.Second},
			{At: 151100 * time.Millisecond, Kind: OldCard, N: 41996, For: 4 * time.Second},
			{At: 153162 * time.Millisecond, Kind: Mains, Board: 3, For: 13 * time.Second},
			{At: 106665 * time.Millisecond, Kind: Wipe, For: time.Second},
			{At: 53377 * time.Millisecond, Kind: PreferHere, Board: 3},
		}}},
	{"doctor runs on a copy of the only voter, beside the original",
		Scenario{Seed: 2261251675, Boards: 2, Voters: 1, Weak: true, Faults: []Fault{
			{At: 21497 * time.Millisecond, Kind: Clone, Board: 1, For: 29 * time.Second},
		}}},
	{"a board dies with the rollout lock during an upgrade with the default times",
		Scenario{Seed: 137471647, Boards: 7, Voters: 3, Faults: []Fault{
			{At: 40 * time.Second, Kind: RollPackage, For: defaultTimeout},
			{At: 46 * time.Second, Kind: Dead, Board: 1},
		}}},
	{"a standby in a rollout's queue has not reconnected yet when the only voter is back",
		Scenario{Seed: 327977126, Boards: 3, Voters: 1, Faults: []Fault{
			{At: 30 * time.Second, Kind: RollPackage, N: 6, For: 75 * time.Second},
			{At: 30 * time.Second, Kind: Trigger, N: 2, For: 109 * time.Second},
			{At: 79 * time.Second, Kind: PowerCut, Board: 2, For: 15 * time.Second},
			{At: 97 * time.Second, Kind: CutLeader, Board: 1, For: 12 * time.Second},
		}}},
	{"the only standby with enough memory has been expelled",
		Scenario{Seed: 2575578492, Boards: 5, Voters: 3, Stable: true, Weak: true, Faults: []Fault{
			{At: 68335 * time.Millisecond, Kind: Split, Board: 2, For: 25 * time.Second},
			{At: 85732 * time.Millisecond, Kind: MoveAll, Board: 4},
			{At: 60845 * time.Millisecond, Kind: Expel, Board: 1, N: 1, For: 43 * time.Second},
			{Kind: SmallBoards, N: 21},
			{At: 18889 * time.Millisecond, Kind: Pile, N: 480},
		}}},
	{"a package fails elsewhere just as a board is granted the rollout lock",
		Scenario{Seed: 137471610, Boards: 5, Voters: 3, Faults: []Fault{
			{At: 30 * time.Second, Kind: RollPackage, N: 6, For: 75 * time.Second},
			{At: 30 * time.Second, Kind: Trigger, Other: 1, N: 2, For: 23 * time.Second},
			{At: 138 * time.Second, Kind: Mains, Board: 4, For: 44 * time.Second},
		}}},
	{"the quorum is lost just after a seat has moved, and the new voter loses its data",
		Scenario{Seed: 2261254480, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 106712 * time.Millisecond, Kind: Recover, Board: 2, N: 1, For: 29 * time.Second},
			{At: 38589 * time.Millisecond, Kind: Prefer, N: 1},
		}}},
	{"a voter that returns from a partition causes an election of less than a second",
		Scenario{Seed: 2261254920, Boards: 5, Voters: 3, Faults: []Fault{
			{At: 8 * time.Second, Kind: Unsure, Board: 3, For: 28 * time.Second},
			{At: 11072 * time.Millisecond, Kind: Part, Board: 3, For: 25 * time.Second},
			{At: 65487 * time.Millisecond, Kind: PreferHere, Board: 3},
		}}},
	{"the profiles differ, and a voter is down that the asked board has never met",
		Scenario{Seed: 2261255153, Boards: 3, Voters: 3, Trouble: Trouble{StopAgents, 4, 7, false}, Faults: []Fault{
			{At: 29036 * time.Millisecond, Kind: PreferHere, Board: 1},
		}}},
	{"a removal by hand commits only after a partition",
		Scenario{Seed: 2261255731, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 8 * time.Second, Kind: Restart, Board: 1, N: 1},
			{At: 8 * time.Second, Kind: KillAtStep, Board: 1, N: 2, For: 2 * time.Second},
			{At: 16964 * time.Millisecond, Kind: PartOneWay, Board: 1, For: 3 * time.Second},
			{At: 17152 * time.Millisecond, Kind: RemoveByHand, Board: 1},
		}}},
	{"a standby of a cluster that has given way loses its profile",
		Scenario{Seed: 2261256183, Boards: 3, Voters: 1, Profile: 1, TwoClusters: true, Unwritten: true, Faults: []Fault{
			{At: 18175 * time.Millisecond, Kind: Bare, Board: 2, For: 12 * time.Second},
		}}},
	{"one of two voters is off, and the other gets its address",
		Scenario{Seed: 2261257236, Boards: 3, Voters: 3, Trouble: Trouble{OneWay, 0, 1, false}, Faults: []Fault{
			{At: 5 * time.Second, Kind: Leave, Board: 1},
			{At: 103242 * time.Millisecond, Kind: Swap, Other: 2},
			{At: 90101 * time.Millisecond, Kind: PowerCut, For: 81 * time.Second},
		}}},
	{"only the leader still has the last writes after a power cut, and it has not synced their commit",
		Scenario{Seed: 2261259649, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 85052 * time.Millisecond, Kind: Unwitnessed, Board: 2, Other: 1, N: 14748, For: 14387 * time.Millisecond},
			{At: 75315 * time.Millisecond, Kind: PowerCut, Board: 1, For: 12723 * time.Millisecond},
			{At: 85052 * time.Millisecond, Kind: PowerCut, For: 28750 * time.Millisecond},
		}}},
	{"a standby has just started, and has met only the fleet's other cluster",
		Scenario{Seed: 304718109, Boards: 3, Voters: 1, Profile: 1, TwoClusters: true, Unwritten: true, Faults: []Fault{
			{Kind: Split, For: 50 * time.Second},
			{At: 29086 * time.Millisecond, Kind: Loss, Board: 1, N: 60, For: 28 * time.Second},
			{At: 42103 * time.Millisecond, Kind: Mains, Board: 1, For: 36 * time.Second},
		}}},
	{"a path between two voters is still blocked when one of them returns from a partition",
		Scenario{Seed: 304719377, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 9500 * time.Millisecond, Kind: Move},
			{At: 27697 * time.Millisecond, Kind: Split, For: 25 * time.Second},
			{At: 41158 * time.Millisecond, Kind: Part, For: 40 * time.Second},
			{At: 45978 * time.Millisecond, Kind: PartOneWay, Other: 1, For: 37 * time.Second},
		}}},
	{"a restart is requested in the cluster's first second",
		Scenario{Seed: 304722325, Boards: 1, Voters: 1, Faults: []Fault{
			{At: 2 * time.Second, Kind: Restart, N: 1},
		}}},
	{"a standby sees the copy of the only voter in place of the original",
		Scenario{Seed: 304723663, Boards: 3, Spare: 1, Voters: 1, Faults: []Fault{
			{At: 35864 * time.Millisecond, Kind: Twin, Board: 2, For: 32 * time.Second},
		}}},
	{"clients cannot delete keys while there is no quorum",
		Scenario{Seed: 304720102, Boards: 3, Voters: 3, Stable: true, Weak: true, Faults: []Fault{
			{At: 22184 * time.Millisecond, Kind: Kill, Board: 2, For: 24 * time.Second},
			{At: 22184 * time.Millisecond, Kind: ReadOnly, For: 7 * time.Second},
			{At: 25875 * time.Millisecond, Kind: Wipe, Board: 1, For: time.Second},
			{Kind: SmallBoards, N: 3},
			{At: 15656 * time.Millisecond, Kind: Pile, N: 480},
			{At: 39464 * time.Millisecond, Kind: Pile, N: 1},
		}}},
	{"the quorum is lost for minutes while a voter holds the restart lock",
		Scenario{Seed: 304721916, Boards: 4, Voters: 3, Faults: []Fault{
			{Kind: Full, Board: 1, For: 10 * time.Second},
			{At: 56481 * time.Millisecond, Kind: SlowWrites, Board: 1, N: 201},
			{At: 109522 * time.Millisecond, Kind: Late, N: 1, For: 28 * time.Second},
			{At: 129950 * time.Millisecond, Kind: Bare, For: 7 * time.Second},
			{At: 72747 * time.Millisecond, Kind: SlowCopy, Board: 3, N: 102, For: 180 * time.Second},
			{At: 73747 * time.Millisecond, Kind: Wipe, Board: 3, For: 5 * time.Second},
			{Kind: Zones, N: 64396},
			{At: 115022 * time.Millisecond, Kind: CutZone, Board: 3, For: 145 * time.Second},
			{At: 191506 * time.Millisecond, Kind: CutZone, For: 146 * time.Second},
		}}},
	{"a member whose commit index was not synced has not synced a database that is ahead of it either",
		Scenario{Seed: 304714735, Boards: 6, Spare: 1, Voters: 5, Faults: []Fault{
			{At: 134488 * time.Millisecond, Kind: Unwitnessed, Board: 1, Other: 1, N: 65871, For: 14575 * time.Millisecond},
			{At: 73475 * time.Millisecond, Kind: PowerCut, Board: 2, For: 68649 * time.Millisecond},
			{At: 73475 * time.Millisecond, Kind: PowerCut, Board: 4, For: 63889 * time.Millisecond},
			{At: 73475 * time.Millisecond, Kind: PowerCut, Board: 5, For: 68818 * time.Millisecond},
			{At: 134488 * time.Millisecond, Kind: PowerCut, Board: 3, For: 60527 * time.Millisecond},
			{At: 134488 * time.Millisecond, Kind: PowerCut, Board: 0, For: 158633 * time.Millisecond},
		}}},
	{"after a partition, the leader hears of a standby before it hears of the voter whose etcd is down",
		Scenario{Seed: 3806767448, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 30 * time.Second, Kind: RollPackage, For: 75 * time.Second},
			{At: 267 * time.Second, Kind: Split, Board: 1, For: 51 * time.Second},
			{At: 245 * time.Second, Kind: ReadOnly, For: 114 * time.Second},
		}}},
	{"a copy gives way to its original, and cannot archive its data because its disk hangs",
		Scenario{Seed: 2790585068, Boards: 4, Spare: 1, Voters: 3, Stable: true, Weak: true, Faults: []Fault{
			{At: 85677 * time.Millisecond, Kind: CopyFirst, Other: 1, For: 19636 * time.Millisecond},
			{At: 71586 * time.Millisecond, Kind: Hang, Board: 2, For: 124 * time.Second},
		}}},
	{"doctor runs during a one-way partition, while a voter restarts as planned",
		Scenario{Seed: 118, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 84797 * time.Millisecond, Kind: Rotate, N: 1, For: 32 * time.Second},
			{At: 137223 * time.Millisecond, Kind: PartOneWay, Board: 1, For: 17 * time.Second},
			{At: 116022 * time.Millisecond, Kind: Rotate, For: 4 * time.Second},
			{At: 126515 * time.Millisecond, Kind: Leave, Board: 1},
		}}},
	{"doctor runs on a new agent that has met only a cut-off voter",
		Scenario{Seed: 2790584871, Boards: 4, Spare: 1, Voters: 3, Faults: []Fault{
			{At: 4500 * time.Millisecond, Kind: ReadOnly, Board: 2, For: 24 * time.Second},
			{At: 15528 * time.Millisecond, Kind: Loss, Board: 1, N: 26, For: 28 * time.Second},
			{At: 15528 * time.Millisecond, Kind: Swap, Other: 2},
			{At: 15678 * time.Millisecond, Kind: Bare, Board: 2, N: 1, For: 3 * time.Second},
			{At: 56991 * time.Millisecond, Kind: Unreadable, Board: 2, For: 24 * time.Second},
			{At: 98658 * time.Millisecond, Kind: Kill, Board: 1, For: 1 * time.Second},
			{At: 111262 * time.Millisecond, Kind: Move, Board: 1},
			{At: 25593 * time.Millisecond, Kind: Rotate, Board: 1, N: 1, For: 49 * time.Second},
			{At: 294780 * time.Millisecond, Kind: Rotate, Board: 3, For: 34 * time.Second},
			{At: 327792 * time.Millisecond, Kind: Restart, Board: 1, N: 1},
			{At: 325277 * time.Millisecond, Kind: PartOneWay, Board: 1, Other: 3, For: 32 * time.Second},
		}}},
	{"a learner of a single voter is slow to find its leader",
		Scenario{Seed: 2790584817, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 68823 * time.Millisecond, Kind: RemoveByHand},
			{At: 61264 * time.Millisecond, Kind: Slow, Board: 2, N: 16, For: 35 * time.Second},
			{At: 60630 * time.Millisecond, Kind: Wipe, Board: 3, For: 5 * time.Second},
			{At: 19227 * time.Millisecond, Kind: Zones, N: 7569},
			{At: 22563 * time.Millisecond, Kind: CutZone, For: 19 * time.Second},
		}}},
	{"a learner without a leader has missed the removal of a voter",
		Scenario{Seed: 2790581761, Boards: 5, Voters: 3, Faults: []Fault{
			{At: 11556 * time.Millisecond, Kind: Slow, Board: 2, N: 11, For: 24 * time.Second},
			{At: 25322 * time.Millisecond, Kind: Wipe, Board: 3, For: 2 * time.Second},
			{At: 42857 * time.Millisecond, Kind: RemoveByHand},
		}}},
	{"a blank board has the ID of the only voter",
		Scenario{Seed: 2790579391, Boards: 3, Voters: 1, Faults: []Fault{
			{At: 53259 * time.Millisecond, Kind: Twin, Board: 2, Other: 1, N: 1, For: 134 * time.Second},
		}}},
	{"a standby is about to follow the voters that abandoned its empty cluster",
		Scenario{Seed: 2790579198, Boards: 7, Voters: 3, Profile: 3, TwoClusters: true, Unwritten: true, Faults: []Fault{
			{Kind: Split, Board: 2, For: 27 * time.Second},
			{At: 37849 * time.Millisecond, Kind: PowerCut, Board: 5, For: 10 * time.Second},
		}}},
	{"a standby sees the copy of the only voter, which cannot identify its hardware",
		Scenario{Seed: 2790578697, Boards: 3, Voters: 1, Trouble: Trouble{"pull-cables", 2, 1, true}, Faults: []Fault{
			{At: 11422 * time.Millisecond, Kind: Unsure, Board: 1, For: 24 * time.Second},
			{At: 26698 * time.Millisecond, Kind: Twin, Board: 1, For: 36 * time.Second},
		}}},
	{"a restart waits through an outage, and then for the lock of a wiped board",
		Scenario{Seed: 2790579425, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 7 * time.Second, Kind: Leave, Board: 1},
			{At: 98585 * time.Millisecond, Kind: Restart, Board: 3, N: 1},
			{At: 98629 * time.Millisecond, Kind: Wipe, Board: 2, For: 34 * time.Second},
			{At: 88502 * time.Millisecond, Kind: Zones, N: 13440},
			{At: 174488 * time.Millisecond, Kind: CutZone, For: 124 * time.Second},
		}}},
	{"the leader waits to restart while the others do so one at a time",
		Scenario{Seed: 2790577981, Boards: 6, Voters: 5, Faults: []Fault{
			{At: 2500 * time.Millisecond, Kind: Move, Board: 2},
			{Kind: SlowWrites, Board: 4, N: 201},
			{At: 63173 * time.Millisecond, Kind: Restart, N: 1},
			{At: 62951 * time.Millisecond, Kind: SlowWrites, Board: 5, N: 150},
			{At: 32184 * time.Millisecond, Kind: Wedge, For: 138 * time.Second},
			{At: 130084 * time.Millisecond, Kind: PartOneWay, Board: 2, Other: 4, For: 7 * time.Second},
			{At: 50244 * time.Millisecond, Kind: PartOneWay, Board: 1, Other: 4, For: 39 * time.Second},
			{At: 32184 * time.Millisecond, Kind: Downgrade, For: 64368 * time.Millisecond},
			{At: 39292 * time.Millisecond, Kind: Zones, N: 9969},
			{At: 90904 * time.Millisecond, Kind: CutZone, Board: 5, For: 180 * time.Second},
		}}},
	{"a standby starts, and first meets a voter that is restarting",
		Scenario{Seed: 2790578113, Boards: 4, Spare: 1, Voters: 3, Faults: []Fault{
			{At: 11596 * time.Millisecond, Kind: Unreadable, Board: 3, For: 37000 * time.Millisecond},
			{At: 37718 * time.Millisecond, Kind: Plug, Board: 4},
			{At: 12723 * time.Millisecond, Kind: SlowWrites, Board: 2, N: 900, For: 83000 * time.Millisecond},
			{At: 66174 * time.Millisecond, Kind: PowerCut, Board: 3, For: 16000 * time.Millisecond},
			{At: 83024 * time.Millisecond, Kind: Kill, Board: 4, For: 4000 * time.Millisecond},
		}}},
	{"the database stops being full while a board tries harmful settings",
		Scenario{Seed: 2955610434, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 33144 * time.Millisecond, Kind: RollSettings, N: 1, For: 30 * time.Second},
			{At: 25 * time.Second, Kind: Alarm, N: 1, For: 44363 * time.Millisecond},
			{At: 53441 * time.Millisecond, Kind: Depose, Board: 2},
		}}},
	{"a board rolls back harmful settings before it has heard that the database is full",
		Scenario{Seed: 2955610533, Boards: 5, Voters: 5, Faults: []Fault{
			{At: 30292 * time.Millisecond, Kind: RollSettings, Board: 3, N: 1, For: 75 * time.Second},
			{At: 25 * time.Second, Kind: Alarm, N: 1, For: 134824 * time.Millisecond},
			{At: 33693 * time.Millisecond, Kind: Depose, Board: 4, N: 1},
		}}},
	{"status is asked just as a partition ends, behind which a board waits to restart",
		Scenario{Seed: 2955610227, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 205 * time.Second, Kind: Split, Board: 2, For: 99 * time.Second},
			{At: 276 * time.Second, Kind: Restart, N: 1},
		}}},
	{"status is asked just as a rollout halts",
		Scenario{Seed: 2955610088, Boards: 3, Spare: 6, Voters: 3, Faults: []Fault{
			{At: 34429 * time.Millisecond, Kind: RollSettings, Board: 5, N: 3, For: 30 * time.Second},
			{At: 15854 * time.Millisecond, Kind: Plug, Board: 5},
			{At: 16310 * time.Millisecond, Kind: Plug, Board: 7},
			{At: 91871 * time.Millisecond, Kind: Mains, Board: 1, For: 29 * time.Second},
		}}},
	{"a voter that is short of memory is cut off",
		Scenario{Seed: 2955610119, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 188 * time.Second, Kind: Move, Board: 2},
			{At: 209 * time.Second, Kind: OutOfMemory, Board: 1},
			{At: 239 * time.Second, Kind: Part, Board: 1, For: time.Minute},
		}}},
	{"an empty board with a voter's ID starts while there is no quorum",
		Scenario{Seed: 2790575904, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 45216 * time.Millisecond, Kind: Full, For: 31 * time.Second},
			{At: 54171 * time.Millisecond, Kind: Twin, Board: 2, Other: 1, N: 1, For: 109 * time.Second},
			{At: 33074 * time.Millisecond, Kind: SlowCopy, Board: 2, N: 105, For: 180 * time.Second},
			{At: 34074 * time.Millisecond, Kind: Wipe, Board: 2, For: 5 * time.Second},
		}}},
	{"a standby sees the metadata of the only voter's copy",
		Scenario{Seed: 4707, Boards: 3, Voters: 1, Faults: []Fault{
			{At: 51056 * time.Millisecond, Kind: Twin, Board: 1, For: 20 * time.Second},
		}}},
	{"the secret is rotated while an expelled board has been off for less than two minutes",
		Scenario{Seed: 137, Boards: 4, Voters: 3, Trouble: Trouble{FillDisks, 0, 5, true}, Faults: []Fault{
			{At: 56068 * time.Millisecond, Kind: Expel, Board: 1, For: 5 * time.Second},
			{At: 140003 * time.Millisecond, Kind: Rotate, Board: 2, N: 1, For: 51 * time.Second},
		}}},
	{"keys are deleted while a slow member defragments",
		Scenario{Seed: 1853, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 32590 * time.Millisecond, Kind: Hoard, Board: 1, N: 100, For: 43 * time.Second},
		}}},
	{"doctor is asked on a board that has not met the voter whose agent is stopped",
		Scenario{Seed: 5779, Boards: 5, Voters: 5, Trouble: Trouble{Kind: StopAgents, Voter: 4, Seat: 1}, Faults: []Fault{
			{At: 112668 * time.Millisecond, Kind: Recover, Board: 1, For: 9 * time.Second},
			{At: 117668 * time.Millisecond, Kind: KillAtStep, Board: 1, N: 6, For: 2 * time.Second},
		}}},
	{"the profile excludes a voter and then asks for one voter alone",
		Scenario{Seed: 2232, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 89115 * time.Millisecond, Kind: Prefer, N: 1},
			{At: 118523 * time.Millisecond, Kind: Voters, Board: 3, N: 1},
		}}},
	{"a voter dies, and then the profile asks for one voter alone",
		Scenario{Seed: 195, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 40666 * time.Millisecond, Kind: Dead, Board: 2},
			{At: 54861 * time.Millisecond, Kind: Voters, Board: 3, N: 1},
		}}},
	{"a learner is asked to leave while it receives the database",
		Scenario{Seed: 400, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 36636 * time.Millisecond, Kind: Wedge, Board: 2, For: 48 * time.Second},
			{At: 129583 * time.Millisecond, Kind: Leave},
			{At: 59702 * time.Millisecond, Kind: SlowCopy, N: 78, For: 3 * time.Minute},
			{At: 60702 * time.Millisecond, Kind: Wipe, For: 5 * time.Second},
		}}},
	{"a learner with another raft timing than the fleet's is promoted all the same",
		Scenario{Seed: 4768, Boards: 7, Voters: 5, Faults: []Fault{
			{At: 3000 * time.Millisecond, Kind: Mains, Board: 5, For: 29 * time.Second},
			{At: 66561 * time.Millisecond, Kind: TailLost, Board: 3, N: 6, For: 18 * time.Second},
			{At: 90942 * time.Millisecond, Kind: Wipe, Board: 6, For: 23 * time.Second},
			{At: 2702 * time.Millisecond, Kind: SlowWrites, Board: 2, N: 150},
		}}},
	{"the owner of a copied SD card claims it just when the copy gets an ID of its own",
		Scenario{Seed: 83931, Boards: 4, Voters: 3, Weak: true, Faults: []Fault{
			{At: 44671 * time.Millisecond, Kind: Dead, Board: 1},
			{At: 56674 * time.Millisecond, Kind: Kill, Board: 2, For: 33 * time.Second},
			{At: 60944 * time.Millisecond, Kind: Claim, Other: 3, N: 1, For: 39 * time.Second},
		}}},
	{"an image from the second of the first start, and the quorum does not list the member as started yet",
		Scenario{Seed: 59041, Boards: 5, Voters: 5, Faults: []Fault{
			{At: 4454 * time.Millisecond, Kind: OldCard, N: 789, For: 12 * time.Second},
			{At: 16001 * time.Millisecond, Kind: Part, Board: 3, For: 14 * time.Second},
		}}},
	{"a voter dies while a learner waits that is not needed any more",
		Scenario{Seed: 20142, Boards: 7, Voters: 5, Faults: []Fault{
			{At: 9 * time.Second, Kind: ReadOnly, For: 9 * time.Second},
			{At: 38773 * time.Millisecond, Kind: Damage, Board: 3, For: time.Second},
			{At: 43934 * time.Millisecond, Kind: Voters, Board: 1, N: 1},
			{At: 69620 * time.Millisecond, Kind: Dead, Board: 6},
		}}},
	{"the last data of the smaller of two clusters, whose other members are gone for good",
		Scenario{Seed: 46785, Boards: 7, Voters: 3, Profile: 3, TwoClusters: true, Faults: []Fault{
			{Kind: Split, Board: 3, For: 78 * time.Second},
			{At: 41118 * time.Millisecond, Kind: Wipe, Board: 6, For: 30 * time.Second},
			{At: 61537 * time.Millisecond, Kind: Wipe, Board: 5, For: 25 * time.Second},
		}}},
	{"a founder that was off while the plan was chosen and voters were changed takes part again",
		Scenario{Seed: 208347, Boards: 5, Voters: 5, Faults: []Fault{
			{At: 3000 * time.Millisecond, Kind: PowerCut, Board: 2, For: 21 * time.Second},
			{At: 14728 * time.Millisecond, Kind: Voters, Board: 3, N: 1},
		}}},
	{"all move while they run: the last list is no word of a quorum that is gone",
		Scenario{Seed: 2, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 37912 * time.Millisecond, Kind: MoveAll},
		}}},
	{"a member that was away while the others were re-addressed finds back",
		Scenario{Seed: 2, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 37912 * time.Millisecond, Kind: MoveAll},
			{At: 44417 * time.Millisecond, Kind: Unreadable, Board: 0, For: 39 * time.Second},
		}}},
	{"two of five with empty disks do not keep each other listed",
		Scenario{Seed: 41, Boards: 6, Voters: 5, Faults: []Fault{
			{At: 127075 * time.Millisecond, Kind: Damage, Board: 2, For: 30 * time.Second},
			{At: 134743 * time.Millisecond, Kind: Damage, Board: 3, For: 3 * time.Second},
		}}},
	{"a board that leaves and moves is found at its new place",
		Scenario{Seed: 84, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 34691 * time.Millisecond, Kind: Leave, Board: 2},
			{At: 34691 * time.Millisecond, Kind: Split, Board: 2, For: 38 * time.Second},
			{At: 42053 * time.Millisecond, Kind: Swap, Board: 2, Other: 1},
		}}},
	{"a leader at the place of a dead member removes it",
		Scenario{Seed: 1049, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 8448 * time.Millisecond, Kind: Kill, Board: 0, For: 9 * time.Second},
			{At: 23148 * time.Millisecond, Kind: Wipe, Board: 0, For: 17 * time.Second},
			{At: 23148 * time.Millisecond, Kind: Swap, Board: 0, Other: 1},
			{At: 33181 * time.Millisecond, Kind: Mains, Board: 2, For: 11 * time.Second},
		}}},
	{"a leader that was asked to leave goes on changing seats until it can",
		Scenario{Seed: 1717, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 16100 * time.Millisecond, Kind: Leave, Board: 0},
			{At: 16100 * time.Millisecond, Kind: DataLost, Board: 2, For: 27 * time.Second},
		}}},
	{"a joiner that asks a member which is behind does not become its own predecessor",
		Scenario{Seed: 242, Boards: 5, Voters: 5, Spare: 1, Faults: []Fault{
			{At: 46284 * time.Millisecond, Kind: DataLost, Board: 0, For: 6 * time.Second},
			{At: 51371 * time.Millisecond, Kind: TailLost, Board: 4, N: 24, For: 6 * time.Second},
		}}},
	{"a board that leaves does not take the way between the others with it",
		Scenario{Seed: 260, Boards: 5, Voters: 3, Faults: []Fault{
			{At: 3500 * time.Millisecond, Kind: PartOneWay, Board: 4, Other: 2, For: 35 * time.Second},
			{At: 21053 * time.Millisecond, Kind: Leave, Board: 0},
		}}},
	{"two voters that each take their own seat for the worst do not hand leadership back and forth",
		Scenario{Seed: 6855, Boards: 5, Spare: 1, Voters: 3, Faults: []Fault{
			{At: 81324 * time.Millisecond, Kind: PreferHere, Board: 4, N: 2},
			{At: 156820 * time.Millisecond, Kind: Restart, Board: 3, N: 1},
			{At: 156820 * time.Millisecond, Kind: Prefer, Board: 0, N: 2},
			{At: 171230 * time.Millisecond, Kind: PowerCut, Board: 2, For: 42 * time.Second},
		}}},
	{"a member that its leader cannot find goes by the quorum's list",
		Scenario{Seed: 70892, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 1500 * time.Millisecond, Kind: Loss, Board: 1, N: 49, For: 19 * time.Second},
			{At: 21655 * time.Millisecond, Kind: MoveAll, Board: 1},
		}}},
	{"a board that has never seen another says what it waits for",
		Scenario{Seed: 99, Boards: 2, Voters: 1, Faults: []Fault{
			{At: time.Second, Kind: Part, Board: 0, For: 40 * time.Second},
		}}},
	{"a place that a rewritten database took from a double's card is told again",
		Scenario{Seed: 5142, Boards: 3, Spare: 1, Voters: 3, Faults: []Fault{
			{At: 7500 * time.Millisecond, Kind: PowerCut, Board: 2, For: 39 * time.Second},
			{At: 28011 * time.Millisecond, Kind: Twin, Board: 0, Other: 1, For: 40 * time.Second},
		}}},
	{"a voter that was silent once, and voted since, is not held to that by the next leader",
		Scenario{Seed: 335, Boards: 5, Spare: 1, Voters: 3, Faults: []Fault{
			{At: 17678 * time.Millisecond, Kind: Kill, Board: 3, For: 31 * time.Second},
			{At: 43954 * time.Millisecond, Kind: Unplug, Board: 4, For: 9 * time.Second},
			{At: 75859 * time.Millisecond, Kind: Restart, Board: 0},
			{At: 75859 * time.Millisecond, Kind: KillAtStep, Board: 3, N: 6, For: 4 * time.Second},
			{At: 38618 * time.Millisecond, Kind: SlowWrites, Board: 1, N: 201},
			{At: 82151 * time.Millisecond, Kind: PowerCut, Board: 0, For: 87 * time.Second},
		}}},
	{"an image of a time when there was one voter is put back",
		Scenario{Seed: 2658, Boards: 5, Voters: 3, Faults: []Fault{
			{At: 4 * time.Second, Kind: Voters, Board: 1, N: 1},
			{At: 63434 * time.Millisecond, Kind: Voters, N: 5},
			{At: 102324 * time.Millisecond, Kind: OldCard, Board: 2, N: 52008, For: 15 * time.Second},
			{At: 105227 * time.Millisecond, Kind: Mains, Board: 4, For: 11 * time.Second},
		}}},
	{"a board that was cut off gets its time to say what it remembers",
		Scenario{Seed: 10755, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 9444 * time.Millisecond, Kind: Twin, Other: 3, For: 24 * time.Second},
			{At: 109789 * time.Millisecond, Kind: Wipe, For: 27 * time.Second},
			{At: 72220 * time.Millisecond, Kind: OldCard, Board: 3, N: 17626, For: 9 * time.Second},
			{At: 72603 * time.Millisecond, Kind: Split, Board: 2, For: 39 * time.Second},
		}}},
	{"the founder of a cluster that is given up comes back with an empty disk and only its own old plan to go by",
		Scenario{Seed: 44814, Boards: 3, Voters: 1, Profile: 1, TwoClusters: true, Faults: []Fault{
			{At: 7050 * time.Millisecond, Kind: Wipe, Board: 1, For: 30 * time.Second},
			{At: 22672 * time.Millisecond, Kind: Kill, For: 3 * time.Second},
		}}},
	{"one member whose data differs is up before the others",
		Scenario{Seed: 368, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 2 * time.Second, Kind: Part, Board: 2, For: 30 * time.Second},
			{At: 9182 * time.Millisecond, Kind: Diverge, Board: 3, For: 17 * time.Second},
			{At: 15784 * time.Millisecond, Kind: Mains, Board: 2, For: 15 * time.Second},
		}}},
	{"data of a removed member goes from the archive in the moment in which all boards move",
		Scenario{Seed: 3238, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 36055 * time.Millisecond, Kind: RemoveByHand},
			{At: 48088 * time.Millisecond, Kind: MoveAll, Board: 3},
		}}},
	{"a learner ran for a moment, and an image of before takes its seat again",
		Scenario{Seed: 3840, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 6 * time.Second, Kind: Kill, Board: 2, For: 8 * time.Second},
			{At: 6 * time.Second, Kind: CopyData, Board: 3, For: 28 * time.Second},
			{At: 41254 * time.Millisecond, Kind: Part, For: 18 * time.Second},
			{At: 36386 * time.Millisecond, Kind: OldCard, Board: 1, N: 32056, For: 16 * time.Second},
		}}},
	{"a board gets the address of one that is off for good",
		Scenario{Seed: 9135, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 33307 * time.Millisecond, Kind: Swap, Board: 1, Other: 2},
			{At: 18772 * time.Millisecond, Kind: Dead, Board: 2},
		}}},
	{"an image of a time with two voters starts on the word of the third, which was off meanwhile",
		Scenario{Seed: 17590, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 9500 * time.Millisecond, Kind: CopyData, Board: 2, For: 19 * time.Second},
			{At: 21971 * time.Millisecond, Kind: KillAtStep, Board: 2, N: 3, For: time.Second},
			{At: 21971 * time.Millisecond, Kind: KillAtStep, N: 3},
			{At: 41035 * time.Millisecond, Kind: Restart, Board: 2, N: 1},
			{At: 43994 * time.Millisecond, Kind: Move},
			{At: 67386 * time.Millisecond, Kind: PowerCut, Board: 2, For: 46 * time.Second},
			{At: 96386 * time.Millisecond, Kind: OldCard, Board: 1, N: 57395, For: time.Second},
			{At: 96947 * time.Millisecond, Kind: Kill, For: 29 * time.Second},
		}}},
	{"a blank board hears of the recovered cluster before the founders of the old one are back",
		Scenario{Seed: 27700, Boards: 5, Spare: 1, Voters: 3, Faults: []Fault{
			{At: 40448 * time.Millisecond, Kind: Recover, N: 1, For: 40 * time.Second},
			{At: 111975 * time.Millisecond, Kind: Mains, For: 35 * time.Second},
		}}},
	{"one voter is off, and another cannot read its disk",
		Scenario{Seed: 1148, Boards: 3, Voters: 3, Faults: []Fault{
			{At: 37571 * time.Millisecond, Kind: Kill, Board: 1, For: 19 * time.Second},
			{At: 49220 * time.Millisecond, Kind: Mains, For: time.Second},
			{At: 63060 * time.Millisecond, Kind: PowerCut, For: 72 * time.Second},
			{At: 95406 * time.Millisecond, Kind: Unreadable, Board: 1, For: 32 * time.Second},
		}}},
	{"a member stops while it defragments for the leader",
		Scenario{Seed: 6230, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 50621 * time.Millisecond, Kind: Burst, Board: 2, N: 100, For: 53 * time.Second},
			{At: 90315 * time.Millisecond, Kind: Mains, Board: 3, For: 24 * time.Second},
			{At: 224856 * time.Millisecond, Kind: Move, Board: 2},
		}}},
	{"a voter that has just started meets an empty board with another voter's ID before it meets that voter",
		Scenario{Seed: 2575581654, Boards: 4, Voters: 3, Faults: []Fault{
			{At: 9500 * time.Millisecond, Kind: Restart, Board: 2},
			{At: 11742 * time.Millisecond, Kind: PowerCut, Board: 3, For: 58 * time.Second},
			{At: 11742 * time.Millisecond, Kind: Unreadable, For: 27 * time.Second},
			{At: 63846 * time.Millisecond, Kind: Twin, Other: 2, N: 1, For: 140 * time.Second},
			{At: 41641 * time.Millisecond, Kind: Wipe, Board: 1, For: 9 * time.Second},
		}}},
}

func TestReplays(t *testing.T) {
	for _, r := range replays {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			replayed(t, r.Scenario)
		})
	}
}

func replayed(t *testing.T, s Scenario) Result {
	t.Helper()
	r := play(s, plant{}, true)
	if r.Broken != "" {
		t.Errorf("%s after %v\n%s\n%s", r.Broken, r.At, goSyntax(s), strings.Join(last(r.Log, 60), "\n"))
	}
	return r
}

func last(log []string, n int) []string { return log[max(len(log)-n, 0):] }

// TestSameScenarioSameRun shows that a run depends on its scenario alone, or no
// trace would replay.
func TestSameScenarioSameRun(t *testing.T) {
	for seed := range uint64(8) {
		s := Generate(seed)
		first, second := play(s, plant{}, true), play(s, plant{}, true)
		for i := range min(len(first.Log), len(second.Log)) {
			if first.Log[i] != second.Log[i] {
				t.Fatalf("seed %d, line %d: %q, then %q", seed, i, first.Log[i], second.Log[i])
			}
		}
		if first.Steps != second.Steps || first.Writes != second.Writes || first.Broken != second.Broken {
			t.Errorf("seed %d: %+v, then %+v", seed, first, second)
		}
	}
}

// TestShrink makes a list of faults small that fails for two of them.
func TestShrink(t *testing.T) {
	s := Scenario{Boards: 3}
	for i := range 17 {
		s.Faults = append(s.Faults, Fault{Kind: Kill, N: i})
	}
	has := func(s Scenario, n int) bool {
		for _, f := range s.Faults {
			if f.N == n {
				return true
			}
		}
		return false
	}
	got := Shrink(s, func(s Scenario) bool { return has(s, 3) && has(s, 11) })
	if len(got.Faults) != 2 || !has(got, 3) || !has(got, 11) {
		t.Errorf("shrunk to %+v, want 3 and 11", got.Faults)
	}
}
