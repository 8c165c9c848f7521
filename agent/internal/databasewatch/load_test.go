package databasewatch

import (
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/postgresql"
	"muster/internal/problem"
)

func TestWhichCommandGetsALoadsResult(t *testing.T) {
	now := time.Now()
	done, failed := control.LoadState{Done: true}, control.LoadState{Failure: "no room"}
	same, other := control.Loading{SHA256: "a"}, control.Loading{SHA256: "b"}
	hasTables := problem.DatabaseInUse.Refuses("it has tables").Err()
	for name, c := range map[string]struct {
		state   control.LoadState
		ended   time.Duration // so long ago; 0 if it runs
		asks    control.Loading
		server  error
		started bool
		refused bool
	}{
		"the same dump while it runs":     {asks: same, started: true},
		"another dump while it runs":      {asks: other, refused: true},
		"the command that follows it":     {state: failed, ended: time.Hour, asks: control.Loading{SHA256: "a", Follows: true}, started: true},
		"a repetition":                    {state: done, ended: time.Minute, asks: same, server: hasTables, started: true},
		"after the tables were dropped":   {state: done, ended: time.Minute, asks: same},
		"the next day":                    {state: done, ended: 24 * time.Hour, asks: same, server: hasTables, refused: true},
		"a repetition after a failure":    {state: failed, ended: time.Minute, asks: same},
		"another dump after it has ended": {state: done, ended: time.Minute, asks: other, server: hasTables, refused: true},
	} {
		job := &loadJob{Loading: same}
		if job.state.Store(&c.state); c.ended > 0 {
			job.ended.Store(new(now.Add(-c.ended)))
		}
		state, err := job.answer(c.asks, now, func() (control.LoadState, error) { return control.LoadState{}, c.server })
		if state.Started != c.started || (err != nil) != c.refused {
			t.Errorf("%s: %+v, %v", name, state, err)
		}
	}
}

func TestABoardThatHasJustStartedKnowsThatItHasNoPostgreSQL(t *testing.T) {
	if postgresql.Selected() || postgresql.Pending() {
		t.Skip("this machine is a board with PostgreSQL")
	}
	if state, err := New(Config{}).prepareLoad(t.Context(), control.Loading{}, false); !state.Absent || err != nil {
		t.Errorf("%+v, %v", state, err)
	}
}
