package adoption

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// runbook starts a stock etcd on boards as owners do by hand: plain http, a static list, a token, the data in a home
// directory.
func runbook(f *fleet.Fleet, program string, on []*boards.Board) {
	f.T.Helper()
	var list []string
	for _, b := range on {
		list = append(list, fmt.Sprintf("machine-%d=http://%s:2380", b.Index, b.Address()))
	}
	for i, b := range on {
		peer, client := fmt.Sprintf("http://%s:2380", b.Address()), fmt.Sprintf("http://%s:2379", b.Address())
		b.StartCommand(program, "--data-dir=/var/lib/pi/data.etcd", "--name", strings.Split(list[i], "=")[0],
			"--initial-advertise-peer-urls", peer, "--listen-peer-urls", peer,
			"--advertise-client-urls", client, "--listen-client-urls", client,
			"--initial-cluster", strings.Join(list, ","), "--initial-cluster-state", "new", "--initial-cluster-token",
			"token-01")
	}
}

// writeByHand is a client of a cluster that speaks http.
func writeByHand(f *fleet.Fleet, on []*boards.Board) *fleet.Writer {
	f.T.Helper()
	var urls []string
	for _, b := range on {
		urls = append(urls, fmt.Sprintf("http://%s:2379", b.Address()))
	}
	client, err := workload.Client(f.T.Context(), f.Dial, nil, fleet.PutLimit, urls)
	if err != nil {
		f.T.Fatal(err)
	}
	w := &fleet.Writer{Writer: workload.Start(f.T, client, fleet.WriterTerms), T: f.T}
	f.Eventually("writes flow", w.Reaches(fleet.Flow))
	return w
}

// eject leaves the member of a board to a stock etcd, and starts that one.
func eject(f *fleet.Fleet, b *boards.Board) {
	f.T.Helper()
	f.StopAgent(b)
	f.T.Log(f.Must(b, "agent", "eject", "--yes"))
	b.StartCommand("sh", "-c", "set -a && . /var/lib/etcd/etcd.env && exec etcd")
}

// TestAdopt_OneAfterTheOther: a cluster that was set up by hand is taken over board by board while a client writes. Its
// ID and its data stay, and a fourth board of the fleet stands by. Then one board is left to a stock etcd again, and
// taken back.
func TestAdopt_OneAfterTheOther(t *testing.T) {
	f := fleet.New(t, 4)
	if err := fleet.Build("etcd", "go.etcd.io/etcd/server/v3"); err != nil {
		t.Fatal(err)
	}
	members := f.Pick(1, 2, 3)
	runbook(f, "etcd", members)
	w := writeByHand(f, members)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3, NoTLS: true}
	for _, b := range f.Boards() {
		b.WriteFile(fleet.ProfilePath, p.YAML(), 0o600)
	}
	adopt := []string{"adopt", "--profile", fleet.ProfilePath}
	cluster := ""
	for _, b := range members {
		said := f.Must(b, "agent", append(adopt, "--check")...)
		if !strings.Contains(said, "the agent will listen at "+plainURL(b, 2379)) || strings.Contains(said, "no longer be able") {
			t.Errorf("the check must name the addresses, which stay:\n%s", said)
		}
		if cluster == "" {
			t.Log(said)
			cluster = strings.TrimSuffix(strings.Fields(said)[1], ",")
		}
		t.Log(f.Must(b, "agent", append(adopt, "--yes", "--no-start")...))
		f.Start(b)
		f.Await("the member is back", []*boards.Board{b}, outside.HasQuorum, outside.InCluster(cluster))
		f.Show("adopted", b)
	}
	f.Start(f.Board(4))
	c := f.AwaitRoles("three voters and a standby", f.Boards(), outside.Whole(3, 1), outside.OneCluster(cluster))

	left := c.Followers[0]
	eject(f, left)
	f.Await("its member goes on without an agent", fleet.Without(f.Boards(), left), outside.Each(fleet.HealthyMembers(3)))
	t.Log(f.Must(left, "agent", append(adopt, "--yes", "--no-start")...))
	f.Start(left)
	f.AwaitRoles("the board is back", f.Boards(), outside.Whole(3, 1), outside.OneCluster(cluster))
	w.Stop()
	f.SameData(left)
}

// TestAdopt_FromEveryVersion takes over clusters of older servers while a client writes: from 3.6.11 on one board
// after the other, before that on all boards at the same time. Then the boards change to https, one after the other.
func TestAdopt_FromEveryVersion(t *testing.T) {
	testtier.Extended(t)
	dir := testbuild.Stock(t)
	programs, err := filepath.Glob(filepath.Join(dir, "etcd-*"))
	if err != nil || len(programs) == 0 {
		t.Fatalf("%s has no servers: %v", dir, err)
	}
	for _, program := range programs {
		t.Run(filepath.Base(program), func(t *testing.T) { adoptFrom(t, program) })
	}
}

func adoptFrom(t *testing.T, program string) {
	f := fleet.New(t, 4)
	text, err := os.ReadFile(program)
	if err = errors.Join(err, fleet.Build("etcd", "go.etcd.io/etcd/server/v3")); err != nil {
		t.Fatal(err)
	}
	members := f.Pick(1, 2, 3)
	for _, b := range members {
		b.WriteFile("/var/lib/pi/etcd", text, 0o755)
	}
	runbook(f, "/var/lib/pi/etcd", members)
	w := writeByHand(f, members)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3, NoTLS: true}
	for _, b := range f.Boards() {
		b.WriteFile(fleet.ProfilePath, p.YAML(), 0o600)
	}
	said := f.Must(members[0], "agent", "adopt", "--check", "--profile", fleet.ProfilePath)
	t.Log(said)
	together := filepath.Base(program) != "etcd-3.6.16" // the only stock server from 3.6.11 on
	if strings.Contains(said, "at the same time") != together {
		t.Fatalf("the check must ask for all boards at the same time: %v", together)
	}
	for _, b := range members {
		b.StartCommand("sh", "-c", "agent adopt --yes --no-start --profile "+fleet.ProfilePath+
			" && exec agent join --foreground --profile "+fleet.ProfilePath)
		if !together {
			f.Await("the member is back", []*boards.Board{b}, outside.HasQuorum)
		}
	}
	f.Start(f.Board(4))
	c := f.AwaitRoles("three voters and a standby", f.Boards(), outside.Whole(3, 1))
	w.Stop()
	f.SameData(c.Leader)
	// The leader raises the version a few seconds after the last member is back. Until then each start is an upgrade.
	for _, b := range members {
		f.Eventually("the cluster has the agent's version", upgraded(f, b))
	}

	p.NoTLS = false
	for _, b := range f.Boards() {
		f.Rejoin(p, b)
		f.Await("the board is back with https", []*boards.Board{b}, outside.HasQuorum)
	}
	c = f.AwaitRoles("three voters and a standby with https", f.Boards(), outside.Whole(3, 1))
	for _, b := range members {
		// The program is called etcd-3.6.16 or etcd-3.4; the cluster's version ends with 0.
		parts := strings.Split(strings.TrimPrefix(filepath.Base(program), "etcd-"), ".")
		if got, want := f.SnapshotsOf(b), parts[0]+"."+parts[1]+".0"; !slices.Equal(got, []string{want}) {
			t.Errorf("%s keeps snapshots of etcd %v, want one of %s, from before its upgrade", b.Hostname, got, want)
		}
	}
	eject(f, c.Followers[0])
	f.Await("a member goes on without an agent", fleet.Without(f.Boards(), c.Followers[0]),
		outside.Each(fleet.HealthyMembers(3)))
	f.SameData(c.Leader)
}

// upgraded is a probe that wants the cluster and the storage of a member to have the minor version of its server.
func upgraded(f *fleet.Fleet, b *boards.Board) func(context.Context) error {
	return func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, plainURL(b, 2379)+"/version", nil)
		if err != nil {
			return err
		}
		dial := func(_ context.Context, network, address string) (net.Conn, error) {
			return f.Dial(net.Dialer{Timeout: fleet.CallLimit}, network, address)
		}
		response, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		var v struct{ EtcdServer, EtcdCluster, Storage string }
		if err := json.NewDecoder(response.Body).Decode(&v); err != nil {
			return err
		}
		if !strings.HasPrefix(v.EtcdServer, strings.TrimSuffix(v.EtcdCluster, "0")) || v.Storage != v.EtcdCluster {
			return fmt.Errorf("board %d: %+v", b.Index, v)
		}
		return nil
	}
}
