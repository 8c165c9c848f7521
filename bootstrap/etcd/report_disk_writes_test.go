package etcd

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// kernelCounts is what proc_pid_io(5) says of a process: how many bytes it had the kernel write to disks.
func kernelCounts(t *testing.T, pid int) int64 {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		t.Skip("this kernel does not count what a process writes: ", err)
	case errors.Is(err, fs.ErrPermission):
		t.Skip("only root may read what a process without core dumps writes: ", err)
	case err != nil:
		t.Fatal(err)
	}
	var bytes int64
	_, after, _ := strings.Cut(string(text), "\nwrite_bytes: ")
	if _, err := fmt.Sscan(after, &bytes); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	return bytes
}

func writeSynced(t *testing.T, dir string, size int) {
	t.Helper()
	f, err := os.Create(filepath.Join(dir, "synced"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.Write(make([]byte, size)); err != nil {
		t.Fatal(err)
	}
	if err := f.Sync(); err != nil {
		t.Fatal(err)
	}
}

// onDisk is a new directory for which the kernel counts writes. For one in memory it does not.
func onDisk(t *testing.T) string {
	t.Helper()
	parents := []string{os.TempDir(), "/var/tmp", "."}
	for _, parent := range parents {
		dir, err := os.MkdirTemp(parent, "on-disk-")
		if err != nil {
			continue
		}
		t.Cleanup(func() { os.RemoveAll(dir) })
		before := kernelCounts(t, os.Getpid())
		if writeSynced(t, dir, 1); kernelCounts(t, os.Getpid()) > before {
			return dir
		}
	}
	t.Skipf("none of %q lies on a disk", parents)
	return ""
}

func TestWrittenIsWhatTheKernelCounts(t *testing.T) {
	const size = 1 << 20
	dir := onDisk(t)
	before, kernelBefore := Written(), kernelCounts(t, os.Getpid())
	writeSynced(t, dir, size)
	got, want := Written()-before, kernelCounts(t, os.Getpid())-kernelBefore
	if got != want || got < size {
		t.Errorf("%d bytes after %d were written, the kernel counts %d", got, size, want)
	}
}

// TestChildTellsWhatItHasWritten, from its start on. Once it has ended in whatever way, its parent counts all of it.
func TestChildTellsWhatItHasWritten(t *testing.T) {
	const size = 1 << 20
	if every := newWriteStats(0).every; every != time.Hour {
		t.Errorf("by default it tells once in %v", every)
	}
	c := members(t, 1, TLSFiles{})[0]
	c.Dir = filepath.Join(onDisk(t), "etcd")
	for name, end := range map[string]func(*Child){
		"clean stop": func(ch *Child) { _ = ch.Stop(soon(t)) },
		"power cut":  func(ch *Child) { kill(t, ch) },
	} {
		c.WritesEvery = 100 * time.Millisecond
		ch := spawn(t, c)
		next(t, ch, EventStarted)
		started := kernelCounts(t, ch.cmd.Process.Pid)
		next(t, ch, EventReady)
		if started == 0 {
			t.Fatal("a start writes nothing")
		}
		eventually(t, "it tells of what its start wrote", func() bool {
			return next(t, ch, EventDisk).Written >= started
		})
		put(t, dial(t, c), "key", strings.Repeat("x", size))
		eventually(t, "it tells of what a client wrote", func() bool {
			return next(t, ch, EventDisk).Written >= started+size
		})
		last, before := kernelCounts(t, ch.cmd.Process.Pid), Written()
		end(ch)
		ended(t, ch)
		got := Written() - before
		if got < last {
			t.Errorf("%s: %d bytes in its whole life, and shortly before its end %d", name, got, last)
		}
		t.Logf("%s: %d bytes when it had started, %d at the end", name, started, got)
		c = restarted(c)
	}
}

func TestSlowestWrite(t *testing.T) {
	steps := func(done ...uint64) []histogramBucket {
		bounds := []float64{0.001, 0.008, 0.512, math.Inf(1)}
		var all []histogramBucket
		for i, n := range done {
			all = append(all, histogramBucket{bounds[i], n})
		}
		return all
	}
	for name, c := range map[string]struct {
		before, after []histogramBucket
		want          int
	}{
		"all are fast":                  {nil, steps(1000, 1000, 1000, 1000), 1},
		"one of a hundred is slow":      {nil, steps(500, 990, 1000, 1000), 8},
		"two of a hundred are":          {nil, steps(500, 980, 1000, 1000), 512},
		"slower than any bound":         {nil, steps(500, 500, 500, 1000), 512},
		"only what is new counts":       {steps(0, 0, 1000, 1000), steps(2000, 2000, 3000, 3000), 1},
		"too few are new":               {steps(0, 0, 1000, 1000), steps(999, 999, 1999, 1999), 0},
		"nothing was written":           {nil, steps(0, 0, 0, 0), 0},
		"the server has no such metric": {nil, nil, 0},
	} {
		if got := percentile99(c.before, c.after); got != c.want {
			t.Errorf("%s: %d ms, want %d", name, got, c.want)
		}
	}
}

// TestWriteTimesComeFromEtcd reads the metric that etcd itself registers.
func TestWriteTimesComeFromEtcd(t *testing.T) {
	got := histogram(prometheus.DefaultGatherer, writeTimes)
	if len(got) < 10 || got[0].bound != 0.001 || !math.IsInf(got[len(got)-1].bound, 1) {
		t.Errorf("the histogram has the steps %+v", got)
	}
}
