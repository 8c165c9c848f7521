package inspect

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"muster/agent/logs"
	"muster/internal/bugreport"
)

func TestFollowingEndsWithoutItsReader(t *testing.T) {
	for name, c := range map[string]struct {
		lines     int
		interrupt bool // otherwise the reader closes the pipe
	}{
		"a closed pipe":                 {lines: 100},
		"a closed pipe and a quiet log": {lines: 1},
		"a stalled reader":              {lines: 100, interrupt: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, recent := newTestApp(t), new(bugreport.Log)
			store, err := logs.Open(a.RunDir, a.RunDir, recent)
			if err != nil {
				t.Fatal(err)
			}
			for range c.lines { // 100 are more than a pipe holds
				fmt.Fprintf(recent, `{"message":%q}`, strings.Repeat("a", 1000))
			}
			store.Close(nil)
			reader, writer, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer reader.Close()
			defer writer.Close()
			a.Stdout = writer
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			ended := make(chan int, 1)
			go func() { ended <- a.Run(ctx, []string{"logs", "-f"}) }()
			if _, err := reader.Read(make([]byte, 1)); err != nil {
				t.Fatal(err)
			}
			if c.interrupt {
				interrupt()
			} else {
				reader.Close()
			}
			select {
			case code := <-ended:
				if code != 0 {
					t.Errorf("exit code %d: %s", code, a.Err)
				}
			case <-time.After(time.Minute):
				t.Error("the command has not ended")
			}
		})
	}
}
