package agent

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/applications"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/internal/format"
)

// channel is the part of gossip that the agreement needs.
type channel interface {
	Send(board string, payload []byte) error
	SetShared([]byte)
}

// sharedState is what boards hand each other at once when they meet, and from time to time.
type sharedState struct {
	*founding.Plan
	Certificates applications.Register `json:"certificates,omitempty"`
	Ledger       bootstrap.Ledger      `json:"ledger,omitzero"`
}

// agreement drives the founding machine: it puts its record on disk before its
// messages leave, carries the messages, and spreads the outcome. All methods
// but send are called by the loop alone.
type agreement struct {
	dir     *statedir.Dir
	config  founding.Config
	durable founding.Record // what the disk holds
	refuse  string
	// bind writes down which fleet this board is of. It comes before the first
	// promise: a board that has promised is not free for another fleet.
	bind    func() error
	failure string         // why the last write failed, "" if it worked
	broken  string         // why the machine can never be used again
	rival   *founding.Plan // a second plan that was chosen
	// givenUp says whether this board gave up the cluster of a plan; nil: of none.
	givenUp func(*founding.Plan) bool
	// shown reports whether a living board shows on its badge that it knows the plan of a digest.
	shown   func(digest string) bool
	hearsay founding.Hearsay
	machine *founding.Machine
	log     zerolog.Logger
	spread  bootstrap.Spread
	sends   sync.WaitGroup
	// certificates are shared beside the plan.
	ledger       bootstrap.Ledger // shared with the plan
	certificates applications.Register
}

// openAgreement reads founding.json. A damaged one is an error: the promises in
// it may be what keeps a second plan from being chosen.
func openAgreement(d *statedir.Dir, terms founding.Terms, self founding.Founder, bind func() error,
	log zerolog.Logger) (*agreement, error) {
	g := &agreement{dir: d, log: log, bind: bind,
		shown:  func(string) bool { return false },
		config: founding.Config{Terms: terms, Self: self, Token: func() string { return randomHex(16) }}}
	r, err := d.Founding()
	if err != nil {
		return nil, err
	}
	if r.Generation != 0 {
		g.config.Terms.Generation = r.Generation
	}
	g.durable = r.Record
	return g, g.rebuild()
}

// rebuild makes the machine again from what is on disk.
func (ag *agreement) rebuild() error {
	c := ag.config
	c.Record = ag.durable
	m, err := founding.New(c)
	if err != nil {
		return err
	}
	m.Refuse(ag.refuse)
	ag.machine = m
	return nil
}

// setRefusal says why this board takes no part; "" if it does.
func (ag *agreement) setRefusal(reason string) {
	if ag.broken != "" {
		reason = ag.broken
	}
	ag.refuse = reason
	ag.machine.Refuse(reason)
}

// setSelf follows a changed name or address.
func (ag *agreement) setSelf(f founding.Founder) {
	ag.config.Self = f
	ag.machine.SetSelf(f)
}

// reborn goes on in another life of this board.
func (ag *agreement) setLife(f founding.Founder) error {
	ag.config.Self = f
	return ag.rebuild()
}

func (ag *agreement) status() bootstrap.Founding {
	return bootstrap.FoundingOf(ag.machine.Status(), ag.rival, ag.config.Self.Board)
}

func (ag *agreement) propose(gossip channel, boards []string) {
	ag.processReady(gossip, ag.machine.Propose(boards))
}

// receive takes what came over gossip: a message, or the plan by state exchange.
func (ag *agreement) receive(gossip channel, in discovery.Message) {
	var msg founding.Message
	if in.Shared {
		var p founding.Plan
		if err := json.Unmarshal(in.Payload, &p); err != nil {
			ag.log.Debug().Err(err).Msg("a plan that came by gossip cannot be read")
			return
		}
		msg = ag.chosen(&p, "gossip", ag.config.Self.Board)
	} else if err := json.Unmarshal(in.Payload, &msg); err != nil || msg.From != in.From {
		ag.log.Debug().Err(err).Str("from", in.From).Msg("a founding message cannot be read")
		return
	}
	if msg.Plan != nil && ag.givenUp != nil && ag.givenUp(msg.Plan) {
		return
	}
	if ag.hearsay.Hear(msg, ag.durable, ag.shown) {
		ag.processReady(gossip, ag.machine.Step(msg))
	}
}

// listen takes the plans that a living board shows by now.
func (ag *agreement) acceptConfirmedPlans(gossip channel) {
	for _, msg := range ag.hearsay.Due(ag.durable, ag.shown) {
		ag.processReady(gossip, ag.machine.Step(msg))
	}
}

// takePlan takes another plan for the one that was chosen here. What was promised
// stays: it binds too much, and never too little.
func (ag *agreement) takePlan(p founding.Plan) error {
	r := ag.durable
	r.Chosen = &p
	if err := ag.dir.KeepFounding(statedir.Founding{Generation: ag.machine.Terms().Generation, Record: r}); err != nil {
		return err
	}
	ag.durable, ag.rival = r, nil
	return ag.rebuild()
}

func (ag *agreement) chosen(p *founding.Plan, from, to string) founding.Message {
	return founding.Message{Type: founding.TypeChosen, From: from, To: to, Terms: ag.machine.Terms(), Plan: p}
}

// processReady does what a Ready asks for, in its order. Messages of the board to
// itself go back into the machine after the write, like all others.
func (ag *agreement) processReady(gossip channel, r founding.Ready) {
	for queue := []founding.Ready{r}; len(queue) > 0; {
		r, queue = queue[0], queue[1:]
		if r.Record != nil && !ag.persist(*r.Record) {
			return
		}
		if r.Conflict != nil {
			ag.conflict(gossip, r.Conflict)
		}
		if r.Chosen != nil {
			ag.log.Info().Str("cluster_id", bootstrap.FormatID(r.Chosen.ClusterID())).Str("token", r.Chosen.Token).
				Str("initial_cluster", r.Chosen.InitialCluster()).Msg("a founding plan was chosen")
			ag.share(gossip)
		}
		for _, m := range r.Messages {
			if m.To == ag.config.Self.Board {
				queue = append(queue, ag.machine.Step(m))
				continue
			}
			ag.send(gossip, m)
		}
	}
}

// conflict takes a chosen plan that differs from this board's. It is a rival only if it is of another cluster: an
// adopted member may belong to a cluster that the fleet founded, and the founding plan then says more.
func (ag *agreement) conflict(gossip channel, other *founding.Plan) {
	switch own := ag.machine.Chosen(); {
	case own.ClusterID() != other.ClusterID():
		if ag.rival == nil || !ag.rival.Equal(*other) {
			ag.rival = other
			ag.logRival()
		}
	case own.Adopted != "" && other.Adopted == "":
		if err := ag.takePlan(*other); err != nil {
			ag.log.Warn().Err(err).Msg("the fleet's founding plan could not be saved; it will be retried")
			return
		}
		ag.share(gossip)
	}
}

// logRival logs that there is a second plan. One that was made by `agent recover` is no fault.
func (ag *agreement) logRival() {
	here := ag.machine.Chosen()
	e, text := ag.log.Error(), "two founding plans were chosen in one fleet; `boards` in a profile was too small"
	if len(here.Former) != len(ag.rival.Former) {
		e, text = ag.log.Info(), "this fleet has two generations of its cluster"
	}
	e.Str("here", here.Digest()).Str("there", ag.rival.Digest()).Msg(text)
}

// keep puts a record on disk. If that fails the machine is ahead of its disk:
// nothing it says may leave, and it must forget. If the write got further than
// its error says, the disk holds a promise that nobody was given, which binds
// too much and never too little.
func (ag *agreement) persist(r founding.Record) bool {
	err := ag.bind()
	if err == nil {
		err = ag.dir.KeepFounding(statedir.Founding{Generation: ag.machine.Terms().Generation, Record: r})
	}
	if err == nil {
		ag.durable, ag.failure = r, ""
		return true
	}
	if err.Error() != ag.failure {
		ag.failure = err.Error()
		ag.log.Error().Err(err).Msg("a founding promise could not be saved, so it was not sent")
	}
	if err := ag.rebuild(); err != nil {
		ag.broken = "its founding record cannot be used: " + err.Error()
		ag.setRefusal(ag.broken)
	}
	return false
}

// send does not wait: a board that just died takes seconds to be found out.
func (ag *agreement) send(gossip channel, m founding.Message) {
	out := struct {
		founding.Message
		Certificates applications.Register `json:"certificates,omitempty"`
	}{Message: m}
	if m.Type == founding.TypeChosen {
		// A board must know the revoked certificates before it can get a seat. After a restore only one board does.
		out.Certificates = ag.certificates
	}
	b, err := json.Marshal(out)
	if err != nil {
		ag.log.Error().Err(err).Msg("encode a founding message")
		return
	}
	ag.post(gossip, m.To, b, string(m.Type))
}

// post sends a message beside the loop; what is lost is sent again by who needs it.
func (ag *agreement) post(gossip channel, to string, payload []byte, what string) {
	ag.sends.Go(func() {
		if err := gossip.Send(to, format.Stamp(payload)); err != nil {
			ag.log.Debug().Err(err).Str("to", to).Str("type", what).Msg("a message to another board was lost")
		}
	})
}

// share hands the plan, the certificates of applications and the ledger to every board that exchanges state with this one.
func (ag *agreement) share(gossip channel) {
	p := ag.machine.Chosen()
	if p == nil {
		return
	}
	b, err := json.Marshal(sharedState{p, ag.certificates, ag.ledger})
	if err != nil {
		ag.log.Error().Err(err).Msg("encode the founding plan")
		return
	}
	gossip.SetShared(format.Stamp(b))
}

// tell sends the plan to living boards whose badge shows that they do not know it.
func (ag *agreement) spreadPlan(gossip channel, now time.Time, peers []bootstrap.Peer) {
	p := ag.machine.Chosen()
	if p == nil {
		return
	}
	self, digest := ag.config.Self.Board, p.Digest()
	var lacking []string
	for _, peer := range peers {
		if peer.Alive && peer.Plan != digest {
			lacking = append(lacking, peer.ID)
		}
	}
	for _, board := range ag.spread.Next(now, self, lacking) {
		ag.send(gossip, ag.chosen(p, self, board))
	}
}

// propose asks the boards that are seen to agree on a plan.
func (f *fleet) propose(b *board, boards []string) {
	if f.peers.gossip != nil {
		f.agree.machine.SetHeartbeat(int(bootstrap.FoundingPace(b.state)))
		f.agree.machine.SetOrder(bootstrap.Suited(b.state))
		f.agree.machine.SetRestorer(bootstrap.Restorer(b.state))
		f.agree.propose(f.peers.gossip, boards)
		b.patience = rand.N(time.Second)
	}
}

// takePlan takes another plan for the one that was known here.
func (f *fleet) takePlan(b *board, plan founding.Plan) error {
	gone := bootstrap.FormatID(b.state.Plan.ClusterID())
	if next := b.record; !slices.Contains(next.Yielded, gone) {
		next.Record = next.Forgoes(gone)
		if err := b.dir.Keep(&b.record, next); err != nil {
			return err
		}
	}
	if err := f.agree.takePlan(plan); err != nil {
		return err
	}
	b.log.Warn().Str("cluster_id_before", gone).Str("cluster_id", bootstrap.FormatID(plan.ClusterID())).
		Msg("this board goes to the other cluster of its fleet")
	f.agree.share(f.peers.gossip)
	return nil
}
