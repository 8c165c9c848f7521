package addresses

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/endpoint"
	"muster/internal/testtier"
)

// mover is a fleet of three voters and a standby with a writer on it, of which boards move.
type mover struct {
	*fleet.Fleet
	fleet.Roles
	before fleet.MemberList
	w      *fleet.Writer
}

func newMover(t *testing.T) *mover {
	t.Helper()
	return newMoverOf(fleet.New(t, 4), fleet.Profile{})
}

func newMoverOf(f *fleet.Fleet, p fleet.Profile) *mover {
	f.T.Helper()
	p.Cluster, p.Boards, p.Voters = "lab", 4, 3
	_, c := f.Found(p)
	return &mover{f, c, f.Members(c.Leader), f.Write(c.Voters...)}
}

// switchOff cuts the power of all boards. The writer halts first: a write in flight could be in one log alone, and would
// be archived.
func (m *mover) switchOff() {
	m.w.Halt()
	m.PowerCut()
}

// settle waits until the same members are listed where their boards are now, and all of them are well.
func (m *mover) settle() {
	m.T.Helper()
	m.w.Follow(m.Voters...)
	m.AwaitMembers("the same members where the boards are now", m.Standbys[0], fleet.SameIDs(m.before),
		fleet.VotersAre(3), fleet.ListsOnly(m.Voters...))
	m.Await("all are well", m.Boards(), outside.Settled(3, 1), outside.OneCluster(m.before.Cluster()),
		fleet.AtTheirAddresses(m.Boards()))
}

// end is the end of a scenario in which nothing is lost and nothing is archived.
func (m *mover) end() {
	m.T.Helper()
	m.w.Stop()
	m.MustKeep(0, m.Boards()...)
	m.MustNeverHaveHeld(m.Boards()...)
	m.SameData(m.Leader)
}

// TestMoved_Follower also wants the clients of the other members to notice nothing.
func TestMoved_Follower(t *testing.T) {
	limits := testtier.Timed(t)
	m := newMover(t)
	b := m.Followers[0]
	others := m.Write(fleet.Without(m.Voters, b)...)
	b.SetAddress(fleet.Prefix("10.77.3.4/16"))
	m.settle()
	others.StopWithoutFailures(limits)
	m.end()
	m.MustHaveBeen("moved", b)
}

// TestMoved_InALargeFleet has so many boards that they vouch for each other, and for the address that a board has left.
func TestMoved_InALargeFleet(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, fleet.Large)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: fleet.Large, Voters: 3})
	b, before := c.Followers[0], f.Members(c.Leader)
	former := b.Address()
	b.SetAddress(fleet.Prefix("10.77.3.4/16"))
	noTwin := func(views []outside.Status) error {
		if why := views[b.Index-1].Board.Why; strings.Contains(why, former) &&
			strings.HasPrefix(views[b.Index-1].Board.Cause, "twin/") {
			t.Fatalf("it takes its former address for a twin: %s", why)
		}
		return nil
	}
	f.Await("all are well", f.Boards(), noTwin, fleet.AtTheirAddresses(f.Boards()), outside.Settled(3, fleet.Large-3))
	f.AwaitMembers("listed where it is", c.Leader, fleet.SameIDs(before), fleet.ListsOnly(c.Voters...))
	f.MustNeverHaveHeld(f.Boards()...)
}

// TestMoved_WhereADeadBoardWas gives a board the address of a voter that is off, as a DHCP server does with leases that
// ended. The other one comes back elsewhere.
func TestMoved_WhereADeadBoardWas(t *testing.T) {
	testtier.Extended(t)
	m := newMover(t)
	b, dead := m.Followers[0], m.Followers[1]
	lease := fleet.Prefix(dead.Address() + "/16")
	dead.PowerCut()
	dead.SetAddress(fleet.Prefix("10.77.3.4/16"))
	b.SetAddress(lease)
	m.AwaitMembers("the board is listed where it is", m.Standbys[0], fleet.SameIDs(m.before), fleet.Lists(b))
	m.Start(dead)
	m.settle()
	m.end()
}

// TestMoved_DHCP takes the address from a board and gives it another one, as a server does that refuses a renewal.
func TestMoved_DHCP(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	d := f.ServeDHCP()
	for i, b := range f.Boards() {
		d.Lease(b, netip.AddrFrom4([4]byte{10, 77, 5, byte(1 + i)}))
	}
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	before := f.Members(c.Leader)
	w := f.Write(f.Boards()...)
	for i, b := range []*boards.Board{c.Followers[0], c.Leader} {
		d.Lease(b, netip.AddrFrom4([4]byte{10, 77, 6, byte(1 + i)}))
		w.Follow(f.Boards()...)
		f.AwaitMembers("the same members where the boards are now", c.Followers[1], fleet.SameIDs(before),
			fleet.VotersAre(3), fleet.ListsOnly(f.Boards()...))
	}
	f.Await("all are well", f.Boards(), outside.Settled(3, 0), outside.OneCluster(before.Cluster()),
		fleet.AtTheirAddresses(f.Boards()))
	w.Stop()
	f.MustKeep(0, f.Boards()...)
	f.SameData(c.Leader)
}

func TestMoved_IPv6(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "six", Boards: 3, Voters: 3, Seeds: []string{`"fd77::b"`},
		CIDR: "fd77::/64"})
	before := f.Members(c.Leader)
	w := f.WriteTo(c.Leader, f.MemberURLs(t.Context(), c.Leader))
	f.Eventually("writes flow", w.Reaches(fleet.Flow))
	c.Followers[0].SetAddress6(fleet.Prefix("fd77::99/64"))
	f.Eventually("the same members, one of them elsewhere", func(ctx context.Context) error {
		list, err := fleet.ReadMembers(ctx, c.Leader)
		if err == nil {
			err = fleet.SameIDs(before)(list)
		}
		if err == nil && strings.Count(list.String(), "https://[fd77::99]:2380") != 1 {
			err = fmt.Errorf("nobody is at fd77::99: %v", list)
		}
		return err
	})
	f.Await("all are well", f.Boards(), outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.Etcdctl(c.Followers[0], "put", "k", "v")
	f.MustHold(c.Leader, "k", "v")
	w.Through(f.MemberURLs(t.Context(), c.Leader)...)
	more := w.Acknowledged() + fleet.Flow
	f.Eventually("writes afterwards", w.Reaches(more))
	w.Stop()
	f.MustKeep(0, f.Boards()...)
	f.SameData(c.Leader)
}

// TestMoved_UnderOpenConnections moves a standby, whose clients reach their member over the network, and a voter, whose
// clients use its own member. A client that went away meanwhile must not keep the agent from ending.
func TestMoved_UnderOpenConnections(t *testing.T) {
	testtier.Extended(t)
	limits := testtier.Timed(t)
	m := newMover(t)
	for i, b := range []*boards.Board{m.Standbys[0], m.Followers[0]} {
		local, idle := endpoint.WriteAt(m.Fleet, b), endpoint.IdleClients(m.Fleet, b, 5)
		event := time.Now()
		b.SetAddress(fleet.Prefix(fmt.Sprintf("10.77.3.%d/16", 4+i)))
		idle.Close()
		endpoint.MustGoOn(local, limits, event)
		m.settle()
		local.Stop()
		endpoint.MustEnd(m.Fleet, limits, b)
		m.Start(b)
		m.settle()
	}
	m.end()
}
