package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// halfway is a fleet whose standby gives orders over a link so slow that they take seconds.
type halfway struct {
	*rollouts
	caller        *boards.Board
	client        *clientv3.Client
	keys, keySize int
}

func (h *halfway) key(n int) string { return fmt.Sprintf("k%05d%s", n, strings.Repeat("x", h.keySize)) }

func newHalfway(t *testing.T, boards, voters, keys, keySize int) *halfway {
	fleet.Long(t)
	r := newRollouts(t, boards, func(p *fleet.Profile) { p.Voters = voters })
	h := &halfway{r, r.Standbys[0], localClient(r.Fleet, r.Leader), keys, keySize}
	awaitWrites(r.Fleet, h.client)
	h.fill()
	return h
}

func (h *halfway) do(ops ...clientv3.Op) {
	h.T.Helper()
	if _, err := h.client.Txn(h.T.Context()).Then(ops...).Commit(); err != nil {
		h.T.Fatal(err)
	}
}

func (h *halfway) fill() {
	var puts []clientv3.Op
	for n := range h.keys {
		puts = append(puts, clientv3.OpPut(h.key(n), "old"))
	}
	for some := range slices.Chunk(puts, min(100, 1e6/h.keySize)) {
		h.do(some...)
	}
}

func (h *halfway) count() int {
	h.T.Helper()
	r, err := h.client.Get(h.T.Context(), "k", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		h.T.Fatal(err)
	}
	return int(r.Count)
}

// interrupt gives an order, calls lose once the order has changed a tenth of the keys, and returns the order's ID from
// the warning that all boards then show.
func (h *halfway) interrupt(lose func(*boards.Process), args ...string) string {
	h.T.Helper()
	before := h.count()
	h.caller.LimitLink(8 * h.keys * h.keySize / 3) // all keys in three seconds
	p := h.caller.Start(args...)
	h.Eventually("the order is under way", func(context.Context) error {
		if changed := h.count() - before; max(changed, -changed) < h.keys/10 {
			return fmt.Errorf("%d keys have changed", changed)
		}
		return nil
	})
	lose(p)
	<-p.Done()
	h.caller.LimitLink(0)
	views := h.Await("all boards warn", h.Boards(), outside.Says("agent "+args[0]+" --resume"))
	if n := h.count(); n == 0 || n == h.keys {
		h.T.Fatalf("the order was not stopped halfway: there are %d keys", n)
	}
	id := regexp.MustCompile(`--resume ([\w-]+)`).FindStringSubmatch(strings.Join(views[0].Board.Warnings, " "))[1]
	h.run(h.Leader, 0, []string{id}, "events")
	return id
}

func (h *halfway) awaitNoWarning() {
	h.T.Helper()
	h.Await("the warning ends", h.Boards(), outside.SaysNothingOf("half done"))
}

// losses are the ways in which an order loses its caller or its agent.
func (h *halfway) losses() map[string]func(*boards.Process) {
	signal := func(s syscall.Signal) func(*boards.Process) {
		return func(p *boards.Process) {
			if err := p.Signal(s); err != nil {
				h.T.Fatal(err)
			}
		}
	}
	return map[string]func(*boards.Process){
		"SIGHUP": signal(syscall.SIGHUP), "SIGINT": signal(syscall.SIGINT), "SIGKILL": signal(syscall.SIGKILL),
		"restart": func(*boards.Process) { h.StopAgent(h.caller); h.Start(h.caller) },
		"power cut": func(*boards.Process) {
			h.caller.PowerCut()
			h.Await("the others miss it", h.Voters, outside.Says("switch "+h.caller.Hostname+" on"))
			h.Return(h.caller)
		},
	}
}

// TestRestore_Interrupted resumes after each loss, when clients have written and the history is compacted.
func TestRestore_Interrupted(t *testing.T) {
	h := newHalfway(t, 2, 1, 3000, 500)
	h.Must(h.caller, "agent", "snapshot", "save", ownersFile)
	first, last := h.key(0), h.key(h.keys-1)
	for name, lose := range h.losses() {
		t.Log(name)
		h.run(h.Leader, 0, nil, "delete", "--yes", "--compact", "k")
		id := h.interrupt(lose, "restore", "--yes", ownersFile)
		h.do(clientv3.OpPut(first, "client"), clientv3.OpPut(last, "client"), clientv3.OpPut("k-new", "client"))
		h.run(h.Leader, 0, nil, "delete", "--yes", "--compact", "nothing")
		h.run(h.Leader, 5, []string{"was given on " + h.caller.Hostname}, "restore", "--yes", "--resume", id)
		h.Await("it has a cluster", h.Boards(), outside.Settled(1, 1))
		h.run(h.caller, 0, []string{"except 1 that a client changed first", "to undo it"}, "restore", "--yes", "--resume", id)
		for _, key := range []string{first, last, "k-new"} {
			h.MustHold(h.Leader, key, "client")
		}
		if n := h.count(); n != h.keys+1 {
			t.Errorf("%s: there are %d keys", name, n)
		}
		h.awaitNoWarning()
		h.Eventually("the board has given the file up", func(context.Context) error {
			if list := h.Must(h.caller, "agent", "snapshot", "list", "-o", "json"); strings.Contains(list, "a file") {
				return errors.New(list)
			}
			return nil
		})
	}
	if left := h.Must(h.caller, "ls", "/var/lib/muster/orders"); left != "" {
		t.Errorf("files are left: %s", left)
	}
}

// TestRestore_InterruptedAndNotResumed ends the warning in each of the other ways, in a fleet with two standbys.
func TestRestore_InterruptedAndNotResumed(t *testing.T) {
	h := newHalfway(t, 5, 3, 3000, 500)
	name, _, _ := strings.Cut(h.Must(h.caller, "agent", "snapshot", "save"), ":")
	kill := h.losses()["SIGKILL"]
	deleted := h.run(h.Leader, 0, nil, "delete", "--yes", "k")
	history := strings.Fields(deleted[strings.Index(deleted, "restore --missing"):])

	id := h.interrupt(kill, append(history, "--yes")...)
	h.run(h.Standbys[1], 1, []string{id}, "doctor")
	if status := h.Must(h.Standbys[1], "agent", "status"); strings.Contains(status, "All is well") {
		t.Error(status)
	}
	_, undo, _ := strings.Cut(h.run(h.caller, 0, nil, "restore", "--resume", id, "--check"), "to undo it: agent ")
	h.run(h.caller, 0, []string{"removed"}, append(strings.Fields(undo), "--yes")...)
	h.awaitNoWarning()

	id = h.interrupt(kill, "restore", name, "--yes")
	h.run(h.Standbys[1], 0, []string{"dismissed"}, "salvage", "--dismiss", id)
	h.awaitNoWarning()

	h.interrupt(kill, "restore", name, "--yes")
	h.run(h.caller, 0, nil, "restore", name, "--yes")
	h.awaitNoWarning()

	// A closed pipe loses only the output.
	h.run(h.Leader, 0, nil, "delete", "--yes", "k")
	for _, step := range []struct {
		order string
		keys  int
	}{{"restore " + name, h.keys}, {"delete k", 0}} {
		h.Must(h.caller, "sh", "-c", "agent "+step.order+" --yes | true")
		if n := h.count(); n != step.keys {
			t.Errorf("%s into a closed pipe: there are %d keys", step.order, n)
		}
	}
}

// TestRestore_InterruptedAndReplaced: the warning ends with the cluster whose keys it is about.
func TestRestore_InterruptedAndReplaced(t *testing.T) {
	h := newHalfway(t, 2, 1, 3000, 500)
	h.Must(h.caller, "agent", "snapshot", "save", ownersFile)
	h.run(h.Leader, 0, nil, "delete", "--yes", "k")
	h.interrupt(h.losses()["SIGKILL"], "restore", "--yes", ownersFile)
	h.run(h.caller, 0, nil, "recover", "--yes", "--replace", "--from", ownersFile)
	h.Await("the fleet has the new cluster", h.Boards(), outside.Settled(1, 1))
	h.awaitNoWarning()
}

// TestDelete_Interrupted resumes after each loss, and spares what clients have written since.
func TestDelete_Interrupted(t *testing.T) {
	h := newHalfway(t, 2, 1, 256, 64<<10) // a deletion lists 64 such keys at a time, which is its slow part
	last := h.key(h.keys - 1)
	for name, lose := range h.losses() {
		t.Log(name)
		id := h.interrupt(lose, "delete", "--yes", "--compact", "k")
		h.do(clientv3.OpPut("k-new", "client"), clientv3.OpPut(last, "client"))
		h.run(h.caller, 0, []string{`prefix "k"`, "the history is compacted"}, "delete", "--yes", "--resume", id)
		if h.MustHold(h.Leader, last, "client"); h.count() != 2 {
			t.Errorf("%s: %d keys are left", name, h.count())
		}
		h.awaitNoWarning()
		h.do(clientv3.OpDelete("k-new"))
		h.fill()
	}
	id := h.interrupt(h.losses()["SIGKILL"], "delete", "--yes", "k")
	_, undo, _ := strings.Cut(h.run(h.caller, 0, nil, "delete", "--yes", "--resume", id), "until then: agent ")
	if h.run(h.Leader, 0, nil, append(strings.Fields(undo), "--yes")...); h.count() != h.keys {
		t.Errorf("the undo has brought back %d keys", h.count())
	}
}

// TestOrders_GoOnWithoutTheirCaller kills each command as soon as it says that its order was taken.
func TestOrders_GoOnWithoutTheirCaller(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 3, func(p *fleet.Profile) { p.Voters = 1 })
	on := r.Standbys[0]
	abandon := func(taken string, args ...string) {
		t.Helper()
		before := strings.Count(on.Log(), taken)
		p := on.Start(append(args, "--yes")...)
		r.Poll(time.Millisecond, func() bool { return strings.Count(on.Log(), taken) > before })
		_ = p.Signal(syscall.SIGKILL) // on a busy machine it may have ended
		<-p.Done()
	}
	abandon("will get another secret", "rotate")
	r.Await("rotated", r.Boards(), outside.Settled(1, 2), outside.SecretIs("next"))
	abandon("will give up the former secret", "rotate", "--finish")
	r.Await("finished", r.Boards(), outside.Settled(1, 2), outside.SecretIs("settled"))

	on.WriteFile("/tmp/new.yaml", r.with("max_txn_ops: 500").YAML(), 0o600)
	abandon("rollout=ordered", "profile", "apply", "/tmp/new.yaml")
	r.awaitValue("max_txn_ops", "500", r.Boards()...)
	r.awaitState("idle", "", r.Boards()...)

	abandon("is being expelled by order", "expel", r.Standbys[1].Hostname)
	r.Await("expelled", r.Standbys[1:], outside.Says("no longer works in its fleet"))
	r.Await("the others go on", r.Pick(on.Index, r.Leader.Index), outside.SecretIs("settled"), outside.HasQuorum)
	abandon("and stays out", "leave")
	r.Await("left", r.Pick(on.Index), outside.InState("leave"), outside.WaitsFor("agent join"))
}

// TestDelete_FromTheVersionBefore runs the new command while the older agent still runs.
func TestDelete_FromTheVersionBefore(t *testing.T) {
	before := os.Getenv(fleet.Before)
	if before == "" {
		t.Skip("needs " + fleet.Before)
	}
	f, install := fleet.NewFrom(t, before, 1)
	f.Join(f.NewProfile("--cluster", "lab", "--boards", "1"), f.Boards()...) // with the keys that this release knows
	c := f.AwaitRoles("founded", f.Boards(), outside.Settled(1, 0))
	f.Eventually("a key is written", f.Accepts(c.Leader, "key", "value"))
	install()
	if out := f.Must(c.Leader, "agent", "delete", "--yes", "--compact", "k"); !strings.Contains(out, "deleted 1 key") {
		t.Error(out)
	}
	want := "older version"
	if flags, _ := exec.Command(before, "restore", "--help").Output(); strings.Contains(string(flags), "--resume") {
		want = "no restore order"
	}
	_, said, code := c.Leader.Run(t.Context(), "restore", "--yes", "--resume", "restore-k3f7qa")
	if code == 0 || !strings.Contains(said, want) {
		t.Errorf("exit %d: %s", code, said)
	}
}
