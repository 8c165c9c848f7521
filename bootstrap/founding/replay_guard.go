package founding

import "slices"

// maxHearsay bounds the plans that wait to be shown by somebody. A fleet has one, or two if it was founded twice.
const maxHearsay = 8

// Hearsay holds back plans that somebody tells and that no board goes by. A recording of former days, played again,
// would else bind boards that were emptied to a cluster which nobody has any more. The zero value is ready.
type Hearsay struct{ waiting []Message }

// Vouched reports whether a plan is that of the fleet as it is now: this board has accepted it, or a living board shows
// the plan's digest.
func Vouched(p *Plan, r Record, shown func(digest string) bool) bool {
	return r.Accepted != nil && r.Accepted.Plan.Equal(*p) || shown(p.Digest())
}

// Hear reports whether a message counts now. If not, it waits for somebody to vouch for its plan.
func (h *Hearsay) Hear(m Message, r Record, shown func(digest string) bool) bool {
	if m.Type != TypeChosen || m.Plan == nil || Vouched(m.Plan, r, shown) {
		return true
	}
	known := slices.ContainsFunc(h.waiting, func(w Message) bool { return w.Plan.Equal(*m.Plan) })
	if !known && len(h.waiting) < maxHearsay {
		h.waiting = append(h.waiting, m)
	}
	return false
}

// Due takes out the messages whose plans are vouched for by now.
func (h *Hearsay) Due(r Record, shown func(digest string) bool) (due []Message) {
	h.waiting = slices.DeleteFunc(h.waiting, func(m Message) bool {
		if !Vouched(m.Plan, r, shown) {
			return false
		}
		due = append(due, m)
		return true
	})
	return due
}
