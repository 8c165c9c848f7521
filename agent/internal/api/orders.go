package api

import (
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/profiles"
)

// Order is a command from the owner to the loop.
type Order struct {
	Kind   bootstrap.Order
	Check  bool                 // dry run: only ask whether the order would be accepted
	Cancel bool                 // OrderRecover: cancel the pending order
	Answer chan problem.Problem // receives the refusal, or no problem if the order is accepted
	bootstrap.Succession
	Expelled  []string             // OrderExpel: the IDs of the boards
	Secret    profiles.Secret      // OrderRotate, OrderExpel: the next one; zero: the board draws it
	Holder    string               // the secret that another machine has proved, by name; "": the order is local
	Forgotten bootstrap.Departures // OrderForget: the boards
	Awaited   bool                 // OrderRestart: the caller waits for it
	Given     time.Time            // when the loop first saw the order
}
