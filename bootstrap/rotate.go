package bootstrap

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Nobody leads a change of the secret. Each board goes one phase further once it sees that all others are as far as it
// is itself. So no two boards are ever two phases apart, whoever is off, restarts or leads etcd meanwhile: what a board
// knows of another may be old, and the other can only be further by now.

const (
	// standbyTimeout is how long a standby may be unseen before a change of the secret goes on without it. A member is
	// waited for as long as it is one.
	standbyTimeout = 2 * time.Minute
	// remindAfter is how long boards use the next secret before their owner is reminded that the former one works too.
	remindAfter = 24 * time.Hour
)

// watchSecrets notes how long a change of the secret waits, and for what.
func (s State) watchSecrets(prev State) State {
	s.OffTrust = since(prev.OffTrust, s.Now, s.Etcd.Proc == ProcRunning && !s.Secret.settled())
	s.Lagging = since(prev.Lagging, s.Now, s.Secret.Epoch.Open() && len(Laggards(s)) > 0)
	s.Speaking = since(prev.Speaking, s.Now, s.Secret.Epoch.Phase == PhaseSpeaks)
	return s
}

// withRotation takes this board one phase further in a change of the secret, where the decision has nothing to do meanwhile.
// One that is late goes first: it can talk to nobody, and may take itself for the only board there is.
func withRotation(s State, a Action) Action {
	e := s.Secret.Epoch
	if s.Want.Cluster == "" || s.Self.Damage != "" || s.Self.PeerURL == "" || s.Disk.State == DiskUnknown {
		return a
	}
	if s.Secret.Late {
		return Action{Do: Advance, Row: Late, Why: "the secret of this fleet was changed while this board was off; " +
			"it follows", Again: recheckInterval}
	}
	if s.Secret.Left && !s.Cluster.known(s.Now) && (a.Do == Wait || a.Do == Hold || a.Do == Propose) {
		return hold(Late, "this board has a secret that its fleet gave up without it: it was expelled, or it was "+
			"off while another board was expelled",
			"if it belongs to the fleet, run `agent join --profile FILE --instead` here with the present profile, "+
				"which `agent profile show --join-only --out FILE` writes on the other boards")
	}
	if a.Do != Wait && a.Do != Hold || !e.Open() || e.Phase == PhaseSpeaks && !dropsOldSecret(s) ||
		len(Laggards(s)) > 0 {
		return a
	}
	say := map[Phase]string{
		PhaseAlone:  "this board understands the next one too from now on",
		PhaseHears:  "this board uses the next one from now on, and still understands the former",
		PhaseSpeaks: "this board gives up the former one",
	}
	return Action{Do: Advance, Row: Rotate, Why: "the secret is being changed: " + say[e.Phase], Again: recheckInterval}
}

// dropsOldSecret reports whether the former secret is to be given up. Nobody waits for programs that have its certificates where
// a board is expelled.
func dropsOldSecret(s State) bool {
	return s.Secret.Epoch.Finish || s.Secret.Only != nil || peerIsAhead(s)
}

// Rotates reports whether this board or another one that is on is in the middle of a change of the secret.
func Rotates(s State) bool {
	return s.Secret.Epoch.Open() || !s.Secret.settled() || slices.ContainsFunc(s.Peers,
		func(p Peer) bool { return p.Alive && (p.Epoch.Open() || p.Unsettled) })
}

// peerIsAhead reports whether a living board is further than this one.
func peerIsAhead(s State) bool {
	return slices.ContainsFunc(s.Peers, func(p Peer) bool {
		phases, related := s.Secret.Epoch.ahead(p.Epoch)
		return p.Alive && related && phases > 0
	})
}

// Laggards names what keeps this board from going one phase further, each with its reason; none: nothing does.
func Laggards(s State) []string {
	switch {
	case !s.Cluster.known(s.Now) || s.Cluster.ID != ownCluster(s):
		return []string{"the cluster: no quorum answers"}
	case StillLooks(s):
		return []string{"this board: it may not have seen all others yet"}
	case !s.Secret.settled():
		return []string{"this board: its etcd has to restart"}
	}
	var all []string
	for i, m := range s.Cluster.Members {
		if m.ID != s.Disk.Member && !slices.ContainsFunc(s.Peers, func(p Peer) bool { return s.seatOf(p) == m.ID }) {
			all = append(all, nameOf(s, &s.Cluster.Members[i])+": its board was not seen")
		}
	}
	for _, p := range s.Peers {
		why := lags(s.Secret.Epoch, p)
		switch seat := s.seatOf(p) != ""; {
		case !s.Secret.follows(p.ID) && seat:
			all = append(all, called(s, p)+": it is expelled, and still has a seat")
		case !s.Secret.follows(p.ID):
		case why != "" && seat && slices.Contains(s.Secret.Strange, p.ID):
			all = append(all, called(s, p)+": somebody asks in its name without its key; if its disk was emptied, "+
				"expel it too, and let it join again")
		case why != "" && (p.Alive || seat || s.Now.Sub(p.Since) < standbyTimeout):
			all = append(all, called(s, p)+": "+why)
		}
	}
	return all
}

// seatOf is the member that the quorum lists and another board shows as its own; "" none.
func (s State) seatOf(p Peer) string {
	if p.Cluster == s.Cluster.ID && s.Cluster.lists(p.Member) {
		return p.Member
	}
	return ""
}

// memberEpochs are those of the members, each once.
func (s State) memberEpochs() []Epoch {
	all := []Epoch{s.Secret.Epoch}
	for _, p := range s.Peers {
		if s.seatOf(p) != "" && !slices.Contains(all, p.Epoch) {
			all = append(all, p.Epoch)
		}
	}
	return all
}

// understood reports whether a board is no more than one phase away from all members: a new one needs to talk to them.
// Versions that tell no epoch have none.
func understood(board Epoch, members []Epoch) bool {
	return !slices.ContainsFunc(members, func(e Epoch) bool {
		phases, related := e.ahead(board)
		return e.Secret != "" && board.Secret != "" && (!related || phases < -1 || phases > 1)
	})
}

// lags says why another board is not as far as one in this epoch, or "".
func lags(own Epoch, p Peer) string {
	phases, related := own.ahead(p.Epoch)
	same := own.Phase != PhaseAlone || p.Epoch.Next == own.Next
	switch {
	case p.Epoch.Secret == "":
		return "its version cannot change the secret (an older Muster; upgrade it)"
	case related && same && (phases > 0 || phases == 0 && !p.Unsettled):
		return ""
	case !p.Alive:
		return "it is off"
	case p.Unsettled:
		return "its etcd has to restart"
	}
	return "it follows"
}

// SecretSource is the living board that this one asks for the next secret, and the order by which that was drawn; "" where
// this board has what it needs. Once a board understands the next secret all others go by that one. Those that have it
// are asked in turn, a second each: one of them may never answer.
func SecretSource(s State) (board, next string) {
	own, begun := s.Secret.Epoch, false
	if own.Phase != PhaseAlone {
		return "", ""
	}
	next = own.Next
	var sources []string
	for _, p := range s.Peers {
		began := p.Epoch.Phase != PhaseAlone
		if !p.Alive || !s.Secret.follows(p.ID) || p.Epoch.Secret != own.Secret || begun && !began {
			continue
		}
		if began && !begun || p.Epoch.Next > next {
			sources, next, begun = nil, p.Epoch.Next, began
		}
		if p.Epoch.Next == next {
			sources = append(sources, p.ID)
		}
	}
	if next == own.Next {
		return "", ""
	}
	return sources[int(s.Now.Unix()%int64(len(sources)))], next
}

// RotateRefusal says why the secret cannot be changed now, or "".
func RotateRefusal(s State) string {
	if s.Secret.Epoch.Open() || peerIsAhead(s) {
		return "the secret is being changed already; `agent rotate --finish` gives up the former one"
	}
	all := Laggards(s)
	for _, p := range s.Peers {
		if !p.Alive && s.seatOf(p) != "" && lags(s.Secret.Epoch, p) == "" {
			all = append(all, called(s, p)+": it is off, and has a seat")
		}
	}
	if len(all) > 0 {
		return "not all boards can follow: " + someOf(all)
	}
	return ""
}

// FinishRefusal says why there is no former secret to be given up, or "".
func FinishRefusal(s State) string {
	if !s.Secret.Epoch.Open() {
		return "the secret is not being changed"
	}
	return ""
}

// StopRefusal says why a change of the secret cannot be called off any more, or "". Phases only rise: of a board that
// went back others could know more than what is so.
func StopRefusal(s State) string {
	if s.Secret.Epoch.Phase != PhaseAlone || s.Secret.Epoch.Open() && peerIsAhead(s) {
		return "boards understand both secrets already, and nothing stops working while they do; " +
			"`agent rotate --finish` gives up the former one"
	}
	return FinishRefusal(s)
}

// secretWaits tells of a change of the secret that does not go on by itself.
func secretWaits(s State) []Warning {
	const what = "the secret is not changed yet"
	switch {
	case lasts(s.Lagging, s.Now, churnWindow):
		return []Warning{{"secret", what, fmt.Sprintf("the change of the secret waits for %s; until then the former "+
			"secret works as well", someOf(Laggards(s)))}}
	case lasts(s.Speaking, s.Now, remindAfter) && !dropsOldSecret(s):
		return []Warning{{"secret", what, "all boards use the next secret, and still understand the former one; once " +
			"no application needs the old certificates, `agent rotate --finish` gives it up"}}
	}
	return nil
}

// Epoch is how far a board is from one secret of its fleet to the next. Secrets are named by the first 8 hex digits of
// their fingerprints. The zero value is not known. Its steps are pure, and return the next epoch; whoever takes one
// writes it to the disk first.
type Epoch struct {
	Secret string `json:"secret" badge:"8"` // names the present one
	Phase  Phase  `json:"phase,omitempty" badge:"+"`
	// Next is the order by which the next secret was drawn, 8 hex digits, and its name; "" none was.
	Next string `json:"next,omitempty" badge:"*"`
	// Finish says that the owner wants the present secret to be gone as soon as all boards use the next one.
	Finish bool `json:"finish,omitempty"`
}

// Phase is what a board does with two secrets. Boards whose phases are neighbours understand each other in gossip and
// in etcd; boards that are two phases apart do not.
type Phase int

// The phases, in their order. After PhaseSpeaks comes PhaseAlone with the next secret.
const (
	PhaseAlone  Phase = iota // only the present secret is understood; the next one may lie on the disk
	PhaseHears               // both are understood, and the present one is used
	PhaseSpeaks              // both are understood, and the next one is used
)

// noSecret is the name in an order that calls the one before off.
const noSecret = "--------"

// Coming names the next secret; "" none is to come.
func (e Epoch) Coming() string {
	if name := e.Next[min(len(e.Next), len(noSecret)):]; name != noSecret {
		return name
	}
	return ""
}

// Open reports whether the secret is being changed.
func (e Epoch) Open() bool { return e.Coming() != "" }

// Used names the secret that gossip is encrypted with.
func (e Epoch) Used() string {
	if e.Phase == PhaseSpeaks {
		return e.Coming()
	}
	return e.Secret
}

// Behind is where a board goes on that was left behind, by what another board shows: its epoch, and the order by which
// it has replaced the secret that this board uses, "" if it has not. It is false for a board that was not: the others
// waited for every one that they saw.
func (e Epoch) Behind(other Epoch, replaced string) (Epoch, bool) {
	switch {
	case replaced != "":
		return Epoch{Secret: Epoch{Next: replaced}.Coming()}, true
	case other.Phase == PhaseSpeaks && other.Secret == e.Used() && e.Phase != PhaseHears:
		return other, true
	}
	return e, false
}

// Trusts names the secrets whose certificates are taken. etcd has to restart when that changes: it reads its
// authorities once (v3.7.3 client/pkg/transport/listener.go).
func (e Epoch) Trusts() string {
	if e.Phase == PhaseAlone {
		return e.Secret
	}
	return e.Secret + "," + e.Coming()
}

// Order makes a secret the next one, or with "" calls off the one that was to come. Of two orders the higher one
// counts, so that a board never comes back to a secret that it has given up: what is known of another board may be old,
// and must never be more than what is so.
func (e Epoch) Order(secret string) Epoch {
	if secret == "" {
		secret = noSecret
	}
	before, _ := strconv.ParseUint(e.Next[:min(len(e.Next), len(noSecret))], 16, 32) // "" is 0
	e.Next, e.Finish = fmt.Sprintf("%08x%.8s", before+1, secret), false
	return e
}

// Ordered takes the next secret that another board has told of.
func (e Epoch) Ordered(next string) Epoch {
	e.Next, e.Finish = next, false
	return e
}

// Further is the phase after this one.
func (e Epoch) Further() Epoch {
	if e.Phase == PhaseSpeaks {
		return Epoch{Secret: e.Coming()}
	}
	e.Phase++
	return e
}

// ahead is by how many phases another board is further than this one; false if the two have no secret in common.
func (e Epoch) ahead(o Epoch) (phases int, related bool) {
	switch {
	case o.Secret == e.Secret && (o.Next == e.Next || o.Phase == PhaseAlone || e.Phase == PhaseAlone):
		return int(o.Phase - e.Phase), true
	case o.Secret != "" && o.Secret == e.Coming():
		return int(o.Phase-e.Phase) + 3, true
	case e.Secret != "" && e.Secret == o.Coming():
		return int(o.Phase-e.Phase) - 3, true
	}
	return 0, false
}

func (e Epoch) String() string {
	return e.Secret + strings.Repeat("+", int(e.Phase)) + strings.TrimSpace(" "+e.Next)
}

// Secrets is what a board knows of the secrets of its fleet.
type Secrets struct {
	Epoch Epoch `json:"Epoch"` // that it is in, by its disk
	// Runs is what its running etcd was started to trust: see [Epoch.Trusts]. "" where none runs, or where etcd does
	// without certificates.
	Runs string `json:"Runs"`
	// Late says that another board shows that the secret which this one uses was replaced, and that this one has the
	// next.
	Late bool `json:"Late"`
	// Only are the IDs of the boards that may follow to the next secret, this one included, where its owner has
	// expelled others; nil: all.
	Only []string `json:"Only"`
	// Strange are the IDs of boards in whose names somebody has asked for the next secret without their keys.
	Strange []string `json:"Strange"`
	// Left says that another board shows that the secret which this one uses was replaced, and that nothing leads to
	// the next: this board was expelled, or off while another one was.
	Left bool `json:"Left"`
	// Looks says that boards nearby which could tell that the secret was replaced have had no time to do so.
	Looks bool `json:"Looks"`
	// Replaced says that the present secret has replaced another one on this board.
	Replaced bool `json:"Replaced"`
}

// later reports whether the fleet had a cluster before this board had its present secret: it never founds another one.
func (s Secrets) later() bool { return s.Replaced || s.Epoch.Phase != PhaseAlone }

// follows reports whether a board may have the next secret.
func (s Secrets) follows(board string) bool { return s.Only == nil || slices.Contains(s.Only, board) }

// settled reports whether what runs here trusts what the epoch says.
func (s Secrets) settled() bool { return s.Runs == "" || s.Runs == s.Epoch.Trusts() }
