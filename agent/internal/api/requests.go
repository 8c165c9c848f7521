package api

import (
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/bootstrap"
)

// Order is a command from the owner to the loop.
type Order struct {
	Kind   bootstrap.Order
	Check  bool        // dry run: only ask whether the order would be accepted
	Cancel bool        // OrderRecover: cancel the pending order
	Answer chan string // receives the refusal, or "" if the order is accepted
	bootstrap.Succession
	Expelled  []string             // OrderExpel: the IDs of the boards
	Forgotten bootstrap.Departures // OrderForget: the boards
	Awaited   bool                 // OrderRestart: the caller waits for it
	Given     time.Time            // when the loop first saw the order
}

// ForwardedRecovery is a recover order that is forwarded to the board that carries it out.
type ForwardedRecovery struct {
	Check bool `json:"check"`
	bootstrap.Succession
}

// Question asks the loop to collect reports from all living boards, or to forward an order to one board.
type Question struct {
	Number  uint64 // matches answers to the question
	At      time.Time
	Asked   chan []string       // receives the IDs of the asked boards, once
	Answers chan control.Report // buffered for one answer per board

	Certificates applications.Register // sent with the question

	Surveys chan control.Survey // nil: the boards need not probe
	Again   []string            // instead of a new question: repeat question Number to these boards, by datagram

	To      string             // the recipient of a forwarded order; "" for a question to all
	Recover *ForwardedRecovery // a forwarded order sets either Recover or Expel
	Expel   *ForwardedExpulsion
	refusal chan string
}

// Surveyed delivers a board's survey. It never blocks.
func (q Question) Surveyed(s control.Survey) {
	select {
	case q.Surveys <- s:
	default:
	}
}

// Answer delivers the result of a forwarded order: a refusal, or "". It never blocks, and drops a duplicate.
func (q Question) Answer(refusal string) {
	select {
	case q.refusal <- refusal:
	default:
	}
}
