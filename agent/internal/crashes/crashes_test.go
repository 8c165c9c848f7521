package crashes

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/internal/bugreport"
)

func TestJudge(t *testing.T) {
	const up = 5 * time.Hour
	now := record{Boot: "b", Version: "1", OOMKills: 4}
	twice := func(change func(*record)) record {
		r := now
		r.Crashes, r.LastCrash = 2, up-time.Minute
		change(&r)
		return r
	}
	recent := twice(func(*record) {})
	otherBoot := twice(func(r *record) { r.Boot = "a" })
	for _, tt := range []struct {
		name    string
		found   traces
		want    Ending
		crashes int
	}{
		{"the first start", traces{}, None, 0},
		{"a reboot", traces{ifBooted: Clean}, Clean, 0},
		{"a power cut", traces{ifBooted: Power}, Power, 0},
		{"a power cut, and the run directory is on a disk", traces{record: otherBoot, running: true, ifBooted: Power}, Power, 0},
		{"a planned restart", traces{record: recent}, Clean, 2},
		{"a planned restart, and the event log took no writes", traces{record: now, ifBooted: Power}, Clean, 0},
		{"a panic", traces{record: now, running: true, output: "panic: no\n"}, Panic, 1},
		{"the watchdog", traces{record: recent, running: true, output: "SIGABRT: abort\n"}, Signal, 3},
		{"a kill", traces{record: recent, running: true}, Signal, 3},
		{"lack of memory", traces{record: twice(func(r *record) { r.OOMKills = 3 }), running: true}, Memory, 3},
		{"a panic after etcd ran out of memory",
			traces{record: twice(func(r *record) { r.OOMKills = 3 }), running: true, output: "panic: no\n"}, Panic, 3},
		{"old crashes", traces{record: twice(func(r *record) { r.LastCrash = up - Remembered }), running: true}, Signal, 1},
		{"an upgrade or a rollback", traces{record: twice(func(r *record) { r.Version = "2" }), running: true}, Signal, 0},
	} {
		p, next := judge(tt.found, now, up)
		if p.Ending != tt.want || next.Crashes != tt.crashes {
			t.Errorf("%s: %q with %d crashes, want %q with %d", tt.name, p.Ending, next.Crashes, tt.want, tt.crashes)
		}
		r := Run{Previous: p, record: next}
		if warns := r.Problem(up).ID != ""; warns != (tt.crashes == 3) || r.Problem(up+Remembered).ID != "" {
			t.Errorf("%s: warns %t, and later %+v", tt.name, warns, r.Problem(up+Remembered))
		}
	}
}

const secret, token = "mst1-c2VjcmV0c2VjcmV0c2VjcmV0", "5bf66975-d4c7"

// TestMain doubles as an agent that ends in the way that its arguments name.
func TestMain(m *testing.M) {
	if len(os.Args) != 4 || os.Args[1] != "end-by" {
		os.Exit(m.Run())
	}
	r, err := Begin(os.Args[3], "b", "1", None)
	if err != nil {
		panic(err)
	}
	for range 2000 { // the output of a signal lists them all
		go func() { select {} }()
	}
	switch os.Args[2] {
	case "panic":
		panic(errors.New("cannot use " + secret + " or https://example.org/ping/" + token))
	case "abort":
		err = syscall.Kill(os.Getpid(), syscall.SIGABRT)
	case "kill":
		err = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	default:
		if r.End() == nil {
			return
		}
	}
	if err == nil {
		time.Sleep(time.Minute)
	}
}

func TestEndOfARealProcess(t *testing.T) {
	for how, want := range map[string]struct{ words, output, stack string }{
		"stop":  {words: "stopped cleanly"},
		"panic": {"panic", "panic: cannot use ", "crashes.TestMain"},
		"abort": {words: "SIGABRT", output: "goroutine "},
		"kill":  {words: "was killed"},
	} {
		dir := t.TempDir()
		_ = exec.Command(os.Args[0], "end-by", how, dir).Run() // most endings are errors
		r, err := Begin(dir, "b", "1", None)
		p := r.Previous
		if err != nil || !strings.Contains(p.Words(), want.words) || !strings.Contains(p.Output, want.output) ||
			!strings.Contains(p.Stack(), want.stack) || strings.Contains(p.Stack(), "cannot use") {
			t.Errorf("%s: %v, it %s with the stack %q and the output %.300q", how, err, p.Words(), p.Stack(), p.Output)
		}
		if len(p.Output) > bugreport.MaxCrash {
			t.Errorf("%s: %d bytes are kept", how, len(p.Output))
		}
		for _, private := range []string{secret, token, "0x"} {
			if strings.Contains(p.Output, private) {
				t.Errorf("%s: the output has %s", how, private)
			}
		}
	}
}
