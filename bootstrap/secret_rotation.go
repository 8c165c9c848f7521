package bootstrap

import (
	"slices"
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
func Laggards(s State) []string { return laggards(s, true) }

// laggards is Laggards. It leaves out the learners that gossip does not show yet, unless withJoining is set.
func laggards(s State, withJoining bool) []string {
	switch {
	case !s.Cluster.known(s.Now) || s.Cluster.ID != ownCluster(s):
		return []string{"the cluster (no quorum is reachable)"}
	case StillLooks(s):
		return []string{s.Self.Name + " (still checking which boards are online)"}
	case !s.Secret.settled():
		return []string{s.Self.Name + " (etcd needs to restart, which is automatic)"}
	}
	var all []string
	for i, m := range s.Cluster.Members {
		switch {
		case m.ID == s.Disk.Member || slices.ContainsFunc(s.Peers, func(p Peer) bool { return s.memberOf(p) == m.ID }):
		case !m.Learner:
			all = append(all, nameOf(s, &s.Cluster.Members[i])+" (not discovered)")
		case withJoining:
			all = append(all, nameOf(s, &s.Cluster.Members[i])+" (still joining the cluster)")
		}
	}
	for _, p := range s.Peers {
		why := lags(s.Secret.Epoch, p)
		switch seat := s.memberOf(p) != ""; {
		case !s.Secret.getsNext(p.ID) && seat:
			all = append(all, peerName(s, p)+" (expelled, but still a cluster member)")
		case !s.Secret.getsNext(p.ID):
		case why != "" && seat && slices.Contains(s.Secret.Strange, p.ID):
			all = append(all, peerName(s, p)+" (a request in its name did not use its key, so its disk was erased or "+
				"another machine may be impersonating it. If its disk was erased, expel it too and let it join again)")
		case why != "" && (p.Alive || seat || maySoonReturn(s, p)):
			all = append(all, peerName(s, p)+" ("+why+")")
		}
	}
	return all
}

// maySoonReturn reports whether an offline board without a member is worth a wait. One that has left or was forgotten
// is not. If it returns after all, it catches up like any standby that was off for longer.
func maySoonReturn(s State, p Peer) bool {
	return !p.Left && s.Now.Sub(p.Since) < standbyTimeout && !leftBehind(s.Secret.Epoch, p)
}

// leftBehind reports whether a peer shares no secret with the epoch own, as after its expulsion, so no wait helps it.
func leftBehind(own Epoch, p Peer) bool {
	_, related := own.ahead(p.Epoch)
	return p.Epoch.Secret != "" && !related
}

// memberOf returns the member in a peer's gossip metadata if the quorum lists it, else "".
func (s State) memberOf(p Peer) string {
	if p.Cluster == s.Cluster.ID && s.Cluster.lists(p.Member) {
		return p.Member
	}
	return ""
}

// memberEpochs returns the distinct epochs of the members.
func (s State) memberEpochs() []Epoch {
	all := []Epoch{s.Secret.Epoch}
	for _, p := range s.Peers {
		if s.memberOf(p) != "" && !slices.Contains(all, p.Epoch) {
			all = append(all, p.Epoch)
		}
	}
	return all
}

// epochCompatible reports whether a board is at most one phase from every member, as a new member must be to talk to
// them. An unknown epoch is ignored.
func epochCompatible(board Epoch, members []Epoch) bool {
	return !slices.ContainsFunc(members, func(e Epoch) bool {
		if e.Secret == "" || board.Secret == "" {
			return false
		}
		phases, related := e.ahead(board)
		return !related || phases < -1 || phases > 1
	})
}

// lags returns why a peer has not reached the epoch own, or "".
func lags(own Epoch, p Peer) string {
	phases, related := own.ahead(p.Epoch)
	same := own.Phase != PhaseAlone || p.Epoch.Next == own.Next
	switch {
	case related && same && (phases > 0 || phases == 0 && !p.Unsettled):
		return ""
	case !p.Alive:
		return "offline"
	case !related:
		return "locked out because its secret differs, but not yet marked offline"
	case p.Unsettled:
		return "etcd needs to restart, which is automatic"
	}
	return "still in progress"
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
		if !p.Alive || !s.Secret.getsNext(p.ID) || p.Epoch.Secret != own.Secret || begun && !began {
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

// SecretRefusal returns why a request to rotate, finish, stop or expel cannot be accepted now. expelled are board IDs.
func SecretRefusal(s State, request Request, expelled []string) problem.Problem {
	refuse, e := problem.RotateRefused.Found, s.Secret.Epoch
	switch {
	case request == RequestExpel:
		return expelRefused(s, expelled)
	case request == RequestRotate:
		return rotateRefused(s)
	case request == RequestRotateStop && (e.Phase != PhaseAlone || e.Open() && peerIsAhead(s)):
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

// cannotFollow refuses a new secret unless every board that the change would wait for can take part. A learner that
// is still joining is worth the wait, because it either starts or is removed by the leader.
func cannotFollow(s State, refusal *problem.Kind) problem.Problem {
	all := laggards(s, false)
	for _, p := range s.Peers {
		if !p.Alive && s.memberOf(p) != "" && lags(s.Secret.Epoch, p) == "" {
			all = append(all, peerName(s, p)+" (offline, and a cluster member)")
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

// rotationWarning warns of a rotation that is stuck, or that awaits `agent rotate --finish`.
func rotationWarning(s State) []problem.Problem {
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
