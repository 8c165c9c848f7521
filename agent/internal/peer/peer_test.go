package peer_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/peer"
	"muster/agent/internal/peer/peertest"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/internal/format"
)

func TestRouting(t *testing.T) {
	var r peer.Router
	var got string
	for _, k := range []peer.Kind[struct{}]{{Key: "a", Printable: true}, {Key: "a", Value: "x"}, {Key: "b", Value: "x"}} {
		r.Handle(k, func(string, struct{}) { got = k.Key + k.Value })
	}
	for payload, want := range map[string]string{
		`{"format":1,"a":"x"}`:         "ax",
		`{"a":"x"}`:                    "ax",
		`{"format":1,"a":"y"}`:         "a",
		`{"format":1,"a":{"b":"x"}}`:   "a",
		`{"format":1,"b":"y","a":"x"}`: "",
		`{"format":12,"a":"x"}`:        "newer",
		`{"a":"x","format":2}`:         "newer",
		`{"a":"y"`:                     "",
		`["a","x"]`:                    "",
		``:                             "",
	} {
		if got = ""; errors.Is(r.Receive(discovery.Message{Payload: []byte(payload)}), format.ErrNewer) {
			got += "newer"
		}
		if got != want {
			t.Errorf("%s went to %q, want %q", payload, got, want)
		}
	}
}

type text string

func (m text) Call() (string, bool) { return string(m[:1]), strings.HasSuffix(string(m), "!") }

func TestCall(t *testing.T) {
	k, refused := peer.Named[text]("text"), errors.New("refused")
	for name, tt := range map[string]struct {
		question, from, answer string
		link, want             error
	}{
		"answered":         {"1?", "b", "1!", nil, nil},
		"by another board": {"1?", "c", "1!", nil, peer.ErrUnanswered},
		"another question": {"1?", "b", "2!", nil, peer.ErrUnanswered},
		"asked back":       {"1?", "b", "1?", nil, peer.ErrUnanswered},
		"not sent":         {"1?", "", "1!", refused, refused},
		"too large":        {strings.Repeat("1", discovery.MaxMessage), "b", "1!", nil, peer.ErrTooLarge},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log bytes.Buffer
			r := &peer.Router{Log: zerolog.New(&log)}
			r.Serve(k, func(string, text) {})
			r.Connect(peertest.Link(func(string, []byte, bool) error {
				answer := discovery.Message{From: tt.from, Payload: fmt.Appendf(nil, `{"recall":"text","text":%q}`, tt.answer)}
				return errors.Join(tt.link, r.Receive(answer), r.Receive(answer), r.Receive(answer))
			}))
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			got, err := r.Call(ctx, "b", k, text(tt.question))
			lost := tt.want != nil && tt.want != peer.ErrUnanswered
			if r.Disconnect(); !errors.Is(err, tt.want) || (got == "1!") != (err == nil) || (log.Len() > 0) != lost {
				t.Errorf("%s: %q, %v; logged %q", name, got, err, &log)
			}
		})
	}
}

type highest int

func (h highest) Merge(o highest) highest { return max(h, o) }
func (h highest) Equal(o highest) bool    { return h == o }

// If boards sent on what they heard, one change would cost a message for each pair of boards.
func TestReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, sent := peertest.Capture()
		var p peer.Replica[highest]
		var disk error
		writes := 0
		p.Open(r, "n", func() (highest, error) { return 1, nil }, func(highest) error { writes++; return disk })
		for _, step := range []struct {
			name         string
			do           func()
			writes, sent int
		}{
			{"known", func() { p.Merge(1) }, 0, 0},
			{"heard", func() { p.Merge(2) }, 1, 0},
			{"own news", func() { p.Add(3) }, 2, 1},
			{"the same again", func() { p.Add(3) }, 2, 1},
			{"a full disk", func() { disk = errors.New("full"); p.Add(4) }, 3, 2},
			{"is spared", func() { disk = nil }, 3, 2},
			{"and tried again", func() { time.Sleep(time.Minute) }, 4, 2},
			{"once", func() { time.Sleep(time.Minute) }, 4, 2},
		} {
			step.do()
			p.Spread([]bootstrap.Peer{{ID: "on", Alive: true}, {ID: "off"}})
			if synctest.Wait(); writes != step.writes || len(sent) != step.sent {
				t.Fatalf("%s: %d writes and %d messages so far", step.name, writes, len(sent))
			}
		}
	})
}

func TestAnswerPassesSlowQuestions(t *testing.T) {
	for _, questions := range []int{1, 200} {
		synctest.Test(t, func(t *testing.T) {
			r, k := &peer.Router{}, peer.Named[text]("text")
			k.Workers = 1
			hear := func(m string) error {
				return r.Receive(discovery.Message{From: "b", Payload: fmt.Appendf(nil, `{"recall":"text","text":%q}`, m)})
			}
			begun := make(chan text, questions)
			r.Serve(k, func(_ string, q text) { begun <- q; <-t.Context().Done() })
			r.Connect(peertest.Link(func(string, []byte, bool) error { return hear("1!") }))
			for range questions {
				_ = hear("2?")
				synctest.Wait()
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if _, err := r.Call(ctx, "b", k, "1?"); err != nil || len(begun) != k.Workers {
				t.Errorf("behind %d questions, of which %d have begun: %v", questions, len(begun), err)
			}
		})
	}
}

// The plan and the revocations must reach a new board, however much else the fleet has collected.
func TestARecordThatDoesNotFitHoldsUpNoOther(t *testing.T) {
	const first, large, last peer.Record[string] = "first", "large", "last"
	r, sent := peertest.Capture()
	var log bytes.Buffer
	r.Log = zerolog.New(&log)
	for _, name := range []peer.Record[string]{first, large, last} {
		r.Follow(name, func(string) {})
	}
	r.Offer(large, strings.Repeat("x", discovery.MaxMessage-100))
	r.Offer(first, strings.Repeat("1", 200))
	r.Offer(last, "2")
	r.SharePlan(founding.Plan{Token: "plan"})
	if len(sent) != 1 {
		t.Fatalf("shared %d times", len(sent))
	}
	got := <-sent
	if !strings.Contains(got, `"plan"`) || !strings.Contains(got, `"first"`) || !strings.Contains(got, `"last"`) ||
		len(got) > discovery.MaxMessage || !strings.Contains(log.String(), "large") {
		t.Errorf("shared %.400s, and logged %s", got, &log)
	}
	if p := r.Unshared(); p.ID != "gossip/records" || !strings.HasSuffix(p.Fault, ": large") {
		t.Errorf("it warns: %+v", p)
	}
	r.Offer(large, "small again")
	if p := r.Unshared(); p.ID != "" {
		t.Errorf("it still warns: %+v", p)
	}
}
