package agent

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/applications"
	"muster/agent/internal/peer"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// foundingMessage is a step of the agreement. A chosen plan comes with the certificates, because a board must know the
// revoked ones before it gets a seat. After a restore only one board knows them.
type foundingMessage struct {
	founding.Message
	Certificates applications.Register `json:"certificates,omitempty"`
}

var foundingMessages = peer.Kind[foundingMessage]{Key: "type"}

// agreement drives the founding state machine: it persists the machine's record before sending its messages, and
// spreads the chosen plan. Only the loop calls its methods; sends finish in the background.
type agreement struct {
	dir     *statedir.Dir
	config  founding.Config
	durable founding.Record // the record on disk
	refuse  string
	// bind persists the board's fleet. It precedes the first promise, because a board that has promised must not join
	// another fleet.
	bind      func() error
	failure   string         // why the last write failed, "" if it worked
	broken    string         // why the machine is permanently unusable
	otherPlan *founding.Plan // a conflicting plan that was also chosen
	// givenUp reports whether this board abandoned a plan's cluster. It may be nil.
	givenUp func(*founding.Plan) bool
	// shown reports whether a live peer's metadata shows the plan with this digest.
	shown func(digest string) bool
	// tooOld reports whether a board is known to run a version that must not become a member.
	tooOld  func(board string) bool
	hearsay founding.Hearsay
	machine *founding.Machine
	log     zerolog.Logger
	spread  bootstrap.Spread
	router  *peer.Router

	certificates applications.Register
}

// openAgreement reads founding.json. A damaged file is an error, because its promises may be all that prevents a second
// plan from being chosen.
func openAgreement(d *statedir.Dir, router *peer.Router, terms founding.Terms, self founding.Founder, bind func() error,
	log zerolog.Logger) (*agreement, error) {
	g := &agreement{dir: d, router: router, log: log, bind: bind,
		shown:  func(string) bool { return false },
		tooOld: func(string) bool { return false },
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

// rebuild recreates the machine from the persisted record.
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

// setRefusal sets why this board takes no part in founding; "" lets it take part.
func (ag *agreement) setRefusal(reason string) {
	if ag.broken != "" {
		reason = ag.broken
	}
	ag.refuse = reason
	ag.machine.Refuse(reason)
}

// setSelf applies a changed name or address.
func (ag *agreement) setSelf(f founding.Founder) {
	ag.config.Self = f
	ag.machine.SetSelf(f)
}

// setLife restarts the machine under a new life or ID of this board.
func (ag *agreement) setLife(f founding.Founder) error {
	ag.config.Self = f
	return ag.rebuild()
}

func (ag *agreement) status() bootstrap.Founding {
	return bootstrap.FoundingOf(ag.machine.Status(), ag.otherPlan, ag.config.Self.Board)
}

func (ag *agreement) propose(boards []string) {
	ag.processReady(ag.machine.Propose(boards))
}

// receivePlan handles a plan from gossip's state exchange.
func (ag *agreement) receivePlan(p founding.Plan) {
	ag.receive("gossip", ag.chosen(&p, "gossip", ag.config.Self.Board))
}

// receive handles a founding message.
func (ag *agreement) receive(from string, msg founding.Message) {
	if msg.From != from {
		ag.log.Debug().Str("from", from).Msg("ignoring a message about cluster creation, because it names a " +
			"different sender than the board that sent it")
		return
	}
	if msg.Plan != nil && ag.givenUp != nil && ag.givenUp(msg.Plan) {
		return
	}
	if (msg.Type == founding.TypePrepare || msg.Type == founding.TypeAccept) && ag.tooOld(from) {
		return // its proposal would make it an initial member
	}
	if ag.hearsay.Hear(msg, ag.durable, ag.shown) {
		ag.processReady(ag.machine.Step(msg))
	}
}

// acceptConfirmedPlans delivers the deferred plans that a live peer's metadata now confirms.
func (ag *agreement) acceptConfirmedPlans() {
	for _, msg := range ag.hearsay.Due(ag.durable, ag.shown) {
		ag.processReady(ag.machine.Step(msg))
	}
}

// takePlan replaces the chosen plan. Promises are kept: an extra promise is safe, a lost one is not.
func (ag *agreement) takePlan(p founding.Plan) error {
	r := ag.durable
	r.Chosen = &p
	if err := ag.dir.KeepFounding(statedir.Founding{Generation: ag.machine.Terms().Generation, Record: r}); err != nil {
		return err
	}
	ag.durable, ag.otherPlan = r, nil
	return ag.rebuild()
}

func (ag *agreement) chosen(p *founding.Plan, from, to string) founding.Message {
	return founding.Message{Type: founding.TypeChosen, From: from, To: to, Terms: ag.machine.Terms(), Plan: p}
}

// processReady executes a Ready in order. Messages to this board itself are also delivered only after the write.
func (ag *agreement) processReady(r founding.Ready) {
	for queue := []founding.Ready{r}; len(queue) > 0; {
		r, queue = queue[0], queue[1:]
		if r.Record != nil && !ag.persist(*r.Record) {
			return
		}
		if r.Conflict != nil {
			ag.conflict(r.Conflict)
		}
		if r.Chosen != nil {
			ag.log.Info().Str("cluster_id", bootstrap.FormatID(r.Chosen.ClusterID())).Str("token", r.Chosen.Token).
				Str("initial_cluster", r.Chosen.InitialCluster()).Msg("the boards agreed on a bootstrap plan (the " +
				"list of the cluster's initial members)")
			ag.share()
		}
		for _, m := range r.Messages {
			if m.To == ag.config.Self.Board {
				queue = append(queue, ag.machine.Step(m))
				continue
			}
			ag.send(m)
		}
	}
}

// conflict handles a chosen plan that differs from this board's. It is a conflict only if its cluster ID differs: an
// adopted member may belong to a cluster that the fleet founded, and the founding plan is then the more complete one.
func (ag *agreement) conflict(other *founding.Plan) {
	switch own := ag.machine.Chosen(); {
	case own.ClusterID() != other.ClusterID():
		if ag.otherPlan == nil || !ag.otherPlan.Equal(*other) {
			ag.otherPlan = other
			ag.logOtherPlan()
		} else if len(ag.otherPlan.WrittenOff) == 0 {
			ag.otherPlan = other // the first copy may come from a founding.json without that list
		}
	case own.Adopted != "" && other.Adopted == "":
		if err := ag.takePlan(*other); err != nil {
			ag.log.Warn().Err(err).Msg("could not save the list of the cluster's initial members, will retry. If " +
				"this repeats, check this board's disk")
			return
		}
		ag.share()
	}
}

// logOtherPlan logs the second plan. A plan created by `agent recover` is not an error.
func (ag *agreement) logOtherPlan() {
	here := ag.machine.Chosen()
	e, text := ag.log.Error(), "two groups of boards in this fleet each bootstrapped a cluster, because `boards` in "+
		"a profile was too low. Run `agent status` for the next step"
	if len(here.Former) != len(ag.otherPlan.Former) {
		e, text = ag.log.Info(), "this fleet has both a recovered cluster and the cluster from before the recovery. "+
			"Run `agent status` to see whether you need to act"
	}
	e.Str("here", here.Digest()).Str("there", ag.otherPlan.Digest()).Msg(text)
}

// persist writes a record and reports success. After a failure the machine is ahead of the disk, so its messages must
// be dropped and it is rebuilt. If the write succeeded despite the error, the disk holds a promise that was never sent,
// which is safe.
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
		ag.log.Error().Err(err).Msg("could not save this board's vote on the cluster's initial members. This board " +
			"cannot help create the cluster until it can write founding.json. Check its disk")
	}
	if err := ag.rebuild(); err != nil {
		ag.broken = "that board cannot use its saved state of the cluster's creation (founding.json): " + err.Error()
		ag.setRefusal(ag.broken)
	}
	return false
}

func (ag *agreement) send(m founding.Message) {
	out := foundingMessage{Message: m}
	if m.Type == founding.TypeChosen {
		out.Certificates = ag.certificates
	}
	ag.router.Post(m.To, foundingMessages, out)
}

// share offers the plan in gossip's state exchange.
func (ag *agreement) share() {
	if p := ag.machine.Chosen(); p != nil {
		ag.router.SharePlan(*p)
	}
}

// spreadPlan sends the plan to live peers whose metadata does not show it.
func (ag *agreement) spreadPlan(now time.Time, peers []bootstrap.Peer) {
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
		ag.send(ag.chosen(p, self, board))
	}
}

// propose starts a founding round among the given boards.
func (f *fleet) propose(b *board, boards []string) {
	if f.peers.gossip != nil {
		f.agree.machine.SetHeartbeat(int(bootstrap.FoundingRaftTiming(b.state)))
		f.agree.machine.SetOrder(bootstrap.Suited(b.state))
		f.agree.machine.SetRestorer(bootstrap.Restorer(b.state))
		f.agree.propose(boards)
		b.patience = rand.N(time.Second)
	}
}

// takePlan records that this board abandons its cluster, and switches to the other cluster's plan.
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
		Msg("the fleet has two clusters, and this board is leaving its cluster to join the other one. The agent " +
			"continues automatically")
	f.agree.share()
	return nil
}
