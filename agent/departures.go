package agent

import (
	"cmp"
	"slices"
	"time"

	"muster/agent/internal/api"
	"muster/agent/statedir"
	"muster/bootstrap"
)

const (
	// ejectTime is how long a board counts as ejected while its agent still runs. After that the eject has failed.
	ejectTime = 2 * time.Minute
	// departuresRetry spares a disk that has refused departures.json.
	departuresRetry = 15 * time.Second
)

// departures is this board's copy of the fleet's list of boards that have left or are forgotten.
type departures struct {
	list     bootstrap.Departures
	changed  time.Time
	saved    bootstrap.Departures // as in departures.json
	secret   string               // the name of the secret under which it was saved
	failed   time.Time            // when saving last failed; zero: it worked
	ejecting time.Time            // when `agent eject` announced the end of this agent
	// expelling are the boards that are out once the secret of the name expelledBy is the only one.
	expelling  bootstrap.Departures
	expelledBy string
}

// departuresMessage tells a peer of a change at once. Older versions ignore it, as they do a backupsMessage.
type departuresMessage struct {
	Recall     string               `json:"recall"` // "departures"
	Departures bootstrap.Departures `json:"departures"`
}

// openDepartures loads departures.json. An unreadable file is only logged, because other boards have copies.
func (f *fleet) openDepartures(dir *statedir.Dir) {
	kept, err := dir.Departures()
	if err != nil {
		f.log.Warn().Err(err).Msg("departures.json cannot be read; it will be relearned from the other boards")
	}
	if len(kept.Boards) == 0 || !f.rotator.SameFleet(kept.Fleet) {
		return
	}
	d := &f.departures
	d.list, d.changed = d.list.Merge(kept.Boards), time.Now()
	d.saved, f.agree.departures = d.list, d.list
	if kept.Fleet == f.profile.Fleet() {
		d.secret = f.rotator.Epoch().Secret
	}
}

// hearDepartures merges another board's list.
func (f *fleet) hearDepartures(heard bootstrap.Departures) {
	f.setDepartures(f.departures.list.Merge(heard))
}

// setDepartures offers a changed list in gossip's state exchange, which reaches the boards that are off now.
func (f *fleet) setDepartures(next bootstrap.Departures) {
	if slices.Equal(next, f.departures.list) {
		return
	}
	f.departures.list, f.departures.changed, f.agree.departures = next, time.Now(), next
	if f.peers.gossip != nil {
		f.agree.share(f.peers.gossip)
	}
}

// announceDepartures is setDepartures for this board's own news, which it also sends to live peers.
func (f *fleet) announceDepartures(next bootstrap.Departures, to []bootstrap.Peer) {
	news := slices.DeleteFunc(slices.Clone(next),
		func(d bootstrap.Departure) bool { return d == f.departures.list.Of(d.Board) })
	f.setDepartures(next)
	for _, p := range to {
		if len(news) > 0 && p.Alive && !p.FirstRelease() && f.peers.gossip != nil {
			f.send(p.ID, departuresMessage{Recall: "departures", Departures: news}, "departures")
		}
	}
}

// updateDepartures adds what this board knows first-hand, and saves the list.
func (f *fleet) updateDepartures(b *board) {
	d, s := &f.departures, b.state
	own := bootstrap.DepartureOf(bootstrap.Peer{ID: b.gossipID(), Life: b.record.Life, Seq: b.record.Seq, Name: b.host,
		Address: s.Self.Address}, bootstrap.Returned)
	switch {
	case b.record.Intent.Do == bootstrap.IntentLeft:
		own.How = bootstrap.HasLeft
	case !d.ejecting.IsZero() && time.Since(d.ejecting) < ejectTime:
		own.How = bootstrap.Ejected
	}
	if e := f.rotator.Epoch(); e.Secret == d.expelledBy && !e.Open() {
		next := d.list
		for _, out := range d.expelling {
			next = next.With(out)
		}
		d.expelling, d.expelledBy = nil, ""
		f.announceDepartures(next, s.Peers)
	}
	next := d.list.Learn(s, own, d.changed)
	// All boards read the same badges, so only a board's word on itself needs a message.
	if said := next.Of(own.Board); said != d.list.Of(own.Board) {
		f.announceDepartures(d.list.Merge(bootstrap.Departures{said}), s.Peers)
	}
	f.setDepartures(next)
	if d.failed.IsZero() || time.Since(d.failed) >= departuresRetry {
		_ = f.saveDepartures(b.dir) // logged there
	}
}

// saveDepartures writes a changed list. It also writes after a rotation, because former secrets are not kept for ever.
func (f *fleet) saveDepartures(dir *statedir.Dir) error {
	d, secret := &f.departures, f.rotator.Epoch().Secret
	if slices.Equal(d.list, d.saved) && (len(d.list) == 0 || d.secret == secret) {
		return nil
	}
	if err := dir.KeepDepartures(statedir.Departures{Fleet: f.profile.Fleet(), Boards: d.list}); err != nil {
		if d.failed.IsZero() {
			f.log.Warn().Err(err).Msg("departures.json could not be written; it will be retried")
		}
		d.failed = time.Now()
		return err
	}
	d.saved, d.secret, d.failed = d.list, secret, time.Time{}
	return nil
}

// noteExpulsion remembers the boards of an expulsion that has begun. They count as left only when it is complete: until
// then the owner may stop it.
func (f *fleet) noteExpulsion(s bootstrap.State, boards []string) {
	d, seated := &f.departures, bootstrap.SeatedBoards(s)
	d.expelling, d.expelledBy = nil, f.rotator.Epoch().Coming()
	listed := d.list.Listed(s, s.Peers)
	for _, id := range boards {
		p := bootstrap.Peer{ID: id, Name: seated[id]}
		if i := slices.IndexFunc(listed, func(p bootstrap.Peer) bool { return p.ID == id }); i >= 0 {
			p = listed[i]
		}
		if p.Name != "" { // a board that no list shows need not appear in one
			d.expelling = append(d.expelling, bootstrap.DepartureOf(p, bootstrap.Expelled))
		}
	}
}

// forget carries out an order to forget boards, all or none. It returns why it is refused, or "".
func (f *fleet) forget(b *board, o api.Order, r *reporter) (refusal string) {
	before := f.departures.list
	next := before
	for _, d := range o.Forgotten {
		if why := bootstrap.ForgetRefusal(b.state, d, o.Given); why != "" {
			return why
		}
		if was := next.Of(d.Board); was.How != bootstrap.Forgotten {
			d.Seq = max(d.Seq, was.Seq)
			next = next.With(d)
		}
	}
	f.announceDepartures(next, b.state.Peers)
	for _, d := range o.Forgotten {
		if before.Of(d.Board).How != bootstrap.Forgotten {
			r.ordered(o.Kind, cmp.Or(d.Name, d.Board)+" was forgotten by order, and is no longer listed")
		}
	}
	if err := f.saveDepartures(b.dir); err != nil {
		return "the other boards were told, but this one cannot store it: " + err.Error()
	}
	return ""
}
