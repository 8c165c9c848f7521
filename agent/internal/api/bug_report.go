package api

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"runtime/pprof"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/bootstrap/etcd"
	"muster/discovery"
	"muster/internal/bugreport"
	"muster/internal/quote"
)

const (
	// bugReportTimeout covers a status without a quorum, and a send in each direction.
	bugReportTimeout = 10 * time.Second
	// A bug report grows with the fleet. Beyond maxPlain it is compressed.
	maxPlain, maxBugReport = discovery.MaxMessage - 1<<10, 16 << 20
)

// bugReportMessage asks a board for its part of a bug report. The answer sets one of the other fields.
type bugReportMessage struct {
	Number  uint64          `json:"number"`
	Dossier json.RawMessage `json:"dossier,omitempty"`
	Gzip    []byte          `json:"gzip,omitempty"`
	Failure string          `json:"failure,omitempty"`
}

var bugReports = peer.Kind[bugReportMessage]{Key: "recall", Value: "dossier", Field: "dossier", Workers: 4}

func (m bugReportMessage) Call() (id string, isAnswer bool) {
	return fmt.Sprint(m.Number), m.Dossier != nil || m.Gzip != nil || m.Failure != ""
}

// Dossier handles [control.GetDossier].
func (s *Server) Dossier(ctx context.Context, board string) (d control.Dossier, err error) {
	v, err := s.awaitView()
	if err != nil {
		return d, err
	}
	ctx, cancel := context.WithTimeout(ctx, bugReportTimeout)
	defer cancel()
	var document json.RawMessage
	if board == v.State.Self.ID {
		document, err = s.ownBugReport(ctx)
	} else {
		document, err = s.fetchBugReport(ctx, board)
	}
	if err != nil {
		return d, err
	}
	return d, json.Unmarshal(document, &d)
}

func (s *Server) fetchBugReport(ctx context.Context, board string) (json.RawMessage, error) {
	m, err := s.router.Call(ctx, board, bugReports, bugReportMessage{Number: rand.Uint64()})
	if m.Failure != "" {
		return nil, errors.New(quote.Printable(m.Failure))
	}
	if m.Gzip == nil {
		return m.Dossier, err
	}
	return decompress(m.Gzip)
}

func decompress(packed []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(r, maxBugReport))
}

func (s *Server) serveBugReport(to string, m bugReportMessage) {
	ctx, cancel := context.WithTimeout(context.Background(), bugReportTimeout)
	defer cancel()
	var err error
	if m.Dossier, err = s.ownBugReport(ctx); len(m.Dossier) > maxPlain {
		m.Dossier, m.Gzip = nil, compress(m.Dossier)
	}
	if err == nil {
		err = s.router.Send(to, bugReports, m)
	}
	if err != nil {
		s.router.Post(to, bugReports, bugReportMessage{Number: m.Number, Failure: err.Error()})
	}
}

func compress(document []byte) []byte {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(document) // a buffer takes everything
	_ = w.Close()
	return packed.Bytes()
}

// ownBugReport returns this board's part of a bug report as JSON. It is scrubbed here, where the secrets are known.
func (s *Server) ownBugReport(ctx context.Context) (json.RawMessage, error) {
	status, err := s.Status(ctx)
	if err != nil {
		return nil, err
	}
	v := s.view.Load()
	d := control.Dossier{Versions: map[string]string{"agent": v.Version, "etcd": etcd.Version(), "go": runtime.Version(),
		"arch": runtime.GOOS + "/" + runtime.GOARCH}}
	if system := new(unix.Utsname); unix.Uname(system) == nil {
		d.Versions["kernel"] = unix.ByteSliceToString(system.Release[:])
	}
	if s.logs != nil {
		d.Log = bugreport.WithoutApplications(s.logs.Recent())
		previous, _ := s.logs.Read(control.LogQuery{Previous: true}) // the rest is still worth a report
		d.PreviousLog = bugreport.WithoutApplications(previous.Lines)
	}
	if p := v.Profile; p != nil {
		d.Settings = p.Settings().Shown()
	}
	var failed [5]error
	var document []byte
	var leaks strings.Builder
	failed[4] = pprof.Lookup("goroutineleak").WriteTo(&leaks, 1)
	d.GoroutineLeaks = leaks.String()
	d.Status, failed[0] = json.Marshal(status.WithoutHardwareIDs())
	d.State, failed[1] = json.Marshal(v.State)
	d.Events, failed[2] = json.Marshal(s.EventLog.After(0))
	document, failed[3] = json.Marshal(d)
	return bugreport.ScrubJSON(document, s.secrets()...), errors.Join(failed[:]...)
}

// secrets returns those that cannot be recognized by their form.
func (s *Server) secrets() []string {
	v := s.view.Load()
	if v == nil || v.Profile == nil {
		return nil
	}
	_, secret, _ := strings.Cut(v.Profile.Secret.Reveal(), "-")
	return []string{secret, v.Profile.PageToken(), v.Profile.AlertPing}
}
