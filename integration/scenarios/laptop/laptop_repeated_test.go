package laptop

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/halfway"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

// noSecondOperation is what a command says when it follows the operation of its earlier run.
const noSecondOperation = "so a second one is not"

// cuts starts a command, and kills it once it has printed some words.
func (o owner) cuts(command, words string) {
	o.Fleet.T.Helper()
	o.types("rm -f out pid", 0)
	p := o.begins(command)
	o.types(fmt.Sprintf("until grep -qs %q out; do ! grep -s ^exit out || exit 1; sleep 0.02; done; kill -KILL $(cat pid)",
		words), 0)
	<-p.Done()
}

func TestLaptop_RepeatedBack(t *testing.T) {
	testtier.Extended(t)
	o := newOwner(t, 3)
	next := o.profile
	next.Etcd = []string{"max_txn_ops: 500"}
	o.WriteFile("/tmp/next.yaml", next.YAML(), 0o600)
	const apply, back = "agent profile apply next.yaml --yes $P", "agent profile back --yes $P"
	o.cuts(apply, "Applying ")
	o.types(apply, 0, noSecondOperation, "Settings applied to", "(revision 1)")

	o.cuts(back, "Applying ")
	o.types(back+" --timeout 1ms", 4, noSecondOperation) // while the edition rolls
	o.patiently().Says("agent rollout --profile lab.yaml -o json | tr -d ' \n'", 0, `"number":2,"state":"done"`)
	o.types(back, 0, noSecondOperation, "Settings applied to", "(revision 2)")
	o.types(back+" --no-wait", 0, "Roll back to settings revision 1")
}

func TestLaptop_RepeatedRecovery(t *testing.T) {
	testtier.Long(t)
	o := newOwner(t, 3)
	o.types("agent wait --for writes $P && agent etcdctl $P put key saved && agent snapshot save lab.db $P", 0)
	recover := "agent recover --from lab.db --replace $P" + asking(o.Leader)
	uploads := "agent snapshot list -o json --profile lab.yaml" + asking(o.Leader) + " | grep -c 'a file'; true"
	// The command is killed at its prompt.
	o.types(`mkfifo keys; script -qec "echo \$\$ >pid; exec `+recover+`" /dev/null <>keys >out &
			until grep -qs Continue out; do sleep 0.1; done; `+uploads+`; kill -KILL $(cat pid); wait`, 0, "1")
	o.Says(uploads, 0, "0")

	recover += " --yes"
	generation := func(n int) {
		t.Helper()
		o.patiently().Says("agent status -o json --profile lab.yaml | tr -d ' \n'", 0, fmt.Sprintf(`"generation":%d,`, n))
	}
	o.types(recover+" --timeout 1ms", 4)
	o.types(recover+" --timeout 1ms; true", 0, noSecondOperation) // usually before the new cluster works
	generation(2)
	o.Fleet.Await("recovered", o.on, outside.Settled(3, 0))
	o.types("agent etcdctl $P put key later && "+recover+" && agent etcdctl $P get key", 0,
		"The new cluster is running", "later")
	generation(2)
	o.types(recover+" && agent etcdctl $P get key", 0, "will be replaced", "saved")
}

// slowOperations starts operations from a laptop on a standby whose link makes them take seconds.
type slowOperations struct {
	owner
	*halfway.Halfway
}

func newSlowOperations(t *testing.T, keys, keySize int) slowOperations {
	return slowOperationsOf(newOwner(t, 4), keys, keySize)
}

func slowOperationsOf(o owner, keys, keySize int) slowOperations {
	h := &halfway.Halfway{Rig: &rollout.Rig{Fleet: o.Fleet, Profile: o.profile, Roles: o.Roles}, Caller: o.Standbys[0],
		Client: o.Fleet.LocalClient(o.Leader),
		Keys:   keys, KeySize: keySize}
	o.Fleet.AwaitWrites(h.Client)
	h.Fill()
	return slowOperations{o, h}
}

// halfDone starts a command and calls lose once it has changed some keys. Then a client writes the last key and a new one.
func (s slowOperations) halfDone(command string, lose func()) {
	s.T.Helper()
	before := s.Count()
	s.Caller.LimitLink(8 * s.Keys * s.KeySize / 4) // all keys in four seconds
	s.types("rm -f out pid", 0)
	s.begins("env --default-signal=INT " + command) // a shell's background job ignores Ctrl-C
	// The operation's file and its undo snapshot cross the slow link first.
	s.Laptop.Fleet.Within(12*fleet.Patience).Poll(10*time.Millisecond, func() bool {
		changed := s.Count() - before
		return max(changed, -changed) > s.Keys/20
	})
	lose()
	if n := s.Count(); n == 0 || n == s.Keys {
		s.T.Fatalf("the operation was not met halfway: there are %d keys", n)
	}
	s.Do(clientv3.OpPut(s.Key(s.Keys-1), "client"), clientv3.OpPut("k-new", "client"))
	s.Caller.LimitLink(0)
}

func (s slowOperations) mustSpareTheClient(keys int) {
	s.T.Helper()
	s.MustHold(s.on[0], s.Key(s.Keys-1), "client")
	if s.MustHold(s.on[0], "k-new", "client"); s.Count() != keys {
		s.T.Fatalf("there are %d keys, want %d", s.Count(), keys)
	}
}

// outlives tries an operation that leaves so many keys. reset brings back the state before it.
func (s slowOperations) outlives(command, done string, keys int, reset func()) {
	command += " --yes $P" + asking(s.Caller)
	resumable := outside.Advises("agent " + strings.Fields(command)[1] + " --resume ")
	back := func() { s.Await("whole", s.on, outside.Settled(3, 1)) }

	s.T.Log("the agent restarts, and the command follows")
	s.halfDone(command, func() { s.StopAgent(s.Caller) })
	s.Laptop.Fleet.Start(s.Caller)
	s.patiently().Says("cat out", 0, done, "exit 0")
	s.mustSpareTheClient(keys)
	back()

	s.T.Log("the board loses power, and then the command is killed")
	reset()
	s.halfDone(command, func() { s.Caller.PowerCut(); s.types("kill -KILL $(cat pid)", 0) })
	s.Return(s.Caller)
	s.Eventually("the board finishes the operation", func(context.Context) error {
		if n := s.Count(); n != keys {
			return fmt.Errorf("%d keys", n)
		}
		return nil
	})
	back()
	s.types(command, 0, noSecondOperation, done)
	s.mustSpareTheClient(keys)

	s.T.Log("the owner stops the operation, and the agent restarts")
	reset()
	s.halfDone(command, func() {
		s.types("kill -INT $(cat pid)", 0)
		s.Await("all boards warn", s.on, resumable)
	})
	stopped := s.Count()
	s.StopAgent(s.Caller)
	s.Laptop.Fleet.Start(s.Caller)
	back()
	s.Await("all boards have seen its board return", s.on, resumable)
	s.Throughout("it stays stopped", 8*time.Second, s.on, resumable)
	if n := s.Count(); n != stopped {
		s.T.Fatalf("%d keys have become %d", stopped, n)
	}
	s.types(command, 0, noSecondOperation, done)
	s.mustSpareTheClient(keys)
	s.Await("the warning ends", s.on, outside.LacksWarnings("order/unfinished"))

	s.T.Log("a second operation, after the first was seen to end")
	s.types(command+" && agent etcdctl $P get k-new -w json | grep -vc kvs", 0, done)
}

func TestLaptop_DeletionOutlivesAPowerCut(t *testing.T) {
	testtier.Extended(t)
	s := newSlowOperations(t, 256, 64<<10) // a deletion lists 64 such keys at a time, which is its slow part
	s.outlives("agent delete k", "Deleted", 2, func() { s.Do(clientv3.OpDelete("k-new")); s.Fill() })

	t.Log("the owner stops the operation, follows the hint, and starts a second one")
	s.Fill()
	command := "agent delete k --yes $P" + asking(s.Caller)
	s.halfDone(command, func() { s.types("kill -INT $(cat pid)", 0) })
	s.Await("all boards warn", s.on, outside.Advises("agent delete --resume"))
	s.types(s.hinted(s.types("agent status $P"+asking(s.owner.Leader), 0), "agent delete")+" --yes", 0, "Deleted")
	s.mustSpareTheClient(2)
	s.types(command, 0, "Deleted 2 keys")
}

// TestLaptop_RestoreOutlivesItsLeader shuts the board that runs the restore down while it leads, and then has the owner
// dismiss an operation whose board is off.
func TestLaptop_RestoreOutlivesItsLeader(t *testing.T) {
	testtier.Extended(t)
	s := newSlowOperations(t, 3000, 500)
	s.types("agent snapshot save lab.db $P && agent delete k --yes --compact $P", 0)
	s.Caller, s.Client = s.owner.Leader, s.Laptop.Fleet.LocalClient(s.owner.Followers[0])
	command := "agent restore lab.db --yes $P" + asking(s.Caller)
	s.halfDone(command, func() { s.StopAgent(s.Caller) })
	s.Laptop.Fleet.Start(s.Caller)
	s.patiently().Says("cat out", 0, "Restore complete", "exit 0")
	s.mustSpareTheClient(s.Keys + 1)

	s.Caller = s.owner.Standbys[0]
	s.Laptop.Fleet.Await("whole", s.on, outside.Settled(3, 1))
	s.types("agent delete k --yes --compact $P", 0)
	s.halfDone("agent restore lab.db --yes $P"+asking(s.Caller), func() { s.StopAgent(s.Caller) })
	s.Laptop.Fleet.Await("the others warn", s.owner.Voters, outside.Advises("agent salvage --dismiss"))
	s.types(s.hinted(s.types("agent status $P", 0), "agent salvage"), 0, "Dismissed")
	left := s.Count()
	s.Laptop.Fleet.Start(s.Caller)
	s.Laptop.Fleet.Await("whole", s.on, outside.Settled(3, 1))
	s.Throughout("it stays dismissed", 8*time.Second, s.on, outside.LacksWarnings("order/unfinished"))
	if n := s.Count(); n != left {
		t.Errorf("%d keys have become %d", left, n)
	}
}

// TestLaptop_AfterARotation repeats its end, and wants the certificate that another board has just renewed in a list.
func TestLaptop_AfterARotation(t *testing.T) {
	testtier.Extended(t)
	o := newOwner(t, 4)
	keeper := o.Standbys[0]
	o.types("agent wait --for writes $P", 0)
	o.Fleet.Must(keeper, "agent", "cert", "issue", "web", "--for", "root")
	o.types("agent rotate --finish --yes $P", 5)
	o.types("agent rotate $P --out new.yaml --yes", 0)
	list := o.types("agent cert list --profile new.yaml"+asking(o.Leader), 0)
	if !strings.Contains(list, "valid, renewed automatically") {
		t.Error("the renewed certificate is missing")
	}
	o.types("agent rotate --finish --profile new.yaml --yes", 0, "is retired")
	o.types("agent rotate --finish --profile new.yaml --yes", 0, "is already retired")
	o.types("agent rotate --finish $P --out new.yaml --yes", 0, "is already retired")
}

// ages makes the laptop's remembered operations old. A file without its first key, the checksum, is taken as it is.
func (o owner) ages() {
	o.Fleet.T.Helper()
	o.types(`sed -i -e 2d -e 's/"at": "[0-9]*/"at": "2001/' cache/muster/*-sent-*`, 0)
}

// TestLaptop_OldOperationIsNoSuccess types an operation's command again, for another purpose.
func TestLaptop_OldOperationIsNoSuccess(t *testing.T) {
	testtier.Extended(t)
	o := newOwner(t, 3)
	next := o.profile
	next.Etcd = []string{"max_txn_ops: 500"}
	o.WriteFile("/tmp/next.yaml", next.YAML(), 0o600)
	o.types("agent wait --for writes $P && agent etcdctl $P put key saved && agent snapshot save lab.db $P", 0)
	o.types("agent profile apply next.yaml --yes $P", 0)
	o.types("agent profile back --yes $P --timeout 1ms", 4)
	o.patiently().Says("agent rollout --profile lab.yaml -o json | tr -d ' \n'", 0, `"number":2,"state":"done"`)
	o.ages()
	o.types("agent profile back --yes $P", 1, "revision 2, which is now done", "will start a new operation")

	for i, source := range []string{"lab.db", "- <lab.db"} {
		recover := "agent recover --replace --yes $P --from " + source
		o.types("agent etcdctl $P put key later && "+recover+" --timeout 1ms", 4)
		o.patiently().Says("agent status -o json --profile lab.yaml | tr -d ' \n'", 0, fmt.Sprintf(`"generation":%d,`, i+2))
		o.Fleet.Await("recovered", o.on, outside.Settled(3, 0))
		if i == 0 { // a pipe may carry another snapshot at once
			o.ages()
		}
		o.types(recover, 1, "a recovery has started since", "will start a new operation")
	}
}
