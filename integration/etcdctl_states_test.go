package integration

import (
	"context"
	"fmt"
	"regexp"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// insist runs a command until it succeeds: etcd refuses changes of members for some seconds after each one.
func insist(f *fleet.Fleet, on *boards.Board, command string) {
	f.T.Helper()
	f.Eventually(command, func(ctx context.Context) error {
		if out, stderr, code := on.Exec(ctx, "sh", "-c", `eval "$(agent env)" && `+command); code != 0 {
			return fmt.Errorf("exit %d: %s%s", code, out, stderr)
		}
		return nil
	})
}

// prescribed waits until the doctor says these words, and returns the command that it prints with this beginning.
func prescribed(f *fleet.Fleet, on *boards.Board, words, beginning string) (command string) {
	f.T.Helper()
	want := regexp.MustCompile(regexp.QuoteMeta(words) + ".*?`(" + beginning + "[^`]*)`")
	f.Eventually("the doctor says: "+words, func(ctx context.Context) error {
		out, stderr, _ := on.Run(ctx, "doctor")
		found := want.FindStringSubmatch(unwrapped(out))
		if found == nil {
			return fmt.Errorf("it says:\n%s%s", out, stderr)
		}
		f.T.Log(out)
		command = found[1]
		return nil
	})
	return command
}

func TestEtcdctl_ForgottenDowngrade(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	before, b := f.Members(c.Leader), c.Followers[0]
	insist(f, c.Leader, "etcdctl put kept yes && etcdctl downgrade enable 3.6")
	b.PowerCut()
	b.Wipe()
	f.Start(b)
	remedy := prescribed(f, b, "downgrade is enabled", "agent etcdctl")
	f.Await("all boards name it", f.Boards(), outside.Says("downgrade is enabled"))
	awaitDoctor(f, "no other cause", f.Boards(), " 1 broken")
	t.Log(f.Must(c.Leader, "sh", "-c", "agent status; true"))
	f.AwaitMembers("no seat has changed", c.Leader, fleet.SameIDs(before))
	insist(f, b, remedy)
	f.Await("the board joins", f.Boards(), outside.Settled(3, 0), outside.SaysNothingOf("downgrade"))
	f.MustHold(b, "kept", "yes")
	f.SameData(b)
}

// TestEtcdctl_VoterAddedByHand replaces a board by etcd's own runbook. The entry keeps the board from its seat.
func TestEtcdctl_VoterAddedByHand(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	b := c.Followers[0]
	b.PowerCut()
	f.RemoveMember(b, false)
	insist(f, c.Leader, "etcdctl member add new --peer-urls "+fleet.PeerURL(b))
	b.Wipe()
	f.Start(b)
	insist(f, b, prescribed(f, b, "was added by hand", "agent etcdctl"))
	f.Await("the board joins", f.Boards(), outside.Settled(3, 0), outside.SaysNothingOf("by hand"))
}

// TestEtcdctl_SecondVoterAddedByHand takes the quorum from a single voter, which etcd allows.
func TestEtcdctl_SecondVoterAddedByHand(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 1)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := c.Leader
	insist(f, b, "etcdctl put kept yes && etcdctl member add new --peer-urls https://"+b.Address()+":9")
	insist(f, b, prescribed(f, b, "was added by hand", "agent recover")+" --yes")
	f.Await("it works again", f.Boards(), outside.Whole(1, 0), outside.SaysNothingOf("by hand"))
	f.MustHold(b, "kept", "yes")
}

func TestEtcdctl_HealedWithoutTheOwner(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 3).Within(untilTold)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	before, nowhere := f.Members(c.Leader), " --peer-urls https://"+c.Leader.Address()+":9"
	for _, command := range []string{
		"member add new --learner" + nowhere,
		fmt.Sprintf("member update %x", before.IDOf(c.Followers[0])) + nowhere,
		fmt.Sprintf("member update %x", before.IDOf(c.Leader)) + nowhere,
		"member add new" + nowhere,
	} {
		insist(f, c.Leader, "etcdctl "+command)
		f.AwaitMembers("undone: "+command, c.Leader, fleet.SameIDs(before), fleet.ListsOnly(f.Boards()...))
	}
	awaitDoctor(f, "that all is well", f.Boards(), " 0 broken")
}
