package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/agent"
	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/rollouts/reboot"
	"muster/systemd"
)

var update = flag.Bool("update", false, "rewrite the golden files and the generated references")

// TestMain lets the test binary stand in for the agent that a demo starts.
func TestMain(m *testing.M) {
	if os.Getenv(fakeVariable) != "" {
		os.Exit(fakeMain(os.Args[1:]))
	}
	os.Exit(m.Run())
}

// buffer is written by one goroutine and read by another.
type buffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

// testApp is an app without a system behind it.
type testApp struct {
	*app
	out, err *buffer
	runDir   string
}

var testNow = time.Date(2026, 3, 1, 2, 30, 0, 0, time.UTC)

func newTestApp(t *testing.T) *testApp {
	t.Helper()
	runDir := shortDir(t)
	out, errs := new(buffer), new(buffer)
	a := newApp([]string{"MUSTER_RUN_DIR=" + runDir, "MUSTER_CONFIG_DIR=" + filepath.Join(runDir, "etc"),
		"MUSTER_STATE_DIR=" + filepath.Join(runDir, "state")},
		strings.NewReader(""), out, errs)
	a.now = func() time.Time { return testNow }
	a.executable = func() (string, error) { return "/usr/bin/agent", nil }
	a.daemon = func(context.Context, agent.Config) error { t.Error("the daemon was started"); return nil }
	a.serveEtcd = func(context.Context, io.Reader, io.Writer, io.Writer, func(int)) int {
		t.Error("etcd was started")
		return 1
	}
	a.etcdctl = func(_, args []string) { t.Errorf("etcdctl was started: %q", args) }
	a.service = hostService{
		clockUnset:   func() bool { return false },
		etc:          t.TempDir(),
		rename:       func(context.Context, string) error { return nil },
		isRoot:       func() bool { return true },
		runnable:     func(string) error { return nil },
		installed:    func(context.Context) (bool, error) { return false, nil },
		serves:       func(context.Context, string) (bool, error) { return false, nil },
		state:        func(context.Context) (systemd.State, error) { return systemd.State{}, systemd.ErrNoSystemd },
		underJournal: func() bool { return false },
		enableStart:  func(context.Context, bool) error { t.Error("the service was started"); return nil },
		enable:       func(context.Context) error { t.Error("the service was enabled"); return nil },
		disable:      func(context.Context) (bool, error) { t.Error("the service was disabled"); return false, nil },
		stop:         func(context.Context) error { t.Error("the service was stopped"); return nil },
	}
	a.power = reboot.Host{
		Booted:   func() bool { return true },
		Required: func() bool { return false },
		ClockSet: func() bool { return true },
		Flush:    func() error { return nil },
		Shutdown: func(context.Context, bool) error { t.Error("the host was shut down"); return nil },
	}
	return &testApp{app: a, out: out, err: errs, runDir: runDir}
}

func (a *testApp) do(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	code = a.run(t.Context(), args)
	return code, a.out.String(), a.err.String()
}

// shortDir is a temporary folder whose path leaves room for a socket.
func shortDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "mt")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// fakeAgent answers on a control socket with whatever a test puts into it.
type fakeAgent struct {
	mu          sync.Mutex
	status      []control.Status // the last one stays
	unanswered  int              // how many status calls fail first
	explanation control.Explanation
	access      control.Access
	events      []control.Event
	reports     control.Reports

	heir    control.Heir     // who makes a new cluster
	refuse  string           // why every order is refused; "" to take it
	fails   bool             // what comes of an order is not told
	after   []control.Status // what status says once an order was taken
	ordered func(string)     // hears each order; may be nil

	control.Keeper
	control.Issuer
}

func serveFake(t *testing.T, runDir string, f *fakeAgent) *fakeAgent {
	t.Helper()
	l, err := net.Listen("unix", control.SocketPath(runDir))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: control.Handler(f)}
	done := make(chan struct{})
	go func() { defer close(done); _ = server.Serve(l) }()
	t.Cleanup(func() { server.Close(); <-done })
	return f
}

func (f *fakeAgent) Status(context.Context) (control.Status, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unanswered > 0 {
		f.unanswered--
		return control.Status{}, context.DeadlineExceeded
	}
	if len(f.status) == 0 {
		return control.Status{}, errors.New("no status")
	}
	s := f.status[0]
	if len(f.status) > 1 {
		f.status = f.status[1:]
	}
	return s, nil
}

func (f *fakeAgent) Explain(context.Context) (control.Explanation, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.explanation, nil
}

func (f *fakeAgent) State(context.Context) (any, error) {
	return map[string]string{"Row": "restart"}, nil
}

func (f *fakeAgent) Events(_ context.Context, after uint64) ([]control.Event, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.events[min(int(after), len(f.events)):], nil
}

func (f *fakeAgent) Reports(context.Context) (control.Reports, error) { return f.reports, nil }

func (f *fakeAgent) Access(context.Context) (control.Access, error) { return f.access, nil }

func (f *fakeAgent) Expel(ctx context.Context, e control.Expulsion) (who control.Followers, refusal string, err error) {
	who.Follow = []string{"board1"}
	if e.Check {
		return who, f.refuse, nil
	}
	refusal, err = f.Order(ctx, bootstrap.OrderExpel)
	return who, refusal, err
}

func (f *fakeAgent) Recover(ctx context.Context, r control.Recovery) (by control.Heir, refusal string, err error) {
	if r.Check {
		return f.heir, f.refuse, nil
	}
	refusal, err = f.Order(ctx, bootstrap.OrderRecover)
	return f.heir, refusal, err
}

// Order takes or refuses an order as the real agent does.
func (f *fakeAgent) Order(_ context.Context, what bootstrap.Order) (refusal string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ordered != nil {
		f.ordered(string(what))
	}
	switch {
	case f.refuse != "":
		return f.refuse, nil
	case f.fails:
		return "", context.Canceled
	case f.after != nil:
		f.status = f.after
	}
	return "", nil
}

// says changes what status says from now on.
func (f *fakeAgent) says(s ...control.Status) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.status = s
}

// golden compares with testdata/name, or writes it with -update.
func golden(t *testing.T, name, got string) {
	t.Helper()
	generated(t, filepath.Join("testdata", name), got)
}

// generated compares with a file, or writes it with -update.
func generated(t *testing.T, path, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s differs (go test ./cmd/agent -update rewrites it):\n%s", path, firstDifference(got, string(want)))
	}
}

// firstDifference shows both texts from the first line in which they differ.
func firstDifference(got, want string) string {
	g, w := strings.SplitAfter(got, "\n"), strings.SplitAfter(want, "\n")
	n := 0
	for n < min(len(g), len(w)) && g[n] == w[n] {
		n++
	}
	excerpt := func(lines []string) string { return strings.Join(lines[n:min(n+15, len(lines))], "") }
	return fmt.Sprintf("--- got, from line %d\n%s--- want\n%s", n+1, excerpt(g), excerpt(w))
}

// eventually waits for a condition.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	deadline := time.NewTimer(30 * time.Second)
	defer deadline.Stop()
	for !condition() {
		select {
		case <-tick.C:
		case <-deadline.C:
			t.Fatalf("never came: %s", what)
		}
	}
}
