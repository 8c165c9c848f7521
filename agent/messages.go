package agent

import (
	"fmt"
	"time"

	"muster/agent/internal/alert"
	"muster/agent/internal/api"
	"muster/agent/internal/backup"
	"muster/agent/internal/databasewatch"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/rollouts"
	"muster/agent/internal/rotation"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/internal/problem"
)

// route registers the loop's handlers. Messages arrive only while there is a fleet. The API server and the store of
// packages register those that run beside the loop.
func (a *Agent) route() {
	r := &a.router
	r.Handle(foundingMessages, func(from string, m foundingMessage) {
		a.hearCertificates(m.Certificates)
		a.fleet.agree.receive(from, m.Message)
	})
	r.Serve(api.PeerQueries, func(from string, m api.PeerQuery) {
		a.hearCertificates(m.Certificates) // before the answer acknowledges them
		a.hearAccessChoice(m.Access)
		a.server.Answer(from, m)
	})
	r.Handle(witnessQuestions, a.answerAsWitness)
	r.Handle(witnessAnswers, a.receiveWitnessAnswer)
	r.Handle(unreachedPorts, func(from string, p []bootstrap.Port) {
		a.fleet.portReports.hear(time.Now(), from, p)
	})
	r.Handle(admittedPorts, func(from string, p []bootstrap.Port) { a.fleet.admissions.hear(time.Now(), from, p) })
	r.Handle(missedFor, a.hearMissed)
	r.Handle(alert.Attempts, func(from string, m alert.Attempt) { a.fleet.pinger.Hear(from, m) })
	r.Handle(databasewatch.Messages, func(from string, m databasewatch.Message) { a.fleet.database.Hear(from, m) })
	r.Handle(rollouts.Messages, a.rollouts.Hear)
	rotation.Route(r, func() (*rotation.Rotator, rotation.Board) { return a.fleet.rotator, a.board.forRotation() })

	r.Follow(certificatesRecord, a.hearCertificates)
	r.Follow(accessRecord, a.hearAccessChoice)
	r.Follow(lostwrites.Record, a.ledger.Merge)
	r.Follow(backupsRecord, func(m backup.Summary) { a.fleet.backups.Hear(m) })
	r.Follow(departuresRecord, func(d bootstrap.Departures) { a.fleet.departures.Merge(d) })
	r.FollowPlan(func(p founding.Plan) { a.fleet.agree.receivePlan(p) })
}

func (a *Agent) handleMessage(in discovery.Message) {
	if err := a.router.Receive(in); err != nil {
		a.fleet.peers.newer = newerMessage{from: in.From, why: err, at: time.Now()}
	}
}

// livingBoards returns the IDs of the other boards that gossip now. f is nil without a profile.
func (f *fleet) livingBoards() (boards []string) {
	if f == nil || f.peers.gossip == nil {
		return nil
	}
	for _, p := range f.peers.gossip.Peers() {
		if p.Alive {
			boards = append(boards, p.Board)
		}
	}
	return boards
}

// newerWarningTTL outlasts the 30 s between state exchanges, so that the warning does not flap.
const newerWarningTTL = 2 * time.Minute

// newerMessage records a message that was ignored because its format is too new.
type newerMessage struct {
	from string // board ID
	why  error
	at   time.Time
}

// warning describes the message for newerWarningTTL, and is zero afterwards.
func (m newerMessage) warning(now time.Time) problem.Problem {
	if m.why == nil || now.Sub(m.at) > newerWarningTTL {
		return problem.Problem{}
	}
	return problem.NewerMessage.Found(fmt.Sprintf("this board cannot read messages from board %s and ignores them: %v", m.from,
		m.why))
}
