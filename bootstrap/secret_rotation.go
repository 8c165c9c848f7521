package bootstrap

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/internal/problem"
)

// Secret rotation has no coordinator. Each board advances one phase once it sees that all others have reached its own.
// A stale view can only underestimate a peer's phase, so no two boards are ever two phases apart, whichever boards are
// off, restart or lead etcd.

const (
	// standbyTimeout is how long a standby may be unseen before a rotation continues without it. A member is awaited
	// for as long as it is a member.
	standbyTimeout = 2 * time.Minute
	// remindAfter is how long boards use the new secret before the owner is reminded that the old one still works.
	remindAfter = 24 * time.Hour
)

// watchSecrets updates the timers of a rotation.
func (s State) watchSecrets(prev State) State {
	s.OffTrust = since(prev.OffTrust, s.Now, s.Etcd.Proc == ProcRunning && !s.Secret.settled())
	s.Lagging = since(prev.Lagging, s.Now, s.Secret.Epoch.Open() && len(Laggards(s)) > 0)
	s.Speaking = since(prev.Speaking, s.Now, s.Secret.Epoch.Phase == PhaseSpeaks)
	return s
}

// withRotation replaces a Wait or Hold with the next phase of a rotation. A board that missed a rotation catches up
// before any other action: it can talk to nobody, and might take itself for the only board.
func withRotation(s State, a Action) Action {
	e := s.Secret.Epoch
	if s.Want.Cluster == "" || s.Self.Damage != "" || s.Self.PeerURL == "" || s.Disk.State == DiskUnknown {
		return a
	}
	if s.Secret.Late {
		return Action{Do: Advance, Row: Late, Why: "the fleet's secret was rotated while this board was offline. " +
			"Fetching the new secret", Again: recheckInterval}
	}
	if s.Secret.Left && !s.Cluster.known(s.Now) && (a.Do == Wait || a.Do == Hold || a.Do == Propose) {
		return hold(Late, "the fleet no longer accepts this board's secret. Either this board was expelled, or it "+
			"was offline while another board was expelled", problem.SecretLost.Remedy())
	}
	if a.Do != Wait && a.Do != Hold || !e.Open() || e.Phase == PhaseSpeaks && !dropsOldSecret(s) ||
		len(Laggards(s)) > 0 {
		return a
	}
	say := map[Phase]string{
		PhaseAlone:  "this board now accepts the new secret too",
		PhaseHears:  "this board now uses the new secret, and still accepts the old one",
		PhaseSpeaks: "this board no longer accepts the old secret",
	}
	return Action{Do: Advance, Row: Rotate, Why: "rotating the secret: " + say[e.Phase], Again: recheckInterval}
}

// dropsOldSecret reports whether the old secret is to be dropped. An expulsion does not wait for applications that
// still use the old certificates.
func dropsOldSecret(s State) bool {
	return s.Secret.Epoch.Finish || s.Secret.Only != nil || peerIsAhead(s)
}

// Rotates reports whether this board or a living peer is in the middle of a rotation.
func Rotates(s State) bool {
	return s.Secret.Epoch.Open() || !s.Secret.settled() || slices.ContainsFunc(s.Peers,
		func(p Peer) bool { return p.Alive && (p.Epoch.Open() || p.Unsettled) })
}

// peerIsAhead reports whether a living board is in a later phase than this one.
func peerIsAhead(s State) bool {
	return slices.ContainsFunc(s.Peers, func(p Peer) bool {
		phases, related := s.Secret.Epoch.ahead(p.Epoch)
		return p.Alive && related && phases > 0
	})
}

// Laggards lists what keeps this board from the next phase, each with its reason.
func Laggards(s State) []string {
	switch {
	case !s.Cluster.known(s.Now) || s.Cluster.ID != ownCluster(s):
		return []string{"the cluster (no quorum is reachable)"}
	case StillLooks(s):
		return []string{"this board (still checking which boards are online)"}
	case !s.Secret.settled():
		return []string{"this board (etcd needs to restart, which is automatic)"}
	}
	var all []string
	for i, m := range s.Cluster.Members {
		if m.ID != s.Disk.Member && !slices.ContainsFunc(s.Peers, func(p Peer) bool { return s.seatOf(p) == m.ID }) {
			all = append(all, nameOf(s, &s.Cluster.Members[i])+" (not discovered)")
		}
	}
	for _, p := range s.Peers {
		why := lags(s.Secret.Epoch, p)
		switch seat := s.seatOf(p) != ""; {
		case !s.Secret.follows(p.ID) && seat:
			all = append(all, called(s, p)+" (expelled, but still a cluster member)")
		case !s.Secret.follows(p.ID):
		case why != "" && seat && slices.Contains(s.Secret.Strange, p.ID):
			all = append(all, called(s, p)+" (a request in its name did not use its key, so its disk was erased or "+
				"another machine may be impersonating it. If its disk was erased, expel it too and let it join again)")
		case why != "" && (p.Alive || seat || s.Now.Sub(p.Since) < standbyTimeout && !leftBehind(s.Secret.Epoch, p)):
			all = append(all, called(s, p)+" ("+why+")")
		}
	}
	return all
}

// leftBehind reports whether a peer shares no secret with the epoch own, as after its expulsion, so no wait helps it.
func leftBehind(own Epoch, p Peer) bool {
	_, related := own.ahead(p.Epoch)
	return p.Epoch.Secret != "" && !related
}

// seatOf returns the member on a peer's badge if the quorum lists it, else "".
func (s State) seatOf(p Peer) string {
	if p.Cluster == s.Cluster.ID && s.Cluster.lists(p.Member) {
		return p.Member
	}
	return ""
}

// memberEpochs returns the distinct epochs of the members.
func (s State) memberEpochs() []Epoch {
	all := []Epoch{s.Secret.Epoch}
	for _, p := range s.Peers {
		if s.seatOf(p) != "" && !slices.Contains(all, p.Epoch) {
			all = append(all, p.Epoch)
		}
	}
	return all
}

// understood reports whether a board is at most one phase from every member, as a new member must be to talk to them.
// Versions without an epoch are ignored.
func understood(board Epoch, members []Epoch) bool {
	return !slices.ContainsFunc(members, func(e Epoch) bool {
		phases, related := e.ahead(board)
		return e.Secret != "" && board.Secret != "" && (!related || phases < -1 || phases > 1)
	})
}

// lags returns why a peer has not reached the epoch own, or "".
func lags(own Epoch, p Peer) string {
	phases, related := own.ahead(p.Epoch)
	same := own.Phase != PhaseAlone || p.Epoch.Next == own.Next
	switch {
	case p.Epoch.Secret == "":
		return "needs an upgrade, because its version of Muster cannot rotate the secret"
	case related && same && (phases > 0 || phases == 0 && !p.Unsettled):
		return ""
	case !p.Alive:
		return "offline"
	case !related:
		return "locked out because its secret differs, but not yet marked offline"
	case p.Unsettled:
		return "etcd needs to restart, which is automatic"
	}
	return "has not reached this phase yet"
}

// SecretSource returns the living board to ask for the next secret, and that secret's Epoch.Next; "" if this board
// needs none. Once any board accepts a next secret, all others adopt that one. The boards that have it are asked
// round-robin, a second each, because one may never answer.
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

// SecretRefusal returns why an order to rotate, finish, stop or expel cannot be taken now. expelled are board IDs.
func SecretRefusal(s State, order Order, expelled []string) problem.Problem {
	refuse, e := problem.RotateRefused.Found, s.Secret.Epoch
	switch {
	case order == OrderExpel:
		return expelRefused(s, expelled)
	case order == OrderRotate:
		return rotateRefused(s)
	case order == OrderRotateStop && (e.Phase != PhaseAlone || e.Open() && peerIsAhead(s)):
		// Phases only rise: if a board went back, a stale view could overestimate its phase.
		return refuse("it is too late to stop the rotation: the boards already accept both secrets, which is harmless").
			Because(problem.FinishRotation.Remedy())
	case !e.Open():
		return refuse("no secret rotation is in progress")
	}
	return problem.Problem{}
}

const changingAlready = "a secret rotation is already in progress"

func rotateRefused(s State) problem.Problem {
	switch changing := problem.RotateRefused.Found(changingAlready); {
	case s.Secret.Epoch.Open():
		return changing.Because(rotationRemedy(s).Then(problem.FinishRotation.Remedy()))
	case peerIsAhead(s): // this board would refuse to finish a rotation that it has not entered
		return changing.Because(problem.AwaitRotation.Remedy())
	}
	return cannotFollow(s, problem.RotateRefused)
}

// cannotFollow refuses a new secret unless every board that the change would wait for can take part.
func cannotFollow(s State, refusal *problem.Kind) problem.Problem {
	all := Laggards(s)
	for _, p := range s.Peers {
		if !p.Alive && s.seatOf(p) != "" && lags(s.Secret.Epoch, p) == "" {
			all = append(all, called(s, p)+" (offline, and a cluster member)")
		}
		if fault := badDisk(s, p); fault != "" {
			all = append(all, fault)
		}
	}
	if len(all) > 0 {
		return refusal.Found("not all boards are ready for a new secret: " + someOf(all)).Then(rotationRemedy(s))
	}
	return problem.Problem{}
}

// RotateRefusal returns why the secret cannot be rotated now, or "".
func RotateRefusal(s State) string { return SecretRefusal(s, OrderRotate, nil).Text() }

// FinishRefusal returns why there is no old secret to drop, or "".
func FinishRefusal(s State) string { return SecretRefusal(s, OrderRotateFinish, nil).Text() }

// StopRefusal returns why a rotation can no longer be cancelled, or "".
func StopRefusal(s State) string { return SecretRefusal(s, OrderRotateStop, nil).Text() }

// secretWaits warns of a rotation that is stuck, or that awaits `agent rotate --finish`.
func secretWaits(s State) []Warning {
	switch {
	case lasts(s.Lagging, s.Now, churnWindow):
		waits := problem.Secret.Found("the secret rotation is waiting for " + someOf(Laggards(s)))
		return Warn(waits.Because(rotationRemedy(s).Then(waits.Remedy)))
	case lasts(s.Speaking, s.Now, remindAfter) && !dropsOldSecret(s):
		return Warn(problem.Secret.Found("all boards use the new secret, but still accept the old one").
			Because(problem.SecretAwaitsFinish.Remedy()))
	}
	return nil
}

// Epoch is a board's progress in a secret rotation. A secret is named by the first 8 hex digits of its fingerprint. The
// zero value means unknown. The methods are pure and return the next epoch, which the caller must persist before acting
// on it.
type Epoch struct {
	Secret string `json:"secret" badge:"8"` // name of the present secret
	Phase  Phase  `json:"phase,omitempty" badge:"+"`
	// Next is the number of the last rotation order, 8 hex digits, followed by the next secret's name; "": no order.
	Next string `json:"next,omitempty" badge:"*"`
	// Finish says that the owner wants the present secret dropped as soon as all boards use the next one.
	Finish bool `json:"finish,omitempty"`
}

// Phase says which secrets a board accepts and uses. Boards in adjacent phases can talk to each other in gossip and in
// etcd; boards two phases apart cannot.
type Phase int

// The phases, in their order. After PhaseSpeaks comes PhaseAlone with the next secret.
const (
	PhaseAlone  Phase = iota // accepts only the present secret; the next one may be on disk
	PhaseHears               // accepts both secrets, and uses the present one
	PhaseSpeaks              // accepts both secrets, and uses the next one
)

// noSecret is the secret name in an order that cancels the previous order.
const noSecret = "--------"

// Coming returns the name of the next secret, or "".
func (e Epoch) Coming() string {
	if name := e.Next[min(len(e.Next), len(noSecret)):]; name != noSecret {
		return name
	}
	return ""
}

// Open reports whether a rotation is in progress.
func (e Epoch) Open() bool { return e.Coming() != "" }

// Used names the secret that gossip is encrypted with.
func (e Epoch) Used() string {
	if e.Phase == PhaseSpeaks {
		return e.Coming()
	}
	return e.Secret
}

// Behind returns the epoch at which a board that missed a rotation continues. other is a peer's epoch, and replaced is
// the order by which that peer replaced this board's secret, or "". The result is false if the board missed nothing:
// the others wait for every board that they see.
func (e Epoch) Behind(other Epoch, replaced string) (Epoch, bool) {
	switch {
	case replaced != "":
		return Epoch{Secret: Epoch{Next: replaced}.Coming()}, true
	case other.Phase == PhaseSpeaks && other.Secret == e.Used() && e.Phase != PhaseHears:
		return other, true
	}
	return e, false
}

// Trusts names the secrets whose certificates are accepted. etcd must restart when they change, because it reads its
// CAs only once (v3.7.5 client/pkg/transport/listener.go).
func (e Epoch) Trusts() string {
	if e.Phase == PhaseAlone {
		return e.Secret
	}
	return e.Secret + "," + e.Coming()
}

// Order makes secret the next one; "" cancels the pending one. The higher order number wins, so a board never returns
// to a secret that it has dropped, and a stale view never overestimates a peer's progress.
func (e Epoch) Order(secret string) Epoch {
	if secret == "" {
		secret = noSecret
	}
	before, _ := strconv.ParseUint(e.Next[:min(len(e.Next), len(noSecret))], 16, 32) // "" parses as 0
	e.Next, e.Finish = fmt.Sprintf("%08x%.8s", before+1, secret), false
	return e
}

// Ordered adopts the order next, received from another board.
func (e Epoch) Ordered(next string) Epoch {
	e.Next, e.Finish = next, false
	return e
}

// Further returns the epoch of the next phase.
func (e Epoch) Further() Epoch {
	if e.Phase == PhaseSpeaks {
		return Epoch{Secret: e.Coming()}
	}
	e.Phase++
	return e
}

// ahead returns by how many phases o is ahead of e. related is false if they share no secret.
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

// Secrets is a board's view of the fleet's secrets.
type Secrets struct {
	Epoch Epoch `json:"Epoch"` // as stored on disk
	// Runs is the [Epoch.Trusts] that the running etcd was started with; "" if none runs or etcd uses no TLS.
	Runs string `json:"Runs"`
	// Late says that a peer shows this board's secret as replaced, and that this board has obtained the next one.
	Late bool `json:"Late"`
	// Only lists the IDs of the boards that may receive the next secret after an expulsion, including this one; nil:
	// all.
	Only []string `json:"Only"`
	// Strange lists the IDs of boards in whose name the next secret was requested without their key.
	Strange []string `json:"Strange"`
	// Left says that a peer shows this board's secret as replaced, and that the next one is unobtainable: this board
	// was expelled, or was off during an expulsion.
	Left bool `json:"Left"`
	// Looks says that nearby boards have not had time yet to report a replaced secret.
	Looks bool `json:"Looks"`
	// Replaced says that the present secret has replaced another one on this board.
	Replaced bool `json:"Replaced"`
}

// later reports whether the secret has been rotated. The fleet then has a cluster, and must never found another.
func (s Secrets) later() bool { return s.Replaced || s.Epoch.Phase != PhaseAlone }

// follows reports whether a board may receive the next secret.
func (s Secrets) follows(board string) bool { return s.Only == nil || slices.Contains(s.Only, board) }

// settled reports whether the running etcd, if any, trusts the CAs of the present epoch.
func (s Secrets) settled() bool { return s.Runs == "" || s.Runs == s.Epoch.Trusts() }
