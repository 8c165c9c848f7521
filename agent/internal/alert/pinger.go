package alert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/agent/internal/peer"
	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/settings"
)

const (
	// pingEvery is a little less than a minute, so that a service that expects one ping a minute is not kept waiting.
	pingEvery = 50 * time.Second
	// retryEvery is how soon the leader looks again at a fleet that must not ping. A restart then delays one ping
	// instead of cancelling it.
	retryEvery = 10 * time.Second
	// settleFor is how long a new agent waits. By then it has found the other boards, and lists those that are missing.
	settleFor = 10 * time.Second
	// warnAfter is the number of failed attempts in a row from which the boards warn.
	warnAfter = 3
)

// Attempt is what the leader tells the other boards after each request. They show it in their status, and the next
// leader continues the rhythm and the count.
type Attempt struct {
	Outcome
	Failures int    `json:"failures,omitempty"` // in a row
	Tag      string `json:"tag"`                // a digest of the URL
}

// Attempts is the message kind of [Attempt]. A lost one is replaced by the next.
var Attempts = peer.Named[Attempt]("ping").ByDatagram()

// Config connects a Pinger to its agent. The functions are called outside the agent's loop.
type Config struct {
	URL    string
	Leads  func() bool
	Status func(context.Context) (control.Status, error)
	Tell   func(board string, a Attempt)
	Log    zerolog.Logger
}

// Pinger sends the pings while its board leads, and remembers the last attempt of any leader. A nil Pinger is that of a
// fleet without alert.ping.
type Pinger struct {
	config  Config
	tag     string
	request func(ctx context.Context, url string) Outcome
	logged  string // the last state that was logged

	mu        sync.Mutex
	last      Attempt
	by        string    // the ID of the board that made it
	attempted time.Time // zero: none is known
	accepted  time.Time // likewise
}

// New returns a Pinger, or nil if the URL is "".
func New(c Config) *Pinger {
	if c.URL == "" {
		return nil
	}
	digest := sha256.Sum256([]byte(c.URL))
	return &Pinger{config: c, tag: hex.EncodeToString(digest[:4]), request: requester{limit: requestLimit}.request}
}

// Run pings until ctx ends. Nothing in the agent waits for it, so a service that hangs affects only the pings.
func (p *Pinger) Run(ctx context.Context) {
	for pause := settleFor; wake.Sleep(ctx, pause); {
		pause = p.step(ctx)
	}
}

// step pings if that is due and allowed, and returns the time until the next step.
func (p *Pinger) step(ctx context.Context) time.Duration {
	if !p.config.Leads() {
		p.logged = ""
		return retryEvery
	}
	if wait := p.untilDue(); wait > 0 {
		return wait
	}
	s, err := p.config.Status(ctx)
	if err != nil || ctx.Err() != nil {
		return retryEvery
	}
	if why := doctor.WhyNoPing(s); why != "" {
		p.log(zerolog.WarnLevel, "the pings to the monitoring service have stopped, because "+why)
		return retryEvery
	}
	if !leads(s) { // the agent's own view may be some seconds old
		return retryEvery
	}
	outcome := p.request(ctx, p.config.URL)
	if ctx.Err() != nil {
		return 0
	}
	attempt := p.record(s.Board.ID, outcome)
	for _, b := range s.Boards {
		if b.Alive && b.ID != s.Board.ID {
			p.config.Tell(b.ID, attempt)
		}
	}
	if why, _ := outcome.explain(); outcome.Failure != "" {
		p.log(zerolog.WarnLevel, "cannot ping the monitoring service: "+why)
	} else {
		p.log(zerolog.InfoLevel, "this board is pinging the monitoring service")
	}
	return pingEvery
}

func leads(s control.Status) bool {
	for _, m := range s.Members {
		if m.Leader != nil && *m.Leader {
			return m.Board != nil && *m.Board == s.Board.ID
		}
	}
	return false
}

// log logs only changes, to spare the SD card.
func (p *Pinger) log(level zerolog.Level, state string) {
	if state != p.logged {
		p.logged = state
		p.config.Log.WithLevel(level).Str("url", settings.MaskedURL(p.config.URL)).Msg(state)
	}
}

func (p *Pinger) untilDue() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.attempted.IsZero() {
		return 0
	}
	return pingEvery - time.Since(p.attempted)
}

func (p *Pinger) record(board string, o Outcome) Attempt {
	a := Attempt{Outcome: o, Tag: p.tag}
	if o.Failure != "" {
		p.mu.Lock()
		a.Failures = p.last.Failures + 1
		p.mu.Unlock()
	}
	p.Hear(board, a)
	return a
}

// Hear takes note of a board's attempt. One for another URL, as during a rollout, says nothing about this one.
func (p *Pinger) Hear(board string, a Attempt) {
	if p == nil || a.Tag != p.tag {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last = a
	p.by = board
	p.attempted = time.Now()
	if a.Failure == "" {
		p.accepted = p.attempted
	}
}

// Describe returns the part of the status that concerns the pings, or nil.
func (p *Pinger) Describe(s control.Status) *control.Alert {
	if p == nil {
		return nil
	}
	alert := &control.Alert{URL: settings.MaskedURL(p.config.URL), Stopped: doctor.WhyNoPing(s)}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.accepted.IsZero() {
		alert.Age = new(int64(time.Since(p.accepted).Seconds()))
	}
	if p.failing() {
		alert.Error, _ = p.last.explain()
	}
	return alert
}

// failing reports whether the last attempt has failed, and is recent. Once the pings have stopped for a reason of their
// own, nobody knows whether the service works by now. The caller holds p.mu.
func (p *Pinger) failing() bool {
	return p.last.Failure != "" && time.Since(p.attempted) <= warnAfter*pingEvery
}

// Problem returns the warning that the pings keep failing.
func (p *Pinger) Problem(s bootstrap.State) problem.Problem {
	if p == nil {
		return problem.Problem{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.failing() || p.last.Failures < warnAfter {
		return problem.Problem{}
	}
	why, remedy := p.last.explain()
	board := cmp.Or(bootstrap.BoardNames(s)[p.by], "the leader")
	return problem.PingFails.Found("the pings from " + board + " to " + settings.MaskedURL(p.config.URL) +
		" keep failing: " + why).Because(remedy.Remedy()).On(p.by)
}
