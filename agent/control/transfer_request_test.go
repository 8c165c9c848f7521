package control

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"muster/internal/problem"
)

func whole(content []byte) io.Reader {
	return io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))
}

// loseResponse loses the first response to a path. The board does not notice it, as behind an ssh host.
type loseResponse struct {
	http.RoundTripper
	path string
	lost atomic.Bool
}

func (l *loseResponse) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := l.RoundTripper.RoundTrip(req)
	if err == nil && req.URL.Path == l.path && !l.lost.Swap(true) {
		return nil, ErrLost
	}
	return resp, err
}

// onceStarter accepts one rollout file.
type onceStarter struct{ got []byte }

func (s *onceStarter) StartSigned(_ context.Context, bundle io.Reader) (err error) {
	if s.got != nil {
		return problem.SignedRepeated.Refuses("already used").Err()
	}
	s.got, err = io.ReadAll(bundle)
	return err
}

func TestRolloutStartsOverAPoorLink(t *testing.T) {
	for name, c := range map[string]struct {
		size    int
		prepare func(*testing.T, *poorLink, *onceStarter)
	}{
		"gaps in the upload": {2 * smallUpload, func(_ *testing.T, l *poorLink, _ *onceStarter) { l.every = 100_000 }},
		"a lost response": {2 * smallUpload, func(_ *testing.T, l *poorLink, _ *onceStarter) {
			l.next = &loseResponse{RoundTripper: l.next, path: "/v1/rollout/start"}
		}},
		"a reboot with a full disk": {1000, func(_ *testing.T, l *poorLink, _ *onceStarter) {
			l.board.Stage = func(int64) (string, error) { return "", errors.New("not enough disk space") }
		}},
		"a board with 0.6.0": {2 * smallUpload, func(t *testing.T, l *poorLink, s *onceStarter) {
			var routes Server
			routes.HandleStartSigned(s.StartSigned)
			l.next = httptest.NewTestServer(t, routes.Handler()).Client().Transport
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, starter, bundle := newPoorLink(t, 0, time.Minute), &onceStarter{}, noise(c.size)
				l.routes.HandleStartSigned(starter.StartSigned)
				c.prepare(t, l, starter)
				if err := l.client.StartSigned(t.Context(), whole(bundle)); err != nil || !bytes.Equal(starter.got, bundle) {
					t.Fatalf("%d of %d bytes arrived: %v", len(starter.got), len(bundle), err)
				}
				if l.every > 0 && l.notes != 2 {
					t.Errorf("%d gaps were reported", l.notes)
				}
				if err := l.client.StartSigned(t.Context(), whole(bundle)); !errors.Is(err, ErrRefused) {
					t.Errorf("a second command with the same file: %v", err)
				}
				if len(l.board.files) > 0 {
					t.Error("the board still holds the upload")
				}
			})
		})
	}
}

// lender counts the snapshots that it holds.
type lender struct{ held atomic.Int32 }

func (l *lender) HoldSnapshot(ctx context.Context, _ io.Reader) (Snapshot, error) {
	l.held.Add(1)
	context.AfterFunc(ctx, func() { l.held.Add(-1) })
	return Snapshot{}, nil
}

func TestRepeatedImportEndsTheFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, board := newPoorLink(t, 0, 0), &lender{}
		l.routes.HandleImports(nil, board.HoldSnapshot, nil)
		l.next = &loseResponse{RoundTripper: l.next, path: "/v1/snapshots"}
		ctx, end := context.WithCancel(t.Context())
		if _, err := l.client.HoldSnapshot(ctx, whole(noise(2*smallUpload))); err != nil {
			t.Fatal(err)
		}
		if synctest.Wait(); board.held.Load() != 1 {
			t.Errorf("the board holds %d copies", board.held.Load())
		}
		end()
		if synctest.Wait(); board.held.Load() != 0 {
			t.Errorf("the board holds %d copies after the command", board.held.Load())
		}
	})
}

// slowPacker needs an hour for a snapshot.
type slowPacker struct{ running atomic.Int32 }

func (p *slowPacker) PackSnapshot(ctx context.Context, _ string) (Snapshot, io.ReadSeekCloser, error) {
	number := p.running.Add(1)
	defer p.running.Add(-1)
	select {
	case <-ctx.Done():
		return Snapshot{}, nil, ctx.Err()
	case <-time.After(time.Hour):
		return Snapshot{Revision: int64(number)}, &offeredFile{Reader: bytes.NewReader([]byte("data"))}, nil
	}
}

func TestSnapshotIsPreparedOnceInSpiteOfGaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newPoorLink(t, 0, 0)
		l.routes.HandleSnapshotOffers(new(slowPacker).PackSnapshot)
		l.next = &loseResponse{RoundTripper: l.next, path: "/v1/offers"}
		go func() {
			for range 5 {
				time.Sleep(10 * time.Minute)
				l.mu.Lock()
				l.downUntil = time.Now().Add(gapPatience - time.Minute)
				l.mu.Unlock()
			}
		}()
		offer, err := l.client.OfferSnapshot(t.Context(), "")
		var got strings.Builder
		if err == nil {
			err = l.client.Fetch(t.Context(), offer.File, &got)
		}
		if err != nil || got.String() != "data" || offer.Snapshot.Revision != 1 {
			t.Errorf("got %q of snapshot %d: %v", got.String(), offer.Snapshot.Revision, err)
		}
	})
}

func TestPreparationEndsWithItsClient(t *testing.T) {
	for name, killed := range map[string]bool{"Ctrl-C": false, "the laptop disappears": true} {
		synctest.Test(t, func(t *testing.T) {
			l := newPoorLink(t, 0, 0)
			packer := new(slowPacker)
			l.routes.HandleSnapshotOffers(packer.PackSnapshot)
			ctx, interrupt := context.WithCancel(t.Context())
			go l.client.OfferSnapshot(ctx, "")
			time.Sleep(time.Minute)
			if killed {
				l.mu.Lock()
				l.downUntil = time.Now().Add(time.Hour)
				l.mu.Unlock()
			}
			if interrupt(); killed {
				time.Sleep(transferLife)
			}
			if synctest.Wait(); packer.running.Load() != 0 {
				t.Errorf("%s: the board is still taking the snapshot", name)
			}
		})
	}
}

// absentFleet has never answered.
type absentFleet struct{ tries int }

func (f *absentFleet) LogIn(context.Context) error { return nil }
func (f *absentFleet) Target() Whereabouts         { return Whereabouts{} }

func (f *absentFleet) RoundTrip(*http.Request) (*http.Response, error) {
	f.tries++
	return nil, ErrNoAgent
}

func TestAbsentFleetIsNoGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fleet := &absentFleet{}
		if _, err := NewLoginClient(fleet, func(string) {}).OfferSnapshot(t.Context(), ""); !errors.Is(err, ErrNoAgent) || fleet.tries != 1 {
			t.Errorf("got %v after %d attempts", err, fleet.tries)
		}
	})
}
