package etcd

import (
	"context"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
)

// leaderStableTimeouts is how many election timeouts a leader must last after a comparison for the result to count. A
// leader that has lost its quorum steps down within two.
const leaderStableTimeouts = 3

// compare checks this member's data hash against those of the peers that answer, like the feature gate
// InitialCorruptCheck (etcd v3.7.3 server/etcdserver/corrupt.go), but with the peer port already served; settings
// explains why. The channel yields an error only if the hashes differ.
//
// The check runs at once and repeats until a quorum was present for it. If two members differ, either may notice first
// and exit, leaving the other with no peer to compare with. If the survivor is the corrupt one, it would stay up, and
// every good member that starts beside it would exit.
func compare(ctx context.Context, e *embed.Etcd) <-chan error {
	result := make(chan error, 1)
	go func() { result <- compareWithQuorum(ctx, e) }()
	return result
}

func compareWithQuorum(ctx context.Context, e *embed.Etcd) error {
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	lasts := time.Duration(leaderStableTimeouts*e.Config().ElectionMs) * time.Millisecond
	for {
		led := e.Server.Leader() != 0
		if err := check(e); err != nil {
			return err
		}
		for since := time.Now(); led; led = e.Server.Leader() != 0 {
			if time.Since(since) >= lasts {
				return nil
			}
			if !waited(ctx, e, tick) {
				return nil
			}
		}
		// Repeat without a leader too: a peer that finds the difference first exits within a fraction of a second,
		// before any election.
		if !waited(ctx, e, tick) {
			return nil
		}
	}
}

// check compares once. A server whose member was removed stops and closes the database during the check, and v3.7.3
// then panics (server/storage/backend/batch_tx.go, unsafeForEach). The panic is recovered so that it does not hide the
// real reason for the exit.
func check(e *embed.Etcd) error {
	defer func() {
		if p := recover(); p != nil {
			select {
			case <-e.Server.StoppingNotify():
			default:
				panic(p)
			}
		}
	}()
	return e.Server.CorruptionChecker().InitialCheck()
}

// waited waits for the next tick. It returns false if ctx ends or the server stops first.
func waited(ctx context.Context, e *embed.Etcd, tick *time.Ticker) bool {
	select {
	case <-ctx.Done():
		return false
	case <-e.Server.StoppingNotify():
		return false
	case <-tick.C:
		return true
	}
}
