package founding

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

func TestIdleNoProfile_ProfileComesLater(t *testing.T) {
	f := fleet.New(t, 1)
	b := f.Board(1)
	b.Start("run")
	idle := func(views []outside.Status) error {
		s := views[0]
		if s.Fleet != nil || s.Board.State != "idle/no-profile" {
			return fmt.Errorf("want no fleet and no profile: %v", s)
		}
		return outside.NothingFounded(views)
	}
	f.Await("it says that it waits for a profile", f.Boards(), idle)
	f.Throughout("it idles", 2*time.Second, f.Boards(), idle)

	b.WriteFile("/etc/muster/profile.yaml", fleet.Profile{Cluster: "late", Secret: f.NewSecret(), Boards: 1,
		Voters: 1}.YAML(), 0o640)
	f.Await("it starts when the profile is there", f.Boards(), outside.Settled(1, 0))
}

func TestIdleNoAddress(t *testing.T) {
	f := fleet.New(t, 3)
	bare, address := f.Board(3), netip.MustParsePrefix("10.77.3.4/16")
	bare.RemoveAddresses()
	f.Join(fleet.Profile{Cluster: "dhcp", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML(), f.Boards()...)
	noAddress := outside.All(outside.InState("idle/no-address"), outside.NothingFounded,
		func(views []outside.Status) error {
			if a := views[0].Board.Address; a != nil {
				return fmt.Errorf("it says that it is at %s", *a)
			}
			return nil
		})
	f.Await("it says that it has no address", []*boards.Board{bare}, noAddress)
	f.Await("the others wait for it", f.Pick(1, 2), outside.InState("found/waiting"), outside.SeesAlive(2),
		outside.NothingFounded)
	f.Throughout("it stays so", time.Second, []*boards.Board{bare}, noAddress)

	bare.SetAddress(address)
	seen := f.Await("it takes part at the address that it got", f.Boards(), outside.Settled(3, 0))
	if got := seen[2].Address(); got != address.Addr().String() {
		t.Errorf("it says that it is at %q, want %s", got, address.Addr())
	}
	conn, err := f.Board(1).Dial(net.Dialer{Timeout: fleet.CallLimit}, "tcp", net.JoinHostPort(address.Addr().String(),
		"2380"))
	if err != nil {
		t.Fatalf("its etcd does not listen there: %v", err)
	}
	conn.Close()
}

// inMemory starts agents on boards that keep /var/lib in memory, as log2ram and an overlay root do: a power cut takes
// it.
func inMemory(f *fleet.Fleet, p fleet.Profile, on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		b.PowerOn()
		f.Must(b, "mount", "-t", "tmpfs", "tmpfs", "/var/lib")
	}
	f.Join(p.YAML(), on...)
}

// Without the row three boards found a cluster, and found another one after the cut, in which all that was written is
// gone.
func TestIdleNoDisk_MainsCutWithStateInMemory(t *testing.T) {
	f := fleet.New(t, 3)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}, NoDataLoss: true}
	holds := outside.All(outside.InState("idle/no-disk"), outside.NothingFounded,
		outside.Reports("disk/in-memory"), outside.WhySays("tmpfs at /var/lib"))
	for _, moment := range []string{"at first", "after a mains cut"} {
		inMemory(f, p, f.Boards()...)
		f.Await(moment+" all say that their state lies in memory", f.Boards(), holds, outside.SeesAlive(3))
		f.Throughout(moment+" they found nothing", 4*time.Second, f.Boards(), holds)
		f.PowerCut()
	}
	f.Join(p.YAML(), f.Boards()...)
	f.Await("with disks they found", f.Boards(), outside.Settled(3, 0))
}

// Both steps of the hint keep the cluster and its keys.
func TestIdleNoDisk_OverlayIsSwitchedOn(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, NoDataLoss: true})
	f.Etcdctl(b, "put", "written", "before the overlay")
	cluster := f.Members(b).Cluster()
	f.Must(b, "sh", "-ec", "mkdir /var/lib/partition /run/partition; mount --bind /var/lib/partition /run/partition")
	for _, step := range []string{
		"umount /var/lib",
		"cp -a /var/lib/muster/. /run/partition; mount --bind /run/partition /var/lib/muster",
	} {
		f.StopAgent(b)
		f.Must(b, "sh", "-ec", `ram=$(mktemp -d -p /run); mkdir $ram/upper $ram/work
			mount -t overlay overlay -o lowerdir=/var/lib,upperdir=$ram/upper,workdir=$ram/work /var/lib`)
		b.Start("run")
		f.Await("it advises to keep the data", f.Boards(), outside.InState("idle/no-disk"),
			outside.Reports("disk/data-in-memory"))
		f.StopAgent(b)
		f.Must(b, "sh", "-ec", step)
		b.Start("run")
		f.Await("the same cluster after "+step, f.Boards(), outside.Settled(1, 0), outside.OneCluster(cluster))
		if got := f.Etcdctl(b, "get", "written"); !strings.Contains(got, "before the overlay") {
			t.Errorf("after %s the key is %q", step, got)
		}
	}
}

func TestIdleNoDisk_OwnerAcceptsTheLoss(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 1)
	inMemory(f, fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 1, Voters: 1}, f.Board(1))
	f.Await("founded", f.Boards(), outside.Settled(1, 0))
	if text := f.Must(f.Board(1), "agent", "status"); !strings.Contains(text, "accept_data_loss") {
		t.Errorf("status does not warn:\n%s", text)
	}
}

func TestIdleNoDisk_DataDirectoryIsAMountPoint(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	b.PowerOn()
	f.Must(b, "mkdir", "-p", "/var/lib/other", "/var/lib/muster/etcd")
	f.Must(b, "mount", "--bind", "/var/lib/other", "/var/lib/muster/etcd")
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 1, Voters: 1}
	f.Join(p.YAML(), b)
	f.Await("it says what is in the way", f.Boards(), outside.InState("idle/no-disk"), outside.NothingFounded,
		outside.Reports("disk/fixed"), outside.WhySays("/var/lib/muster/etcd"), outside.WhySays("mount"))
	f.StopAgent(b)
	f.Must(b, "umount", "/var/lib/muster/etcd")
	b.Start("run")
	f.Await("founded", f.Boards(), outside.Settled(1, 0))
}
