package remote

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"muster/agent/control"
	"muster/agent/page"
	"muster/cmd/agent/internal/via"
	"muster/cmd/agent/internal/via/viatest"
	"muster/profiles"
)

// through is a new run of a command with --via.
func (l *lab) through(host, board string) *Fleet {
	f := must(Open(Config{Profile: l.profile, CacheDir: l.cache, ViaFile: l.viaFile,
		Via:         via.Config{Host: host, Environ: os.Environ()},
		Board:       profiles.Seed{Host: board, Port: l.profile.Discovery.GossipPort},
		AnnounceVia: func(host string) { l.notes = append(l.notes, "through "+host) }, Notify: func(string) {}}))
	l.t.Cleanup(f.Close)
	l.notes = nil
	return f
}

func TestRemembersTheSSHHostOfEachFleet(t *testing.T) {
	site := viatest.Start(t)
	l := newLab(t)
	l.start("one", "127.0.35.1")
	if _, err := l.through("site", "").Directory(t.Context()); !errors.As(err, new(*NotFoundError)) {
		t.Fatalf("without an address: %v", err)
	}
	if host := l.through("", "").Via(); host != "" {
		t.Errorf("%q is remembered although no board has answered", host)
	}
	l.mustReach(l.through("site", "127.0.35.1"), "one", "through site")
	f := l.through("", "")
	l.mustReach(f, "one", "through site")
	if site.Logins() != 3 {
		t.Errorf("%d logins for 3 commands", site.Logins())
	}

	next := must(profiles.NewSecret(rand.Reader))
	old := l.profile
	l.profile = old.With(next)
	if host := l.through("", "").Via(); host != "" {
		t.Errorf("another fleet of the same name uses %q", host)
	}
	if err := f.AddSecret(next); err != nil || l.through("", "").Via() != "site" {
		t.Errorf("the host did not survive a rotation: %v", err)
	}

	l.profile = old
	l.mustReach(l.through(NoVia, ""), "one", "")
	l.mustReach(l.through("", ""), "one", "")
}

func TestTheSSHHostOutlastsTheCache(t *testing.T) {
	viatest.Start(t)
	l := newLab(t)
	l.start("one", "127.0.35.1")
	beside, next := l.viaFile, must(profiles.NewSecret(rand.Reader))
	l.viaFile = "" // 0.6.0 had only the cache
	l.mustReach(l.through("site", "127.0.35.1"), "one", "through site")
	l.viaFile = beside
	f := l.through("", "")
	l.mustReach(f, "one", "through site")

	l.cache = t.TempDir()
	l.mustReach(l.through("", "127.0.35.1"), "one", "through site")
	if err := f.AddSecret(next); err != nil {
		t.Fatal(err)
	}
	l.cache, l.profile = "", l.profile.With(next)
	if host := l.through("", "").Via(); host != "site" {
		t.Errorf("after a rotation, the host is %q", host)
	}
	if l.through(NoVia, ""); l.through("", "").Via() != "" {
		t.Error("the host is not forgotten")
	}
}

func TestWarnsIfTheSSHHostCannotBeKeptOrRead(t *testing.T) {
	viatest.Start(t)
	l := newLab(t)
	l.start("one", "127.0.35.1")
	open := func(host string) *Fleet {
		l.notes = nil
		f := must(Open(Config{Profile: l.profile, CacheDir: l.cache, ViaFile: l.viaFile,
			Via:    via.Config{Host: host, Environ: os.Environ()},
			Notify: func(text string) { l.notes = append(l.notes, text) }}))
		t.Cleanup(f.Close)
		f.Suggest("127.0.35.1")
		return f
	}
	if err := os.WriteFile(l.viaFile, []byte("site"), 0o600); err != nil {
		t.Fatal(err)
	}
	l.mustReach(open(""), "one", "cannot read the fleet's ssh host")
	l.mustReach(open("site"), "one", "")
	l.mustReach(open(""), "one", "")

	l.cache, l.viaFile = t.TempDir(), l.viaFile+"/missing"
	l.mustReach(open("site"), "one", "only in the cache")
	l.mustReach(open("site"), "one", "")
}

func TestFindsBoardsBehindTheSSHHost(t *testing.T) {
	for name, arrange := range map[string]func(*lab){
		"the host under its name": func(l *lab) { l.start("one", "127.0.0.1") },
		"the host by its dashboard": func(l *lab) {
			l.start("one", "127.0.35.1")
			mux := http.NewServeMux()
			mux.HandleFunc(page.AddressPath, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "127.0.35.1") })
			dashboard := httptest.NewServer(mux)
			l.t.Cleanup(dashboard.Close)
			l.profile.Page = netip.MustParseAddrPort(dashboard.Listener.Addr().String())
		},
		"a seed": func(l *lab) {
			l.start("one", "127.0.35.1")
			l.profile.Discovery.Seeds = []profiles.Seed{{Host: "127.0.35.1", Port: l.profile.Discovery.GossipPort}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			viatest.Start(t)
			l := newLab(t)
			arrange(l)
			l.mustReach(l.through("site", ""), "one", "through site")
		})
	}
}

func TestTriesTheNameOfTheSSHHostLast(t *testing.T) {
	viatest.Start(t)
	l := newLab(t)
	l.start("one", "127.0.0.1")
	l.mustReach(l.through("inner", ""), "one", "through inner")
}

func TestTriesASuggestedAddress(t *testing.T) {
	viatest.Start(t)
	l := newLab(t)
	l.start("one", "127.0.35.1")
	f := l.through("site", "")
	f.Suggest("127.0.35.1")
	l.mustReach(f, "one", "through site")
}

// The board could be reached directly, which must not happen. And card and install must not conclude that there is no
// fleet.
func TestFailureOfTheSSHHostIsNotAnAbsentFleet(t *testing.T) {
	viatest.Start(t, "AllowTcpForwarding no")
	l := newLab(t)
	l.start("one", "127.0.35.1")
	for host, want := range map[string]error{"offline": via.ErrConnect, "stranger": via.ErrLogin, "site": via.ErrForbidden} {
		_, err := control.NewRemoteClient(l.through(host, "127.0.35.1")).Status(t.Context())
		if !errors.Is(err, want) || !errors.Is(err, control.ErrNoAgent) || errors.As(err, new(*NotFoundError)) {
			t.Errorf("%s: %v", host, err)
		}
	}
}

func TestWatchNoticesADeadBoard(t *testing.T) {
	for _, c := range []struct {
		name        string
		outage      time.Duration
		certificate bool // is another one afterwards
		want        error
	}{
		{"a quiet board", 0, false, os.ErrDeadlineExceeded},
		{"a new certificate without an outage", 0, true, os.ErrDeadlineExceeded},
		{"a short outage", 20 * time.Second, false, os.ErrDeadlineExceeded},
		{"a quick reboot", 20 * time.Second, true, syscall.ETIMEDOUT},
		{"a long outage", 40 * time.Second, false, syscall.ETIMEDOUT},
	} {
		synctest.Test(t, func(t *testing.T) {
			near, _ := net.Pipe()
			conn, began := newWatchedConn(near), time.Now()
			defer conn.Close()
			go conn.watch(idleTime, 30*time.Second, func(context.Context) (bool, bool) {
				back := time.Since(began) > c.outage
				return back, back && c.certificate
			})
			conn.SetDeadline(began.Add(time.Hour))
			if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, c.want) {
				t.Errorf("%s: %v, want %v", c.name, err, c.want)
			}
		})
	}
}

// None of these boards' names can be resolved.
func TestFindsANamedBoardWithoutANameServer(t *testing.T) {
	viatest.Start(t)
	l := newLab(t)
	l.start("one", "127.0.35.1")
	l.start("two", "127.0.35.2")
	l.mustReach(l.through("site", "127.0.35.1"), "one", "through site")
	l.mustReach(l.through("", "two"), "two", "through site")

	l.start("two", "127.0.35.3")
	l.start("three", "127.0.35.2")
	for _, name := range []string{"two", "three"} {
		f := l.through("", name+".local")
		l.mustReach(f, name, "through site")
		if board, _, err := f.Named(t.Context()); board.Name != name {
			t.Errorf("%s is taken for %q: %v", name, board.Name, err)
		}
	}
}

func TestSendsANameThatTheFleetDoesNotHave(t *testing.T) {
	viatest.Start(t)
	l := newLab(t)
	l.start("one", "127.0.35.1")
	l.mustReach(l.through("site", "127.0.35.1"), "one", "through site")
	l.start("two", "127.0.0.1")
	l.mustReach(l.through("", "localhost"), "two", "through site")
}

func TestListedAsPrefersABoardThatIsOnline(t *testing.T) {
	lost, successor := control.Whereabouts{ID: "a", Name: "one"}, control.Whereabouts{ID: "b", Name: "one", Alive: true}
	for _, boards := range [][]control.Whereabouts{{lost, successor}, {successor, lost}} {
		if got := listedAs("ONE", boards); got != successor {
			t.Errorf("%v of %v", got, boards)
		}
	}
}
