package membership

import (
	"context"

	"muster/agent/control"
	"muster/agent/postgresql"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

const cardHasRows = "Its SD card still has PostgreSQL's rows and dumps."

// checkDatabaseMayLose refuses to let the only board with the newest commits leave the others behind.
func checkDatabaseMayLose(s control.Status) error {
	if !output.HoldsOnlyCopy(s) || s.PostgreSQL.Boards == 1 {
		return nil
	}
	return exit.Refuse("this board is PostgreSQL's primary, and no replica has its newest commits",
		problem.LeaveWithOnlyCopy.Remedy())
}

// awaitDatabase keeps the agent of a board that has left running until PostgreSQL has passed its role on, which needs
// the local endpoint.
func awaitDatabase(ctx context.Context, say func(string)) {
	if !postgresql.Selected() {
		return
	}
	if err := postgresql.NewClient().AwaitStop(ctx); err != nil {
		say("PostgreSQL may still be running on this board, because " + err.Error() + ". " + cardHasRows)
		return
	}
	say("Stopped PostgreSQL on this board. " + cardHasRows)
}
