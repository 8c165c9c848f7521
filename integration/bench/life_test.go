package bench

import (
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
)

// defaultLifeRounds is how often each event is measured in both ways, unless roundsEnv says otherwise.
const defaultLifeRounds = 3

// BenchmarkLife measures what the events of a cluster's life cost the clients, beside the hand-made way: stock etcd
// on the same kind of boards, and a script of stock etcdctl steps that starts the very moment the event happens, knows
// every member ID beforehand, and makes no pause. The two take turns, so that a slower or busier minute of the machine
// falls on both; while one runs, the other's boards are off. Each round begins with empty disks.
//
// The clock of both runs from just before the event. Two figures are taken. The gap is the longest time between two
// acknowledged puts, from the last one before the event on; a put is begun every pulse, whatever became of those
// before, through the members that are not the ones concerned (through all of them, at their new addresses, where all
// moved). Whole is when a put was accepted through every voter there has to be, each asked by itself, and the member
// list shows exactly these, where they are now. A replaced voter is counted from when its seat is due: at the end of
// replace_after for the one, at once for the script. A restart is the one that the owner asks for: the agent waits for
// the restart lock, the script does not.
//
// Where one board moves, restarts or loses power, clients that send one put at a time run too; see startWaiters.
//
// The ratios are printed and not judged: on a busy machine they say nothing. An acknowledged write that is missing at
// the end of a round fails the benchmark.
func BenchmarkLife(b *testing.B) {
	rounds := setting(b, roundsEnv, defaultLifeRounds)
	var rows []*lifeRow
	for _, e := range lifeEvents {
		b.Run(strings.ReplaceAll(e.name, " ", "_"), func(b *testing.B) {
			row := &lifeRow{name: e.name}
			rows = append(rows, row)
			e.measure(b, rounds, row)
		})
	}
	// Not b.Log: package testing cuts that to ten lines.
	fmt.Printf("%s\n\n%s\n", stallTable(rows), lifeTable(rows))
}

// lifeEvent is something that happens to a cluster.
type lifeEvent struct {
	name string
	// play makes a cluster, lets the event happen to it, and says what it cost.
	play func(*lifeLab) figures
	// never says that the script cannot bring the cluster back: it is tried once, for hopeless.
	never bool
}

var lifeEvents = [...]lifeEvent{
	{name: "a follower moves", play: func(l *lifeLab) figures { return l.moves(follower) }},
	{name: "the leader moves", play: func(l *lifeLab) figures { return l.moves(leader) }},
	{name: "all voters move", play: (*lifeLab).allMove, never: true},
	{name: "a follower restarts", play: func(l *lifeLab) figures { return l.restarts(follower) }},
	{name: "the leader restarts", play: func(l *lifeLab) figures { return l.restarts(leader) }},
	{name: "a follower loses power", play: func(l *lifeLab) figures { return l.losesPower(follower) }},
	{name: "the leader loses power", play: func(l *lifeLab) figures { return l.losesPower(leader) }},
	{name: "all lose power for a moment", play: (*lifeLab).mainsCut},
	{name: "a dead voter is replaced", play: (*lifeLab).replaced},
	{name: "growth from 1 to 3", play: (*lifeLab).grows},
	{name: "power-on to voter, empty", play: func(l *lifeLab) figures { return l.newcomer(0) }},
	{name: "power-on to voter, 200 MB", play: func(l *lifeLab) figures { return l.newcomer(200e6) }},
}

func (e lifeEvent) measure(b *testing.B, rounds int, row *lifeRow) {
	ours, byHand := oursOn(newLifeLabOf(b, 4)), byHandOn(newLifeLabOf(b, 4))
	byHand.never = e.never
	for n := range rounds {
		row.ours = append(row.ours, ours.play(e, n))
		if n == 0 || !e.never {
			row.byHand = append(row.byHand, byHand.play(e, n))
		}
	}
	b.ReportMetric(0, "ns/op") // the whole of it, with wiping and founding, tells nothing
	b.ReportMetric(float64(spreadOf(row.ours.gaps()).at(0.5).Milliseconds()), "gap-ms")
	b.ReportMetric(float64(spreadOf(row.byHand.gaps()).at(0.5).Milliseconds()), "by-hand-gap-ms")
}

// part chooses the board that an event is to happen to.
type part func(fleet.Roles) *boards.Board

func follower(c fleet.Roles) *boards.Board { return c.Followers[0] }

func leader(c fleet.Roles) *boards.Board { return c.Leader }
