package doctor

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"

	"muster/agent/control"
	"muster/internal/problem"
)

// Finding is the result of one check: a problem, and the boards that have it. Its ID is the same word as in the status,
// in metrics and in docs/reference/status.md.
type Finding struct {
	problem.Problem
	// Boards have the cause, by name. It is empty if the finding is about the whole fleet.
	Boards   []string
	BoardIDs []string // the IDs of Boards
	// Speaker is the name of the board whose words the finding has; "": several boards.
	Speaker string

	relays bool // a board has chosen the steps, and has said where to take them if it knows
	quotes bool // it repeats the outage, or the reason and hint of a board's state
}

// MarshalJSON returns a finding as `agent doctor -o json` prints it.
func (f Finding) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Check    string        `json:"check"`
		Grade    problem.Grade `json:"grade"`
		Text     string        `json:"text"`
		Help     []string      `json:"help,omitempty"`
		Boards   []string      `json:"boards,omitempty"`
		Cause    string        `json:"cause,omitempty"`
		BoardIDs []string      `json:"board_ids,omitempty"`
		Steps    problem.Steps `json:"steps"`
	}{f.ID, f.Grade, f.Fault, f.Remedy.Steps.Lines(), f.Boards, f.Remedy.Cause, f.BoardIDs, f.Remedy.Steps})
}

func (f *Finding) then(r problem.Remedy) { f.Remedy.Steps = f.Remedy.Then(r).Steps }

func (f Finding) lowersHealth() bool { return f.Grade != problem.Fine && !f.Precaution }

func isBroken(f Finding) bool { return f.Grade == problem.Broken }

// FindingAt returns a problem as a finding at the named boards.
func FindingAt(boards []string, p problem.Problem) Finding {
	return Finding{Problem: p, Boards: boards}
}

const (
	maxClockOffset = 10.0    // seconds from which log and events of two boards can hardly be read side by side
	littleRoom     = 1 << 30 // bytes
)

// working counts the boards at work. A board that has left answers only if doctor runs on it.
func working(r control.Reports) string {
	n, left := len(r.Boards), ""
	for _, b := range r.Boards {
		if hasLeft(&b) {
			n, left = n-1, left+". "+b.Name+" has left the fleet"
		}
	}
	// The other findings excuse this board, although a voter that is away costs the margin.
	if running(r) && holder(r) != "" {
		left += ". " + holder(r) + " is being updated or restarted by a rollout"
	}
	return boards(n) + " online, none broken" + left
}

func hasLeft(r *control.Report) bool { return r != nil && r.State == "leave" && r.Role == "none" }

func rank(g problem.Grade) int {
	return slices.Index([]problem.Grade{problem.Broken, problem.Weak, problem.Unknown, problem.Fine}, g)
}

// duplicateNames finds boards that share a host name. Muster does not depend on the names, but the operator cannot tell
// which board a message means.
func duplicateNames(r control.Reports) []Finding {
	by := map[string][]string{}
	for _, b := range r.Boards {
		by[b.Host] = append(by[b.Host], b.Name)
	}
	var all []Finding
	for _, host := range slices.Sorted(maps.Keys(by)) {
		if len(by[host]) > 1 && host != "" {
			all = append(all, FindingAt(by[host], problem.Namesakes.Found(join(by[host])+" share the host name "+host).
				Because(problem.Rename.Remedy())))
		}
	}
	return all
}

// clockOffsets returns how many seconds each board's clock is ahead of the asking board's, in ascending order.
func clockOffsets(r control.Reports) []float64 {
	ahead := make([]float64, len(r.Boards))
	for i, b := range r.Boards {
		ahead[i] = b.Ahead
	}
	slices.Sort(ahead)
	return ahead
}

// medianOffset returns the median of clockOffsets. It is the reference because the asking board's own clock may be
// wrong.
func medianOffset(r control.Reports) float64 { return clockOffsets(r)[(len(r.Boards)-1)/2] }

// clocks are compared with the one in the middle.
func clocks(r control.Reports) []Finding {
	ahead := clockOffsets(r)
	if len(ahead) < 2 {
		return nil
	}
	middle, separate := medianOffset(r), false
	var all []Finding
	for _, b := range r.Boards {
		if off := b.Ahead - middle; math.Abs(off) > maxClockOffset {
			if separate = true; outsideCertificate(b) {
				continue // certificates has the graver entry
			}
			way := "ahead of"
			if off < 0 {
				way = "behind"
			}
			all = append(all, FindingAt([]string{b.Name}, problem.Clock.Found(fmt.Sprintf("the clock on %s is %.0f s "+
				"%s the other boards", b.Name, math.Abs(off), way), b.Name)))
		}
	}
	if !separate {
		all = append(all, FindingAt(nil, problem.Clock.Fine(fmt.Sprintf("the clocks agree within %.1f s",
			ahead[len(ahead)-1]-ahead[0]))))
	}
	return all
}

// disks are how fast they are, and how full.
func disks(r control.Reports) []Finding {
	var all []Finding
	var slowest, fullest *control.Report
	for i, b := range r.Boards {
		if b.Disk != nil && (slowest == nil || b.Disk.P99 > slowest.Disk.P99) {
			slowest = &r.Boards[i]
		}
		if b.Room != nil && (fullest == nil || *b.Room < *fullest.Room) {
			fullest = &r.Boards[i]
		}
		warned := slices.ContainsFunc(b.Warnings, func(w problem.Problem) bool { return w.ID == problem.DiskLow.ID })
		if b.Room != nil && *b.Room < littleRoom && *b.Room >= noRoom && b.State != "disk/full" && !warned {
			all = append(all, FindingAt([]string{b.Name}, problem.LittleRoom.Found(fmt.Sprintf("%s has only %d MiB "+
				"of free disk space", b.Name, *b.Room>>20))))
		}
	}
	if slowest != nil &&
		!slices.ContainsFunc(slowest.Warnings, func(w problem.Problem) bool { return w.ID == "disk/slow" }) {
		text := fmt.Sprintf("%s has the slowest disk, with an fsync latency of %.0f ms (99th percentile)", slowest.Name,
			slowest.Disk.P99)
		f := FindingAt(nil, problem.SlowestDisk.Fine(text))
		if slowest.Disk.Slow() && slowest.Role == "voter" {
			f = FindingAt([]string{slowest.Name}, problem.SlowestDisk.Found(text, slowest.Name))
		}
		all = append(all, f)
	}
	if fullest != nil && *fullest.Room >= littleRoom {
		all = append(all, FindingAt(nil, problem.LittleRoom.Fine(fmt.Sprintf("the lowest free disk space is %.1f GiB, on %s",
			float64(*fullest.Room)/(1<<30), fullest.Name))))
	}
	return all
}
