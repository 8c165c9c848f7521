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
func (r sentRequest) describe(control, status http.Handler, remote func(Doorkeeper) http.Handler) string {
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
	c.Explain(ctx)
	c.Events(ctx, 7)
	c.Reports(ctx)
	c.Probe(ctx)
	c.Snapshots(ctx)
	c.Rollout(ctx)
	c.get(ctx, DirectoryPath, new(Directory))
	c.State(ctx)
	c.Access(ctx)
	c.Profile(ctx)
	c.Operations(ctx)
	c.Dossier(ctx, name)
	c.Logs(ctx, LogQuery{Board: name, Previous: true, After: LogCursor{"run", 3}})
	c.Leave(ctx)
	c.Yield(ctx)
	c.Claim(ctx)
	c.Join(ctx)
	c.AnnounceEject(ctx)
	c.Restart(ctx)
	c.RestartAwaited(ctx)
	c.Forget(ctx, Forgetting{Boards: []string{"a"}})
	c.ActionState(ctx, BoardRef{ID: name, Address: "10.0.0.1"})
	c.Act(ctx, ActionRequest{})
	c.Editions(ctx)
	c.Apply(ctx, EditionRequest{})
	c.Resume(ctx, true)
	c.Confirm(ctx)
	c.RolloutRequest(ctx, rollout.Request{})
	c.CheckSigned(ctx, signed.Envelope{})
	c.StartSigned(ctx, file())
	c.Certificates(ctx)
	c.IssueCertificate(ctx, Application{Name: "web"})
	c.RevokeCertificates(ctx, name)
	c.Users(ctx)
	c.SwitchAccess(ctx, true)
	c.SwitchAccess(ctx, false)
	c.Rotate(ctx)
	c.FinishRotate(ctx)
	c.StopRotate(ctx)
	c.Expel(ctx, Expulsion{Boards: []string{"a"}})
	c.NextSecret(ctx)
	c.ChangeSecret(ctx, secret, nil)
	c.ChangeSecret(ctx, secret, []string{"a"})
	c.TakeSnapshot(ctx)
	c.VerifySnapshot(ctx, name)
	c.RehearseSnapshot(ctx, name)
	c.RemoveSnapshot(ctx, name)
	c.DiscardUpload(ctx, name)
	c.ImportSnapshot(ctx, file())
	c.HoldSnapshot(ctx, file())
	c.HoldForRecovery(ctx, file())
	c.ReadSnapshot(ctx, name, io.Discard)
	c.NoteExport(ctx, Export{})
	c.OfferSnapshot(ctx, name)
	c.Recover(ctx, Recovery{})
	c.Recover(ctx, Recovery{Cancel: true, Check: true})
	c.PrepareUpload(ctx, Upload{})
	c.Moment(ctx, 7, time.Minute)
	c.Restore(ctx, Restoring{}, nil)
	c.Restore(ctx, Restoring{Resume: "a"}, nil)
	c.Delete(ctx, Deleting{}, nil)
	c.Archive(ctx)
	c.Salvage(ctx, Outside{}, file(), nil)
	c.DismissLostWrites(ctx, name)
	c.StartDump(ctx, "a")
	c.DumpProgress(ctx, "a", 2)
	c.EndDump(ctx, "a")
	c.NoteDumpExport(ctx, DumpExport{})
	c.LoadState(ctx, loading)
	c.StartLoad(ctx, loading)
	c.ForgetLoad(ctx, loading)
	c.Promote(ctx, Promotion{})
	c.Upload(ctx, strings.NewReader("file"), 4)
	c.Fetch(ctx, Transfer{ID: "ID", Size: 4}, io.Discard)

	var got strings.Builder
	for _, r := range sent.sent {
		a := everything{&Transfers{Stage: func(int64) (string, error) { return "", errors.New("no room") }}}
		got.WriteString(r.describe(Handler(a), StatusHandler(a), func(door Doorkeeper) http.Handler {
			return RemoteChangesHandler(a, func(context.Context) (Directory, error) { return Directory{}, nil }, door)
		}))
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
