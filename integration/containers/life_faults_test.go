package containers

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"muster/integration/workload"
)

// lifeFault is something that the world does to a board. begin returns what ends it.
type lifeFault struct {
	name   string
	begin  func(l *life, b *Board) (end func())
	silent bool // the board answers nobody meanwhile
	all    bool // it hits every board
}

var lifeFaults = []lifeFault{
	{name: "power cut", begin: (*life).cutPower, silent: true},
	{name: "power cut", begin: (*life).cutPower, silent: true},
	{name: "mains cut", begin: (*life).cutPower, all: true},
	{name: "cable out", begin: (*life).unplug, silent: true},
	{name: "slow link", begin: (*life).slowLink},
	{name: "full disk", begin: (*life).fillDisk},
	{name: "killed agent", begin: (*life).killAgent},
}

type plannedFault struct {
	lifeFault
	victim    int // picks the board: the leader in one of three cases
	at, lasts time.Duration
}

func (l *life) cutPower(b *Board) func() {
	l.cuts++
	b.wired.Unplug()
	b.PowerCut()
	return func() { b.wired.Plug(); l.powerOn(b) }
}

func (l *life) unplug(b *Board) func() { b.wired.Unplug(); return b.wired.Plug }

func (l *life) slowLink(b *Board) func() {
	b.wired.LimitLink(1_000_000)
	return func() { b.wired.LimitLink(0) }
}

// onBoot runs a script on a board that may be in the middle of a reboot.
func (l *life) onBoot(b *Board, script string) {
	for end := time.Now().Add(bootLimit); ; time.Sleep(time.Second) {
		b.findInit()
		if _, err := try(l.t.Context(), b, "sh", "-c", script); err == nil {
			return
		} else if time.Now().After(end) {
			l.t.Fatal(err)
		}
	}
}

func (l *life) fillDisk(b *Board) func() {
	const ballast = "/var/lib/muster/ballast"
	l.onBoot(b, "fallocate -l $(df -B1 --output=size /var/lib/muster | tail -1) "+ballast+"; test -s "+ballast)
	return func() { l.onBoot(b, "rm -f "+ballast+" && sync -f /var/lib/muster") }
}

func (l *life) killAgent(b *Board) func() {
	// These kills stand for months. Counted together, three would rightly be broken for half an hour.
	l.onBoot(b, "rm -f /run/muster/crashes.json; systemctl kill --signal=KILL muster || :")
	return func() {}
}

// inflict plays faults by their times, and returns when all have ended. A board has one fault at a time.
func (l *life) inflict(faults []plannedFault, impaired bool) {
	type event struct {
		at time.Duration
		do func()
	}
	var events []event
	hit, began := map[*Board]bool{}, time.Now()
	for _, f := range faults {
		var victims []*Board
		var ends []func()
		var from time.Time
		excused := false
		events = append(events, event{f.at, func() {
			victims, from = []*Board{l.in[f.victim%len(l.in)]}, time.Now()
			if f.all {
				victims = slices.Clone(l.in)
			} else if f.victim < 20 {
				victims[0] = l.leader
			}
			victims = slices.DeleteFunc(victims, func(b *Board) bool { return hit[b] })
			excused = impaired || f.all || len(hit) > 0
			if f.all { // at one instant
				for _, b := range victims {
					b.wired.Unplug()
				}
			}
			for _, b := range victims {
				l.note("%s: %s, for %v", f.name, b.Hostname(), f.lasts)
				hit[b], ends = true, append(ends, f.begin(l, b))
			}
		}}, event{f.at + f.lasts, func() {
			if f.silent && len(victims) == 1 && f.lasts >= noticedWithin && !excused && len(hit) == 1 {
				l.checkAbsence(victims[0])
			}
			for _, end := range ends {
				end()
			}
			maps.DeleteFunc(hit, func(b *Board, _ bool) bool { return slices.Contains(victims, b) })
			if excused {
				l.excused = append(l.excused, workload.Span{From: from, To: time.Now()})
			}
		}})
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	for _, e := range events {
		time.Sleep(time.Until(began.Add(e.at)))
		e.do()
	}
}
