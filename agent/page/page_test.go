package page

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/agent/control"
	"muster/internal/problem"
)

// board is one that says what the test wants.
type board struct {
	mu     sync.Mutex
	status control.Status
	events []control.Event // nil: two
	err    error
	silent bool // it has stopped since the page was loaded
}

func (b *board) Status(context.Context) (control.Status, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.status, b.err
}

func (b *board) Events(context.Context, uint64) ([]control.Event, error) {
	if b.events != nil {
		return b.events, nil
	}
	return []control.Event{{Number: 1, Kind: "warning", Text: "<b>first</b>"}, {Number: 2, Text: "second"}}, nil
}

func (b *board) Alive() error { return b.err }

func (b *board) EtcdMetrics(_ context.Context, to io.Writer) error {
	if b.status.Board.Role != "voter" {
		return fmt.Errorf("here: %w", ErrNoEtcd)
	}
	_, err := io.WriteString(to, "etcd_server_has_leader 1\n")
	return err
}

// four is a fleet of three voters and a standby, seen by the first of them.
func four() control.Status {
	s := control.Status{Board: control.Board{ID: "a", Name: "pi-1", Role: "voter", State: "restart",
		Why: "etcd runs", Version: "1.2.3"}, Fleet: &control.Fleet{Cluster: "lab", Voters: 3}}
	s.Cluster = control.Cluster{Founded: true, Quorum: new(true), Revision: new(int64(7))}
	s.Margin = control.Margin{Text: "1 more voter may fail", MayFail: new(1)}
	for i, id := range []string{"a", "b", "c", "d"} {
		role := "voter"
		if id == "d" {
			role = "standby"
		} else {
			s.Members = append(s.Members, control.Member{ID: id, Board: new(id), Healthy: new(true)})
		}
		s.Boards = append(s.Boards, control.BoardSeen{ID: id, Name: fmt.Sprintf("pi-%d", i+1), Alive: true,
			Address: new(fmt.Sprintf("10.0.0.%d", i+1)), Role: &role, State: new("restart"), Standing: "well"})
	}
	return s
}

func open(b *board) *Server { return New(Config{Listen: netip.MustParseAddrPort("127.0.0.1:7980")}, b) }

// read asks a page as a browser on the board would.
func read(s *Server, path string, edit ...func(*http.Request)) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(http.MethodGet, "http://127.0.0.1:7980"+path, nil), httptest.NewRecorder()
	for _, e := range edit {
		e(r)
	}
	s.handler().ServeHTTP(w, r)
	return w
}

func TestPageShowsWhatToRepairFirst(t *testing.T) {
	status := four()
	status.Boards[1].Standing, status.Boards[1].Alive = "gone", false
	warn(&status, "disk/slow", "the disk is slow", problem.Remedy{})
	status.Next = []control.Step{{What: "pi-4 gets the seat of pi-2"}}
	text := read(open(&board{status: status}), "/").Body.String()
	last := -1
	for _, want := range []string{"<title>lab</title>", "Writes still work, but pi-2 is offline.", "1 more voter may fail",
		"Problems (2)", ">voter pi-2 is offline",
		"the disk is slow", "pi-4 gets the seat of pi-2", `id="board-pi-2" class="gone"`,
		`id="board-pi-1" class="well"`,
		"second", "&lt;b&gt;first&lt;/b&gt;"} {
		at := strings.Index(text, want)
		if at <= last {
			t.Errorf("%q is missing or stands too early:\n%s", want, text)
		}
		last = max(last, at)
	}
}

// TestNamesAreOnlyText: the names of boards come from the network.
func TestNamesAreOnlyText(t *testing.T) {
	status := four()
	hostile := `"><script>alert(1)</script>`
	status.Boards[2].Name, status.Board.Why, status.Margin.Text, status.Fleet.Cluster = hostile, hostile, hostile,
		hostile
	status.Boards[2].State, status.Boards[2].Standing, status.Board.Holding = &hostile, "wrong", true
	text := read(open(&board{status: status}), "/").Body.String()
	if strings.Contains(text, "<script>alert") || strings.Count(text, "alert(1)") < 6 {
		t.Errorf("%s", text)
	}
}

func TestWhoMayRead(t *testing.T) {
	b := &board{status: four()}
	here := open(b)
	elsewhere, _, certificate := certifiedPage(t.TempDir())
	host := func(name string) func(*http.Request) { return func(r *http.Request) { r.Host = name } }
	header := func(name, value string) func(*http.Request) {
		return func(r *http.Request) { r.Header.Set(name, value) }
	}
	for _, tt := range []struct {
		name string
		of   *Server
		path string
		edit func(*http.Request)
		want int
	}{
		{"by address", here, "/", host("127.0.0.1:7980"), 200},
		{"by IPv6 address", here, "/", host("[::1]:7980"), 200},
		{"through a tunnel", here, "/", host("localhost:7980"), 200},
		{"by a name that somebody made lead here", here, "/metrics", host("evil.example:7980"), 421},
		{"without anything", elsewhere, "/metrics", host("pi-1:7980"), 401},
		{"with a certificate", elsewhere, "/metrics", presenting(certificate), 200},
		{"with a connection without one", elsewhere, "/", func(r *http.Request) { r.TLS = &tls.ConnectionState{} },
			401},
		{"with the token", elsewhere, "/metrics", header("Authorization", "Bearer secret"), 200},
		{"with another one", elsewhere, "/metrics", header("Authorization", "Bearer secre"), 401},
		{"with the cookie", elsewhere, "/", header("Cookie", cookie+"=secret"), 200},
		{"with an empty cookie", elsewhere, "/", header("Cookie", cookie+"="), 401},
		{"with the address that was printed", elsewhere, "/?token=secret", host("pi-1"), 303},
		{"with an old address", elsewhere, "/?token=before", host("pi-1"), 401},
	} {
		w := read(tt.of, tt.path, tt.edit)
		if w.Code != tt.want {
			t.Errorf("%s: %d, want %d: %s", tt.name, w.Code, tt.want, w.Body)
		}
		if w.Code == 303 && (w.Header().Get("Location") != "/" || !strings.Contains(w.Header().Get("Set-Cookie"),
			"HttpOnly")) {
			t.Errorf("%s: %v", tt.name, w.Header())
		}
		if !strings.Contains(w.Header().Get("Content-Security-Policy"), "default-src 'none'") {
			t.Errorf("%s: no policy", tt.name)
		}
	}
}

// TestMetricsLeaveOutWhatIsNotKnown: a made-up zero would raise alarms.
func TestMetricsLeaveOutWhatIsNotKnown(t *testing.T) {
	status := four()
	status.Members[1].Healthy = new(false)
	warn(&status, "disk/slow", "the disk is slow", problem.Remedy{})
	status.Board.Disk = &control.Disk{P50: 2, P99: 12, Written: new(int64(5_000_000)), Worn: new(0.25)}
	b := &board{status: status}
	text := read(open(b), "/metrics").Body.String()
	for _, want := range []string{`muster_board_info{id="a",name="pi-1",role="voter",version="1.2.3"} 1`,
		`muster_state{state="restart"} 1`, `muster_state{state="lost-quorum"} 0`, "muster_voters 3",
		"muster_voters_healthy 2",
		"muster_failures_left 1", "muster_quorum 1", `muster_boards{standing="well"} 4`,
		`muster_boards{standing="gone"} 0`, "muster_disk_written_bytes_per_day 5e+06", "muster_disk_worn_per_year 0.25",
		`muster_warning{warning="disk/slow"} 1`, "process_resident_memory_bytes "} {
		if !strings.Contains(text, "\n"+want) {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
	b.status.Members, b.status.Margin.MayFail, b.status.Cluster.Quorum = nil, nil, nil
	b.status.Board.Disk = &control.Disk{P50: 2, P99: 12}
	text = read(open(b), "/metrics").Body.String()
	for _, no := range []string{"muster_voters ", "muster_failures_left", "muster_quorum", "muster_disk_written",
		"muster_disk_worn"} {
		if strings.Contains(text, no) {
			t.Errorf("%s, which is not known", no)
		}
	}
}

func TestEtcdMetrics(t *testing.T) {
	b := &board{status: four()}
	if w := read(open(b), "/metrics/etcd"); w.Code != 200 || w.Body.String() != "etcd_server_has_leader 1\n" {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	b.status.Board.Role = "standby"
	if w := read(open(b), "/metrics/etcd"); w.Code != 404 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

// TestTargetsFollowTheFleet where other computers may read the pages. A page for its own board alone names no other.
func TestTargetsFollowTheFleet(t *testing.T) {
	b := &board{status: four()}
	b.status.Boards[3].Standing, b.status.Boards[3].Alive = "gone", false
	elsewhere := New(Config{Listen: netip.MustParseAddrPort("0.0.0.0:7980"), Token: "secret",
		Files: func() (Files, error) { return Files{}, nil }}, b)
	for _, tt := range []struct {
		of   *Server
		want string
	}{
		{open(b), "http://127.0.0.1:7980/metrics http://127.0.0.1:7980/metrics/etcd"},
		{elsewhere, "https://10.0.0.1:7980/metrics https://10.0.0.1:7980/metrics/etcd https://10.0.0.2:7980/metrics " +
			"https://10.0.0.2:7980/metrics/etcd https://10.0.0.3:7980/metrics https://10.0.0.3:7980/metrics/etcd " +
			"https://10.0.0.4:7980/metrics"},
	} {
		var groups []targetGroup
		w := read(tt.of, "/sd", func(r *http.Request) { r.Header.Set("Authorization", "Bearer secret") })
		if err := json.Unmarshal(w.Body.Bytes(), &groups); err != nil {
			t.Fatal(err, w.Body)
		}
		var all []string
		shown := map[string]bool{} // what Prometheus tells two targets apart by
		for _, g := range groups {
			shown[g.Targets[0]+g.Labels["service"]] = true
			all = append(all, g.Labels["__scheme__"]+"://"+g.Targets[0]+g.Labels["__metrics_path__"])
			if g.Labels["cluster"] != "lab" || !strings.HasPrefix(g.Labels["board"], "pi-") {
				t.Errorf("labels %v", g.Labels)
			}
		}
		if got := strings.Join(all, " "); got != tt.want {
			t.Errorf("got  %s\nwant %s", got, tt.want)
		}
		if len(shown) != len(groups) {
			t.Errorf("%d targets share a series: %v", len(groups)-len(shown), groups)
		}
	}
}

func TestReadyMeansThatWritesWork(t *testing.T) {
	for want, edit := range map[string]func(*board){
		"200 ok":        func(*board) {},
		"503 etcd runs": func(b *board) { b.status.Cluster.Quorum = new(false) },
		"503 the cluster is full": func(b *board) {
			b.status.Margin = control.Margin{Stopped: true, Text: "the cluster is full"}
		},
		"503 nothing was decided yet": func(b *board) { b.err = errors.New("nothing was decided yet") },
	} {
		b := &board{status: four()}
		edit(b)
		w := read(open(b), "/readyz")
		if got := strings.TrimSpace(fmt.Sprint(w.Code, " ", w.Body)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
		if alive := read(open(b), "/healthz").Code == 200; alive != (b.err == nil) {
			t.Errorf("%s: alive %t", want, alive)
		}
	}
}

// TestLiveSendsWhatChanges, and only a heartbeat while all stays as it is.
func TestLiveSendsWhatChanges(t *testing.T) {
	b := &board{status: four()}
	server := httptest.NewServer(open(b).handler())
	defer server.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, server.URL+"/live", nil)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	quiet := 0
	var message strings.Builder
	for lines := bufio.NewScanner(answer.Body); lines.Scan(); {
		switch line := lines.Text(); {
		case line == "data:":
		case line == "event: unchanged":
			if quiet++; quiet == 1 {
				b.mu.Lock()
				b.status.Margin.Text = "none: writes stop when one more voter fails"
				b.mu.Unlock()
			}
		case line != "":
			message.WriteString(strings.TrimPrefix(line, "data: ") + "\n")
		case message.Len() > 0:
			if changed := strings.Contains(message.String(), "one more voter fails"); changed != (quiet > 0) {
				t.Errorf("after %d pauses: %s", quiet, message.String())
			}
			if quiet > 0 {
				return
			}
			message.Reset()
		}
	}
	t.Error("the stream ended")
}

// warn gives the status one more warning.
func warn(s *control.Status, id, fault string, remedy problem.Remedy) {
	s.Board.WarningDetails = append(s.Board.WarningDetails, problem.Lookup(problem.Warning, id).Found(fault).Because(remedy))
}

func TestAddressIsTheBoardsOwn(t *testing.T) {
	b := &board{status: four()}
	b.status.Board.Address = new("10.0.0.7")
	if w := read(open(b), AddressPath); w.Code != 200 || w.Body.String() != "10.0.0.7" {
		t.Errorf("%d %q", w.Code, w.Body)
	}
	b.status.Board.Address = nil
	if w := read(open(b), AddressPath); w.Code != 503 {
		t.Errorf("without an address: %d %q", w.Code, w.Body)
	}
}
