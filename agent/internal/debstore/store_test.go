package debstore

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/agent/internal/peer"
	"muster/agent/internal/peer/peertest"
	"muster/discovery"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
)

// link connects stores. carry may change or drop a message.
type link struct {
	t      *testing.T
	stores map[string]*Store
	carry  func(from string, payload []byte) []byte
	p      signed.Package
	data   []byte
}

func newLink(t *testing.T, names ...string) *link {
	l := &link{t: t, stores: map[string]*Store{}, data: make([]byte, 2*maxPiece+77),
		carry: func(_ string, payload []byte) []byte { return payload }}
	rand.Read(l.data)
	l.p = signedtest.NewOwner(t).Package("1.1", l.data)
	for _, name := range names {
		s := Open(t.TempDir(), &peer.Router{}, func() {})
		s.timing = fetchTiming{answer: 300 * time.Millisecond, retry: time.Millisecond, longest: 10 * time.Millisecond,
			patience: 50 * time.Millisecond}
		t.Cleanup(s.Close)
		l.stores[name] = s
	}
	return l
}

// start gives a store its plan. With sources it fetches the package.
func (l *link) start(name string, sources ...string) *Store {
	plan := Plan{Keep: []signed.Package{l.p}, Sources: sources}
	l.stores[name].router.Connect(peertest.Link(func(to string, payload []byte, _ bool) error {
		return l.stores[to].router.Receive(discovery.Message{From: name, Payload: l.carry(name, payload)})
	}))
	if len(sources) > 0 {
		plan.Fetch = plan.Keep
	}
	l.stores[name].Update(plan)
	return l.stores[name]
}

// leave puts a file of an earlier run into a store. A running store would delete a half-written one.
func (l *link) leave(name string, data []byte) {
	draft := filepath.Join(l.t.TempDir(), "package")
	if err := errors.Join(os.WriteFile(draft, data, 0o600), os.Rename(draft, l.stores[name].path(l.p))); err != nil {
		l.t.Fatal(err)
	}
}

func (l *link) await(what string, so func() bool) {
	l.t.Helper()
	for deadline := time.Now().Add(time.Minute); !so(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			l.t.Fatal("not seen: " + what)
		}
	}
}

func (l *link) mustArrive(s *Store) {
	l.t.Helper()
	l.await("the package", func() bool { return s.Has(l.p) && s.Trouble() == nil })
	if got, err := os.ReadFile(s.path(l.p)); err != nil || !bytes.Equal(got, l.data) {
		l.t.Fatalf("%d bytes, %v", len(got), err)
	}
}

func TestFetchOverASlowLink(t *testing.T) {
	l := newLink(t, "has", "lacks", "damaged", "wants")
	l.carry = func(_ string, payload []byte) []byte {
		if len(payload) > 100<<10 {
			return nil
		}
		return payload
	}
	l.leave("has", l.data)
	l.leave("damaged", l.data[1:])
	l.leave("wants", l.data[1:])
	for _, name := range []string{"has", "lacks", "damaged"} {
		l.start(name)
	}
	l.mustArrive(l.start("wants", "lacks", "damaged", "has"))
}

func TestWrongBytesAreFetchedAgain(t *testing.T) {
	l := newLink(t, "has", "wants")
	var honest atomic.Bool
	l.carry = func(from string, payload []byte) []byte {
		if from == "has" && !honest.Load() && len(payload) > 1000 {
			copy(payload[500:], "AAAAAAAAAAAAAAAA")
		}
		return payload
	}
	l.leave("has", l.data)
	l.start("has")
	s := l.start("wants", "has")
	l.await("the trouble", func() bool { return strings.Contains(fmt.Sprint(s.Trouble()), "signed checksum") })
	if _, err := os.Stat(s.path(l.p)); err == nil || s.Has(l.p) {
		t.Error("wrong bytes were kept")
	}
	honest.Store(true)
	l.mustArrive(s)
}

func TestLateSourceAndNextRequest(t *testing.T) {
	l := newLink(t, "late", "wants")
	l.start("late")
	s := l.start("wants", "late")
	l.await("the trouble", func() bool { return strings.Contains(fmt.Sprint(s.Trouble()), "none of the online boards") })
	l.leave("late", l.data)
	l.mustArrive(s)
	s.Update(Plan{})
	l.await("an empty store", func() bool {
		entries, err := os.ReadDir(s.dir)
		return err == nil && len(entries) == 0 && !s.Has(l.p)
	})
}

func TestPiecesKeepTheirBytes(t *testing.T) {
	peertest.RoundTrip(t, pieces, `{"format":1,"parcel":{"sha256":"ab","offset":0,"want":16}}`,
		`{"format":1,"parcel":{"sha256":"ab","offset":16,"data":"AQ=="}}`)
	r, _ := peertest.Capture()
	if err := r.Send("b", pieces, piece{Data: make([]byte, maxPiece)}); err != nil {
		t.Errorf("the largest piece: %v", err)
	}
}
