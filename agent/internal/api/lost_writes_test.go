package api

import (
	"errors"
	"syscall"
	"testing"

	"github.com/rs/zerolog"

	"muster/agent/internal/backup"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/peer"
	"muster/agent/internal/resumable"
	"muster/bootstrap"
)

func TestADismissalSucceedsOnlyOnTheDisk(t *testing.T) {
	for _, disk := range []error{nil, syscall.ENOSPC} {
		s, ledger := NewServer(&peer.Router{}), &lostwrites.Ledger{}
		ledger.Open(&peer.Router{}, lostwrites.Record, func() (bootstrap.Ledger, error) {
			return bootstrap.Ledger{Lost: []bootstrap.LostWrites{{Board: "a", Archive: "0001"}}}, nil
		}, func(bootstrap.Ledger) error { return disk })
		operations := resumable.New(ledger, t.TempDir())
		operations.Check("a", "pi-1", "c")
		stopped := operations.Begin("restore", "keys")
		stopped.Stop()
		s.Publish(&View{Backups: &backup.Service{}, Operations: operations,
			Auditor: lostwrites.NewAuditor(nil, ledger, nil, zerolog.Nop())})
		for _, report := range []string{"0001", stopped.ID()} {
			if err := s.DismissLostWrites(t.Context(), report); !errors.Is(err, disk) {
				t.Errorf("%s: %v, want %v", report, err, disk)
			}
		}
	}
}
