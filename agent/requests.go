package agent

import (
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/bootstrap"
)

// order is what the owner asks of the loop. The answer is "" or why not.
type order struct {
	what   bootstrap.Order
	check  bool // it is only asked whether the order would be taken
	cancel bool // OrderRecover: the order that was given before is called off
	answer chan string
	bootstrap.Succession
	expelled []string // OrderExpel: the IDs of the boards
}

// passedOrder is an order to recover on its way to the board that carries it out.
type passedOrder struct {
	Check bool `json:"check"`
	bootstrap.Succession
}

// consult is a question to all living boards.
type consult struct {
	number  uint64
	at      time.Time
	asked   chan []string       // receives the boards that are asked, once
	answers chan control.Report // has room for one of each

	certificates applications.Register // sent with the question

	to      string       // the board that gets an order; "" for a question to all
	recover *passedOrder // the order, unless it is expel
	expel   *passedExpulsion
	refusal chan string
}

// answer hands over what came of an order; a second answer is dropped.
func (q consult) answer(refusal string) {
	select {
	case q.refusal <- refusal:
	default:
	}
}
