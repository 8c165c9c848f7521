// Package halfway interrupts a restore or a deletion when it is half done.
package halfway

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/rollout"
)

// Halfway is a fleet whose standby runs operations over a link so slow that they take seconds.
type Halfway struct {
	*rollout.Rig
	Caller        *boards.Board
	Client        *clientv3.Client
	Keys, KeySize int
}

// Key is the name of the nth key.
func (h *Halfway) Key(n int) string { return fmt.Sprintf("k%05d%s", n, strings.Repeat("x", h.KeySize)) }

// Do commits one transaction.
func (h *Halfway) Do(ops ...clientv3.Op) {
	h.T.Helper()
	if _, err := h.Client.Txn(h.T.Context()).Then(ops...).Commit(); err != nil {
		h.T.Fatal(err)
	}
}

// Fill writes all keys.
func (h *Halfway) Fill() {
	var puts []clientv3.Op
	for n := range h.Keys {
		puts = append(puts, clientv3.OpPut(h.Key(n), "old"))
	}
	for some := range slices.Chunk(puts, min(100, 1e6/h.KeySize)) {
		h.Do(some...)
	}
}

// Count is how many of the keys exist.
func (h *Halfway) Count() int {
	h.T.Helper()
	r, err := h.Client.Get(h.T.Context(), "k", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		h.T.Fatal(err)
	}
	return int(r.Count)
}

// Interrupt starts an operation, calls lose once it has changed a quarter of the keys, and returns the operation's ID
// from the warning that all boards then show.
func (h *Halfway) Interrupt(lose func(*boards.Process), args ...string) string {
	h.T.Helper()
	before := h.Count()
	h.Caller.LimitLink(8 * h.Keys * h.KeySize / 3) // all keys in three seconds
	p := h.Caller.Start(args...)
	// The pauses of Eventually grow to seconds, in which an operation could finish.
	// A quarter is more than the transactions that a restore overlaps, so the first one is complete.
	h.Poll(20*time.Millisecond, func() bool {
		changed := h.Count() - before
		return max(changed, -changed) >= h.Keys/4
	})
	lose(p)
	<-p.Done()
	h.Caller.LimitLink(0)
	views := h.Await("all boards warn", h.Boards(), outside.Says("agent "+args[0]+" --resume"))
	if n := h.Count(); n == 0 || n == h.Keys {
		h.T.Fatalf("the operation was not stopped halfway: there are %d keys", n)
	}
	id := regexp.MustCompile(`--resume ([\w-]+)`).FindStringSubmatch(strings.Join(views[0].Board.Warnings, " "))[1]
	h.Expect(h.Leader, 0, []string{id}, "events")
	return id
}

// AwaitNoWarning waits until no board warns of a half-done operation.
func (h *Halfway) AwaitNoWarning() {
	h.T.Helper()
	h.Await("the warning ends", h.Boards(), diagnosis.Lacks("order/unfinished"))
}

// Losses are the ways in which an operation loses its caller or its agent.
func (h *Halfway) Losses() map[string]func(*boards.Process) {
	signal := func(s syscall.Signal) func(*boards.Process) {
		return func(p *boards.Process) {
			if err := p.Signal(s); err != nil {
				h.T.Fatal(err)
			}
		}
	}
	return map[string]func(*boards.Process){
		"SIGHUP": signal(syscall.SIGHUP), "SIGINT": signal(syscall.SIGINT), "SIGKILL": signal(syscall.SIGKILL),
		"restart": func(*boards.Process) { h.StopAgent(h.Caller); h.Start(h.Caller) },
		"power cut": func(*boards.Process) {
			h.Caller.PowerCut()
			h.Await("the others miss it", h.Voters, diagnosis.Warns("order/board-gone", h.Caller.Hostname))
			h.Return(h.Caller)
		},
	}
}
