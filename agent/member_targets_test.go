package agent

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/endpoint"
	"muster/bootstrap"
	"muster/profiles"
)

// TestClientsGoWhereTheyAreServed says which members the local endpoint may use, for one other board beside this one,
// whose own member has no leader.
func TestClientsGoWhereTheyAreServed(t *testing.T) {
	const at = "10.0.0.2:2379"
	others, leaving := endpoint.Members{Others: []string{at}}, endpoint.Members{Leaving: []string{at}}
	none, foreign := endpoint.Members{}, endpoint.Members{Foreign: []string{at}}
	for name, c := range map[string]struct {
		change func(*bootstrap.Peer)
		want   endpoint.Members
	}{
		"a healthy member":       {func(*bootstrap.Peer) {}, others},
		"one that restarts soon": {func(p *bootstrap.Peer) { p.Restarts = true }, leaving},
		"one that sends its clients away": {func(p *bootstrap.Peer) { p.Restarts, p.Drains = true, true },
			endpoint.Members{Restarting: []string{at}}},
		"one that leaves the cluster":   {func(p *bootstrap.Peer) { p.State = bootstrap.Leave }, leaving},
		"one that is not seen":          {func(p *bootstrap.Peer) { p.Alive = false }, none},
		"one whose etcd is not running": {func(p *bootstrap.Peer) { p.Healthy = false }, none},
		"a voter without a leader": {func(p *bootstrap.Peer) { p.Healthy, p.Role = false, "voter" },
			endpoint.Members{LastResort: []string{at}}},
		"a learner": {func(p *bootstrap.Peer) { p.Healthy, p.Role = false, "learner" }, none},
		"a voter of another cluster without a leader": {
			func(p *bootstrap.Peer) { p.Healthy, p.Role, p.Cluster = false, "voter", "old" }, foreign},
		"one that serves only with passwords": {func(p *bootstrap.Peer) { p.Healthy, p.ShutOut = false, true }, others},
		"one of another cluster":              {func(p *bootstrap.Peer) { p.Cluster = "old" }, foreign},
		"one of another cluster that is off":  {func(p *bootstrap.Peer) { p.Cluster, p.Alive = "old", false }, none},
		"one whose cluster is not known":      {func(p *bootstrap.Peer) { p.Cluster = "" }, none},
	} {
		p := bootstrap.Peer{Alive: true, Healthy: true, Cluster: "lab", ClientURL: "https://" + at}
		c.change(&p)
		got, urls := serving(bootstrap.State{Peers: []bootstrap.Peer{p}}, "lab",
			"https://10.0.0.1:2379")
		c.want.LastResort = slices.Concat([]string{"10.0.0.1:2379"}, c.want.LastResort)
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
		if known := len(c.want.Others)+len(c.want.Leaving)+len(c.want.Restarting) > 0; known != (len(urls) == 1) {
			t.Errorf("%s: the agent itself asks %q", name, urls)
		}
	}
}

// A learner answers no request of an ordinary client, and a member that is stopping should get no new one.
func TestNoLastResortThatCannotServe(t *testing.T) {
	var learner bootstrap.State
	learner.Etcd.Learner = true
	if got, _ := serving(learner, "lab", "https://10.0.0.1:2379"); len(got.LastResort) > 0 {
		t.Errorf("with a learner: %+v", got)
	}
	if got, _ := serving(bootstrap.State{}, "lab", ""); len(got.LastResort) > 0 {
		t.Errorf("without a member: %+v", got)
	}
}

// etcd's client takes the scheme of its first endpoint for all, so one member without TLS would hide the others.
func TestTheAgentAsksMembersThatAdmitIt(t *testing.T) {
	plain := bootstrap.Peer{Alive: true, Role: "voter", Cluster: "lab", ClientURL: "http://a:2379", ShutOut: true}
	secure := bootstrap.Peer{Alive: true, Role: "voter", Cluster: "lab", ClientURL: "https://b:2379", Healthy: true}
	for _, c := range []struct {
		peers []bootstrap.Peer
		want  string
	}{
		{[]bootstrap.Peer{plain, secure}, secure.ClientURL},
		{[]bootstrap.Peer{secure, plain}, secure.ClientURL},
		{[]bootstrap.Peer{plain}, plain.ClientURL},
	} {
		s := bootstrap.State{Peers: c.peers}
		forClients, urls := serving(s, "lab", "")
		if len(forClients.Others) != len(c.peers) {
			t.Errorf("of %d members, clients use %q", len(c.peers), forClients.Others)
		}
		inLargeFleet, want := votersURLs(s, "lab"), []string{c.want}
		if !slices.Equal(urls, want) || !slices.Equal(inLargeFleet, want) {
			t.Errorf("the agent asks %q, and in a large fleet %q; want %q", urls, inLargeFleet, want)
		}
	}
}

func TestAVoterThatIsDownDisplacesNoneThatShutsTheAgentsOut(t *testing.T) {
	s := bootstrap.State{
		Peers: []bootstrap.Peer{
			{Alive: true, Role: "voter", Cluster: "lab", ClientURL: "https://down:2379"},
			{Alive: true, Role: "voter", Cluster: "lab", ClientURL: "https://a:2379", ShutOut: true},
		}}
	if got := votersURLs(s, "lab"); len(got) != len(s.Peers) {
		t.Errorf("%q", got)
	}
}

func TestClientsOfABoardThatLeavesMoveToo(t *testing.T) {
	const own = "10.0.0.1:2379"
	for row, want := range map[bootstrap.Row]endpoint.Members{
		bootstrap.Restart: {Own: own},
		bootstrap.Leave:   {Leaving: []string{own}},
	} {
		s := bootstrap.State{Row: row}
		s.Etcd.ShutOut = true // the shortest way to a member that serves
		if got, _ := serving(s, "lab", "https://"+own); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", row, got, want)
		}
	}
}

func TestClientsAvoidAMemberThatDefragments(t *testing.T) {
	const own, b, c = "10.0.0.1:2379", "10.0.0.2:2379", "10.0.0.3:2379"
	for name, test := range map[string]struct {
		own, busy string
		peers     []string
		want      endpoint.Members
	}{
		"its own":                  {own, own, []string{b}, endpoint.Members{Others: []string{b}}},
		"another":                  {own, b, []string{b}, endpoint.Members{Own: own}},
		"on a standby":             {"", b, []string{b, c}, endpoint.Members{Others: []string{c}}},
		"a single voter":           {own, own, nil, endpoint.Members{Own: own}},
		"a single voter's standby": {"", b, []string{b}, endpoint.Members{Others: []string{b}}},
	} {
		var s bootstrap.State
		s.Etcd.ShutOut, s.Space.Defragmenting = true, test.busy == own
		for _, at := range test.peers {
			p := bootstrap.Peer{Alive: true, Healthy: true, Cluster: "lab", ClientURL: "https://" + at}
			if at == test.busy {
				p.Space = bootstrap.SignDefragmenting
			}
			s.Peers = append(s.Peers, p)
		}
		if got, _ := serving(s, "lab", "https://"+test.own); !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: %+v, want %+v", name, got, test.want)
		}
	}
}

// In a lab a board's address may equal its local endpoint. Both would bind one port, and etcd would crash-loop.
func TestBoardAtItsLocalEndpoint(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := writeProfile(t, profiles.NewOptions{Cluster: "lab", Boards: 1, Voters: 1}, "mdns: true", "mdns: false",
		"local_endpoint: 127.0.0.1:2379", "local_endpoint: "+netip.AddrPortFrom(at, 2379).String())
	r := startAgent(t, t.TempDir(), "one", at, profile)
	r.status(t, "a cluster of one", func(s control.Status) bool {
		return s.Board.State == "found/agreed" && *s.Cluster.Quorum
	})
	a, err := r.client.Ask(t.Context(), control.GetAccess)
	if err != nil || !slices.Equal(a.Endpoints, []string{"https://" + netip.AddrPortFrom(at, 2379).String()}) {
		t.Errorf("endpoints %q, %v", a.Endpoints, err)
	}
	if text := r.log.String(); strings.Contains(text, "in use") || strings.Contains(text, "cannot listen") {
		t.Errorf("something was in the way:\n%s", text)
	}
}

// TestClientsLeaveAMemberBeforeItEnds: without TLS, the local endpoint drains its clients before a graceful stop of
// etcd. With TLS, the member does that itself.
func TestClientsLeaveAMemberBeforeItEnds(t *testing.T) {
	at := loopback(t, 2)
	local := netip.AddrPortFrom(at[1], 2379).String()
	profile := writeProfile(t, profiles.NewOptions{Cluster: "lab", Boards: 3, Voters: 3}, "mdns: true", "mdns: false",
		"local_endpoint: 127.0.0.1:2379", "local_endpoint: "+local, "tls: true", "tls: false")
	a := openManual(t, t.TempDir(), "one", at[0], profile)
	a.ensureFleet(a.ctx)
	eventually(t, "the endpoint listens", a.fleet.endpoint.Listening)
	own, other := listenFor(t), listenFor(t)
	members := endpoint.Members{Own: own.Addr().String(), Others: []string{other.Addr().String()}}
	a.fleet.endpoint.Aim(members, time.Minute)
	client, err := net.Dial("tcp", local)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	// The endpoint chooses a member only after the client has sent data.
	if _, err := client.Write([]byte{0}); err != nil {
		t.Fatal(err)
	}
	member, err := own.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer member.Close()
	if _, err := member.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	a.etcd.Drain()
	client.SetReadDeadline(time.Now().Add(20 * time.Second))
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("its connection to the member that ends: %v, want it closed", err)
	}
}

// listenFor is a member's port, at which nobody answers for longer than the test may take.
func listenFor(t *testing.T) *net.TCPListener {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	l.SetDeadline(time.Now().Add(20 * time.Second))
	return l
}

func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for !ok() {
		if time.Now().After(deadline) {
			t.Fatalf("never: %s", what)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// TestSocketOfAnEndpointThatIsOffNowIsClosed: systemd would keep it, and clients would wait in it for ever.
func TestSocketOfAnEndpointThatIsOffNowIsClosed(t *testing.T) {
	at := loopback(t, 1)[0]
	p := openManual(t, t.TempDir(), "one", at, loopbackProfile(t, 3, 3, at))
	left := listenFor(t)
	socket, err := left.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(p.slot.Keep(socket), left.Close()); err != nil {
		t.Fatal(err)
	}
	down := make(chan struct{})
	close(down)
	p.loop(p.ctx, down)
	eventually(t, "clients are refused", func() bool {
		c, err := net.Dial("tcp", left.Addr().String())
		if err == nil {
			c.Close()
		}
		return errors.Is(err, syscall.ECONNREFUSED)
	})
}

func TestAnElectionLeavesTheVotersOfALargeFleetAsTheyAre(t *testing.T) {
	s := bootstrap.State{
		Peers: []bootstrap.Peer{
			{Alive: true, Role: "voter", Cluster: "c1", ClientURL: "https://a:2379", Healthy: true},
			{Alive: true, Role: "voter", Cluster: "c1", ClientURL: "https://leaderless:2379"},
			{Role: "voter", Cluster: "c1", ClientURL: "https://gone:2379"},
			{Alive: true, Role: "learner", Cluster: "c1", ClientURL: "https://learner:2379"},
			{Alive: true, Role: "voter", Cluster: "c2", ClientURL: "https://foreign:2379", Healthy: true},
		}}
	if got := votersURLs(s, "c1"); !slices.Equal(got, []string{"https://a:2379", "https://leaderless:2379"}) {
		t.Errorf("%q", got)
	}
}
