package databasewatch

import (
	"context"
	"errors"

	"muster/agent/internal/monitor"
	"muster/agent/postgresql"
	"muster/agent/postgresql/decision"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
)

// Promote asks a board to become the primary. With check it only describes that board. It reads the keys afresh, because
// those of the verdict may predate a failover.
func (w *Watch) Promote(ctx context.Context, target monitor.Target, board string, check bool) (decision.Choice, error) {
	if w == nil || w.judged.Load() == nil || len(target.Endpoints) == 0 {
		return decision.Choice{}, problem.DatabaseNeedsEtcd.Remedy().For(errors.New("this board is not in a running cluster"))
	}
	c, err := etcd.Dial(target.Client())
	if err != nil {
		return decision.Choice{}, err
	}
	defer c.Close()
	for {
		keys, err := postgresql.ReadKeys(ctx, c, decision.ChoiceKeys()...)
		if err != nil {
			return decision.Choice{}, problem.DatabaseNeedsEtcd.Remedy().For(err)
		}
		choice, request, refusal := decision.Choose(w.judgedFleet(), *keys, board)
		if err := refusal.Err(); err != nil || check {
			return choice, err
		}
		if done, err := postgresql.Commit(ctx, c, keys, request); done || err != nil {
			return choice, err
		}
	}
}
