package bench

import (
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
)

const (
	// The lab has three voters, a standby, and a machine that is not a board.
	resumeVoters   = 3
	resumeMachines = resumeVoters + 2
	resumeRounds   = 3
	// resumePutLimit is etcdctl's default deadline.
	resumePutLimit = 5 * time.Second
	// resumePatience is longer than gRPC's longest back-off.
	resumePatience = 3 * time.Minute
)

// BenchmarkResume unplugs all machines for a while, and measures how long their clients still wait once the network is
// back. Muster's fleet and plain etcd go through each outage side by side, because both are nearly idle during it.
func BenchmarkResume(b *testing.B) {
	rounds := setting(b, roundsEnv, resumeRounds)
	for _, outage := range []time.Duration{10 * time.Second, 3 * time.Minute} {
		b.Run(outage.String(), func(b *testing.B) {
			ours := &resumeLab{lifeLab: oursOn(newLifeLabOf(b, resumeMachines))}
			plain := &resumeLab{lifeLab: byHandOn(newLifeLabOf(b, resumeMachines))}
			ours.startOurs()
			plain.startPlain()
			var whole []time.Duration
			for range rounds {
				whole = append(whole, playResume(ours, plain, outage))
			}
			lines := [][]string{{"client", "ours", "max", "plain etcd", "max", "ratio"}}
			for i, c := range ours.clients {
				lines = append(lines, append([]string{c.name}, sideBySide(c.waits, plain.clients[i].waits, false, false)...))
			}
			lines = append(lines, append([]string{"every board's status is whole"}, medianAndMax(whole, false)...))
			b.ReportMetric(0, "ns/op")
			fmt.Printf("\nfrom the end of an outage of %v to the first acknowledged put, in ms\n%s\n", outage, table(lines...))
		})
	}
}

// resumeLab is a cluster with clients in each of the places that an application can have.
type resumeLab struct {
	*lifeLab
	clients []*resumeClient
}

type resumeClient struct {
	*workload.Writer
	name  string
	waits []time.Duration // one for each round
}

func (l *resumeLab) fleetBoards() []*boards.Board { return l.Boards()[:resumeVoters+1] }

// startOurs gives all clients the local endpoint of their machine.
func (l *resumeLab) startOurs() {
	// The default time for a replacement applies, and not the short one of the other benchmarks.
	profile := fleet.Profile{Cluster: "lab", Boards: resumeVoters + 1, Voters: resumeVoters, ReplaceAfter: 10 * time.Minute}
	_, c := l.Found(profile, l.fleetBoards()...)
	machine := l.Board(resumeMachines)
	l.Export(c.Leader, machine)
	machine.Start("proxy", fleet.ExportDir)
	l.connect("on a voter", c.Followers[0], localEndpoint)
	l.connect("on a standby", c.Standbys[0], localEndpoint)
	l.connect("behind the proxy", machine, localEndpoint)
}

// startPlain gives the client on a voter its own member, and the others all members.
func (l *resumeLab) startPlain() {
	c := l.found(resumeVoters, l.fleetBoards())
	l.connect("on a voter", c.Followers[0], fleet.ClientURLs(c.Followers[:1])...)
	l.connect("on a standby", c.Standbys[0], fleet.ClientURLs(c.Voters)...)
	l.connect("behind the proxy", l.Board(resumeMachines), fleet.ClientURLs(c.Voters)...)
}

// connect adds a client with default options, and one with the keep-alives of kube-apiserver. The second gives up its
// connection by itself, and then depends on gRPC's back-off.
func (l *resumeLab) connect(place string, on *boards.Board, urls ...string) {
	config := clientv3.Config{Endpoints: urls, TLS: l.way.identity(), Context: l.T.Context(), Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{workload.Dial(on.Dial).Option()}}
	l.add(place, config)
	config.DialKeepAliveTime = 30 * time.Second
	config.DialKeepAliveTimeout = 10 * time.Second
	l.add(place+", with keep-alives", config)
}

func (l *resumeLab) add(name string, config clientv3.Config) {
	client, err := clientv3.New(config)
	if err != nil {
		l.T.Fatal(err)
	}
	w := workload.Start(l.T, client, workload.Terms{Workers: 1, Pause: 100 * time.Millisecond, Limit: resumePutLimit})
	l.clients = append(l.clients, &resumeClient{name: name, Writer: w})
}

// awaitWrites waits until each client has written after a moment, and returns how long each took.
func (l *resumeLab) awaitWrites(after time.Time) (waits []time.Duration) {
	for _, c := range l.clients {
		l.Within(resumePatience).Eventually("a write "+c.name, c.WroteAfter(after))
		waits = append(waits, c.FirstAfter(after))
	}
	return waits
}

// playResume is one outage. It returns how long Muster's boards then took to see each other and the quorum.
func playResume(ours, plain *resumeLab, outage time.Duration) (whole time.Duration) {
	labs := []*resumeLab{plain, ours}
	for _, l := range labs {
		l.awaitWrites(time.Now())
	}
	for _, l := range labs {
		l.SwitchOff()
	}
	time.Sleep(outage)
	back := map[*resumeLab]time.Time{}
	for _, l := range labs {
		l.SwitchOn()
		back[l] = time.Now()
	}
	ours.Await("the fleet is whole", ours.fleetBoards(), outside.Whole(resumeVoters, 1))
	whole = time.Since(back[ours])
	for _, l := range labs {
		for i, wait := range l.awaitWrites(back[l]) {
			l.clients[i].waits = append(l.clients[i].waits, wait)
		}
	}
	return whole
}
