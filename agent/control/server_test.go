package control

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
)

// fake is an agent that takes every request unless it has a reason to refuse it.
type fake struct {
	refusal   string
	err       error
	requested []bootstrap.Request
	asked     []string // what was asked about snapshots
}

// server has all routes. The fake answers those that it has a method for.
func (f *fake) server() *Server {
	s := everything()
	s.Answer(GetStatus, f.Status)
	s.HandleCommands(f.Request)
	s.Accept(Restart, func(ctx context.Context, _ RestartRequest) error { return f.Request(ctx, bootstrap.RequestRestart) })
	s.Handle(Recover, f.Recover)
	s.Answer(GetSnapshots, f.Snapshots)
	s.Answer(TakeSnapshot, f.TakeSnapshot)
	s.Handle(VerifySnapshot, f.VerifySnapshot)
	s.Handle(RehearseSnapshot, f.RehearseSnapshot)
	s.Accept(RemoveSnapshot, f.RemoveSnapshot)
	s.HandleImports(f.ImportSnapshot, f.ImportSnapshot, f.ImportSnapshot)
	s.Answer(GetArchive, f.Archive)
	s.HandleRestore(f.Restore)
	s.HandleSalvage(f.Salvage)
	return s
}

func (f *fake) outcome() error {
	if f.err == nil && f.refusal != "" {
		return fmt.Errorf("%w: %s", ErrRefused, f.refusal)
	}
	return f.err
}

func (f *fake) Status(context.Context) (Status, error) { return Status{Board: Board{ID: "a"}}, f.err }

func (f *fake) Request(_ context.Context, what bootstrap.Request) error {
	f.requested = append(f.requested, what)
	return f.outcome()
}

func (f *fake) Recover(_ context.Context, r Recovery) (RecoverySource, error) {
	if !r.Check {
		f.requested = append(f.requested, bootstrap.RequestRecover)
	}
	f.asked = append(f.asked, r.Gone...)
	return RecoverySource{Name: "a"}, f.outcome()
}

func (f *fake) Snapshots(context.Context) (Snapshots, error) {
	return Snapshots{Here: []Snapshot{{Name: "0001-7"}}}, f.err
}

func (f *fake) TakeSnapshot(context.Context) (Snapshot, error) { return f.keeps("take", "0002-9") }

func (f *fake) VerifySnapshot(_ context.Context, name string) (Snapshot, error) {
	return f.keeps("verify", name)
}

func (f *fake) RehearseSnapshot(_ context.Context, name string) (Snapshot, error) {
	return f.keeps("rehearse", name)
}

func (f *fake) RemoveSnapshot(_ context.Context, name string) error {
	_, err := f.keeps("remove", name)
	return err
}

func (f *fake) ImportSnapshot(_ context.Context, file io.Reader) (Snapshot, error) {
	text, err := io.ReadAll(file)
	if err != nil {
		return Snapshot{}, err
	}
	return f.keeps("import", string(text))
}

func (f *fake) Archive(context.Context) ([]ArchiveEntry, error) {
	return []ArchiveEntry{{Name: "0001-removed"}}, f.err
}

func (f *fake) Restore(_ context.Context, how Restoring, tell func(Difference) error) (Restored, error) {
	f.asked = append(f.asked, "restore "+how.From)
	return Restored{Returned: 1}, errors.Join(tell(Difference{Key: []byte{0xff}, Old: []byte{}}), f.err)
}

func (f *fake) Salvage(_ context.Context, what Outside, packed io.Reader, tell func(Difference) error) (Restored,
	error) {
	if f.err != nil {
		return Restored{}, f.err
	}
	text, err := io.ReadAll(packed)
	f.asked = append(f.asked, fmt.Sprintf("salvage %s %s", what.Path, text))
	return Restored{}, errors.Join(err, tell(Difference{Key: []byte("a"), Old: []byte{}}))
}

// TestSalvageOverTheSocket: the data arrives behind the request as it was sent. An agent that has no room for it says
// so before all was sent.
func TestSalvageOverTheSocket(t *testing.T) {
	a := &fake{}
	c := serve(t, a.server().Handler())
	var told []Difference
	tell := func(d Difference) { told = append(told, d) }
	_, err := c.Salvage(t.Context(), Outside{Path: "/mnt"}, strings.NewReader("\n{} data"), tell)
	if err != nil || len(told) != 1 || !slices.Equal(a.asked, []string{"salvage /mnt \n{} data"}) {
		t.Errorf("%v, told %+v; the agent heard %q", err, told, a.asked)
	}
	a.err = errors.New("there is no room")
	if _, err := c.Salvage(t.Context(), Outside{}, endless{}, tell); err == nil || err.Error() != "there is no room" {
		t.Errorf("%v, want why the agent takes no more", err)
	}
}

// endless is data without an end.
type endless struct{}

func (endless) Read(b []byte) (int, error) { return len(b), nil }

// TestRestoreOverTheSocket: what differs comes first, then what came of it, or why it failed.
func TestRestoreOverTheSocket(t *testing.T) {
	a := &fake{}
	c := serve(t, a.server().Handler())
	for _, failure := range []error{nil, errors.New("there is no room")} {
		a.err = failure
		var told []Difference
		done, err := c.Restore(t.Context(), Restoring{From: "0001-7"}, func(d Difference) { told = append(told, d) })
		if fmt.Sprint(err) != fmt.Sprint(failure) || done.Returned != 1 || len(told) != 1 || told[0].Key[0] != 0xff ||
			told[0].Old == nil || told[0].Now != nil {
			t.Errorf("%+v, %v, told %+v; want the error %v", done, err, told, failure)
		}
	}
	a.err = nil
	if list, err := c.Ask(t.Context(), GetArchive); err != nil || len(list) != 1 || list[0].Name != "0001-removed" {
		t.Errorf("the archive: %+v, %v", list, err)
	}
}

func (f *fake) keeps(what, name string) (Snapshot, error) {
	f.asked = append(f.asked, what+" "+name)
	return Snapshot{Name: name}, f.outcome()
}

// TestSnapshotsOverTheSocket asks everything about snapshots, also by a name that is not valid.
func TestSnapshotsOverTheSocket(t *testing.T) {
	a := &fake{}
	c := serve(t, a.server().Handler())
	list, err := c.Ask(t.Context(), GetSnapshots)
	if err != nil || len(list.Here) != 1 || list.Here[0].Name != "0001-7" {
		t.Errorf("%+v, %v", list, err)
	}
	const odd = "../a b?%2f"
	remove := func(ctx context.Context) (Snapshot, error) {
		return Snapshot{Name: odd}, c.Send(ctx, RemoveSnapshot, odd)
	}
	verify := func(ctx context.Context) (Snapshot, error) { return c.Call(ctx, VerifySnapshot, odd) }
	rehearse := func(ctx context.Context) (Snapshot, error) { return c.Call(ctx, RehearseSnapshot, odd) }
	give := func(ctx context.Context) (Snapshot, error) {
		return c.exchange[Snapshot](ctx, importSnapshot, nil, strings.NewReader("bytes"))
	}
	take := func(ctx context.Context) (Snapshot, error) { return c.Ask(ctx, TakeSnapshot) }
	for what, ask := range map[string]func(context.Context) (Snapshot, error){"rehearse " + odd: rehearse,
		"import bytes": give, "take 0002-9": take, "verify " + odd: verify, "remove " + odd: remove} {
		a.asked, a.refusal, a.err = nil, "", nil
		if s, err := ask(t.Context()); err != nil || !slices.Equal(a.asked, []string{what}) ||
			!strings.HasSuffix(what, s.Name) {
			t.Errorf("%s: %+v, %v; the agent heard %q", what, s, err, a.asked)
		}
		a.refusal = "it is the last one"
		if _, err := ask(t.Context()); !errors.Is(err, ErrRefused) || err.Error() != "refused: it is the last one" {
			t.Errorf("%s: %v, want ErrRefused and why, once", what, err)
		}
		a.refusal, a.err = "", errors.New("there is no room")
		if _, err := ask(t.Context()); err == nil || errors.Is(err, ErrRefused) ||
			!strings.Contains(err.Error(), "no room") {
			t.Errorf("%s: %v, want why", what, err)
		}
	}
	a.asked, a.err = nil, nil
	if _, err := serve(t, a.server().StatusHandler()).Ask(t.Context(), TakeSnapshot); err == nil || a.asked != nil {
		t.Errorf("the status socket took a request: %v, %q", err, a.asked)
	}
}

// TestStatusSocketAnswersNoMore lists what every user of a board may know. A new question is not among it before
// somebody has thought about that.
func TestStatusSocketAnswersNoMore(t *testing.T) {
	s := everything()
	var answered []string
	for r := range s.handlers {
		req, err := r.newRequest(t.Context(), byName.write("a"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, pattern := s.StatusHandler().Handler(req); pattern != "" {
			answered = append(answered, pattern)
		}
	}
	want := []string{"GET /v1/events", "GET /v1/explain", "GET /v1/reports", "GET /v1/rollout", "GET /v1/snapshots", "GET /v1/status"}
	if slices.Sort(answered); !slices.Equal(slices.Compact(answered), want) {
		t.Errorf("answered are %q, want %q", answered, want)
	}
}

// arrives checks that a request reaches its handler as it was sent, and not the handler of a route with the same pattern.
func arrives[In, Out any](t *testing.T, r Route[In, Out], sent In) {
	t.Helper()
	s, got := everything(), make(chan In, 1)
	s.Handle(r, func(_ context.Context, in In) (out Out, err error) {
		got <- in
		return out, nil
	})
	if _, err := serve(t, s.Handler()).Call(t.Context(), r, sent); err != nil || len(got) == 0 {
		t.Errorf("%s did not arrive: %v", r.pattern, err)
	} else if in := <-got; !reflect.DeepEqual(in, sent) {
		t.Errorf("%s: got %+v, want %+v", r.pattern, in, sent)
	}
}

func TestRequestsArriveWhole(t *testing.T) {
	const odd = "../a b?%2f&"
	arrives(t, GetEvents, 7)
	arrives(t, GetDossier, odd)
	arrives(t, GetActionState, BoardRef{ID: odd, Address: "10.0.0.1"})
	arrives(t, GetLogs, LogQuery{Board: odd, Previous: true, After: LogCursor{Run: "run", Line: 3}})
	arrives(t, GetMoment, MomentQuery{Revision: 7, Ago: time.Minute})
	arrives(t, GetDumpProgress, DumpPart{ID: odd, Number: 2})
	arrives(t, GetLoadState, Loading{SHA256: "sum", Version: 17, Gone: []string{"a", odd}, Follows: true})
	arrives(t, Restart, RestartRequest{})
	arrives(t, Restart, RestartRequest{Awaited: true})
	arrives(t, GetReports, None{})
	arrives(t, Probe, None{})
	arrives(t, RemoveSnapshot, odd)
	arrives(t, DiscardUpload, odd)
}

func TestMalformedRequestsAreRejected(t *testing.T) {
	for _, r := range []sentRequest{
		{method: "GET", target: "/v1/events"},
		{method: "GET", target: "/v1/logs?line=x"},
		{method: "GET", target: "/v1/history?revision=1"},
		{method: "POST", target: "/v1/forget"},
		{method: "POST", target: "/v1/secret/rotate", body: `{"secret":"short"}`},
	} {
		if got := r.to(everything().Handler(), 0, r.body).Code; got != http.StatusBadRequest {
			t.Errorf("%+v: %d", r, got)
		}
	}
}

// serve answers on a real socket.
func serve(t *testing.T, h http.Handler) *Client {
	t.Helper()
	path := SocketPath(t.TempDir())
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(h)
	server.Listener = l
	server.Start()
	t.Cleanup(server.Close)
	return NewClient(path)
}

// TestClientAndServerAgree sends the commands over a real socket.
func TestClientAndServerAgree(t *testing.T) {
	a := &fake{}
	c := serve(t, a.server().Handler())
	send := func(r Command) func(context.Context) error {
		return func(ctx context.Context) error { return c.Command(ctx, r) }
	}
	requests := map[bootstrap.Request]func(context.Context) error{bootstrap.RequestLeave: send(Leave),
		bootstrap.RequestYield: send(Yield), bootstrap.RequestClaim: send(Claim), bootstrap.RequestJoin: send(Join),
		bootstrap.RequestEject: send(AnnounceEject), bootstrap.RequestRotate: send(Rotate),
		bootstrap.RequestRotateFinish: send(FinishRotate), bootstrap.RequestRotateStop: send(StopRotate),
		bootstrap.RequestRestart: func(ctx context.Context) error { return c.Send(ctx, Restart, RestartRequest{}) },
		bootstrap.RequestRecover: func(ctx context.Context) error {
			by, err := c.Call(ctx, Recover, Recovery{Gone: []string{"b"}})
			if err == nil && by.Name != "a" {
				t.Errorf("the request was taken by %+v", by)
			}
			return err
		}}

	if s, err := c.Status(t.Context()); err != nil || s.Board.ID != "a" {
		t.Errorf("status: %+v, %v", s, err)
	}
	for what, request := range requests {
		a.requested, a.refusal, a.err = nil, "", nil
		if err := request(t.Context()); err != nil || len(a.requested) != 1 || a.requested[0] != what {
			t.Errorf("%s: %v, the agent heard %q", what, err, a.requested)
		}
		a.refusal = "it is the only voter"
		if err := request(t.Context()); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), a.refusal) {
			t.Errorf("%s: %v, want ErrRefused and why", what, err)
		}
		a.err = context.Canceled
		if err := request(t.Context()); err == nil || errors.Is(err, ErrRefused) {
			t.Errorf("%s: %v, want an error that is not a refusal", what, err)
		}
	}
	if _, err := c.Status(t.Context()); err == nil {
		t.Error("an agent that cannot answer has a status")
	}
}

// FuzzControlSocket looks for HTTP requests that are mistaken for a command, or that make the agent panic.
func FuzzControlSocket(f *testing.F) {
	for _, request := range []string{
		"GET /v1/status HTTP/1.1\r\nHost: agent\r\n\r\n",
		"POST /v1/leave HTTP/1.1\r\nHost: agent\r\nContent-Length: 2\r\n\r\n{}",
		"GET /v1/leave HTTP/1.1\r\nHost: agent\r\n\r\n", "POST /v1/../v1//restart HTTP/1.1\r\nHost: agent\r\n\r\n",
		"POST /v1/yield%00 HTTP/1.0\r\n\r\n",
	} {
		f.Add([]byte(request))
	}
	a := &fake{}
	handlers := map[string]http.Handler{"control": a.server().Handler(), "status": a.server().StatusHandler()}
	f.Fuzz(func(t *testing.T, request []byte) {
		r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(request)))
		if err != nil {
			return
		}
		for name, handler := range handlers {
			a.requested, a.asked = nil, nil
			handler.ServeHTTP(httptest.NewRecorder(), r)
			for _, what := range a.requested {
				if name == "status" || r.Method != http.MethodPost || r.URL.Path != "/v1/"+string(what) ||
					what == bootstrap.Request("") {
					t.Fatalf("%s socket: %q is taken for the command %q", name, request, what)
				}
			}
			if a.asked != nil && (name == "status" || r.Method != http.MethodPost && r.Method != http.MethodDelete) {
				t.Fatalf("%s socket: %q has the keeper %q", name, request, a.asked)
			}
		}
	})
}
