package control

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
	"muster/internal/signed"
	"muster/profiles"
)

var update = flag.Bool("update", false, "rewrite testdata/routes.txt")

// sentRequest is what a client has put on the wire, and how it was prepared to wait.
type sentRequest struct{ method, target, body, limit string }

// recorder is a transport that records requests, and answers just enough for a client to go on.
type recorder struct{ sent []sentRequest }

var randomID = regexp.MustCompile(`\b[A-Z2-7]{26}\b`)

func (r *recorder) RoundTrip(req *http.Request) (*http.Response, error) {
	var body []byte
	if req.Body != nil {
		body, _ = io.ReadAll(req.Body)
	}
	limit := "no timeout"
	if end, ok := req.Context().Deadline(); ok && time.Until(end) > releaseTime {
		limit = "the client's timeout"
	} else if ok {
		limit = "a short timeout"
	}
	if req.Context().Value(mayRead{}) != nil {
		limit += ", falls back to the status socket"
	}
	target := strings.TrimSuffix(req.URL.EscapedPath()+"?"+req.URL.Query().Encode(), "?")
	sent := sentRequest{req.Method, randomID.ReplaceAllString(target, "ID"), randomID.ReplaceAllString(string(body), "ID"), limit}
	if !slices.Contains(r.sent, sent) {
		r.sent = append(r.sent, sent)
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(`{"done":{},"last":true}`))}, nil
}

// ledger is a doorkeeper that records what it is told.
type ledger struct {
	refusal error
	verb    string
}

func (l *ledger) Admit(Caller) error         { return l.refusal }
func (l *ledger) Note(_ Caller, verb string) { l.verb = verb }

// unconnected stands for a laptop's connection.
type unconnected struct{ net.Conn }

func (unconnected) SetReadDeadline(time.Time) error { return nil }

var spaces = strings.Repeat(" ", 1<<20+1)

// to has a handler answer the request with a body that begins with padding spaces. The caller is gone, so that no
// handler waits.
func (r sentRequest) to(h http.Handler, padding int, body string) *httptest.ResponseRecorder {
	ctx, cancel := context.WithCancel(context.WithValue(context.Background(), visitKey{},
		&visit{Conn: unconnected{}, wire: new(wire)}))
	cancel()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(ctx, r.method, r.target,
		io.MultiReader(strings.NewReader(spaces[:padding]), strings.NewReader(body))))
	return w
}

// bodyLimit returns the size above which a handler rejects the request's body.
func (r sentRequest) bodyLimit(h http.Handler) string {
	for _, size := range []int{16 << 10, 128 << 10, 1 << 20} {
		if r.to(h, size+1, r.body).Code == http.StatusBadRequest {
			return fmt.Sprintf("body up to %d KiB", size>>10)
		}
	}
	return "any body"
}

// describe says how each of the three listeners treats the request.
func (r sentRequest) describe(s *Server) string {
	control, status, remote := s.Handler(), s.StatusHandler(), s.RemoteHandler
	answer := r.to(control, 0, r.body)
	text := fmt.Sprintf("%s\n\tclient: %s\n\tcontrol socket: %d, %s", strings.TrimSpace(r.method+" "+r.target+" "+r.body),
		r.limit, answer.Code, r.bodyLimit(control))
	if body := strings.TrimSpace(answer.Body.String()); len(body) <= len("null") {
		text += fmt.Sprintf(", answers %q", body)
	}
	former, present, dry := &ledger{refusal: ErrRefused}, new(ledger), new(ledger)
	text += fmt.Sprintf("\n\tstatus socket: %d\n\tlaptop: %d with the former secret, %d with the present one, %s",
		r.to(status, 0, r.body).Code, r.to(remote(former), 0, r.body).Code, r.to(remote(present), 0, r.body).Code,
		r.bodyLimit(remote(new(ledger))))
	if r.to(remote(dry), 0, `{"check":true}`); present.verb != "" {
		text += fmt.Sprintf(", event %q", present.verb)
		if dry.verb == "" {
			text += " unless it is a dry run"
		}
	}
	return text + "\n"
}

// zero has a route answer with the zero value.
func zero[In, Out any](s *Server, r Route[In, Out]) {
	s.Handle(r, func(context.Context, In) (out Out, err error) { return out, nil })
}

// everything returns a server that has all routes, and nothing to say.
func everything() *Server {
	s := new(Server)
	zero(s, GetStatus)
	zero(s, GetExplanation)
	zero(s, GetEvents)
	zero(s, GetReports)
	zero(s, Probe)
	zero(s, GetDirectory)
	zero(s, GetState)
	zero(s, GetAccess)
	zero(s, GetProfile)
	zero(s, GetOperations)
	zero(s, GetDossier)
	zero(s, GetLogs)
	zero(s, Restart)
	zero(s, DriveChange)
	zero(s, GetActionState)
	zero(s, Act)
	zero(s, GetRollout)
	zero(s, GetEditions)
	zero(s, ApplySettings)
	zero(s, ResumeRollout)
	zero(s, ConfirmRollout)
	zero(s, CheckSigned)
	zero(s, GetCertificates)
	zero(s, IssueCertificate)
	zero(s, RevokeCertificates)
	zero(s, GetUsers)
	zero(s, TurnAccessOn)
	zero(s, TurnAccessOff)
	zero(s, Expel)
	zero(s, Forget)
	zero(s, GetSnapshots)
	zero(s, TakeSnapshot)
	zero(s, VerifySnapshot)
	zero(s, RehearseSnapshot)
	zero(s, RemoveSnapshot)
	zero(s, DiscardUpload)
	zero(s, NoteExport)
	zero(s, Recover)
	zero(s, PrepareUpload)
	zero(s, GetMoment)
	zero(s, DismissLostWrites)
	zero(s, GetArchive)
	zero(s, StartDump)
	zero(s, GetDumpProgress)
	zero(s, EndDump)
	zero(s, NoteDumpExport)
	zero(s, GetLoadState)
	zero(s, StartLoad)
	zero(s, ForgetLoad)
	zero(s, Promote)
	s.HandleCommands(func(context.Context, bootstrap.Request) error { return nil })
	s.HandleSecrets(func(context.Context) (profiles.Secret, error) { return profiles.Secret{}, nil },
		func(context.Context, profiles.Secret, []string) error { return nil })
	s.HandleTransfers(&Transfers{Stage: func(int64) (string, error) { return "", errors.New("no room") }})
	s.HandleSnapshotOffers(func(context.Context, string) (Snapshot, io.ReadSeekCloser, error) { return Snapshot{}, nil, io.EOF })
	s.HandleStartSigned(func(context.Context, io.Reader) error { return nil })
	store := func(context.Context, io.Reader) (Snapshot, error) { return Snapshot{}, nil }
	s.HandleImports(store, store, store)
	s.HandleReadSnapshot(func(context.Context, string, io.Writer) error { return nil })
	s.HandleRestore(func(context.Context, Restoring, func(Difference) error) (Restored, error) { return Restored{}, nil })
	s.HandleSalvage(func(context.Context, Outside, io.Reader, func(Difference) error) (Restored, error) {
		return Restored{}, nil
	})
	s.HandleDelete(func(context.Context, Deleting, func(Deleted)) (Deletion, error) { return Deletion{}, nil })
	return s
}

// TestEveryRouteIsPinned keeps a new route from escaping the tests that go through all routes.
func TestEveryRouteIsPinned(t *testing.T) {
	source, errSource := os.ReadFile("routes.go")
	table, errTable := os.ReadFile("testdata/routes.txt")
	if err := errors.Join(errSource, errTable); err != nil {
		t.Fatal(err)
	}
	all := everything().handlers
	if declared := strings.Count(string(source), "pattern:"); declared != len(all) {
		t.Errorf("routes.go declares %d routes, but the function everything serves %d", declared, len(all))
	}
	for r := range all {
		entry := "(?m)^" + strings.Replace(r.pattern, "{name}", `[^/\s]+`, 1) + `[?\s]` + r.flag
		if !regexp.MustCompile(entry).Match(table) {
			t.Errorf("TestRoutesStayAsReleased does not send %s %s", r.pattern, r.flag)
		}
	}
}

// TestRoutesStayAsReleased pins every route: what a client sends, and who gets an answer. Boards and laptops of the
// previous release talk to this one, so an entry of testdata/routes.txt may be added, but not changed.
func TestRoutesStayAsReleased(t *testing.T) {
	sent := new(recorder)
	ctx, c := t.Context(), NewRemoteClient(sent)
	secret, err := profiles.NewSecret(strings.NewReader(strings.Repeat("s", 64)))
	if err != nil {
		t.Fatal(err)
	}
	const name = "a b/c"
	file := func() io.Reader { return strings.NewReader("file") }
	loading := Loading{SHA256: "sum", Version: 17, Gone: []string{"a", "b"}, Follows: true}
	c.Status(ctx)
	c.StatusForChange(ctx)
	c.Ask(ctx, GetExplanation)
	c.Call(ctx, GetEvents, 7)
	c.Ask(ctx, GetReports)
	c.Ask(ctx, Probe)
	c.Ask(ctx, GetSnapshots)
	c.Ask(ctx, GetRollout)
	c.Ask(ctx, GetDirectory)
	c.Ask(ctx, GetState)
	c.Ask(ctx, GetAccess)
	c.Ask(ctx, GetProfile)
	c.Ask(ctx, GetOperations)
	c.Call(ctx, GetDossier, name)
	c.Call(ctx, GetLogs, LogQuery{Board: name, Previous: true, After: LogCursor{"run", 3}})
	c.Command(ctx, Leave)
	c.Command(ctx, Yield)
	c.Command(ctx, Claim)
	c.Command(ctx, Join)
	c.Command(ctx, AnnounceEject)
	c.Send(ctx, Restart, RestartRequest{})
	c.Send(ctx, Restart, RestartRequest{Awaited: true})
	c.Call(ctx, Forget, Forgetting{Boards: []string{"a"}})
	c.Call(ctx, GetActionState, BoardRef{ID: name, Address: "10.0.0.1"})
	c.Send(ctx, Act, ActionRequest{})
	c.Ask(ctx, GetEditions)
	c.Call(ctx, ApplySettings, EditionRequest{})
	c.Call(ctx, ResumeRollout, Resumption{Cancel: true})
	c.Ask(ctx, ConfirmRollout)
	c.Call(ctx, DriveChange, rollout.Request{})
	c.Call(ctx, CheckSigned, signed.Envelope{})
	c.StartSigned(ctx, file())
	c.Ask(ctx, GetCertificates)
	c.Call(ctx, IssueCertificate, Application{Name: "web"})
	c.Call(ctx, RevokeCertificates, name)
	c.Ask(ctx, GetUsers)
	c.Ask(ctx, TurnAccessOn)
	c.Ask(ctx, TurnAccessOff)
	c.Command(ctx, Rotate)
	c.Command(ctx, FinishRotate)
	c.Command(ctx, StopRotate)
	c.Call(ctx, Expel, Expulsion{Boards: []string{"a"}})
	c.NextSecret(ctx)
	c.ChangeSecret(ctx, secret, nil)
	c.ChangeSecret(ctx, secret, []string{"a"})
	c.Ask(ctx, TakeSnapshot)
	c.Call(ctx, VerifySnapshot, name)
	c.Call(ctx, RehearseSnapshot, name)
	c.Send(ctx, RemoveSnapshot, name)
	c.Send(ctx, DiscardUpload, name)
	c.exchange[Snapshot](ctx, importSnapshot, nil, file()) // only other programs send this
	c.HoldSnapshot(ctx, file())
	c.HoldForRecovery(ctx, file())
	c.ReadSnapshot(ctx, name, io.Discard)
	c.Send(ctx, NoteExport, Export{})
	c.OfferSnapshot(ctx, name)
	c.Call(ctx, Recover, Recovery{})
	c.Call(ctx, Recover, Recovery{Cancel: true, Check: true})
	c.Call(ctx, PrepareUpload, Upload{})
	c.Call(ctx, GetMoment, MomentQuery{Revision: 7, Ago: time.Minute})
	c.Restore(ctx, Restoring{}, nil)
	c.Restore(ctx, Restoring{Resume: "a"}, nil)
	c.Delete(ctx, Deleting{}, nil)
	c.Ask(ctx, GetArchive)
	c.Salvage(ctx, Outside{}, file(), nil)
	c.Send(ctx, DismissLostWrites, name)
	c.Send(ctx, StartDump, "a")
	c.Call(ctx, GetDumpProgress, DumpPart{ID: "a", Number: 2})
	c.Send(ctx, EndDump, "a")
	c.Send(ctx, NoteDumpExport, DumpExport{})
	c.Call(ctx, GetLoadState, loading)
	c.Call(ctx, StartLoad, loading)
	c.Send(ctx, ForgetLoad, loading.SHA256)
	c.Call(ctx, Promote, Promotion{})
	c.Upload(ctx, strings.NewReader("file"), 4)
	c.Fetch(ctx, Transfer{ID: "ID", Size: 4}, io.Discard)

	var got strings.Builder
	for _, r := range sent.sent {
		got.WriteString(r.describe(everything()))
	}
	const path = "testdata/routes.txt"
	if *update {
		if err := os.WriteFile(path, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(path); err != nil || got.String() != string(want) {
		t.Errorf("the routes differ from %s (%v). Run the test with -update, and read the difference", path, err)
	}
}

// A script with an unset variable passes an empty name.
func TestANameThatWouldChangeThePathIsNotSent(t *testing.T) {
	for _, name := range []string{"", ".", ".."} {
		sent := new(recorder)
		err := NewRemoteClient(sent).Send(t.Context(), RemoveSnapshot, name)
		if err == nil || len(sent.sent) > 0 {
			t.Errorf("%q: sent %v, error %v", name, sent.sent, err)
		}
	}
}
