package postgresql

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// Most probes only connect and ask whether writes are allowed. Each write makes every Patroni store its new position
	// in etcd, which wears the cards of an idle fleet.
	probeEvery = 10 * time.Second
	writeEvery = time.Minute
	// probeTimeout allows for a commit that queues behind a bulk load.
	probeTimeout = 15 * time.Second
)

// probe finds out whether the primary takes writes by making one. Only the service's loop calls its methods.
type probe struct {
	running chan error // nil unless a write is under way
	err     error
	at      time.Time // when the last one ended; zero if there has been none on this primary
	written time.Time // when the last one that writes began
}

// result starts a write if one is due, and returns the outcome of the last. The write runs in the background, because it
// may wait for a replica.
func (p *probe) result(ctx context.Context, password string) string {
	if p.running == nil && (p.err != nil || time.Since(p.at) >= probeEvery) {
		result := make(chan error, 1)
		p.running = result
		writes := p.err != nil || time.Since(p.written) >= writeEvery
		if writes {
			p.written = time.Now()
		}
		go func() { result <- testWrite(ctx, password, writes) }()
	}
	if p.running != nil {
		select {
		case p.err = <-p.running:
			p.running = nil
			p.at = time.Now()
		case <-time.After(250 * time.Millisecond):
		}
	}
	switch {
	case p.at.IsZero():
		return "the first test write has not finished"
	case p.err != nil:
		return p.err.Error()
	}
	return ""
}

// testWrite commits a message to the WAL. That waits for the disk and the synchronous replica like any other commit, but
// needs no table.
func testWrite(ctx context.Context, password string, writes bool) error {
	statement := "SELECT current_setting('transaction_read_only')"
	if writes {
		statement += ", pg_logical_emit_message(true, 'muster', '')"
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	conn, err := connectLocally(ctx, "", password)
	readOnly := ""
	if err == nil {
		defer conn.Close(ctx)
		readOnly, err = query(ctx, conn, statement)
	}
	if refusal, found := errors.AsType[*pgconn.PgError](err); found {
		return errors.New(refusal.Message)
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("a commit was not confirmed within %v", probeTimeout)
	case readOnly == "on":
		return errors.New("transactions are read-only, because default_transaction_read_only is on")
	}
	return err
}
