package crashes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"muster/agent/internal/wake"
	"muster/internal/bugreport"
	"muster/internal/linux"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

const (
	recordFile = "crashes.json"
	outputFile = "crash.out"
	// earlyFile takes the place of outputFile until Begin, which needs the state directory and the event log.
	earlyFile = "crash.early"
	// oomCounter is the board's counter, because systemd gives each run a new cgroup.
	oomCounter = "/proc/vmstat"
	oomRecount = 30 * time.Second
)

// Run is the present run of the agent. Its zero value knows of no crash.
type Run struct {
	Previous Previous

	dir    string
	record record
}

// Begin reads what the previous run has left in the run directory, and marks this one as running until [Run.End].
// ifBooted is the ending to assume if nothing is left. The Run is usable despite an error.
func Begin(runDir, boot, version string, ifBooted Ending) (Run, error) {
	r := Run{dir: runDir}
	r.Previous, r.record = r.judge(r.traces(ifBooted), boot, version)
	return r, errors.Join(r.keep(), r.catchOutput(outputFile), r.remove(earlyFile))
}

// CatchEarly lets [Peek] describe a run that dies before [Begin]. No other agent may be running.
func CatchEarly(runDir string) error { return Run{dir: runDir}.catchOutput(earlyFile) }

// Peek returns how the last run died, and changes nothing. No agent may be running. The ending is None if the run has
// left no trace of a crash, or if the caller may not read it.
func Peek(runDir, boot string) Previous {
	r := Run{dir: runDir}
	if output, early := r.output(earlyFile); early { // the other files describe an earlier run
		return printed(output)
	}
	t := r.traces(None)
	if t.running && t.record.Version != "" {
		t.ifBooted = Power
	}
	previous, _ := r.judge(t, boot, t.record.Version)
	if previous.Ending == Clean { // a run that dies before it can create a file looks the same
		return Previous{}
	}
	return previous
}

func (r Run) traces(ifBooted Ending) traces {
	t := traces{ifBooted: ifBooted}
	if wholefile.ReadSealed(r.path(recordFile), &t.record) != nil {
		t.record = record{}
	}
	t.output, t.running = r.output(outputFile)
	return t
}

func (r Run) output(name string) (text string, found bool) {
	f, err := os.Open(r.path(name))
	if err != nil {
		return "", false
	}
	defer f.Close()
	output, _ := io.ReadAll(io.LimitReader(f, 2*bugreport.MaxCrash)) // a part is better than nothing
	return string(output), true
}

func (r Run) judge(t traces, boot, version string) (Previous, record) {
	kills, _ := linux.OOMKills(oomCounter)
	return judge(t, record{Boot: boot, Version: version, OOMKills: kills}, linux.Uptime())
}

func (r Run) path(name string) string { return filepath.Join(r.dir, name) }

func (r Run) keep() error {
	return wholefile.WriteSealed(wholefile.Private(), r.path(recordFile), r.record)
}

func (r Run) catchOutput(name string) error {
	f, err := os.OpenFile(r.path(name), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer f.Close() // the runtime has its own descriptor
	return debug.SetCrashOutput(f, debug.CrashOptions{})
}

// End records a clean stop. It must not be deferred, because deferred calls also run in a panic.
func (r Run) End() error { return r.remove(outputFile) }

func (r Run) remove(name string) error {
	if err := os.Remove(r.path(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// WatchMemory notes the kills for lack of memory that this run survives, so that a later SIGKILL is not taken for one.
func (r Run) WatchMemory(ctx context.Context) {
	for wake.Sleep(ctx, oomRecount) {
		if kills, known := linux.OOMKills(oomCounter); known && kills != r.record.OOMKills {
			r.record.OOMKills = kills
			_ = r.keep() // at worst, the next run names the wrong kind of kill
		}
	}
}

// Problem returns the warning of repeated crashes, if it applies at this uptime.
func (r Run) Problem(uptime time.Duration) problem.Problem {
	if r.record.Crashes < repeated || uptime-r.record.LastCrash >= Remembered {
		return problem.Problem{}
	}
	return problem.AgentCrashes.Found(fmt.Sprintf("the agent on this board has crashed %d times in short succession. "+
		"Its previous run %s", r.record.Crashes, r.Previous.Words()))
}
