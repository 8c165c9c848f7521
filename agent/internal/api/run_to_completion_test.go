package api

import (
	"context"
	"errors"
	"testing"

	"github.com/rs/zerolog"

	"muster/agent/internal/lostwrites"
	"muster/agent/internal/peer"
	"muster/agent/internal/resumable"
	"muster/bootstrap"
)

func TestRunToCompletion(t *testing.T) {
	for _, c := range []struct {
		lost, fails, reported bool
	}{{false, false, false}, {false, true, false}, {true, false, false}, {true, true, true}} {
		var ledger lostwrites.Ledger
		ledger.Open(&peer.Router{Log: zerolog.Nop()}, lostwrites.Record,
			func() (bootstrap.Ledger, error) { return bootstrap.Ledger{}, nil }, func(bootstrap.Ledger) error { return nil })
		caller, lose := context.WithCancel(t.Context())
		run := resumable.New(&ledger, t.TempDir()).Begin("access on", "access")
		_, err := runToCompletion(caller, run, func(ctx context.Context) (struct{}, error) {
			if c.lost {
				lose()
			}
			if c.fails {
				return struct{}{}, errors.New("no leader")
			}
			return struct{}{}, ctx.Err()
		})
		lose()
		if open := ledger.Read().OpenOperations(); (err != nil) != c.fails || (len(open) > 0) != c.reported {
			t.Errorf("%+v: %v, %+v", c, err, open)
		}
	}
}
