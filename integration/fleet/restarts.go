package fleet

import (
	"strings"
	"time"

	"muster/integration/boards"
	"muster/integration/outside"
)

// MustHaveRestartedOneByOne wants each of the voters to have restarted, and only one to have been away at a time.
func (f *Fleet) MustHaveRestartedOneByOne(voters []*boards.Board) {
	f.T.Helper()
	f.checkRestarts(voters, "")
}

// MustHaveHandedOver is MustHaveRestartedOneByOne, and also wants the leader to have handed over before it stopped.
func (f *Fleet) MustHaveHandedOver(c Roles) {
	f.T.Helper()
	f.checkRestarts(c.Voters, c.Leader.Hostname)
}

func (f *Fleet) checkRestarts(voters []*boards.Board, leader string) {
	f.T.Helper()
	logs := map[string][]outside.LogLine{}
	for _, b := range voters {
		for line := range strings.Lines(b.Log()) {
			if at, ok := TimeOf(line, time.Now()); ok {
				logs[b.Hostname] = append(logs[b.Hostname], outside.LogLine{At: at, Text: line})
			}
		}
	}
	if restarts, err := outside.RestartedOneByOne(logs, time.Time{}, leader); err != nil || restarts < len(voters) {
		f.T.Errorf("%d restarts of %d voters: %v", restarts, len(voters), err)
	}
}
