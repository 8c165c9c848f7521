package agent

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/internal/api"
	"muster/agent/internal/backup"
	"muster/bootstrap"
	"muster/discovery"
	"muster/internal/format"
)

// handleMessage dispatches a peer's message to the part of the agent that it is for.
func (a *Agent) handleMessage(in discovery.Message) {
	if a.rollouts != nil && a.rollouts.Parcels.Hear(in.From, in.Payload) {
		return
	}
	if err := format.CheckMessage(in.Payload); err != nil {
		a.fleet.peers.newer = newerMessage{from: in.From, why: err, at: time.Now()}
		return
	}
	if !in.Shared && a.fleet.rotator.Receive(a.board.forRotation(), in.From, in.Payload) {
		return
	}
	var m struct {
		recallMessage
		consultMessage
		rolloutMessage
		Backups    backup.Marks         `json:"backups"`
		Departures bootstrap.Departures `json:"departures"`
		Unreached  []bootstrap.Port     `json:"unreached"`
		Dossier    *api.DossierMessage  `json:"dossier"`
	}
	err := json.Unmarshal(in.Payload, &m)
	if err == nil && m.Rollout != nil {
		a.rollouts.Hear(in.From, *m.Rollout)
		return
	}
	if err == nil && m.Dossier != nil {
		a.server.HearDossier(in.From, *m.Dossier)
		return
	}
	if err == nil && len(m.Certificates) > 0 {
		if err := a.fleet.issuer.Hear(m.Certificates); err != nil {
			a.board.log.Error().Err(err).Msg("a revoked certificate may still be accepted here; it will be retried")
		}
		a.fleet.applyRevocations(a.etcd) // before the answer acknowledges them
	}
	if err == nil {
		a.ledger.Merge(m.Ledger)
		a.fleet.hearDepartures(m.Departures)
	}
	if err == nil && m.Backups.Cluster != "" {
		a.fleet.backups.Hear(m.Backups)
	}
	if in.Shared || err != nil || m.Recall == "" && m.Consult == "" {
		a.fleet.agree.receive(a.fleet.peers.gossip, in)
		return
	}
	switch {
	case m.Consult == consultUnreached:
		a.fleet.complaints.hear(time.Now(), in.From, m.Unreached)
	case m.Consult == consultAdmitted:
		a.fleet.admissions.hear(time.Now(), in.From, m.Unreached)
	case m.Consult != "":
		var c consultMessage
		if json.Unmarshal(readable(in.Payload), &c) == nil {
			a.handleQuestion(in.From, c)
		}
	case m.Recall == recallAsk:
		answer := bootstrap.Remember(a.witness.Bearers, a.witness.Seen, in.From)
		answer.History = bootstrap.OwnHistory(a.board.disk)
		a.fleet.send(in.From, recallMessage{Recall: recallAnswer, Answer: answer, Ledger: a.ledger.Read()},
			"recall answer")
	case m.Recall == recallAnswer:
		m.Answer.Board, m.Answer.At = in.From, time.Now()
		a.witness.Hear(m.Answer)
	}
}

// spreadLedger offers the ledger in gossip's state exchange, and sends this board's new entries to live peers at once.
func (f *fleet) spreadLedger() {
	known, news := f.ledger.Outgoing()
	if !known.Equal(f.agree.ledger) {
		f.agree.ledger = known
		f.agree.share(f.peers.gossip)
	}
	if !news {
		return
	}
	for _, p := range f.peers.list() {
		if p.Alive {
			f.send(p.ID, recallMessage{Recall: recallLedger, Ledger: known}, "ledger")
		}
	}
}

// consultMessage is a question, a forwarded order, or the answer to one. Its "consult" key distinguishes it from
// founding messages.
type consultMessage struct {
	Consult string                  `json:"consult"` // consultAsk, consultProbe or consultAnswer
	Number  uint64                  `json:"number"`  // random ID of the question
	Report  *control.Report         `json:"report,omitempty"`
	Recover *api.ForwardedRecovery  `json:"recover,omitempty"` // consultAsk: an order instead of a question
	Expel   *api.ForwardedExpulsion `json:"expel,omitempty"`   // likewise
	Refusal *string                 `json:"refusal,omitempty"` // consultAnswer: why the order was refused, or ""
	Probe   bool                    `json:"probe,omitempty"`   // consultAsk: send a survey after the report
	Survey  *control.Survey         `json:"survey,omitempty"`
	// Certificates accompany questions and state exchanges. The receiver applies them before it answers.
	Certificates applications.Register `json:"certificates,omitempty"`
}

// Values of consultMessage.Consult.
const (
	consultAsk    = "ask"
	consultProbe  = "probe" // a datagram that asks for a survey alone
	consultAnswer = "answer"
)

// maxQuestions limits the open questions. Beyond it, the oldest gets no more answers.
const maxQuestions = 4

// questions are the owner's open questions to other boards, the newest last.
type questions []api.Question

// ask forwards an owner's question to all live peers, or an order to one. f is nil without a profile.
func (qs *questions) ask(f *fleet, q api.Question) {
	boards := []string{}
	if f != nil && f.peers.gossip != nil {
		for _, p := range f.peers.gossip.Peers() {
			if p.Alive && (q.To == p.Board || q.To == "" && len(boards) < cap(q.Answers)) {
				boards = append(boards, p.Board)
				f.send(p.Board, consultMessage{Consult: consultAsk, Number: q.Number, Recover: q.Recover,
					Expel: q.Expel, Probe: q.Surveys != nil,
					Certificates: q.Certificates}, "question")
			}
		}
	}
	*qs = append((*qs)[max(len(*qs)+1-maxQuestions, 0):], q)
	q.Asked <- boards
}

// answered delivers a peer's answer to the waiting request.
func (qs questions) answered(from string, m consultMessage) {
	for _, q := range qs {
		if q.Number == m.Number && m.Refusal != nil && q.To == from {
			q.Answer(*m.Refusal)
		}
		if q.Number == m.Number && m.Survey != nil {
			m.Survey.Board = from
			q.Surveyed(*m.Survey)
		}
		if q.Number != m.Number || m.Report == nil || q.To != "" {
			continue
		}
		m.Report.Board = from
		// Assume that the peer read its clock halfway through the round trip.
		m.Report.Ahead = m.Report.Clock.Sub(q.At.Add(time.Since(q.At) / 2)).Round(100 * time.Millisecond).Seconds()
		select {
		case q.Answers <- *m.Report:
		default: // more answers than questions
		}
	}
}

// handleQuestion handles a peer's question, forwarded order or answer.
func (a *Agent) handleQuestion(from string, m consultMessage) {
	if m.Recover != nil {
		answer := make(chan string, 1)
		a.handleOrder(api.Order{Kind: bootstrap.OrderRecover, Check: m.Recover.Check, Succession: m.Recover.Succession,
			Answer: answer})
		refusal := <-answer
		a.fleet.send(from, consultMessage{Consult: consultAnswer, Number: m.Number, Refusal: &refusal},
			"answer to an order")
		return
	}
	if m.Expel != nil {
		refusal := a.handleExpulsion(from, *m.Expel)
		a.fleet.send(from, consultMessage{Consult: consultAnswer, Number: m.Number, Refusal: &refusal},
			"answer to an order")
		return
	}
	if m.Probe || m.Consult == consultProbe {
		a.answerWithSurvey(from, m)
	}
	if m.Consult == consultAsk {
		r := a.server.Report()
		a.fleet.send(from, consultMessage{Consult: consultAnswer, Number: m.Number, Report: &r}, "report")
		return
	}
	a.questions.answered(from, m)
}

// readable strips terminal control characters from the strings of a JSON document. Invalid JSON is returned unchanged.
func readable(document []byte) []byte {
	var content any
	d := json.NewDecoder(bytes.NewReader(document))
	d.UseNumber()
	if d.Decode(&content) != nil {
		return document
	}
	clean, err := json.Marshal(printable(content))
	if err != nil {
		return document
	}
	return clean
}

func printable(content any) any {
	switch c := content.(type) {
	case string:
		return bootstrap.Printable(c)
	case []any:
		for i := range c {
			c[i] = printable(c[i])
		}
	case map[string]any:
		for k := range c {
			c[k] = printable(c[k])
		}
	}
	return content
}

// newerWarningTTL outlasts the 30 s between state exchanges, so that the warning does not flap.
const newerWarningTTL = 2 * time.Minute

// newerMessage records a message that was ignored because its format is too new.
type newerMessage struct {
	from string // board ID
	why  error
	at   time.Time
}

// warning describes the message for newerWarningTTL, and is "" afterwards.
func (m newerMessage) warning(now time.Time) string {
	if m.why == nil || now.Sub(m.at) > newerWarningTTL {
		return ""
	}
	return fmt.Sprintf("messages of board %s are ignored because they were %v; install the same version on this board",
		m.from, m.why)
}
