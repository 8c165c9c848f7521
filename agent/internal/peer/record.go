package peer

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/internal/problem"
)

// Record names data that every board merges from all others. It travels in gossip's state exchange, which runs at first
// contact and about every 30 s, and so also reaches the boards that are off now.
type Record[T any] string

// sharedState is the payload of the state exchange: the keys of the founding plan, and one more for each record.
type sharedState struct {
	plan    []byte
	offered map[string][]byte
	leftOut []string // what did not fit into the last payload

	names    []string // of the records, in their order
	merge    []handler
	hearPlan handler
}

// receive merges the records before the plan, because a board must know the revoked certificates before it gets a seat.
func (s *sharedState) receive(in discovery.Message) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(in.Payload, &fields) // logged with the plan
	for i, name := range s.names {
		if value := fields[name]; value != nil {
			s.merge[i](in.From, value)
		}
	}
	s.hearPlan(in.From, in.Payload)
}

// FollowPlan registers the handler for the plans that other boards share.
func (r *Router) FollowPlan(hear func(founding.Plan)) {
	r.shared.hearPlan = r.decoding(Kind[founding.Plan]{Key: "plan"}, func(_ string, p founding.Plan) { hear(p) })
}

// Follow registers the function that merges other boards' copies of a record. If the records do not all fit into the
// state exchange, those that were registered first take precedence.
func (r *Router) Follow[T any](name Record[T], merge func(T)) {
	hear, s := func(_ string, heard T) { merge(heard) }, &r.shared
	r.Handle(Named[T](string(name)), hear)
	s.names, s.merge = append(s.names, string(name)), append(s.merge, r.decoding(Kind[T]{Key: string(name)}, hear))
}

// SharePlan offers the plan, and with it the records.
func (r *Router) SharePlan(p founding.Plan) {
	r.share(p, func(s *sharedState, text []byte) { s.plan = fieldsOf(text) })
}

// Offer sets this board's copy of a record in the state exchange.
func (r *Router) Offer[T any](name Record[T], value T) {
	r.share(value, func(s *sharedState, text []byte) {
		if s.offered == nil {
			s.offered = map[string][]byte{}
		}
		s.offered[string(name)] = text
	})
}

func (r *Router) share[T any](value T, set func(*sharedState, []byte)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	text, err := json.Marshal(value)
	if err == nil {
		set(&r.shared, text)
		err = r.shared.publish(r.transport)
	}
	if err != nil {
		r.Log.Error().Err(err).Msg("could not share Muster's own metadata (such as the lists of certificates and " +
			"backups), so other boards may have an outdated copy. etcd keeps running, and the agent retries at the " +
			"next change. If this repeats, collect a bug report with `agent report`")
	}
}

func (s *sharedState) publish(t Transport) error {
	if t == nil || s.plan == nil {
		return nil
	}
	fields := [][]byte{s.plan}
	payload, err := message(s.plan)
	if s.leftOut = nil; err != nil {
		s.leftOut = []string{"plan"}
		return err
	}
	for _, name := range s.names {
		value := s.offered[name]
		if slices.Contains([]string{"", "null", "[]", "{}"}, string(value)) {
			continue
		}
		more := append(slices.Clone(fields), field(name, value))
		longer, tooLarge := message(more...)
		if tooLarge != nil {
			err = errors.Join(err, fmt.Errorf("left out the record %q: %w", name, tooLarge))
			s.leftOut = append(s.leftOut, name)
			continue
		}
		fields, payload = more, longer
	}
	t.SetShared(payload)
	return err
}

// Unshared warns of the records that do not fit into the state exchange.
func (r *Router) Unshared() problem.Problem {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.shared.leftOut) == 0 {
		return problem.Problem{}
	}
	return problem.RecordsTooLarge.Found(fmt.Sprintf("Muster's own records exceed %d KiB, so boards that are new or "+
		"were offline do not receive these from this board: %s", discovery.MaxMessage>>10,
		strings.Join(r.shared.leftOut, ", ")))
}

// Announce sends this board's own news of a record to the living boards at once.
func (r *Router) Announce[T any](name Record[T], news T, to []bootstrap.Peer) {
	for _, p := range to {
		if p.Alive {
			r.Post(p.ID, Named[T](string(name)), news)
		}
	}
}
