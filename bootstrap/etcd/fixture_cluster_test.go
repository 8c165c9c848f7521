package etcd

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

// childArgs is the command that runs a server. MUSTER_CHILD names an agent for that: servers in this binary are slow
// under the race detector, and the tests of package agent have those.
func childArgs() []string {
	if agent := os.Getenv("MUSTER_CHILD"); agent != "" {
		return []string{agent, "etcd"}
	}
	return []string{ownBinary(), "as-child"}
}

// ownBinary can be started as anything that TestMain knows.
func ownBinary() string {
	exe, err := os.Executable()
	if err != nil {
		panic(err)
	}
	return exe
}

// bound is far more than anything here takes; only a failure waits so long.
const bound = 60 * time.Second

func soon(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), bound)
	t.Cleanup(cancel)
	return ctx
}

// eventually waits for a condition.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(bound); !ok(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("still not: %s", what)
		}
	}
}

// logs is a zerolog target that several goroutines write and a test reads.
type logs struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logs) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logs) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// spawn starts a child that the test's end kills.
func spawn(t *testing.T, c Config) *Child {
	t.Helper()
	return spawnCommand(t, childArgs(), c)
}

func spawnCommand(t *testing.T, args []string, c Config) *Child {
	t.Helper()
	l := &logs{}
	ch, err := Spawn(args, c, zerolog.New(l).Level(zerolog.InfoLevel))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_ = ch.Stop(ctx)
		if t.Failed() {
			t.Logf("%s: %v, log:\n%s", c.Name, ch.Exit(), l)
		}
	})
	return ch
}

// next waits for an event of a child that must be of this kind. Progress, members, log positions and
// reports of slowness, which come when they like, are passed over unless they are waited for.
func next(t *testing.T, ch *Child, kind EventKind) Event {
	t.Helper()
	over := time.After(bound)
	for {
		select {
		case e := <-ch.Events():
			if e.Kind != kind && (e.Kind == EventProgress || e.Kind == EventMembers || e.Kind == EventPosition ||
				e.Kind == EventCatchUp || e.Kind == EventDiskWait || e.Kind == EventSpace || e.Kind == EventLoad) {
				continue
			}
			if e.Kind != kind {
				t.Fatalf("event %q (%s), want %q", e.Kind, e.Why, kind)
			}
			return e
		case <-over:
			t.Fatalf("no event %q", kind)
			return Event{}
		}
	}
}

// ended waits for the end of a child.
func ended(t *testing.T, ch *Child) Exit {
	t.Helper()
	select {
	case <-ch.Done():
		return ch.Exit()
	case <-time.After(bound):
		t.Fatal("the child does not end")
		return Exit{}
	}
}

// kill is a power cut for one child.
func kill(t *testing.T, ch *Child) {
	t.Helper()
	if err := syscall.Kill(ch.cmd.Process.Pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if e := ended(t, ch); e.Kind != ExitKilled {
		t.Fatalf("killed child ended as %v", e)
	}
}

// address is the i-th board's. It is this process's own: other tests on this
// machine take from the same range of ports.
func address(i int) string {
	pid := os.Getpid()
	return fmt.Sprintf("127.%d.%d.%d", 64+i, pid>>8&255, pid&255)
}

// lastPort is the last one that a test took.
var lastPort atomic.Int32

// ports are two that no other test uses. Tests that run at the same time and ask the kernel for free ones may get the
// same.
func ports() (peer, client int32) {
	client = 10_000 + lastPort.Add(2)
	return client - 1, client
}

// members are configurations for n founders of one cluster; with TLS if files is not empty.
func members(t *testing.T, n int, files TLSFiles) []Config {
	t.Helper()
	scheme := "http"
	if files.CA != "" {
		scheme = "https"
	}
	var list []Config
	var initial []string
	for i := range n {
		ip := address(i)
		peer, client := ports()
		c := Config{
			Name: fmt.Sprintf("board-%d", i+1), Dir: filepath.Join(t.TempDir(), "etcd"),
			PeerURL:   fmt.Sprintf("%s://%s:%d", scheme, ip, peer),
			ClientURL: fmt.Sprintf("%s://%s:%d", scheme, ip, client),
			Token:     "token-of-the-plan", State: "new", QuotaBytes: 64 << 20, BoardMemory: 1 << 30,
			CA: files.CA, Cert: files.Cert, Key: files.Key,
		}
		list = append(list, c)
		initial = append(initial, c.Name+"="+c.PeerURL)
	}
	for i := range list {
		list[i].InitialCluster = strings.Join(initial, ",")
	}
	return list
}

// restarted is the configuration of a later start.
func restarted(c Config) Config {
	c.InitialCluster, c.Token, c.State = "", "", ""
	return c
}

// spawnAll starts all and waits until they are ready.
func spawnAll(t *testing.T, cs []Config) (children []*Child, ready []Event) {
	t.Helper()
	for _, c := range cs {
		children = append(children, spawn(t, c))
	}
	for _, ch := range children {
		next(t, ch, EventStarted)
		ready = append(ready, next(t, ch, EventReady))
	}
	return children, ready
}

func dial(t *testing.T, cs ...Config) *Client {
	t.Helper()
	var eps []string
	for _, c := range cs {
		eps = append(eps, c.ClientURL)
	}
	c, err := Dial(ClientConfig{Endpoints: eps, CA: cs[0].CA, Cert: cs[0].Cert, Key: cs[0].Key})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}
