package diagnosis

import (
	"fmt"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

func TestEtcdctl_ForgottenDowngrade(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	before, b := f.Members(c.Leader), c.Followers[0]
	f.Insist(c.Leader, "etcdctl put kept yes && etcdctl downgrade enable 3.6")
	b.PowerCut()
	b.Wipe()
	f.Start(b)
	remedy := diagnosis.Prescribed(f, b, "downgrade", "agent etcdctl")
	f.Await("all boards name it", f.Boards(), outside.Reports("downgrade"))
	diagnosis.Await(f.Within(fleet.UntilTold), "no other cause", f.Boards(), diagnosis.Count("broken", 1))
	t.Log(f.Must(c.Leader, "sh", "-c", "agent status; true"))
	f.AwaitMembers("no seat has changed", c.Leader, fleet.SameIDs(before))
	f.Insist(b, remedy)
	f.Await("the board joins", f.Boards(), outside.Settled(3, 0), diagnosis.Lacks("downgrade"))
	f.MustHold(b, "kept", "yes")
	f.SameData(b)
}

// TestEtcdctl_SecondVoterAddedByHand takes the quorum from a single voter, which etcd allows.
func TestEtcdctl_SecondVoterAddedByHand(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := c.Leader
	f.Insist(b, "etcdctl put kept yes && etcdctl member add new --peer-urls https://"+b.Address()+":9")
	f.Insist(b, diagnosis.Prescribed(f, b, "lost-quorum", "agent recover --gone")+" --yes")
	f.Await("it works again", f.Boards(), outside.Whole(1, 0), diagnosis.Lacks("member/unstarted", "voters/second-by-hand"))
	f.MustHold(b, "kept", "yes")
}

func TestEtcdctl_HealedWithoutTheOwner(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3).Within(fleet.UntilTold)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	before, nowhere := f.Members(c.Leader), " --peer-urls https://"+c.Leader.Address()+":9"
	for _, command := range []string{
		"member add new --learner" + nowhere,
		fmt.Sprintf("member update %x", before.IDOf(c.Followers[0])) + nowhere,
		fmt.Sprintf("member update %x", before.IDOf(c.Leader)) + nowhere,
		"member add new" + nowhere,
	} {
		f.Insist(c.Leader, "etcdctl "+command)
		f.AwaitMembers("undone: "+command, c.Leader, fleet.SameIDs(before), fleet.ListsOnly(f.Boards()...))
	}
	diagnosis.Await(f.Within(fleet.UntilTold), "that all is well", f.Boards(), diagnosis.Count("broken", 0))
}
