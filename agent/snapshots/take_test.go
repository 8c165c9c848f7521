package snapshots

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/testport"
	"muster/internal/wholefile"
)

// TestMain runs this binary as the child that the tests start.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "as-child" {
		os.Exit(etcd.Serve(context.Background(), os.Stdin, os.Stdout, os.Stderr, os.Exit))
	}
	os.Exit(m.Run())
}

// child is the command that runs a server: see childArgs in bootstrap/etcd.
func child(t *testing.T) []string {
	t.Helper()
	if agent := os.Getenv("MUSTER_CHILD"); agent != "" {
		return []string{agent, "etcd"}
	}
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return []string{exe, "as-child"}
}

// cluster is one member that runs until the test ends.
func cluster(t *testing.T, change ...func(*etcd.Config)) (Source, *clientv3.Client) {
	t.Helper()
	from, client, _, _ := member(t, change...)
	return from, client
}

// member is cluster with its data directory and a way to kill it.
func member(t *testing.T, change ...func(*etcd.Config)) (from Source, client *clientv3.Client, dir string,
	kill func()) {
	t.Helper()
	at := func() string { return "http://" + testport.Next().String() }
	c := etcd.Config{Name: "one", Dir: filepath.Join(t.TempDir(), "etcd"), PeerURL: at(), ClientURL: at(), Token: "t",
		State: "new"}
	c.InitialCluster = c.Name + "=" + c.PeerURL
	for _, f := range change {
		f(&c)
	}
	ch, err := etcd.Spawn(child(t), c, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ch.Kill()
		if <-ch.Done(); t.Failed() {
			t.Logf("the member: %v", ch.Exit())
		}
	})
	for e := (etcd.Event{}); e.Kind != etcd.EventReady; e = <-ch.Events() {
		if e.Kind == etcd.EventStopped {
			t.Fatalf("the member did not start: %s", e.Why)
		}
	}
	client, err = clientv3.New(clientv3.Config{Endpoints: []string{c.ClientURL}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return Source{Endpoints: []string{c.ClientURL}, Reader: etcd.Subprocess{Argv: child(t), Log: zerolog.Nop()}}, client,
		c.Dir, ch.Kill
}

func put(t *testing.T, c *clientv3.Client, n int) {
	t.Helper()
	for i := range n {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		_, err := c.Put(ctx, fmt.Sprintf("key%d", i), "value")
		if cancel(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestStore goes through the life of a store: taken, verified, damaged, removed.
func TestStore(t *testing.T) {
	from, c := cluster(t)
	store := NewStore(filepath.Join(t.TempDir(), "snapshots"))
	if list, err := store.List(); err != nil || list != nil {
		t.Fatalf("without a directory: %v, %v", list, err)
	}
	take := func() control.Snapshot {
		t.Helper()
		s, err := store.Take(t.Context(), from)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	put(t, c, 9)
	first := take()
	if first.Name != "0001-10" || first.Revision != 10 || first.Changes != 9 || !first.Verified() ||
		first.From != "one" || first.Cluster == "" || first.Packed >= first.Size || first.Etcd != etcd.Version() {
		t.Errorf("the first: %+v", first)
	}
	if err := store.Remove(t.Context(), first.Name); !errors.Is(err, control.ErrRefused) ||
		!strings.Contains(err.Error(), "only verified") {
		t.Errorf("remove the only one: %v", err)
	}
	left := filepath.Join(store.dir, "plain"+part)
	if err := os.WriteFile(left, []byte("of an attempt that was cut off"), 0o600); err != nil {
		t.Fatal(err)
	}
	put(t, c, 1)
	second := take()
	list, err := store.List()
	if err != nil || len(list) != 2 || list[0].Name != "0002-11" || !slices.Equal(list[1].Same, first.Same) {
		t.Fatalf("kept: %+v, %v", list, err)
	}
	if files, _ := os.ReadDir(store.dir); len(files) != 4 {
		t.Errorf("the directory holds %v", files)
	}
	if s, err := store.Verify(t.Context(), second.Name, from.Reader); err != nil || s.Revision != 11 {
		t.Errorf("verify: %+v, %v", s, err)
	}
	// A stored .json record may not name the last entry of the log.
	older := second
	older.Term, older.Index = 0, 0
	if err := wholefile.WriteSealed(wholefile.Private(), filepath.Join(store.dir, second.Name+fact), older); err != nil {
		t.Fatal(err)
	}
	if _, err := store.Verify(t.Context(), second.Name, from.Reader); err != nil {
		t.Errorf("verify an older record: %v", err)
	}
	if s, err := store.find(second.Name); err != nil || s.Index == 0 || s.Index != second.Index || s.Term != second.Term {
		t.Errorf("the older record was not completed: %+v, %v", s, err)
	}
	if s, err := store.Rehearse(t.Context(), second.Name, from.Reader, etcd.Config{}); err != nil ||
		s.Rehearsed == nil {
		t.Errorf("rehearse: %+v, %v", s, err)
	}
	if list, err := store.List(); err != nil || list[0].Rehearsed == nil || list[1].Rehearsed != nil {
		t.Errorf("after a rehearsal: %+v, %v", list, err)
	}
	if files, _ := os.ReadDir(store.dir); len(files) != 4 {
		t.Errorf("the rehearsal has left %v", files)
	}
	damage(t, filepath.Join(store.dir, second.Name+data))
	if _, err := store.Verify(t.Context(), second.Name, from.Reader); !errors.Is(err, etcd.ErrUnsound) {
		t.Errorf("verify a damaged one: %v", err)
	}
	if list, err := store.List(); err != nil || list[0].Verified() || !list[1].Verified() {
		t.Errorf("after damage was found: %+v, %v", list, err)
	}
	if err := store.Remove(t.Context(), first.Name); !errors.Is(err, control.ErrRefused) {
		t.Errorf("remove the last sound one: %v", err)
	}
	// Another one under its name is whole, and not what was taken.
	swap(t, filepath.Join(store.dir, first.Name+data), filepath.Join(store.dir, second.Name+data))
	if _, err := store.Verify(t.Context(), second.Name, from.Reader); !errors.Is(err, ErrChanged) {
		t.Errorf("verify an exchanged one: %v", err)
	}
	damage(t, filepath.Join(store.dir, second.Name+fact))
	if list, err := store.List(); err != nil || len(list) != 2 || list[0].Verified() || list[0].Packed == 0 {
		t.Errorf("with damaged facts: %+v, %v", list, err)
	}
	if err := store.Remove(t.Context(), second.Name); err != nil {
		t.Error(err)
	}
	for _, name := range []string{second.Name, "", "../snapshots/0001-10", "0001-10.db.gz"} {
		if err := store.Remove(t.Context(), name); !errors.Is(err, ErrNone) {
			t.Errorf("remove %q: %v, want ErrNone", name, err)
		}
	}
}

// damage flips a bit in the middle of a file.
func damage(t *testing.T, path string) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err == nil {
		b[len(b)/2] ^= 1
		err = os.WriteFile(path, b, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// swap copies a file over another one.
func swap(t *testing.T, from, to string) {
	t.Helper()
	b, err := os.ReadFile(from)
	if err == nil {
		err = os.WriteFile(to, b, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestTakeLeavesNothing: what fails leaves no file, and says why.
func TestTakeLeavesNothing(t *testing.T) {
	from, _ := cluster(t)
	dir := t.TempDir()
	silent := from
	silent.Reader.Argv = []string{"/bin/true"}
	foreign := from
	foreign.Cluster = "beef"
	nobody := from
	nobody.Endpoints = []string{"http://127.0.0.1:1"}
	for why, from := range map[string]Source{"exited without a result": silent, "expected cluster beef": foreign,
		"list members": nobody} {
		_, err := Take(t.Context(), from, filepath.Join(dir, "file"))
		if err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%v, want %q", err, why)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Take(ctx, from, filepath.Join(dir, "file")); !errors.Is(err, context.Canceled) {
		t.Errorf("called off: %v", err)
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
		t.Errorf("left behind: %v, %v", files, err)
	}
}

// TestReadFile takes files as they come back from a safe place.
func TestReadFile(t *testing.T) {
	from, c := cluster(t)
	put(t, c, 3)
	dir := t.TempDir()
	plain, packed := filepath.Join(dir, "a.db"), filepath.Join(dir, "a.db.gz")
	if _, err := Take(t.Context(), from, plain); err != nil {
		t.Fatal(err)
	}
	if _, err := pack(plain, packed, quickly); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{plain, packed} {
		before, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		s, err := ReadFile(t.Context(), path, dir, from.Reader)
		if after, _ := os.ReadFile(path); err != nil || s.Revision != 4 || !bytes.Equal(before, after) {
			t.Errorf("%s: %+v, %v; changed: %t", path, s, err, !bytes.Equal(before, after))
		}
	}
	for what, content := range map[string]string{"empty": "", "text": "hello", "a head of gzip": "\x1f\x8b\x08"} {
		if err := os.WriteFile(plain, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadFile(t.Context(), plain, dir, from.Reader); !errors.Is(err, etcd.ErrUnsound) {
			t.Errorf("%s: %v, want ErrUnsound", what, err)
		}
	}
	if files, _ := os.ReadDir(dir); len(files) != 2 {
		t.Errorf("left behind: %v", files)
	}
}

func TestChoose(t *testing.T) {
	// said is what each voter says: its leader, "!" for an alarm, "-" for silence.
	for _, c := range []struct{ own, said, want string }{
		{"b", "a a a", "b"}, {"a", "a a a", "b"}, {"", "a a a", "b"}, {"b", "a - a", "c"}, {"b", "a a! a", "c"},
		{"", "a - -", "a"}, {"b", "a! a! a!", "b"}, {"a", "- - -", ""}, {"", "a a! a!", "a"},
	} {
		var voters []voter
		for i, word := range strings.Fields(c.said) {
			v := voter{Member: etcd.Member{Member: bootstrap.Member{ID: string(rune('a' + i))}}}
			if leader, alarm := strings.CutSuffix(word, "!"); word != "-" {
				v.said = &etcd.Status{Leader: leader}
				if alarm {
					v.said.Errors = []string{"NOSPACE"}
				}
			}
			voters = append(voters, v)
		}
		if got, ok := choose(voters, c.own); got.ID != c.want || ok != (c.want != "") {
			t.Errorf("%q on the board of %q: %q, want %q", c.said, c.own, got.ID, c.want)
		}
	}
}

// TestTakeStopped takes a snapshot of a member that has ended, as before its data goes to a newer etcd.
func TestTakeStopped(t *testing.T) {
	from, c, dir, kill := member(t)
	put(t, c, 9)
	if _, err := c.Maintenance.Defragment(t.Context(), from.Endpoints[0]); err != nil { // writes all that is pending
		t.Fatal(err)
	}
	kill()
	store := NewStore(filepath.Join(t.TempDir(), "snapshots"))
	take := func() control.Snapshot {
		t.Helper()
		s, err := store.TakeStopped(t.Context(), etcd.DatabasePath(dir), nil,
			control.Snapshot{Cluster: "c", Etcd: "3.6.0", From: "one"}, from.Reader)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	first := take()
	if first.Revision != 10 || first.Cluster != "c" || first.Etcd != "3.6.0" || first.Verified() {
		t.Errorf("it says of itself %+v", first)
	}
	took, err := store.Rehearse(t.Context(), first.Name, from.Reader, etcd.Config{})
	if err != nil || took.Rehearsed == nil {
		t.Errorf("it cannot be restored: %+v, %v", took, err)
	}
	if again := take(); again.Name != first.Name {
		t.Errorf("the same data was kept twice, as %s and %s", first.Name, again.Name)
	}
	if _, err := store.TakeStopped(t.Context(), filepath.Join(dir, "none"), nil, control.Snapshot{},
		from.Reader); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("of a member without a database: %v", err)
	}
	if left, _ := filepath.Glob(filepath.Join(store.dir, "*"+part)); left != nil {
		t.Errorf("left behind: %v", left)
	}
}

// dial returns a client that repeats nothing.
func (s Source) dial(endpoints []string) (*etcd.Client, error) {
	return etcd.Dial(etcd.ClientConfig{Endpoints: endpoints, CA: s.Files.CA, Cert: s.Files.Cert, Key: s.Files.Key})
}
