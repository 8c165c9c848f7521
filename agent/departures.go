package agent

import (
	"cmp"
	"slices"
	"time"

	"muster/agent/internal/api"
	"muster/agent/internal/peer"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/problem"
)

// ejectTime is how long a board counts as ejected while its agent still runs. After that the eject has failed.
const ejectTime = 2 * time.Minute

const departuresRecord peer.Record[bootstrap.Departures] = "departures"

// departures is this board's copy of the fleet's list of known boards, including those that have left or are forgotten.
type departures struct {
	peer.Replica[bootstrap.Departures]
	secret   string    // the name of the secret under which it was saved
	ejecting time.Time // when `agent eject` announced the end of this agent
	// expelling are the boards that are out once the secret of the name expelledBy is the only one.
	expelling  bootstrap.Departures
	expelledBy string
}

// openDepartures loads departures.json, unless it is of another fleet.
func (f *fleet) openDepartures(dir *statedir.Dir) {
	d := &f.departures
	d.Open(f.router, departuresRecord, func() (bootstrap.Departures, error) {
		kept, err := dir.Departures()
		if len(kept.Boards)+len(kept.Expelling) == 0 || !f.rotator.SameFleet(kept.Fleet) {
			return nil, err
		}
		d.expelling, d.expelledBy = kept.Expelling, kept.ExpelledBy
		if kept.Fleet == f.profile.Fleet() {
			d.secret = f.rotator.Epoch().Secret
		}
		return kept.Boards, err
	}, func(list bootstrap.Departures) error {
		d.secret = f.rotator.Epoch().Secret
		return dir.KeepDepartures(statedir.Departures{Fleet: f.profile.Fleet(), Boards: list, Expelling: d.expelling,
			ExpelledBy: d.expelledBy})
	})
}

// announceDepartures sends this board's own news to live peers at once, because its agent may be about to end.
func (f *fleet) announceDepartures(next bootstrap.Departures, to []bootstrap.Peer) {
	before := f.departures.Read()
	news := slices.DeleteFunc(slices.Clone(next), func(d bootstrap.Departure) bool { return d == before.Of(d.Board) })
	if len(news) > 0 {
		f.router.Announce(departuresRecord, news, to)
	}
	f.departures.Set(next)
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
		next := d.Read()
		for _, out := range d.expelling {
			next = next.With(out)
		}
		d.expelling, d.expelledBy = nil, ""
		f.announceDepartures(next, s.Peers)
	}
	next := d.Read().Learn(s, own, d.ChangedAt())
	// All boards read the same gossip metadata, so only what a board says about itself needs a message.
	if said := next.Of(own.Board); said != d.Read().Of(own.Board) {
		f.announceDepartures(d.Read().Merge(bootstrap.Departures{said}), s.Peers)
	}
	d.Set(next)
	if len(next) > 0 && d.secret != f.rotator.Epoch().Secret {
		_ = d.Save() // a board that loses epoch.json forgets the former secrets; Spread retries
	}
	d.Spread(s.Peers)
}

// noteExpulsion remembers the boards of an expulsion that has begun. They count as left only when it is complete: until
// then the owner may stop it.
func (f *fleet) noteExpulsion(s bootstrap.State, boards []string) {
	d, seated := &f.departures, bootstrap.SeatedBoards(s)
	d.expelling, d.expelledBy = nil, f.rotator.Epoch().Coming()
	listed := d.Read().Listed(s, s.Peers)
	for _, id := range boards {
		p := bootstrap.Peer{ID: id, Name: seated[id]}
		if was := d.Read().Of(id); was.How == bootstrap.Returned { // listed as gone once this board has looked for it
			p.Name, p.Address = cmp.Or(p.Name, was.Name), was.Address
		}
		if i := slices.IndexFunc(listed, func(p bootstrap.Peer) bool { return p.ID == id }); i >= 0 {
			p = listed[i]
		}
		if p.Name != "" { // a board that no list shows need not appear in one
			d.expelling = append(d.expelling, bootstrap.DepartureOf(p, bootstrap.Expelled))
		}
	}
	_ = d.Save() // the expulsion outlasts this agent; Spread retries
}

// forget carries out a request to forget boards, all or none. It returns why it is refused, if it is.
func (f *fleet) forget(b *board, o api.Request, r *reporter) (refusal problem.Problem) {
	before := f.departures.Read()
	next := before
	for _, d := range o.Forgotten {
		if why := bootstrap.ForgetProblem(b.state, d, o.Given); why.ID != "" {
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
			r.requested(o.Kind, cmp.Or(d.Name, d.Board)+" was removed from the list of boards with `agent forget`")
		}
	}
	if err := f.departures.Save(); err != nil {
		return problem.RequestRefused.Found("the change was sent to the other boards, but this board could not save it " +
			"to its own disk yet (it retries automatically): " + err.Error())
	}
	return problem.Problem{}
}
