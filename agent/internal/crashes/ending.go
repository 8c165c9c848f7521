// Package crashes finds out how the agent's previous run ended, and whether the agent keeps crashing.
//
// A running agent keeps an empty file in the run directory, to which the Go runtime writes if it dies. A clean stop
// removes the file, and a boot empties the directory. So a file that is still there proves a crash, and a power cut
// cannot look like one. None of this needs systemd or a disk that takes writes.
package crashes

import (
	"time"

	"muster/internal/bugreport"
)

// Ending is how a run of the agent ended. The values appear in events, as the cause of "started".
type Ending string

// The endings.
const (
	None   Ending = "" // no earlier run is known
	Clean  Ending = "clean"
	Power  Ending = "power"  // it did not stop cleanly, and the run directory has not survived
	Panic  Ending = "panic"  // or a fatal error of the Go runtime
	Signal Ending = "signal" // including SIGKILL, and the SIGABRT of systemd's watchdog
	Memory Ending = "memory"
)

const (
	// repeated crashes are worth a warning. The count ends once there has been none for Remembered.
	repeated   = 3
	Remembered = 30 * time.Minute
)

// record is what a run leaves for the next one. Times are the board's uptime, because its clock may jump.
type record struct {
	Boot      string        `json:"boot"`
	Version   string        `json:"version"`
	OOMKills  uint64        `json:"oom_kills"` // on the whole board, lately
	Crashes   int           `json:"crashes"`
	LastCrash time.Duration `json:"last_crash"`
}

// traces are what a starting agent finds of the previous run.
type traces struct {
	record   record // zero if there is none
	running  bool   // it has not removed its output file
	output   string
	ifBooted Ending // how it ended according to the event log, which outlasts a boot
}

// Previous describes the end of the previous run.
type Previous struct {
	Ending Ending
	// Output is what the Go runtime printed, bounded and without secrets; "" if it printed nothing.
	Output string
	// Crashes is the number of recent crashes, including this one.
	Crashes int
}

// judge returns how the previous run ended, and now with the count of crashes filled in.
func judge(t traces, now record, uptime time.Duration) (Previous, record) {
	last := t.record
	if last.Version == "" || last.Boot != now.Boot {
		return Previous{Ending: t.ifBooted}, now
	}
	p := printed(t.output)
	switch {
	case !t.running:
		p.Ending = Clean
	case p.Ending != None:
	case now.OOMKills > last.OOMKills:
		p.Ending = Memory
	default:
		p.Ending = Signal
	}
	if last.Version != now.Version {
		return p, now // a version does not answer for the one that was replaced or rolled back
	}
	if uptime-last.LastCrash < Remembered {
		now.Crashes, now.LastCrash = last.Crashes, last.LastCrash
	}
	if t.running {
		now.Crashes, now.LastCrash = now.Crashes+1, uptime
	}
	p.Crashes = now.Crashes
	return p, now
}

// printed returns the ending that the Go runtime has reported, or None if it has printed nothing.
func printed(output string) Previous {
	if output == "" {
		return Previous{}
	}
	p := Previous{Ending: Panic, Output: bugreport.CrashForOwner(output)}
	if p.signal() != "" {
		p.Ending = Signal
	}
	return p
}

// signal returns the name of the signal that the Go runtime has reported, or "".
func (p Previous) signal() string {
	name, _ := bugreport.BeginsCrash(p.Output)
	return name
}

// Stack returns the frames of the goroutine that panicked, or "".
func (p Previous) Stack() string {
	var stack bugreport.Stack
	if p.Ending == Panic {
		stack.Add(p.Output)
	}
	return stack.String()
}

// Crashed reports whether the previous run ended in a crash.
func (p Previous) Crashed() bool {
	return p.Ending == Panic || p.Ending == Signal || p.Ending == Memory
}

// Words returns a clause that can follow "the previous run", or "" if there was none.
func (p Previous) Words() string {
	switch {
	case p.Ending == Clean:
		return "stopped cleanly"
	case p.Ending == Power:
		return "did not stop cleanly, probably because of a power cut or a reset"
	case p.Ending == Panic:
		return "crashed with a panic"
	case p.Ending == Memory:
		return "was killed when memory ran out"
	case p.signal() == "SIGABRT":
		return "was ended by the signal SIGABRT, which systemd sends if the agent hangs"
	case p.signal() != "":
		return "was ended by the signal " + p.signal()
	case p.Ending == Signal:
		return "was killed by a signal such as SIGKILL"
	}
	return ""
}
