package api

import (
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
)

// Order is a command from the owner to the loop.
type Order struct {
	Kind   bootstrap.Order
	Check  bool                 // dry run: only ask whether the order would be accepted
	Cancel bool                 // OrderRecover: cancel the pending order
	Answer chan problem.Problem // receives the refusal, or no problem if the order is accepted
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
