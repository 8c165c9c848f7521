package founding

import (
	"fmt"
	"io"
	"net/netip"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

func TestFoundAgreed_FourBoardsThreeVoters(t *testing.T) {
	f := fleet.New(t, 4)
	f.Join(f.NewProfile("--cluster", "lab", "--boards", "4", "--voters", "3", "--seed", f.Board(1).Address()),
		f.Boards()...)
	seen := f.Await("four boards, three voters and a standby, from the last agent's start", f.Boards(),
		outside.Settled(3, 1))

	for i, b := range f.Boards() {
		t.Run(fmt.Sprintf("etcdctl on board %d, a %s", b.Index, seen[i].Board.Role), func(t *testing.T) {
			f := f.In(t)
			key, value := fmt.Sprintf("from-board-%d", b.Index), strings.Repeat("v", b.Index)
			f.Etcdctl(b, "put", key, value)
			f.MustHold(b, key, value)
			f.StockEtcdctl(b, "put", "stock-"+key, value)
			f.MustHold(b, "stock-"+key, value)
			for _, list := range []string{f.Etcdctl(b, "member", "list"), f.StockEtcdctl(b, "member", "list")} {
				if started := strings.Count(list, ", started, "); started != 3 || strings.Count(list, "https://") < 6 {
					t.Errorf("member list shows %d started members, want 3 with https URLs:\n%s", started, list)
				}
			}
			for _, verb := range [][]string{{"endpoint", "status"}, {"endpoint", "health"}} {
				f.Etcdctl(b, verb...)
				f.StockEtcdctl(b, verb...)
			}
		})
	}
	checkClient(f, seen)
}

func TestFoundAgreed_WithoutSeeds(t *testing.T) {
	f := fleet.New(t, 3)
	f.Join(fleet.Profile{Cluster: "mdns", Secret: f.NewSecret(), Boards: 3, Voters: 3}.YAML(), f.Boards()...)
	f.Await("three boards that know no address, by mDNS only", f.Boards(), outside.Settled(3, 0))
}

// TestFoundAgreed_AcrossRouters has each board in a network of its own, where no multicast reaches the others.
func TestFoundAgreed_AcrossRouters(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	f.Route()
	for i, b := range f.Boards() {
		b.SetAddress(netip.PrefixFrom(netip.AddrFrom4([4]byte{10, byte(101 + i), 0, 7}), 16))
	}
	p := fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, NoMDNS: true,
		Seeds: []string{f.Board(1).Address(), f.Board(2).Address()}}
	_, c := f.Found(p)
	id := f.Members(c.Leader).Cluster()
	f.PowerCut()
	f.Return(f.Boards()...)
	f.Await("back after a mains cut", f.Boards(), outside.Settled(3, 0), outside.OneCluster(id))
}

// mustDiffer wants each board to have an ID of its own.
func mustDiffer(t *testing.T, seen []outside.Status) {
	t.Helper()
	ids := map[string]bool{}
	for _, s := range seen {
		if ids[s.Board.ID] || s.Board.ID == "" {
			t.Errorf("board ID %q is not unique", s.Board.ID)
		}
		ids[s.Board.ID] = true
	}
}

// Boards of one image whose network interfaces come after their agents begin with one and the same ID.
func TestFoundAgreed_SameMachineIDAndLateNetworkInterfaces(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3, boards.WithMachineID("0123456789abcdef0123456789abcdef"))
	for _, b := range f.Boards() {
		b.RemoveInterface()
	}
	f.Join(fleet.Profile{Cluster: "late", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML(), f.Boards()...)
	alone := f.Await("no board has an address", f.Boards(), outside.InState("idle/no-address"))
	if alone[0].Board.ID != alone[1].Board.ID || alone[1].Board.ID != alone[2].Board.ID {
		t.Errorf("%s, %s and %s: they can be told apart already, so this test shows nothing", alone[0].Board.ID,
			alone[1].Board.ID, alone[2].Board.ID)
	}
	for _, b := range f.Boards() {
		b.RestoreInterface()
	}
	seen := f.Await("three voters", f.Boards(), outside.Settled(3, 0))
	mustDiffer(t, seen)
	// The ID is kept, and no board takes its own past for another one.
	f.Board(2).PowerCut()
	f.Start(f.Board(2))
	again := f.Await("back", f.Boards(), outside.Settled(3, 0))
	if again[1].Board.ID != seen[1].Board.ID {
		t.Errorf("board %s came back as %s", seen[1].Board.ID, again[1].Board.ID)
	}
	f.MustNeverHaveHeld(f.Boards()...)
}

func TestFoundAgreed_TwoClustersOnOneNetwork(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 6)
	// The hardest neighbours: the same secret, and each fleet's seeds name the other's first board too.
	p := fleet.Profile{Cluster: "left", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address(), f.Board(4).Address()}}
	left, right := f.Pick(1, 2, 3), f.Pick(4, 5, 6)
	f.Join(p.YAML(), left...)
	p.Cluster = "right"
	f.Join(p.YAML(), right...)
	one := f.Await("the left cluster", left, outside.Settled(3, 0))[0].ClusterID()
	other := f.Await("the right cluster", right, outside.Settled(3, 0))[0].ClusterID()
	if one == other {
		t.Fatalf("both are cluster %s", one)
	}
	f.Etcdctl(f.Board(1), "put", "side", "left")
	f.Etcdctl(f.Board(4), "put", "side", "right")
	f.Throughout("the left cluster keeps to itself", 4*time.Second, left, outside.SeesAlive(3), outside.OneCluster(one))
	f.Throughout("the right cluster keeps to itself", 4*time.Second, right, outside.SeesAlive(3),
		outside.OneCluster(other))
	f.MustHold(f.Board(2), "side", "left")
	f.MustHold(f.Board(5), "side", "right")
}

// foundWithoutThird lets three boards agree to found while the etcd of one cannot start. It returns that board, what
// frees it, and the ID of the cluster that the other two run meanwhile.
func foundWithoutThird(t *testing.T) (f *fleet.Fleet, late *boards.Board, free io.Closer, id string) {
	t.Helper()
	f = fleet.New(t, 3)
	late = f.Board(3)
	// The peer port is the first thing that etcd wants: it ends before it has made a file.
	free = f.OccupyPort(late, "2380")
	f.Join(fleet.Profile{Cluster: "late", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML(), f.Boards()...)
	seen := f.Await("two of three have a quorum", f.Pick(1, 2), func(views []outside.Status) error {
		for _, s := range views {
			if !s.Quorum() || s.Board.Role != "voter" || s.ClusterID() != views[0].ClusterID() {
				return fmt.Errorf("want a voter with quorum: %v", s)
			}
			if err := thirdUnborn(s); err != nil {
				return err
			}
		}
		return nil
	})
	id = seen[0].ClusterID()
	f.Etcdctl(f.Board(1), "put", "written", "without the third")
	f.Await("the third knows its cluster and its place", []*boards.Board{late}, outside.OneCluster(id),
		func(views []outside.Status) error {
			s := views[0]
			if !s.Cluster.Founded || s.Board.State != "found/agreed" && s.Board.State != "resume" {
				return fmt.Errorf("want found/agreed or resume: %v", s)
			}
			return nil
		})
	if seen := f.Await("it has not been a member yet", f.Pick(1),
		func(views []outside.Status) error { return thirdUnborn(views[0]) }); seen[0].ClusterID() != id {
		t.Fatalf("cluster %s became %v", id, seen[0])
	}
	return f, late, free, id
}

// thirdUnborn wants three members in the list, of which one has never started.
func thirdUnborn(s outside.Status) error {
	unborn := 0
	for _, m := range s.Members {
		if !m.Started {
			unborn++
		}
	}
	if len(s.Members) != 3 || unborn != 1 {
		return fmt.Errorf("%s lists %d members, %d of them not started; want 3 and 1", s.Board.Name, len(s.Members),
			unborn)
	}
	return nil
}

func TestThirdUnborn(t *testing.T) {
	testtier.Long(t)
	one, unborn := outside.Member{Started: true}, outside.Member{}
	for _, test := range []struct {
		members []outside.Member
		want    bool
	}{
		{[]outside.Member{one, one, unborn}, true}, {[]outside.Member{one, one, one}, false},
		{[]outside.Member{one, unborn, unborn}, false}, {[]outside.Member{one, unborn}, false}, {nil, false},
	} {
		if err := thirdUnborn(outside.Status{Members: test.members}); (err == nil) != test.want {
			t.Errorf("%+v: %v, want it met: %v", test.members, err, test.want)
		}
	}
}

func TestFoundAgreed_LateFounderPowerCut(t *testing.T) {
	testtier.Long(t)
	f, late, busy, id := foundWithoutThird(t)
	late.PowerCut()
	if err := busy.Close(); err != nil {
		t.Fatal(err)
	}
	if b := f.FirstStart(late); b.Intent.Plan == "" || b.Born {
		t.Fatalf("board.json %+v: want the intent of a member that was not born", b)
	}
	f.Start(late)
	f.Await("the late founder is the third voter", f.Boards(), outside.Settled(3, 0), outside.OneCluster(id))
	f.Await("by finishing what it began", []*boards.Board{late}, outside.InState("resume"))
	f.MustHold(late, "written", "without the third")
	f.MustNeverHaveHeld(f.Boards()...)
}

// TestFoundAgreed_ALargeFleetSettles: what one board learns must not cost the others more than it brings. If every
// change of a voter made all standbys reconnect, so many boards on few processors would never come to rest.
func TestFoundAgreed_ALargeFleetSettles(t *testing.T) {
	testtier.Long(t)
	limits := testtier.Timed(t)
	const many = 28
	f := fleet.New(t, many, boards.WithStaticNeighbours()) // leaves the kernel's table to the other scenarios
	f.Join(fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: many, Voters: 5,
		Seeds: []string{f.Board(1).Address()}}.YAML(), f.Boards()...)
	begin := time.Now()
	f.Within(6*time.Minute).Await("five voters, and all others stand by", f.Boards(), outside.Settled(5, many-5))
	limits.AtMost("until the fleet settled", time.Since(begin), fleet.Patience)
}
