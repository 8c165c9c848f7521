package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

// fakeComparison is an agent whose comparison a test writes.
type fakeComparison struct {
	find func(tell func(control.Difference) error) error
}

func (f fakeComparison) Register(s *control.Server) { s.HandleRestore(f.Restore) }

func (f fakeComparison) Restore(_ context.Context, _ control.Restoring, tell func(control.Difference) error) (
	control.Restored, error) {
	return control.Restored{}, f.find(tell)
}

func comparing(t *testing.T, find func(tell func(control.Difference) error) error) *clitest.Harness {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: fakeComparison{find: find}})
	return a
}

func TestSalvage_JSONIsOneIndentedArray(t *testing.T) {
	all := []control.Difference{{Key: []byte("a"), Old: []byte{}, OldRevision: 2},
		{Key: []byte("b\xff"), Old: []byte("1"), OldRevision: 3, Now: []byte("2"), NowRevision: 4}}
	for n := range len(all) + 1 {
		for _, failure := range []error{nil, errors.New("no leader")} {
			a := comparing(t, func(tell func(control.Difference) error) error {
				err := tell(control.Difference{Key: []byte("only in the cluster"), Now: []byte("1")})
				for _, d := range all[:n] {
					err = errors.Join(err, tell(d))
				}
				return errors.Join(err, failure)
			})
			var want bytes.Buffer
			if err := output.WriteJSON(&want, all[:n]); err != nil {
				t.Fatal(err)
			}
			code, out, _ := a.Do(t, "salvage", "0001-removed", "-o", "json")
			if failure == nil && (code != exit.Done || out != want.String()) {
				t.Errorf("exit %d:\n%s\nwant:\n%s", code, out, &want)
			}
			if failure != nil && (code != exit.Failed || json.Valid([]byte(out))) {
				t.Errorf("a list that was cut short passes for a whole one, exit %d:\n%s", code, out)
			}
		}
	}
}

// TestSalvage_Streams: the first key is printed long before the last one is found, and the command ends when its reader
// goes away or, while the reader stalls, at a signal.
func TestSalvage_Streams(t *testing.T) {
	for _, format := range []string{"table", "json"} {
		for _, end := range []string{"closed", "interrupted"} {
			a := comparing(t, func(tell func(control.Difference) error) error {
				d := control.Difference{Key: bytes.Repeat([]byte("k"), 1000), Old: []byte("1")}
				for range 20_000 {
					if err := tell(d); err != nil {
						return err
					}
				}
				t.Errorf("%s, %s: 20 MB were taken from the agent while nobody read the output", format, end)
				return nil
			})
			r, w := clitest.NewPipe(t)
			a.Stdout = w
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			wait := a.Start(ctx, t, "salvage", "0001-removed", "-o", format)
			if _, err := r.Read(make([]byte, 1)); err != nil {
				t.Fatal(err)
			}
			want := "broken pipe"
			if end == "closed" {
				r.Close()
			} else {
				want = "interrupted"
				interrupt()
			}
			if code := wait(); code != exit.Failed || !strings.Contains(a.Err.String(), want) {
				t.Errorf("%s, %s: exit %d: %s", format, end, code, a.Err)
			}
		}
	}
}
