package logs

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"muster/agent/control"
	"muster/agent/internal/crashes"
	"muster/agent/statedir"
	"muster/internal/bugreport"
	"muster/systemd"
)

// closeTimeout is how long a stopping agent waits for a run directory that hangs.
const closeTimeout = time.Second

// Store is the log of a running agent.
type Store struct {
	dir      directory
	stateDir string
	recent   *bugreport.Log
	id       runID
	before   run // the previous run with only its ending, in case that could not be written; zero: none
	secrets  atomic.Pointer[func() []string]

	wake   chan struct{}
	end    chan record
	closed chan struct{} // nil if the log is kept only in memory
}

// Open begins a run, and copies recent to the run directory until [Store.Close]. After an error, the Store keeps the
// log only in memory. It must be called before [crashes.Begin], which removes the traces of the previous run.
func Open(runDir, stateDir string, recent *bugreport.Log) (*Store, error) {
	s := &Store{dir: directoryIn(runDir), stateDir: stateDir, recent: recent, id: runID("").next()}
	lock, err := s.dir.claim()
	if err != nil {
		s.dir = ""
		return s, err
	}
	runs, err := s.dir.read()
	if err != nil {
		s.dir = ""
		return s, errors.Join(err, lock.Close())
	}
	if len(runs) > 0 {
		last := &runs[len(runs)-1]
		s.id = last.id.next()
		if last.end().Line == 0 {
			s.before = run{id: last.id, records: []record{endingOf(crashes.Peek(runDir, systemd.BootID()), time.Now())}}
			last.records = append(last.records, s.before.records...)
		}
	}
	_ = crashes.CatchEarly(runDir) // crashes.Begin reports a directory that takes no files
	for _, r := range outdated(runs) {
		s.dir.remove(r.id)
	}
	if s.before.id != "" {
		_ = s.dir.append(s.before.id, s.before.records) // it stays in memory
	}
	s.wake, s.end, s.closed = make(chan struct{}, 1), make(chan record, 1), make(chan struct{})
	recent.Notify(s.notify)
	go s.copy(lock)
	return s, nil
}

// Hide makes the Store remove these secrets, besides all that looks like one.
func (s *Store) Hide(secrets func() []string) { s.secrets.Store(&secrets) }

func (s *Store) scrub(entry json.RawMessage) json.RawMessage {
	if secrets := s.secrets.Load(); secrets != nil {
		return bugreport.ScrubJSON(entry, (*secrets)()...)
	}
	return bugreport.ScrubJSON(entry)
}

func (s *Store) notify() {
	select {
	case s.wake <- struct{}{}:
		runtime.Gosched() // the agent has one processor, and its next statement may be the one that panics
	default:
	}
}

// present returns the lines of this run after the given one.
func (s *Store) present(after int) (records []record) {
	first, lines := s.recent.After(after)
	for i, line := range lines {
		records = append(records, record{Line: first + i, Entry: s.scrub(line)})
	}
	return records
}

func (s *Store) copy(lock *os.File) {
	defer close(s.closed)
	defer lock.Close()
	written, failing := 0, false
	write := func(records []record) {
		err := s.dir.append(s.id, records)
		switch {
		case err != nil && !failing:
			_ = s.dir.write(s.dir.path(s.id, cut), nil) // there is no other place to say it
		case err == nil && failing:
			_ = os.Remove(s.dir.path(s.id, cut)) // at worst, a reader gets a needless note
		}
		if failing = err != nil; !failing && len(records) > 0 {
			written = records[len(records)-1].Line
		}
	}
	for {
		write(s.present(written))
		wake, retry := s.wake, (<-chan time.Time)(nil)
		if failing { // each try encodes the whole backlog
			wake, retry = nil, time.After(5*time.Second)
		}
		select {
		case <-wake:
		case <-retry:
		case end := <-s.end:
			write(append(s.present(written), end))
			return
		}
	}
}

// Close records that the run has ended, with this error or cleanly. It must not be deferred, because deferred calls
// also run in a panic.
func (s *Store) Close(failure error) {
	if s.closed == nil {
		return
	}
	end := endingOf(crashes.Previous{Ending: crashes.Clean}, time.Now())
	if failure != nil {
		end = ending(entry{Cause: "error", Message: "the agent exited with an error", Error: failure.Error()}, true, time.Now())
	}
	end.Entry = s.scrub(end.Entry)
	s.end <- end
	select {
	case <-s.closed:
	case <-time.After(closeTimeout):
	}
}

// Recent returns the lines of this run. They are yet to be scrubbed.
func (s *Store) Recent() []json.RawMessage { return s.recent.Lines() }

// Read answers a query about this board.
func (s *Store) Read(q control.LogQuery) (page control.LogPage, err error) {
	present, after := run{id: s.id}, 0
	if q.After.Run == string(s.id) {
		after = q.After.Line
	}
	var ended []run
	if q.Previous || q.After.Run != "" && q.After.Run != string(s.id) {
		if ended, err = s.ended(); err != nil {
			return page, err
		}
	}
	if q.Previous {
		page.Lines = previousOrLastCrash(ended, s.stateDir)
	} else {
		present.records = s.present(after)
		page = pageAfter(append(ended, present), q.After)
	}
	for i, line := range page.Lines { // files were written before all secrets were known
		page.Lines[i] = s.scrub(line)
	}
	return page, nil
}

func (s *Store) ended() ([]run, error) {
	if s.dir == "" {
		return nil, nil
	}
	runs, err := s.dir.read()
	runs = slices.DeleteFunc(runs, func(r run) bool { return r.id == s.id })
	for i, r := range runs {
		if r.id == s.before.id && r.end().Line == 0 {
			runs[i].records = append(r.records, s.before.records...)
		}
	}
	return runs, err
}

// ErrNoLog means that the run directory has no log.
var ErrNoLog = errors.New("the run directory has no log")

// Running reports whether an agent is writing its log to the run directory.
func Running(runDir string) bool { return directoryIn(runDir).claimed() }

// ReadFiles answers a query without the agent. If that is not running, its last run counts as the previous one.
func ReadFiles(runDir, stateDir string, q control.LogQuery) (control.LogPage, error) {
	dir := directoryIn(runDir)
	running := dir.claimed()
	traces := crashes.Peek(runDir, systemd.BootID())
	runs, err := dir.read()
	if err != nil {
		return control.LogPage{}, err
	}
	running = running || dir.claimed()
	if n := len(runs); n > 0 && runs[n-1].end().Line == 0 {
		switch {
		case running && q.Previous:
			runs = runs[:n-1]
		case running:
		case traces.Ending != crashes.None:
			runs[n-1].records = append(runs[n-1].records, endingOf(traces, time.Now()))
		case q.Previous: // any other reader gets the ending from the next run
			runs[n-1].records = append(runs[n-1].records, record{Line: endLine, Entry: note("the cause of this run's end is " +
				"not known until the agent starts again. With sudo, this command may find it now")})
		}
	}
	if q.Previous {
		return control.LogPage{Lines: previousOrLastCrash(runs, stateDir)}, nil
	}
	if len(runs) == 0 {
		return control.LogPage{}, ErrNoLog
	}
	return pageAfter(runs, q.After), nil
}

func previousOrLastCrash(ended []run, stateDir string) []json.RawMessage {
	if len(ended) > 0 {
		return previous(ended)
	}
	const gone = "there is no log of a previous run. A reboot or a stop of the service erases it, and leaves only the " +
		"output of a crash. "
	output, at, err := statedir.CrashOutput(stateDir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return []json.RawMessage{note(gone + "No such output is stored")}
	case err != nil:
		return []json.RawMessage{note(gone+"That cannot be read: %v", err)}
	}
	return []json.RawMessage{note(gone + "This is the last crash that printed anything, which may have ended an earlier run"),
		entry{Time: at.Format(bugreport.TimeFormat), Level: "error", Message: "the agent crashed",
			Output: bugreport.CrashOutput(output)}.encode()}
}
