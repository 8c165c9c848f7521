package remote

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"muster/agent/control"
	"muster/profiles"
)

// lab is a fleet of servers on loopback addresses that share a port. Its profile has no mDNS.
type lab struct {
	t         *testing.T
	profile   *profiles.Profile
	authority atomic.Pointer[profiles.Authority]
	cache     string
	viaFile   string
	notes     []string

	mu         sync.Mutex
	boards     map[string]net.Listener
	older      string            // the board whose version is too old
	requests   []string          // the boards that got one
	hangsUp    bool              // before it answers a request for a change
	cards      map[string]string // by board, once it has another card than its first; "": a card without a key
	split      string            // the board that neither sees the others nor is seen
	quorum     string            // the boards that a quorum answers
	unwritable string            // the board whose disk takes no writes
	left       string            // the board that has left the fleet
	clusters   map[string]string // by board
	versions   map[string]string // by board
	snapshots  map[string]string // the one snapshot of each board
	poses      map[string]string // as whom a board answers
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newLab(t *testing.T) *lab {
	l := &lab{t: t, cache: t.TempDir(), viaFile: filepath.Join(t.TempDir(), "lab.yaml.via"),
		boards: map[string]net.Listener{}, cards: map[string]string{}, poses: map[string]string{},
		profile: &profiles.Profile{Cluster: "lab", Secret: must(profiles.NewSecret(rand.Reader))}}
	l.authority.Store(must(l.profile.Authority()))
	return l
}

// start puts a board at an address, and takes it from its former one.
func (l *lab) start(name, address string) {
	l.stop(name)
	listener := must(net.Listen("tcp", fmt.Sprintf("%s:%d", address, l.profile.Discovery.GossipPort)))
	l.t.Cleanup(func() { listener.Close() })
	l.profile.Discovery.GossipPort = listener.Addr().(*net.TCPAddr).Port
	l.mu.Lock()
	defer l.mu.Unlock()
	l.boards[name] = listener
	server := control.NewRemoteServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == control.DirectoryPath {
			json.NewEncoder(w).Encode(l.directory(name))
		} else if r.Method == http.MethodPost {
			l.mu.Lock()
			defer l.mu.Unlock()
			if l.requests = append(l.requests, name); l.hangsUp {
				panic(http.ErrAbortHandler)
			} else if name == l.unwritable {
				http.Error(w, "read-only file system", http.StatusInternalServerError)
			}
		} else if strings.HasSuffix(r.URL.Path, "/snapshots") {
			l.mu.Lock()
			defer l.mu.Unlock()
			json.NewEncoder(w).Encode(control.Snapshots{Here: []control.Snapshot{{Name: l.snapshots[name]}}})
		} else {
			json.NewEncoder(w).Encode(l.status(name))
		}
	}), func(string) control.Identity {
		l.mu.Lock()
		defer l.mu.Unlock()
		return control.Identity{Board: "id-" + cmp.Or(l.poses[name], name), Authority: l.authority.Load(),
			Seed: l.seed(name)}
	})
	go func() {
		for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
			server.Visit(c, func() {})
		}
	}()
}

func (l *lab) seed(name string) (seed [ed25519.SeedSize]byte) {
	card, changed := l.cards[name]
	if !changed || card != "" {
		copy(seed[:], name+"/"+card)
	}
	return seed
}

func (l *lab) stop(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if listener := l.boards[name]; listener != nil {
		listener.Close()
		delete(l.boards, name)
	}
}

func (l *lab) status(own string) control.Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := control.Status{Board: control.Board{Name: own, Version: l.versions[own]}}
	if own == l.older {
		s.Board.Version = "0.5.0"
	}
	for name, version := range l.versions {
		s.Boards = append(s.Boards, control.BoardSeen{ID: "id-" + name, Name: name, Alive: true, Version: &version})
	}
	return s
}

func (l *lab) directory(own string) (d control.Directory) {
	l.mu.Lock()
	defer l.mu.Unlock()
	d.Keys = map[string][]byte{}
	d.Cluster, d.Quorum = l.clusters[own], slices.Contains(strings.Fields(l.quorum), own)
	d.BadDisk, d.Left = own == l.unwritable, own == l.left
	for name, listener := range l.boards {
		if l.poses[own] != "" && name != own {
			continue // a thief hides the others
		}
		shown, seed := name, l.seed(name)
		if name == own {
			shown = cmp.Or(l.poses[own], own)
		}
		d.Keys["id-"+shown] = ed25519.NewKeyFromSeed(seed[:]).Public().(ed25519.PublicKey)
		d.Boards = append(d.Boards, control.Whereabouts{ID: "id-" + shown, Name: shown,
			Alive: (name == l.split) == (own == l.split), Address: listener.Addr().(*net.TCPAddr).IP.String()})
		if last := len(d.Boards) - 1; name == own {
			d.Boards[0], d.Boards[last] = d.Boards[last], d.Boards[0]
		}
	}
	return d
}

// command is a new run of a command.
func (l *lab) command(board string) *Fleet {
	l.notes = nil
	return must(Open(Config{Profile: l.profile, CacheDir: l.cache,
		Board:  profiles.Seed{Host: board, Port: l.profile.Discovery.GossipPort},
		Notify: func(text string) { l.notes = append(l.notes, text) }}))
}

func (l *lab) mustReach(f *Fleet, name, note string) {
	l.t.Helper()
	s, err := control.NewRemoteClient(f).Status(l.t.Context())
	notes := strings.Join(l.notes, "\n")
	if err != nil || s.Board.Name != name || !strings.Contains(notes, note) || note == "" && notes != "" {
		l.t.Fatalf("%q answered, want %q: %v; notes %q, want %q", s.Board.Name, name, err, notes, note)
	}
	l.notes = nil
}

func TestLeavesABoardThatIsCutOff(t *testing.T) {
	l := newLab(t)
	l.start("one", "127.0.34.1")
	l.start("two", "127.0.34.2")
	l.start("three", "127.0.34.3")
	l.mustReach(l.command("127.0.34.1"), "one", "")
	l.mu.Lock()
	l.split = "one"
	l.mu.Unlock()
	l.mustReach(l.command("127.0.34.1"), "one", "") // the owner may ask it by name
	s, err := control.NewRemoteClient(l.command("")).Status(t.Context())
	if notes := strings.Join(l.notes, "\n"); err != nil || s.Board.Name == "one" ||
		notes != "one is cut off from other boards, asking "+s.Board.Name+" instead" {
		t.Fatalf("%q answered: %v; notes %q", s.Board.Name, err, notes)
	}
	l.mustReach(l.command(""), s.Board.Name, "")
}

func TestPrefersAQuorumToMoreBoards(t *testing.T) {
	l := newLab(t)
	l.split, l.quorum = "one", "one"
	l.start("one", "127.0.34.1")
	l.start("two", "127.0.34.2")
	l.start("three", "127.0.34.3")
	l.mustReach(l.command("127.0.34.2"), "two", "")
	l.mustReach(l.command(""), "one", "two is cut off from other boards, asking one")
	l.mustReach(l.command(""), "one", "")

	if err := l.command("127.0.34.2").NoQuorumElsewhere(t.Context()); !errors.Is(err, control.ErrRefused) {
		t.Errorf("a recovery beside a quorum: %v", err)
	}
	l.stop("one")
	if err := l.command("127.0.34.2").NoQuorumElsewhere(t.Context()); err != nil {
		t.Errorf("a recovery without a quorum: %v", err)
	}
}

// A board that has restarted behind the split lists no others. Neither does a spare one, on which a backup is tried.
func TestLeavesALoneBoardOnlyForItsOwnCluster(t *testing.T) {
	for cluster, want := range map[string]string{"ours": "one", "a trial": "two", "": "two"} {
		l := newLab(t)
		l.quorum, l.poses["two"], l.clusters = "one", "two", map[string]string{"one": "ours", "two": cluster}
		l.start("one", "127.0.34.1")
		l.start("two", "127.0.34.2")
		l.mustReach(l.command("127.0.34.1"), "one", "")
		if err := l.command("127.0.34.2").NoQuorumElsewhere(t.Context()); (err != nil) != (want == "one") {
			t.Errorf("%q: a recovery: %v", cluster, err)
		}
		if d, err := l.command("").Directory(t.Context()); err != nil || d.Boards[0].Name != want {
			t.Errorf("%q: %v answered, want %s: %v", cluster, d.Boards, want, err)
		}
		l.stop("one")
		l.stop("two")
	}
}

func TestReachesANamedBoardThatIsCutOff(t *testing.T) {
	l := newLab(t)
	l.start("one", "127.0.34.1")
	l.start("two", "127.0.34.2")
	l.mustReach(l.command("127.0.34.1"), "one", "")
	l.mu.Lock()
	l.split = "two"
	l.mu.Unlock()
	l.mustReach(l.command("id-two"), "two", "")
}

func TestFollowsTheBoard(t *testing.T) {
	l := newLab(t)
	l.start("one", "127.0.34.1")
	l.start("two", "127.0.34.2")
	watch := l.command("127.0.34.2")
	l.mustReach(watch, "two", "")
	l.mustReach(l.command(""), "two", "")

	l.start("two", "127.0.34.3")
	l.mustReach(watch, "two", "asking two at 127.0.34.3")
	l.mustReach(l.command("127.0.34.2"), "two", "connection refused, asking two at 127.0.34.3")

	l.stop("two")
	l.mustReach(watch, "one", "asking one at 127.0.34.1")
	l.start("two", "127.0.34.4")
	watch.located = time.Time{}
	l.mustReach(watch, "two", "asking two at 127.0.34.4")

	// The boards exchange their addresses.
	l.stop("one")
	l.start("two", "127.0.34.1")
	l.start("one", "127.0.34.4")
	l.mustReach(watch, "two", "asking two at 127.0.34.1")
}

func TestSeedsAndADamagedCache(t *testing.T) {
	l := newLab(t)
	l.start("one", "127.0.34.1")
	if _, err := l.command("").Directory(t.Context()); !errors.Is(err, control.ErrNoAgent) ||
		!strings.Contains(err.Error(), "no board's address is known") {
		t.Errorf("with nothing to go by: %v", err)
	}
	l.profile.Discovery.Seeds = []profiles.Seed{{Host: "127.0.34.1", Port: l.profile.Discovery.GossipPort}}
	if err := os.WriteFile(l.command("").files[0], []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	l.mustReach(l.command(""), "one", "")
	l.profile.Discovery.Seeds = nil
	l.mustReach(l.command(""), "one", "")
}

func TestNamed(t *testing.T) {
	m := memory{}.with([]control.Whereabouts{{ID: "0a", Name: "Pi-1", Address: "10.0.0.1"},
		{ID: "0b", Name: "pi-2", Address: "10.0.0.2"}}).
		with([]control.Whereabouts{{ID: "0c", Name: "pi-3", Address: "10.0.0.1", Alive: true},
			{ID: "0a", Name: "Pi-1", Address: "10.0.0.9", Alive: true}})
	for host, want := range map[string]string{"0B": "0b", "pi-1": "0a", "pi-2.local": "0b", "10.0.0.9": "0a",
		"10.0.0.1": "0c", "pi-4": ""} {
		if got := m.named(host).ID; got != want {
			t.Errorf("%s is board %q, want %q", host, got, want)
		}
	}
}

func TestOnlyTheSecretOpensABoard(t *testing.T) {
	l := newLab(t)
	l.start("one", "127.0.34.1")
	authority := l.authority.Load()
	next := must(l.profile.With(must(profiles.NewSecret(rand.Reader))).Authority())
	readerName := must(control.ReaderTLS(authority)).Certificates[0].Leaf.Subject.CommonName
	reader := profiles.Request{CommonName: readerName, Client: true}
	for name, c := range map[string]struct {
		by      *profiles.Authority
		request profiles.Request
	}{
		"an application, whatever its name": {authority, profiles.Request{CommonName: readerName, Application: true}},
		"the one of agent env":              {authority, profiles.Request{CommonName: "root", Client: true}},
		"another secret":                    {next.Beside(authority), reader},
		"none":                              {authority, reader},
	} {
		f := l.command("127.0.34.1")
		pair := must(c.by.Issue(c.request))
		config := (*f.secrets.Load())[0]
		if config.Certificates[0] = must(tls.X509KeyPair(pair.Cert, pair.Key)); name == "none" {
			config.Certificates = nil
		}
		if _, err := f.Directory(t.Context()); err == nil {
			t.Errorf("admitted: %s", name)
		}
	}
	watch := l.command("127.0.34.1")
	for _, during := range []*profiles.Authority{authority, authority.Beside(next), must(next.After(authority))} {
		l.authority.Store(during)
		l.mustReach(watch, "one", "")
	}
	l.authority.Store(next)
	if _, err := control.NewRemoteClient(watch).Status(t.Context()); !errors.Is(err, ErrSecret) ||
		errors.Is(err, control.ErrNoAgent) {
		t.Errorf("after the rotation: %v", err)
	}
	l.authority.Store(must((&profiles.Profile{Cluster: "shop", Secret: l.profile.Secret}).Authority()))
	if _, err := watch.Directory(t.Context()); err == nil ||
		!strings.Contains(err.Error(), `belongs to cluster "shop"`) {
		t.Errorf("another cluster: %v", err)
	}
}

func TestWhatIsNoBoardIsNamed(t *testing.T) {
	for answer, want := range map[string]string{"": "closed the connection", "SSH-2.0-OpenSSH\r\n": "is not the gossip port"} {
		listener := must(net.Listen("tcp", "127.0.0.1:0"))
		defer listener.Close()
		go func() {
			if c, err := listener.Accept(); err == nil {
				c.Read(make([]byte, 1<<16))
				io.WriteString(c, answer)
				c.Close()
			}
		}()
		_, err := newLab(t).command("").probe(t.Context(), placeOf(netip.MustParseAddrPort(listener.Addr().String())), "")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", answer, err)
		}
	}
}

func TestEtcdFilesArePrivateAndRemoved(t *testing.T) {
	tmp := t.TempDir()
	files, remove, err := newLab(t).command("").EtcdFiles(tmp, "root")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{files.ClientKey, filepath.Dir(files.ClientKey)} {
		if mode := must(os.Stat(path)).Mode(); mode&0o077 != 0 {
			t.Errorf("%s has mode %v", path, mode)
		}
	}
	if remove(); len(must(os.ReadDir(tmp))) > 0 {
		t.Error("the key is still there")
	}
}

// The board is called localhost, so that no name server is asked.
func TestBoardThatIsOffIsNotBlamedOnItsName(t *testing.T) {
	l := newLab(t)
	l.start("one", "127.0.34.1")
	l.start("localhost", "127.0.34.2")
	l.mustReach(l.command("127.0.34.1"), "one", "")
	l.stop("localhost")
	l.mustReach(l.command("localhost"), "one", "localhost does not respond, asking one at 127.0.34.1")
}

// Gossip misses a voter for a moment after its restart.
func TestBoardsThatShareAQuorumAreNotSplit(t *testing.T) {
	l := newLab(t)
	l.split, l.quorum, l.clusters = "one", "one two", map[string]string{"one": "ours", "two": "ours"}
	l.start("one", "127.0.34.1")
	l.start("two", "127.0.34.2")
	if err := l.command("127.0.34.2").NoQuorumElsewhere(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestAnExpectedRestartIsNotReported(t *testing.T) {
	l := twoBoards(t, "")
	f := l.command("")
	l.mustReach(f, "one", "")
	f.ExpectRestarts()
	l.stop("one")
	l.mustReach(f, "two", "")
}
