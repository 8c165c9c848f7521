// Package logs keeps the log of the agent's recent runs in the run directory, and reads it for `agent logs`.
//
// The present run's log is in memory ([bugreport.Log]). A goroutine copies it to a file, without syncs, so that a full
// or slow directory delays nothing. Each run has its own file, and its last record says how it ended. A run that is
// killed cannot write that record, so the next one adds it. The files have no secrets or user data, and only the
// service's group may read them.
package logs

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/agent/internal/crashes"
	"muster/internal/bugreport"
)

// endLine is the number of a run's last record. Whoever adds that record cannot know how many lines have been lost.
const endLine = math.MaxInt32

// record is a line of a run's file.
type record struct {
	Line   int             `json:"line"` // counted from 1
	Entry  json.RawMessage `json:"entry"`
	Failed time.Time       `json:"failed,omitzero"` // on the last record of a run that crashed or returned an error
}

// entry is a line that this package adds to the log.
type entry struct {
	Time    string `json:"time,omitempty"`
	Level   string `json:"level"`
	From    string `json:"from,omitempty"`
	Message string `json:"message"`
	Cause   string `json:"cause,omitempty"`
	Error   string `json:"error,omitempty"`
	Output  string `json:"output,omitempty"`
}

func (e entry) encode() json.RawMessage {
	text, _ := json.Marshal(e) // strings always have an encoding
	return text
}

func note(format string, args ...any) json.RawMessage {
	return entry{Level: "warn", From: "logs", Message: fmt.Sprintf(format, args...)}.encode()
}

func ending(e entry, failed bool, now time.Time) record {
	end := record{Line: endLine}
	e.Time, e.Level = now.Format(bugreport.TimeFormat), "info"
	if failed {
		e.Level, end.Failed = "error", now
	}
	end.Entry = e.encode()
	return end
}

// endingOf describes a run that did not record its own end.
func endingOf(p crashes.Previous, now time.Time) record {
	if p.Ending == crashes.None {
		return ending(entry{Cause: "unknown", Message: "the agent ended without recording the cause. Look for it with " +
			"`journalctl -u muster` on the board"}, true, now)
	}
	return ending(entry{Cause: string(p.Ending), Message: "the agent " + p.Words(),
		Output: bugreport.CrashOutput(p.Output)}, p.Ending != crashes.Clean, now)
}

// runID is SERIES-NUMBER-RANDOM. A series lasts as long as the directory. The random part tells two runs apart if the
// first could not create its file.
type runID string

func (id runID) parts() (series string, number int) {
	series, rest, _ := strings.Cut(string(id), "-")
	digits, _, _ := strings.Cut(rest, "-")
	number, _ = strconv.Atoi(digits) // 0 is no run's number
	return series, number
}

func (id runID) number() int {
	_, number := id.parts()
	return number
}

// next also works on "".
func (id runID) next() runID {
	series, number := id.parts()
	return runID(fmt.Sprintf("%s-%d-%s", cmp.Or(series, rand.Text()[:8]), number+1, rand.Text()[:4]))
}

// run is what is left of one run of the agent.
type run struct {
	id      runID
	records []record
	cut     bool // its last lines could not be written
}

// parse skips lines that a full disk or a power cut has damaged, and those that were written again after a failure.
func parse(text []byte) (records []record) {
	last := 0
	for line := range bytes.Lines(text) {
		if r := (record{}); json.Unmarshal(line, &r) == nil && r.Line > last && r.Entry != nil {
			records, last = append(records, r), r.Line
		}
	}
	return records
}

// end returns the zero record if the run has not ended.
func (r run) end() record {
	if n := len(r.records); n > 0 && r.records[n-1].Line == endLine {
		return r.records[n-1]
	}
	return record{}
}

// firstFailure returns the index of the run with which the latest series of failures began. That is the last run
// unless it belongs to such a series. There must be a run.
func firstFailure(runs []run) int {
	i := len(runs) - 1
	for ; i > 0; i-- {
		this, before := runs[i].end().Failed, runs[i-1].end().Failed
		pruned := runs[i-1].id.number()+1 < runs[i].id.number() // only the first failure outlasts later runs
		if this.IsZero() || before.IsZero() || !pruned && this.Sub(before) >= crashes.Remembered {
			break
		}
	}
	return i
}

// keptRuns is how many ended runs are kept besides the first failure, for a reader that follows the log.
const keptRuns = 3

// outdated returns the runs whose files are no longer needed.
func outdated(runs []run) []run {
	if len(runs) <= keptRuns {
		return nil
	}
	first := runs[firstFailure(runs)].id
	return slices.DeleteFunc(slices.Clone(runs[:len(runs)-keptRuns]), func(r run) bool { return r.id == first })
}
