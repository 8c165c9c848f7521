package bootstrap

import (
	"cmp"
	"math"
	"slices"
	"time"

	"muster/internal/problem"
	"muster/internal/quote"
)

// Gossip knows only that a board is silent, and only until the agent restarts. Departures keep that over restarts and
// add why it is, on all boards. They change reports and nothing else: a departed board stays in State.Peers, in the
// witnesses' records and among the known keys, so no rule for founding, recovery, rotation or expulsion sees a
// difference.

// Parting is how a board went out of the fleet.
type Parting string

// The partings. One of a newer version counts as Returned.
const (
	HasLeft   Parting = "left"
	Ejected   Parting = "ejected" // its member goes on without an agent
	Expelled  Parting = "expelled"
	Forgotten Parting = "forgotten"
	Returned  Parting = "returned" // kept, or a board that was off would bring the departure back
)

// Departure is the last word on whether a board belongs to the fleet.
type Departure struct {
	Board string `json:"board"`
	// Number orders the entries about one board. Clocks cannot, and neither can Seq, which starts again on a new card.
	// 0 is a board that was only seen: it counts as Returned, and any other entry outranks that.
	Number uint64  `json:"number"`
	How    Parting `json:"how"`
	Own    bool    `json:"own,omitempty"` // the board said so itself
	Life   string  `json:"life,omitempty"`
	Seq    uint64  `json:"seq,omitempty"`
	Name   string  `json:"name,omitempty"`
	// Address is where it was last seen.
	Address string `json:"address,omitempty"`
	// Serial orders the departures of different boards, so that a full list drops the oldest. 0 is older than all.
	Serial uint64 `json:"serial,omitempty"`
}

// Departures holds one entry for each board, sorted by ID. Its methods return a new list.
type Departures []Departure

const (
	// maxDepartures bounds the boards that have left or are forgotten, for the file and gossip's state exchange. Gossip
	// lists no more dead boards than that, and one without an entry would be reported as offline again.
	maxDepartures = 2000
	// namedDepartures is how many of them keep their name and address. The earlier ones count as forgotten.
	namedDepartures = 256
	// metadataLag is longer than gossip takes to spread a board's metadata, or to find a board dead.
	metadataLag = time.Minute
)

// DepartureOf describes a board as it was last seen.
func DepartureOf(p Peer, how Parting) Departure {
	if how == Expelled {
		// The board goes on until the secret has changed, and later updates of its metadata must not count as a return.
		p.Seq = math.MaxUint32
	}
	return Departure{Board: p.ID, How: how, Life: p.Life, Seq: p.Seq, Name: p.Name, Address: p.Address}
}

// Shown reports whether the board is listed as left.
func (d Departure) Shown() bool { return d.How == HasLeft || d.How == Ejected || d.How == Expelled }

func (d Departure) out() bool { return d.Shown() || d.How == Forgotten }

// Of returns the entry of a board, or the zero value.
func (ds Departures) Of(board string) Departure {
	if i, found := ds.find(board); found {
		return ds[i]
	}
	return Departure{}
}

func (ds Departures) find(board string) (int, bool) {
	return slices.BinarySearchFunc(ds, board, func(d Departure, id string) int { return cmp.Compare(d.Board, id) })
}

// With returns the list in which d outranks all that was said of its board.
func (ds Departures) With(d Departure) Departures {
	d.Number = ds.Of(d.Board).Number + 1
	if d.Serial = 0; d.history() {
		for _, earlier := range ds {
			d.Serial = max(d.Serial, earlier.Serial)
		}
		d.Serial++
	}
	return ds.Merge(Departures{d})
}

// Merge returns the later entry of each board. The order of merges does not matter.
func (ds Departures) Merge(other Departures) Departures {
	next := slices.Clone(ds)
	for _, d := range other {
		d.Name, d.Address = quote.Cut(quote.Printable(d.Name), maxName), quote.Cut(quote.Printable(d.Address), maxName)
		d.Life, d.How = quote.Cut(d.Life, maxState), Parting(quote.Cut(string(d.How), maxState))
		switch i, found := next.find(d.Board); {
		case d.Board == "" || d.Board != quote.Cut(quote.Printable(d.Board), maxState):
		case !found:
			next = slices.Insert(next, i, d)
		case compareDepartures(d, next[i]) > 0:
			next[i] = d
		}
	}
	return next.pruned()
}

// history reports whether no alert depends on the entry. An ejected board may still run a member.
func (d Departure) history() bool { return d.out() && d.How != Ejected }

// pruned shortens and drops the oldest departures, in place. The boards of the fleet all stay, however many they are,
// because each has to be missed after a power cut.
func (ds Departures) pruned() Departures {
	var history []*Departure
	for i := range ds {
		if ds[i].history() {
			history = append(history, &ds[i])
		}
	}
	if len(history) <= namedDepartures {
		return ds
	}
	slices.SortStableFunc(history, func(a, b *Departure) int { return cmp.Compare(b.Serial, a.Serial) })
	for _, d := range history[namedDepartures:] {
		*d = Departure{Board: d.Board, Number: d.Number, How: Forgotten, Serial: d.Serial}
	}
	for _, d := range history[min(len(history), maxDepartures):] {
		*d = Departure{}
	}
	return slices.DeleteFunc(ds, func(d Departure) bool { return d.Board == "" })
}

// Equal reports whether two merged lists have the same entries.
func (ds Departures) Equal(other Departures) bool { return slices.Equal(ds, other) }

// compareDepartures is a total order. Of two entries that were made independently, a return wins: a needless alert
// does less harm than a hidden one.
func compareDepartures(a, b Departure) int {
	return cmp.Or(cmp.Compare(a.Number, b.Number), trueLast(!a.out(), !b.out()), trueLast(!a.Shown(), !b.Shown()),
		trueLast(a.Own, b.Own), cmp.Compare(a.Seq, b.Seq), cmp.Compare(a.How, b.How), cmp.Compare(a.Life, b.Life),
		cmp.Compare(a.Name, b.Name), cmp.Compare(a.Address, b.Address), cmp.Compare(a.Serial, b.Serial))
}

func trueLast(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// showsLeft reports whether a board's gossip metadata shows that it has left. A board that shuts down shows another
// state.
func showsLeft(p Peer) bool { return p.State == Leave && p.Role == "none" && !p.Data }

// Learn corrects the list by what this board knows first-hand. own is its present state: HasLeft, Ejected or Returned.
// changed is when the list last changed.
func (ds Departures) Learn(s State, own Departure, changed time.Time) Departures {
	// Twins would contradict each other for ever.
	if d := ds.Of(own.Board); s.Shadow == "" && d.How != own.How && (d.out() || own.out()) {
		own.Own = true
		ds = ds.With(own)
	}
	// A board's last message may be lost, but its gossip metadata still shows that it has left.
	for _, p := range s.Peers {
		if !p.Alive || p.Doubled || p.State == "" {
			continue
		}
		d, how := ds.Of(p.ID), Returned
		if showsLeft(p) {
			how = HasLeft
		}
		if how == d.How || how == Returned && !d.out() {
			continue
		}
		lasted := s.Now.Sub(later(p.Since, changed)) >= metadataLag
		if p.Seq > d.Seq || lasted && (!d.Own || d.Life != p.Life) {
			ds = ds.With(DepartureOf(p, how))
		}
	}
	return ds.noteBoards(s)
}

// noteBoards adds the boards that the next agent has to miss if they are offline. It raises no Number, because this
// board may not have heard yet that one of them has left or is forgotten.
func (ds Departures) noteBoards(s State) Departures {
	var news Departures
	for _, p := range s.Peers {
		if was := ds.Of(p.ID); needsNote(s, p, was) {
			d := DepartureOf(p, Returned)
			d.Number, d.Own = was.Number, was.Own
			news = append(news, d)
		}
	}
	if news == nil {
		return ds
	}
	return ds.Merge(news)
}

// needsNote reports whether a board's entry is missing or outdated.
func needsNote(s State, p Peer, was Departure) bool {
	unknown := was.How == ""
	switch {
	case showsLeft(p):
		return false
	case p.State == Clone:
		return false // it gossips under an ID that ends with `agent claim`, while its board lives on
	case !unknown && (was.How != Returned || p.Seq <= was.Seq):
		return false // the entry is at least as new as what gossip has
	case !p.Alive:
		return lasts(p.Since, s.Now, metadataLag) // longer than a reboot takes
	case p.Role == "" || p.Role == "none":
		return false // it has no place in the fleet yet, and its ID may still change
	}
	// A board that dies in a power cut is never seen offline, because the other agents restart too. So it is noted
	// while it runs. Each change is written to all disks, and a mere restart is not worth that.
	return unknown || p.Name != was.Name || p.Address != was.Address
}

// FlagLeft sets Left in each of peers that has left or is forgotten. s is the last state.
func (ds Departures) FlagLeft(s State, peers []Peer) []Peer {
	for i, p := range peers {
		if p.Alive {
			peers[i].Left = showsLeft(p)
		} else {
			peers[i].Left = ds.Of(p.ID).out() && !missedMember(s, p.ID)
		}
	}
	return peers
}

// missedMember reports whether a board has a seat whose member may be down, as after an eject. That must raise an
// alert.
func missedMember(s State, board string) bool {
	members := s.Cluster.Members
	if len(members) == 0 {
		members = s.Disk.Members
	}
	return slices.ContainsFunc(members, func(m Member) bool {
		missed := !s.Cluster.known(s.Now) || !s.Unseen[m.ID].IsZero() || s.Unseen == nil && !s.Heard[m.ID].Unseen.IsZero()
		return missed && boardOf(s, m.ID) == board
	})
}

// EjectedDown returns a problem for each ejected board that still has a seat, and whose member the leader misses.
// It goes by the leader's current gossip metadata, because State.Heard outlasts the member's return by half a minute.
func (ds Departures) EjectedDown(s State) (all []problem.Problem) {
	if !s.Cluster.known(s.Now) {
		return nil
	}
	reports := missedByLeaders(s)
	missed := func(m Member) bool {
		return !s.Unseen[m.ID].IsZero() || slices.ContainsFunc(reports, func(r Missed) bool { return r.Member == m.ID })
	}
	for _, d := range ds {
		p := peerByID(s.Peers, d.Board)
		agentRuns := d.Board == s.Self.ID || p != nil && p.Alive
		down := func(m Member) bool { return missed(m) && boardOf(s, m.ID) == d.Board }
		if d.How == Ejected && !agentRuns && slices.ContainsFunc(s.Cluster.Members, down) {
			all = append(all, problem.EjectedDown.Found("the etcd member on "+d.Name+" is down, and no agent manages "+
				"it because the board was ejected (handed over to plain etcd)", d.Name).On(d.Board))
		}
	}
	return all
}

// Listed returns the boards to show: peers without the forgotten ones, and the boards that left or went before gossip
// started. Those carry their unique name, because BoardNames(s) does not know them.
func (ds Departures) Listed(s State, peers []Peer) []Peer {
	listed := slices.DeleteFunc(ds.FlagLeft(s, slices.Clone(peers)), func(p Peer) bool {
		return !p.Alive && p.Left && ds.Of(p.ID).How == Forgotten || endedByClaim(s, peers, p)
	})
	looked := lasts(s.Here, s.Now, peerScanTime) && s.Self.Trouble == "" && BacklogProblem(s).ID == ""
	var earlier []Peer
	for _, d := range ds {
		if d.Board == s.Self.ID || peerByID(peers, d.Board) != nil {
			continue
		}
		p := Peer{ID: d.Board, Life: d.Life, Seq: d.Seq, Name: d.Name, Address: d.Address}
		switch {
		case d.Shown():
			p.Role, p.State, p.Left = "none", Leave, !missedMember(s, d.Board)
		case d.out(), !looked, slices.Contains(s.Self.Was, d.Board),
			slices.ContainsFunc(peers, func(o Peer) bool { return o.Was == d.Board }):
			continue
		}
		earlier = append(earlier, p)
	}
	if len(earlier) == 0 {
		return listed
	}
	s.Peers = slices.Concat(s.Peers, earlier)
	names := BoardNames(s)
	for _, p := range earlier {
		p.Name = names[p.ID]
		listed = append(listed, p)
	}
	return listed
}

// endedByClaim reports whether p is the ID that a moved card had until `agent claim`: it was a clone, and a board is on
// at its address.
func endedByClaim(s State, peers []Peer, p Peer) bool {
	there := func(o Peer) bool { return o.Alive && o.Address == p.Address }
	return !p.Alive && p.State == Clone && (p.Address == s.Self.Address || slices.ContainsFunc(peers, there))
}

// ForgetProblem returns why a board must stay listed, if it must. The member list must have been read after the
// request, which was made at that time.
func ForgetProblem(s State, board Departure, given time.Time) problem.Problem {
	name := cmp.Or(BoardNames(s)[board.Board], board.Name, board.Board)
	switch p := peerByID(s.Peers, board.Board); {
	case board.Board == s.Self.ID:
		return problem.LeaveThere.Refuses(name + " is the board that received this command").On(board.Board)
	case p != nil && p.Alive && showsLeft(*p):
		return problem.AgentLingers.Refuses(name + " has left the cluster, but its agent is still running").On(board.Board)
	case p != nil && p.Alive:
		return problem.LeaveThere.Refuses(name + " is online").On(board.Board)
	case s.Backlog || StillLooks(s):
		return problem.InAMinute.Refuses("this board is still discovering the other boards, so " + name + " may be online")
	case !QuorumAnswers(s) || !s.Cluster.AsOf.After(given):
		return problem.StatusSaysWhy.Refuses("no quorum is reachable, so Muster cannot check whether " + name +
			" is still a cluster member")
	}
	for i, m := range s.Cluster.Members {
		switch cmp.Or(boardOf(s, m.ID), offeredTo(s, m.ID)) {
		case board.Board:
			return problem.SeatHeld.Refuses(name+" is still a cluster member", m.ID).On(board.Board)
		case "":
			return problem.SeatUnknown.Refuses("cannot determine which board runs member " +
				nameOf(s, &s.Cluster.Members[i]) +
				", so " + name + " may still be a cluster member")
		}
	}
	return problem.Problem{}
}
