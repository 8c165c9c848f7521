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

	"muster/bootstrap"
)

// fake is an agent that takes every request unless it has a reason to refuse it.
type fake struct {
	refusal   string
	err       error
	requested []bootstrap.Request
	asked     []string // what was asked of the keeper
}

func (f *fake) Status(context.Context) (Status, error) { return Status{Board: Board{ID: "a"}}, f.err }

func (f *fake) Explain(context.Context) (Explanation, error) { return Explanation{Board: "a"}, f.err }

func (f *fake) State(context.Context) (any, error) { return map[string]string{"Row": "restart"}, f.err }

func (f *fake) Events(_ context.Context, after uint64) ([]Event, error) {
	return []Event{{Number: after + 1, Kind: "state"}}, f.err
}

func (f *fake) Reports(context.Context) (Reports, error) { return Reports{From: "a"}, f.err }

func (f *fake) Access(context.Context) (Access, error) { return Access{CA: "ca.pem"}, f.err }

func (f *fake) Request(_ context.Context, what bootstrap.Request) (string, error) {
	f.requested = append(f.requested, what)
	return f.refusal, f.err
}

func (f *fake) Expel(_ context.Context, e Expulsion) (Followers, string, error) {
	return Followers{Follow: e.Boards}, f.refusal, nil
}

func (f *fake) Recover(_ context.Context, r Recovery) (RecoverySource, string, error) {
	if !r.Check {
		f.requested = append(f.requested, bootstrap.RequestRecover)
	}
	f.asked = append(f.asked, r.Gone...)
	return RecoverySource{Name: "a"}, f.refusal, f.err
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
	c := serve(t, Handler(a))
	var told []Difference
	tell := func(d Difference) { told = append(told, d) }
	err := c.Salvage(t.Context(), Outside{Path: "/mnt"}, strings.NewReader("\n{} data"), tell)
	if err != nil || len(told) != 1 || !slices.Equal(a.asked, []string{"salvage /mnt \n{} data"}) {
		t.Errorf("%v, told %+v; the agent heard %q", err, told, a.asked)
	}
	a.err = errors.New("there is no room")
	if err := c.Salvage(t.Context(), Outside{}, endless{}, tell); err == nil || err.Error() != "there is no room" {
		t.Errorf("%v, want why the agent takes no more", err)
	}
}

// endless is data without an end.
type endless struct{}

func (endless) Read(b []byte) (int, error) { return len(b), nil }

// TestRestoreOverTheSocket: what differs comes first, then what came of it, or why it failed.
func TestRestoreOverTheSocket(t *testing.T) {
	a := &fake{}
	c := serve(t, Handler(a))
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
	if list, err := c.Archive(t.Context()); err != nil || len(list) != 1 || list[0].Name != "0001-removed" {
		t.Errorf("the archive: %+v, %v", list, err)
	}
}

func (f *fake) keeps(what, name string) (Snapshot, error) {
	f.asked = append(f.asked, what+" "+name)
	if f.refusal != "" {
		return Snapshot{}, fmt.Errorf("%w: %s", ErrRefused, f.refusal)
	}
	return Snapshot{Name: name}, f.err
}

// TestSnapshotsOverTheSocket asks everything of the keeper, also by a name that is not valid.
func TestSnapshotsOverTheSocket(t *testing.T) {
	a := &fake{}
	c := serve(t, Handler(a))
	list, err := c.Snapshots(t.Context())
	if err != nil || len(list.Here) != 1 || list.Here[0].Name != "0001-7" {
		t.Errorf("%+v, %v", list, err)
	}
	const odd = "../a b?%2f"
	remove := func(ctx context.Context) (Snapshot, error) { return Snapshot{Name: odd}, c.RemoveSnapshot(ctx, odd) }
	verify := func(ctx context.Context) (Snapshot, error) { return c.VerifySnapshot(ctx, odd) }
	rehearse := func(ctx context.Context) (Snapshot, error) { return c.RehearseSnapshot(ctx, odd) }
	give := func(ctx context.Context) (Snapshot, error) { return c.ImportSnapshot(ctx, strings.NewReader("bytes")) }
	for what, ask := range map[string]func(context.Context) (Snapshot, error){"rehearse " + odd: rehearse,
		"import bytes": give, "take 0002-9": c.TakeSnapshot, "verify " + odd: verify, "remove " + odd: remove} {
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
	if _, err := serve(t, StatusHandler(a)).TakeSnapshot(t.Context()); err == nil || a.asked != nil {
		t.Errorf("the status socket took a request: %v, %q", err, a.asked)
	}
}

// TestStatusSocketAnswersNoMore asks all that a client can ask. What every user of a board may know is this list: a new
// question is not among it before somebody has thought about that.
func TestStatusSocketAnswersNoMore(t *testing.T) {
	a := &fake{}
	client := reflect.ValueOf(serve(t, StatusHandler(a)))
	var answered []string
	for i := range client.NumMethod() {
		method := client.Method(i)
		args := []reflect.Value{reflect.ValueOf(t.Context())}
		for j := 1; j < method.Type().NumIn(); j++ {
			arg := reflect.Zero(method.Type().In(j))
			switch method.Type().In(j) {
			case reflect.TypeFor[io.Reader](), reflect.TypeFor[io.ReaderAt]():
				arg = reflect.ValueOf(strings.NewReader("bytes"))
			case reflect.TypeFor[func(context.Context) error]():
				arg = reflect.ValueOf(client.Interface().(*Client).Join)
			}
			args = append(args, arg)
		}
		said := method.Call(args)
		if err, ok := said[len(said)-1].Interface().(error); !ok || err == nil {
			answered = append(answered, client.Type().Method(i).Name)
		}
	}
	want := []string{"Events", "Explain", "Probe", "Reports", "Snapshots", "Status", "StatusForChange"}
	if !slices.Equal(answered, want) || a.asked != nil {
		t.Errorf("answered are %v, want %v; the agent heard %q", answered, want, a.asked)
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

// TestClientAndServerAgree asks for everything and sends every command over a real socket.
func TestClientAndServerAgree(t *testing.T) {
	a := &fake{}
	c := serve(t, Handler(a))
	requests := map[bootstrap.Request]func(context.Context) error{bootstrap.RequestLeave: c.Leave,
		bootstrap.RequestYield: c.Yield, bootstrap.RequestClaim: c.Claim, bootstrap.RequestRestart: c.Restart,
		bootstrap.RequestJoin: c.Join,
		bootstrap.RequestRecover: func(ctx context.Context) error {
			by, err := c.Recover(ctx, Recovery{Gone: []string{"b"}})
			if err == nil && by.Name != "a" {
				t.Errorf("the request was taken by %+v", by)
			}
			return err
		}}

	if s, err := c.Status(t.Context()); err != nil || s.Board.ID != "a" {
		t.Errorf("status: %+v, %v", s, err)
	}
	if e, err := c.Explain(t.Context()); err != nil || e.Board != "a" {
		t.Errorf("explain: %+v, %v", e, err)
	}
	if s, err := c.State(t.Context()); err != nil || !strings.Contains(string(s), "restart") {
		t.Errorf("state: %s, %v", s, err)
	}
	if got, err := c.Access(t.Context()); err != nil || got.CA != "ca.pem" {
		t.Errorf("access: %+v, %v", got, err)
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
	f.Fuzz(func(t *testing.T, request []byte) {
		r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(request)))
		if err != nil {
			return
		}
		for name, handler := range map[string]http.Handler{"control": Handler(a), "status": StatusHandler(a)} {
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
