package change

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/internal/rollout"
)

// fakeLaggard is an agent whose edition is done, and whose peer learns that after some questions.
type fakeLaggard struct {
	*agenttest.Agent
	left atomic.Int64
}

func (f *fakeLaggard) Register(s *control.Server) {
	f.Agent.Register(s)
	s.Answer(control.GetRollout, f.Rollout)
}

func (f *fakeLaggard) Rollout(context.Context) (control.Rollout, error) {
	step := "done"
	if f.left.Add(-1) >= 0 {
		step = "uninformed"
	}
	return control.Rollout{State: rollout.Idle, Informed: true, Newest: &rollout.EditionState{ID: "e", State: "done"},
		Boards: []rollout.BoardProgress{{Name: "b2", Step: step}}}, nil
}

// The next request is refused while a member lacks the verdict. A board that never learns it must not block the
// command.
func TestApplyWaitsUntilTheVerdictHasSpread(t *testing.T) {
	for questions, want := range map[int64]string{2: "done", 1 << 30: "uninformed"} {
		a, f := newTestApp(t), &fakeLaggard{Agent: &agenttest.Agent{}}
		l, err := net.Listen("unix", control.SocketPath(a.RunDir))
		if err != nil {
			t.Fatal(err)
		}
		go http.Serve(l, agenttest.Handler(f))
		a.Do(t, "rollout") // reads the settings of the command line
		f.left.Store(questions)
		p, err := groupOf(a).awaitSettings(t.Context(), applyOptions{}, "e")
		if l.Close(); err != nil || p.Boards[0].Step != want {
			t.Errorf("a board lags for %d questions: %+v, %v", questions, p.Boards, err)
		}
	}
}
