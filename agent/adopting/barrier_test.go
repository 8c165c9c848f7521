package adopting

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"muster/bootstrap/etcd"
)

// flagpole keeps flags until they end.
type flagpole struct {
	mu     sync.Mutex
	until  map[string]time.Time
	silent bool // no quorum answers
	ended  bool // the other servers are gone
	lost   int  // so many answers are lost: the flag is set all the same
	goes   func()
}

func key(f etcd.Flag, member string) string {
	return member + map[etcd.Flag]string{etcd.FlagGoing: " goes"}[f]
}

func (p *flagpole) SetFlag(ctx context.Context, f etcd.Flag, member string, life time.Duration) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if time.Now().After(p.until[key(f, member)]) {
		p.until[key(f, member)] = time.Now().Add(life)
	}
	if f == etcd.FlagGoing && p.goes != nil {
		time.AfterFunc(time.Second, func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.goes()
		})
	}
	if f == etcd.FlagGoing && p.lost > 0 {
		p.lost--
		return errors.New("no answer in time")
	}
	return nil
}

func (p *flagpole) HasFlag(ctx context.Context, f etcd.Flag, member string) (bool, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.silent || ctx.Err() != nil {
		return false, errors.Join(errors.New("no quorum"), ctx.Err())
	}
	return time.Now().Before(p.until[key(f, member)]), nil
}

func (p *flagpole) Runs(context.Context, etcd.Member) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.ended
}

func member(id, name string) etcd.Member {
	return etcd.Member{ID: id, Name: name}
}

var both = Facts{Own: "a", Members: []etcd.Member{member("a", "one"), member("b", "two")}}

// TestNobodyTurnsBackAlone: once a board has said that it goes, the other one may have ended its server.
func TestNobodyTurnsBackAlone(t *testing.T) {
	for name, c := range map[string]struct {
		lost int
		then func(*flagpole) // what becomes of the other board, a second later
		want string          // what keeps this one from going on; "" nothing
	}{
		"the other goes on": {0, func(p *flagpole) { p.until["b goes"] = time.Now().Add(flagTTL) }, ""},
		"the other is so slow that this one's flag has just ended": {0, func(p *flagpole) {
			time.AfterFunc(flagTTL-time.Second-50*time.Millisecond, func() {
				p.mu.Lock()
				defer p.mu.Unlock()
				p.until["b goes"] = time.Now().Add(flagTTL)
			})
		}, ""},
		"the answer to its flag was lost": {2, func(p *flagpole) { p.until["b goes"] = time.Now().Add(flagTTL) }, ""},
		"the other has ended its server":  {0, func(p *flagpole) { p.silent, p.ended = true, true }, ""},
		"the other was stopped before":    {0, func(*flagpole) {}, "the command was interrupted on two"},
		"an election, and the other was stopped": {0, func(p *flagpole) {
			p.silent = true
			time.AfterFunc(10*time.Second, func() {
				p.mu.Lock()
				defer p.mu.Unlock()
				p.silent = false
			})
		}, "the command was interrupted on two"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := &flagpole{until: map[string]time.Time{}, lost: c.lost}
				p.goes = func() { c.then(p) }
				err := agree(t.Context(), p, both)
				if c.want == "" && err != nil || c.want != "" && !strings.Contains(fmt.Sprint(err), c.want) {
					t.Errorf("%v, want %q", err, c.want)
				}
				p.mu.Lock()
				defer p.mu.Unlock()
				if stands := time.Now().Before(p.until["a goes"]); c.want != "" && stands {
					t.Error("it turned back while others could see its flag")
				}
			})
		})
	}
}

// TestMeetingCanBeCalledOff: as long as one is not ready, nothing has begun.
func TestMeetingCanBeCalledOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		err := ready(ctx, &flagpole{until: map[string]time.Time{}}, both, func(missing []string) {
			if len(missing) != 1 || missing[0] != "two" {
				t.Errorf("it waits for %q", missing)
			}
			stop()
		})
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%v, want it to be called off", err)
		}
	})
}

// TestWhoGoesIsReady: a board that has gone on does not renew its first flag, and the last one must not wait for that.
func TestWhoGoesIsReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &flagpole{until: map[string]time.Time{"b goes": time.Now().Add(flagTTL)}}
		if err := ready(t.Context(), p, both, func(missing []string) {
			t.Fatalf("it waits for %q",
				missing)
		}); err != nil {
			t.Error(err)
		}
	})
}
