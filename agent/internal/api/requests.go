package api

import (
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/signed"
	"muster/profiles"
)

// Request is a command from the owner to the loop.
type Request struct {
	Kind   bootstrap.Request
	Check  bool                 // dry run: only ask whether the request would be accepted
	Cancel bool                 // RequestRecover: cancel the pending request
	Answer chan problem.Problem // receives the refusal, or no problem if the request is accepted
	bootstrap.Succession
	Expelled  []string             // RequestExpel: the IDs of the boards
	Secret    profiles.Secret      // RequestRotate, RequestExpel: the next one; zero: the board draws it
	Holder    string               // the secret that another machine has proved, by name; "": the request is local
	Forgotten bootstrap.Departures // RequestForget: the boards
	Awaited   bool                 // RequestRestart: the caller waits for it
	Signed    *signed.Action       // what the owner saw on a laptop; nil for other requests
	Given     time.Time            // when the loop first saw the request
}
