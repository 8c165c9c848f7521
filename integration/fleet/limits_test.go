package fleet

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/integration/boards"
)

// fatalRecorder keeps a fatal failure from the test that expects it.
type fatalRecorder struct {
	testing.TB
	message string
}

func (r *fatalRecorder) Fatalf(format string, args ...any) {
	r.message = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

// Both waits would succeed within the default limit.
func TestWithinLimitsCommandsAndPolls(t *testing.T) {
	lab := boards.New(t, 1)
	for _, c := range []struct {
		name, want string
		wait       func(*Fleet)
	}{
		{"Must", "deadline exceeded", func(f *Fleet) { f.Must(f.Board(1), "sleep", "20") }},
		{"Poll", "not seen within 10ms", func(f *Fleet) {
			polls := 0
			f.Poll(100*time.Millisecond, func() bool { polls++; return polls > 200 })
		}},
	} {
		recorder := &fatalRecorder{TB: t}
		f := newFleet(recorder, lab)
		var waiting sync.WaitGroup
		waiting.Go(func() { c.wait(f.Within(10 * time.Millisecond)) })
		waiting.Wait()
		if !strings.Contains(recorder.message, c.want) {
			t.Errorf("%s failed with %q, want %q", c.name, recorder.message, c.want)
		}
	}
}
