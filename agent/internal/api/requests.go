package api

import (
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/bootstrap"
)

// Order is what the owner asks of the loop. The answer is "" or why not.
type Order struct {
	Kind   bootstrap.Order
	Check  bool // it is only asked whether the order would be taken
	Cancel bool // OrderRecover: the order that was given before is called off
	Answer chan string
	bootstrap.Succession
	Expelled []string // OrderExpel: the IDs of the boards
}

// ForwardedRecovery is an order to recover on its way to the board that carries it out.
type ForwardedRecovery struct {
	Check bool `json:"check"`
	bootstrap.Succession
}

// Question is a question to all living boards.
type Question struct {
	Number  uint64
	At      time.Time
	Asked   chan []string       // receives the boards that are asked, once
	Answers chan control.Report // has room for one of each

	Certificates applications.Register // sent with the question

	To      string             // the board that gets an order; "" for a question to all
	Recover *ForwardedRecovery // the order, unless it is expel
	Expel   *ForwardedExpulsion
	refusal chan string
}

// Answer hands over what came of an order; a second answer is dropped.
func (q Question) Answer(refusal string) {
	select {
	case q.refusal <- refusal:
	default:
	}
}
