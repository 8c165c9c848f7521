package agent

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/profiles"
)

// The test binary is the etcd child as well.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "etcd" {
		os.Exit(etcd.Serve(context.Background(), os.Stdin, os.Stdout, os.Stderr, os.Exit))
	}
	os.Exit(m.Run())
}

// running is an agent that runs in this process.
type running struct {
	config Config
	client *control.Client
	stop   func() error
	log    *lines
}

// lines captures a log.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// etcd is a client of the board's own member.
func (r *running) etcd(t *testing.T) *etcd.Client {
	t.Helper()
	pki := filepath.Join(r.config.StateDir, "pki")
	c, err := etcd.Dial(etcd.ClientConfig{Endpoints: []string{"https://" + r.config.Address.String() + ":2379"},
		CA:   filepath.Join(pki, "ca.pem"),
		Cert: filepath.Join(pki, "agent.pem"), Key: filepath.Join(pki, "agent-key.pem")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() }) // the test is done with the client
	return c
}

// startAgent runs an agent with a profile at an address, in a directory that outlives the agent.
func startAgent(t *testing.T, dir, name string, address netip.Addr, profile string) *running {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	r := &running{log: &lines{}}
	r.config = Config{StateDir: filepath.Join(dir, "state"), ConfigDir: filepath.Join(dir, "etc"),
		RunDir: filepath.Join(dir, "run"),
		Name:   name, Address: address, Identity: name, Child: []string{exe, "etcd"}, Version: "test",
		Log: zerolog.New(r.log).Level(zerolog.DebugLevel)}
	if profile != "" {
		if _, err := placing.FromFile(r.config.ConfigDir, r.config.StateDir, profile); err != nil {
			t.Fatal(err)
		}
	}
	r.client = control.NewClient(control.SocketPath(r.config.RunDir))
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() {
		for {
			if err := Run(ctx, r.config); !errors.Is(err, ErrRestart) {
				done <- err
				return
			}
		}
	}()
	r.stop = sync.OnceValue(func() error { cancel(); return <-done })
	t.Cleanup(func() {
		if err := r.stop(); err != nil {
			t.Errorf("%s ended with %v", name, err)
		}
		if t.Failed() {
			t.Logf("log of %s:\n%s", name, r.log)
		}
	})
	return r
}

// status waits until the agent's status meets the condition.
func (r *running) status(t *testing.T, what string, ok func(control.Status) bool) control.Status {
	t.Helper()
	var s control.Status
	deadline := time.Now().Add(60 * time.Second)
	for {
		got, err := r.client.Status(t.Context())
		if err == nil && ok(got) {
			return got
		}
		if err == nil {
			s = got
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: never %s; at last %+v (%v)", r.config.Name, what, s, err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// subnetsUsed counts the loopback subnets that were handed out.
var subnetsUsed atomic.Uint32

// loopback returns addresses on which the default ports are free. Each call gets another subnet: an agent that has
// ended keeps its status connections for a while, and they would dial into the next test.
func loopback(t *testing.T, n int) []netip.Addr {
	t.Helper()
	for range 150 {
		third := byte(100 + subnetsUsed.Add(1)%150)
		var out []netip.Addr
		for i := range n {
			a := netip.AddrFrom4([4]byte{127, 1, third, byte(10 + i)})
			if l, err := net.Listen("tcp", netip.AddrPortFrom(a, 7946).String()); err == nil {
				l.Close()
				out = append(out, a)
			}
		}
		if len(out) == n {
			return out
		}
	}
	t.Fatal("no free loopback addresses")
	return nil
}

// writeProfile makes a profile file and returns its path.
func writeProfile(t *testing.T, o profiles.NewOptions, edits ...string) string {
	t.Helper()
	o.Rand = rand.Reader
	b, err := profiles.New(o)
	if err != nil {
		t.Fatal(err)
	}
	// Defaults are commented out, and an edit must take effect.
	text := strings.NewReplacer(edits...).Replace(regexp.MustCompile(`(?m)^( *)#([a-z])`).ReplaceAllString(string(b),
		"$1$2"))
	path := filepath.Join(t.TempDir(), "lab.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func loopbackProfile(t *testing.T, boards, voters int, seed netip.Addr) string {
	return writeProfile(t, profiles.NewOptions{Cluster: "lab", Boards: boards, Voters: voters,
		Seeds: []string{seed.String()}},
		"mdns: true", "mdns: false", "local_endpoint: 127.0.0.1:2379", `local_endpoint: "off"`)
}

func inState(state string) func(control.Status) bool {
	return func(s control.Status) bool { return s.Board.State == state }
}

func TestThreeAgentsFoundRestartAndEnd(t *testing.T) {
	at := loopback(t, 3)
	profile := loopbackProfile(t, 3, 3, at[0])
	dir := t.TempDir()
	start := func() []*running {
		var all []*running
		for i, a := range at {
			name := fmt.Sprintf("b%d", i)
			all = append(all, startAgent(t, filepath.Join(dir, name), name, a, profile))
		}
		return all
	}
	// The state is that of the last decision, so it can lag behind the quorum, which the status reads afresh.
	healthy := func(state string) func(control.Status) bool {
		return func(s control.Status) bool {
			return s.Cluster.Quorum != nil && *s.Cluster.Quorum && len(s.Members) == 3 && s.Board.Role == "voter" &&
				s.Cluster.Leader != nil && s.Board.State == state
		}
	}
	first := start()
	ids := map[string]bool{}
	var founded control.Status
	for _, r := range first {
		founded = r.status(t, "a voter with a quorum", healthy("found/agreed"))
		ids[*founded.Cluster.ID] = true
	}
	if len(ids) != 1 {
		t.Fatalf("cluster IDs %v, want one", ids)
	}
	for _, m := range founded.Members {
		if m.Board == nil || !m.Started || m.DBSize == nil {
			t.Errorf("member %+v is not joined with its board", m)
		}
	}
	for _, r := range first {
		if err := r.stop(); err != nil {
			t.Errorf("%s: %v", r.config.Name, err)
		}
		if _, err := r.client.Status(t.Context()); !errors.Is(err, control.ErrNoAgent) {
			t.Errorf("%s still answers: %v", r.config.Name, err)
		}
	}
	for _, r := range start() {
		s := r.status(t, "back with a quorum", healthy("restart"))
		if *s.Cluster.ID != *founded.Cluster.ID {
			t.Errorf("%s: cluster %s, want the same cluster", r.config.Name, *s.Cluster.ID)
		}
	}
	p, err := profiles.Load(profile)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range first {
		if strings.Contains(r.log.String(), p.Secret.Reveal()) {
			t.Errorf("%s: the secret is in the log", r.config.Name)
		}
	}
}

func TestAgentWithoutAProfileIdlesUntilThereIsOne(t *testing.T) {
	at := loopback(t, 1)
	r := startAgent(t, t.TempDir(), "alone", at[0], "")
	s := r.status(t, "idle", inState("idle/no-profile"))
	if s.Fleet != nil || s.Members != nil || s.Board.Hint == "" || s.Cluster.ID != nil {
		t.Errorf("without a profile: %+v", s)
	}
	if _, err := placing.FromFile(r.config.ConfigDir, r.config.StateDir, loopbackProfile(t, 1, 1, at[0])); err != nil {
		t.Fatal(err)
	}
	r.status(t, "a cluster of one", func(s control.Status) bool {
		return s.Board.State == "found/agreed" && *s.Cluster.Quorum
	})
}

func TestSecondAgentOnOneStateDirectory(t *testing.T) {
	at := loopback(t, 1)
	dir := t.TempDir()
	r := startAgent(t, dir, "one", at[0], loopbackProfile(t, 3, 3, at[0]))
	r.status(t, "waiting", inState("found/waiting"))
	if err := Run(t.Context(), r.config); !errors.Is(err, ErrSecondAgent) {
		t.Errorf("got %v, want ErrSecondAgent", err)
	}
	before, err := os.ReadFile(placing.ProfilePath(r.config.ConfigDir))
	if err != nil {
		t.Fatal(err)
	}
	refused := r.config
	refused.Profile = loopbackProfile(t, 5, 3, at[0])
	if err := Run(t.Context(), refused); !errors.Is(err, ErrSecondAgent) {
		t.Errorf("with another profile: got %v, want ErrSecondAgent", err)
	}
	after, err := os.ReadFile(placing.ProfilePath(r.config.ConfigDir))
	if err != nil || string(after) != string(before) {
		t.Errorf("a refused agent replaced the profile of the one that runs (%v)", err)
	}
	other := r.config
	other.StateDir = filepath.Join(dir, "other")
	if err := Run(t.Context(), other); !errors.Is(err, ErrSecondAgent) {
		t.Errorf("the same run directory: got %v, want ErrSecondAgent", err)
	}
	if _, err := r.client.Status(t.Context()); err != nil {
		t.Errorf("the first agent suffered: %v", err)
	}
}

func TestExplainTellsWhatTheDecisionRestsOn(t *testing.T) {
	at := loopback(t, 1)
	r := startAgent(t, t.TempDir(), "one", at[0], loopbackProfile(t, 3, 3, at[0]))
	r.status(t, "waiting", inState("found/waiting"))
	e, err := r.client.Ask(t.Context(), control.GetExplanation)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"cluster \"lab\"", at[0].String(), "No other board", "data directory is empty",
		"no bootstrap plan", "etcd is not running"} {
		if !strings.Contains(strings.Join(e.Saw, " "), want) {
			t.Errorf("%q is not among %q", want, e.Saw)
		}
	}
	if e.Why != "discovered 1 board (counting this board), but 3 are needed to create the cluster. Waiting for more boards to run "+
		"Muster with this profile" {
		t.Errorf("why: %q", e.Why)
	}
}

func TestWhatCannotBeWrittenIsSaid(t *testing.T) {
	for name, block := range map[string]string{"a promise": "founding.json.tmp",
		"a certificate": "pki/node-key.pem.tmp"} {
		t.Run(name, func(t *testing.T) {
			at, dir := loopback(t, 1), t.TempDir()
			// A directory that is not empty stands where a temporary file belongs.
			inside := filepath.Join(dir, "state", block, "in the way")
			if err := os.MkdirAll(inside, 0o700); err != nil {
				t.Fatal(err)
			}
			r := startAgent(t, dir, "one", at[0], loopbackProfile(t, 1, 1, at[0]))
			s := r.status(t, "told what fails",
				func(s control.Status) bool { return strings.Contains(s.Board.Why, filepath.Base(block)) })
			if s.Board.Hint == "" || s.Cluster.Founded {
				t.Errorf("hint %q, founded %v", s.Board.Hint, s.Cluster.Founded)
			}
			// The agent itself removes the empty one, perhaps in this very moment.
			if err := os.Remove(inside); err != nil {
				t.Fatal(err)
			}
			r.status(t, "a cluster of one", func(s control.Status) bool {
				return *s.Cluster.Quorum && s.Board.State == "found/agreed"
			})
		})
	}
}

// TestDumpOfARunningAgentDecidesTheSame: what `agent explain --dump` prints is enough for a row test.
func TestDumpOfARunningAgentDecidesTheSame(t *testing.T) {
	at := loopback(t, 1)[0]
	r := startAgent(t, t.TempDir(), "one", at, loopbackProfile(t, 3, 3, at))
	status := r.status(t, "it waits for the others", inState("found/waiting"))
	dump, err := r.client.Ask(t.Context(), control.GetState)
	if err != nil {
		t.Fatal(err)
	}
	var state bootstrap.State
	if err := json.Unmarshal(dump, &state); err != nil {
		t.Fatal(err)
	}
	if a := bootstrap.Decide(state); string(a.Row) != status.Board.State || a.Why != status.Board.Why {
		t.Errorf("the dump decides %s: %s; the agent %s: %s", a.Row, a.Why, status.Board.State, status.Board.Why)
	}
}
