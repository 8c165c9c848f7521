package integration

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
)

// proxyHost is a machine of the lab that has only a certificate, and runs `agent proxy`.
type proxyHost struct {
	*boards.Board
	f       *fleet.Fleet
	process *boards.Process
	read    int // how much of the log logs has passed
}

// newProxyHost gives the lab's last machine a certificate.
func newProxyHost(f *fleet.Fleet, issuer *boards.Board, flags ...string) *proxyHost {
	h := &proxyHost{Board: f.Board(len(f.Boards())), f: f}
	f.Export(issuer, h.Board, flags...)
	return h
}

func (h *proxyHost) start(flags ...string) {
	h.read = len(h.Log())
	h.process = h.Start(append([]string{"proxy", fleet.ExportDir}, flags...)...)
	h.logs("listening at")
}

func (h *proxyHost) stop() {
	h.f.T.Helper()
	ctx, cancel := context.WithTimeout(h.f.T.Context(), fleet.Patience)
	defer cancel()
	_ = h.process.Signal(syscall.SIGTERM) // Wait tells how it ended
	if code, err := h.process.Wait(ctx); code != 0 || err != nil {
		h.f.T.Fatalf("the proxy ends with %d, %v", code, err)
	}
}

// logs waits for a text after the one that it last found.
func (h *proxyHost) logs(text string) {
	h.f.T.Helper()
	h.f.Eventually("the proxy logs "+text, func(context.Context) error {
		before, _, found := strings.Cut(h.Log()[h.read:], text)
		if !found {
			return fmt.Errorf("it logs %q", before)
		}
		h.read += len(before) + len(text)
		return nil
	})
}

// puts waits until stock etcdctl writes with the settings that the proxy prints.
func (h *proxyHost) puts() {
	h.f.T.Helper()
	laptop{h.Board, h.f}.says(`eval "$(agent proxy web --env sh)"; cd /; etcdctl put key value`, 0, "OK")
}

func (h *proxyHost) client() *clientv3.Client {
	t := h.f.T
	identity, err := workload.Identity(h.f.Must(h.Board, "agent", "proxy", fleet.ExportDir, "--env", "sh"), h.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	client, err := workload.Client(t.Context(), h.Dial, identity, 5*time.Second, []string{"https://127.0.0.1:2379"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// hold takes a lock and opens a watch. still waits until that watch shows a write under that lock.
func (h *proxyHost) hold() (still func(when string)) {
	t, client := h.f.T, h.client()
	h.puts()
	session, err := concurrency.NewSession(client, concurrency.WithTTL(180))
	if err != nil {
		t.Fatal(err)
	}
	lock := concurrency.NewMutex(session, fmt.Sprint("lock", session.Lease()))
	if err := lock.Lock(t.Context()); err != nil {
		t.Fatal(err)
	}
	watch := client.Watch(t.Context(), "held", clientv3.WithRev(lock.Header().Revision), clientv3.WithProgressNotify())
	return func(when string) {
		t.Helper()
		h.f.Eventually("the lock and the watch last: "+when, func(ctx context.Context) error {
			r, err := client.Txn(ctx).If(lock.IsOwner()).Then(clientv3.OpPut("held", when)).Commit()
			if err != nil || !r.Succeeded {
				return fmt.Errorf("no write under the lock: %v", err)
			}
			for {
				select {
				case <-ctx.Done():
					return ctx.Err()
				case w, open := <-watch:
					if !open {
						return fmt.Errorf("the watch has ended")
					}
					if n := len(w.Events); n > 0 && w.Events[n-1].Kv.ModRevision >= r.Header.Revision {
						return nil
					}
				}
			}
		})
	}
}

// mustServeNobody has clients connect and read all the time while do runs. Then etcdctl must fail too.
func (h *proxyHost) mustServeNobody(do func()) {
	ctx, cancel := context.WithCancel(h.f.T.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	for range 8 {
		client := h.client()
		clients.Go(func() {
			defer client.Close()
			for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
				if r, err := client.Get(ctx, "key", clientv3.WithSerializable()); err == nil {
					h.f.T.Errorf("a client reached cluster %x", r.Header.ClusterId)
					return
				}
			}
		})
	}
	do()
	const read = `vars=$(agent proxy web --env sh) && eval "$vars" &&
		etcdctl get key --consistency s --command-timeout 2s`
	if out, stderr, _ := h.Exec(ctx, "sh", "-c", laptopEnv+read); !strings.Contains(stderr, "deadline exceeded") {
		h.f.T.Errorf("etcdctl was not turned away: %s%s", out, stderr)
	}
}

// Without mDNS, only the member list can lead to boards that came after the certificate.
func TestProxy_AllVotersReplaced(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 7)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, NoMDNS: true}, f.Pick(1, 2, 3)...)
	f.Must(c.Leader, "agent", "access", "on")
	h := newProxyHost(f, c.Leader)
	f.Must(h.Board, "mount", "--bind", "-o", "ro", fleet.ExportDir, fleet.ExportDir)
	h.start()
	still := h.hold()
	p.JoinOnly = true
	f.Join(p.YAML(), f.Pick(4, 5, 6)...)
	on := f.Boards()[:6]
	f.Await("three standbys", on, outside.Whole(3, 3))
	for ; len(on) > 3; on = on[1:] {
		f.Must(on[0], "agent", "leave", "--yes")
		boards.Vanish(on[0])
		f.Await("the seat has moved", on[1:], outside.Whole(3, len(on)-4))
		still("a voter was replaced")
	}
	h.stop()
	h.start()
	still("the proxy restarted")

	h.stop()
	h.start("--state-dir", fleet.ExportDir)
	h.logs("no voter with a quorum answers")
	h.stop()
	h.start("--state-dir", fleet.ExportDir, "--seed", on[0].Address())
	h.logs("a restart will forget")
	still("the proxy has a seed, and no state")
	boards.Vanish(on[0])
	still("the seed lost power")
}

// The directory is that of 0.1.0, so mDNS must do with what the certificate says.
func TestProxy_AllMoved(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, f.Pick(1, 2, 3)...)
	h := newProxyHost(f, c.Leader)
	h.Remove(fleet.ExportDir + "/fleet.json")
	h.start()
	still := h.hold()
	f.Move(network("10.78.0.0/16"), f.Boards()...)
	still("all moved")
	f.Await("whole again", c.Voters, outside.Whole(3, 0))
	h.stop()
	f.Move(network("192.168.7.0/24"), f.Boards()...)
	h.start()
	still("all moved while the proxy was off")
}

func TestProxy_OtherClusters(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 4)
	own, oldCard, stranger := f.Board(1), f.Board(2), f.Board(3)
	p := fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, NoMDNS: true}
	f.Found(p, stranger)
	p.Secret = f.NewSecret()
	f.Found(p, oldCard)
	f.Found(p, own)
	h := newProxyHost(f, own)
	h.start()
	still := h.hold()

	own.Unplug()
	takeAddress := func(b *boards.Board) {
		b.SetAddress(netip.MustParsePrefix(own.Address() + "/16"))
		h.IP("neigh flush all")
	}
	h.mustServeNobody(func() {
		takeAddress(oldCard)
		h.logs("serves another cluster")
		h.stop()
		h.start("--state-dir", "/tmp/empty")
		h.logs("serves another cluster")
		boards.Vanish(oldCard)
		takeAddress(stranger)
		h.logs("has another secret")
	})
	boards.Vanish(stranger)
	own.Plug()
	h.IP("neigh flush all")
	still("its own board is back")
	t.Log(h.Log())
}

func TestProxy_LaterGeneration(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, f.Pick(1, 2, 3)...)
	h, off := newProxyHost(f, c.Leader), c.Followers
	h.start()
	h.puts()
	boards.Vanish(off...)
	gone := []string{"--gone", off[0].Hostname, "--gone", off[1].Hostname}
	mayRecover(f.Within(2*fleet.Patience), c.Leader, gone...)
	f.Must(c.Leader, "agent", append([]string{"recover", "--yes"}, gone...)...)
	h.logs("(generation 2)")
	still := h.hold()

	c.Leader.Unplug()
	h.mustServeNobody(func() {
		f.Return(off...)
		f.Within(fleet.Vouching+fleet.Patience).Await("the old cluster works again", off, outside.HasQuorum)
		h.logs("serves another cluster")
		h.stop()
		h.start() // its directory still names the old cluster
		h.logs("serves another cluster")
	})
	c.Leader.Plug()
	still("both generations work")
}

func TestProxy_Certificates(t *testing.T) {
	f := fleet.New(t, 2)
	b := f.Board(1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	f.Must(b, "agent", "access", "on")
	h := newProxyHost(f, b, "--gateway")
	h.Remove(fleet.ExportDir + "/fleet.json") // so that it must ask for the generation too
	h.start()
	h.puts()
	shell := laptop{h.Board, f}
	shell.says("agent proxy web", 1, "address already in use", "--port")
	shell.says("agent proxy web --port 2479 --env patroni", 0, "127.0.0.1:2479", "use_proxies: true", "/tmp/web/key.pem")
	shell.says("agent proxy web --port 70000", 2, "1 to 65535")
	shell.says("agent proxy web --seed 'a b'", 2, "neither an address nor a name")
	shell.says("agent proxy -", 2, "standard input")
	shell.says("agent proxy nowhere", 2, "/tmp/nowhere/ca.pem")
	shell.says("agent proxy web.tar", 2, "not a directory")
	for _, file := range []string{"ca.pem", "cert.pem", "key.pem", "env", "fleet.json"} {
		shell.says("rm -rf bad; cp -r web bad; echo x >bad/"+file+"; agent proxy bad", 2, file)
	}

	f.Must(b, "agent", "cert", "revoke", "web")
	h.logs("probably revoked")
	f.Export(b, h.Board)
	h.logs("the directory has changed")
	h.puts()
	t.Log(h.Log(), f.Must(h.Board, "cat", fleet.ExportDir+"/fleet.json"))
}

func TestProxy_Rotation(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 2)
	b := f.Board(1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	h := newProxyHost(f, b)
	h.start()
	still := h.hold()
	orderSecret(f, b, "rotate", "--yes")
	still("both secrets work")
	orderSecret(f, b, "rotate", "--finish", "--yes")
	h.logs("ended with the former secret")
	f.Export(b, h.Board)
	h.puts()
}

// The board keeps running an earlier release, which also wrote the directory.
func TestProxy_OlderBoard(t *testing.T) {
	before := os.Getenv(fleet.Before)
	if before == "" {
		t.Skip("set " + fleet.Before + " to the agent of an earlier version")
	}
	f, upgrade := fleet.NewFrom(t, before, 2)
	b, h := f.Board(1), &proxyHost{Board: f.Board(2), f: f}
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	f.Must(b, "agent", "access", "on")
	f.Must(b, "agent", "cert", "issue", "web", "--role", ":rw", "--out", "/run/web")
	h.WriteFile("/tmp/web.tar", []byte(f.Must(b, "tar", "-cC", "/run", "web")), 0o600)
	f.Must(h.Board, "tar", "-xf", "/tmp/web.tar", "-C", "/tmp")
	upgrade()
	h.start()
	still := h.hold()
	b.SetAddress(network("10.77.3.1/16"))
	still("the board moved")
}

// TestProxy_RestoredTwice: all cards are restored from one snapshot twice, in a drill and then in earnest. A trial of
// that snapshot on a spare board gets no client, whether the fleet works or is off.
func TestProxy_RestoredTwice(t *testing.T) {
	fleet.Long(t)
	l := &lostFleet{Fleet: fleet.New(t, 3)}
	b, spare := l.Board(1), l.Board(2)
	l.profile, _ = l.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, NoMDNS: true}, b)
	h := newProxyHost(l.Fleet, b)
	l.save(b)
	restore := func(on *boards.Board) (cluster string) {
		on.PowerCut()
		on.Wipe()
		on.PowerOn()
		l.profile.Seeds = []string{on.Address()}
		l.foundEmpty(on)
		l.mustRecoverFromFile(on)
		return l.Members(on).Cluster()
	}
	serves := func(cluster string) {
		t.Helper()
		h.logs("serving cluster " + cluster)
		h.puts()
	}
	first := l.Members(b).Cluster()
	restore(spare)
	h.start("--seed", spare.Address())
	serves(first)
	b.PowerCut()
	h.mustServeNobody(func() { h.logs("serves another cluster") })
	boards.Vanish(spare)

	serves(restore(b))
	last := restore(b)
	serves(last)
	h.stop()
	h.start()
	serves(last)
}
