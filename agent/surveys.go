package agent

import (
	"encoding/json"

	"muster/agent/control"
	"muster/agent/internal/api"
	"muster/agent/internal/probe"
	"muster/discovery"
)

// consult passes an owner's question on to the fleet, and starts this board's own survey if the question wants one.
func (a *Agent) consult(q api.Question) {
	b := a.surveyed()
	if len(q.Again) > 0 {
		for _, board := range q.Again {
			sendBy(b.Gossip, (*discovery.Gossip).SendDatagram, board, consultMessage{Consult: consultProbe,
				Number: q.Number})
		}
		return
	}
	a.questions.ask(a.fleet, q)
	if q.Surveys != nil {
		a.surveys.Ask(q.Number, b, q.Surveyed)
	}
}

// answerWithSurvey probes for another board. The answer goes the way that the question came.
func (a *Agent) answerWithSurvey(to string, question consultMessage) {
	b, send := a.surveyed(), (*discovery.Gossip).Send
	if question.Consult == consultProbe {
		send = (*discovery.Gossip).SendDatagram
	}
	a.surveys.Ask(question.Number, b, func(s control.Survey) {
		sendBy(b.Gossip, send, to, consultMessage{Consult: consultAnswer, Number: question.Number, Survey: &s})
	})
}

// surveyed takes the published view, because a survey reads it while the loop goes on.
func (a *Agent) surveyed() (b probe.Board) {
	if v := a.server.Current(); v != nil {
		b = probe.Board{State: v.State, Node: v.Node, Target: v.Target}
	}
	if a.fleet != nil {
		b.Gossip = a.fleet.peers.gossip
	}
	return b
}

// sendBy sends a message and ignores a failure: a broken path is the subject of these messages.
func sendBy[M consultMessage | unreachedMessage](g *discovery.Gossip,
	send func(*discovery.Gossip, string, []byte) error, to string, m M) {
	if payload, err := json.Marshal(m); err == nil && g != nil {
		_ = send(g, to, payload)
	}
}
