package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"muster/agent/control"
	"muster/internal/blame"
	"muster/internal/problem"
	"muster/internal/quote"
)

// absence is why a board has not answered.
type absence int

const (
	heard        absence = iota
	late                 // its agent seems to run
	off                  // nothing answers at its address
	walled               // the machine answers, but not at the gossip port
	etcdOnly             // its member answers, and its agent does not
	stopped              // the machine answers, and no agent listens
	deaf                 // something listens, and gossip has given it up
	otherSecret          // a board at its address has another secret
	addressTaken         // another board of the fleet has its address
)

func (f fleet) absenceOf(b *board) absence {
	gossip := func(o control.Outcome) bool { return f.found(b, func(p control.Path) bool { return p.Gossip == o }) }
	switch {
	case b.answered() || b.excused || f.unasked && b.Alive:
		return heard
	case f.strangerAt(b.Address):
		return otherSecret
	case len(f.sharing(b)) > 0:
		return addressTaken
	case b.crashes():
		return late
	case f.found(b, func(p control.Path) bool { return p.UDP == control.Passed }), gossip(control.Passed) && b.Alive:
		return late
	case gossip(control.Passed):
		return deaf
	case gossip(control.Rejected):
		return stopped
	case !b.Alive && !gossip(control.Dropped) && f.found(b, func(p control.Path) bool { return p.Peer == control.Rejected }):
		return stopped // of a voter that it has never met, a board knows only the peer port
	case b.serves && (!b.Alive || gossip(control.Dropped)):
		return etcdOnly
	case gossip(control.Dropped) && f.found(b, func(p control.Path) bool { return p.Host == control.Passed }):
		return walled
	case gossip(control.Dropped) || !b.Alive:
		return off
	}
	return late
}

// sharing returns the other living boards that gossip on b's address and port.
func (f fleet) sharing(b *board) []*board {
	return f.where(func(o *board) bool {
		return o != b && o.Alive && b.Address != "" && o.Address == b.Address && o.GossipPort == b.GossipPort
	})
}

func (f fleet) strangerAt(address string) bool {
	return address != "" && slices.ContainsFunc(f.boards, func(b *board) bool {
		return b.report != nil && slices.Contains(b.report.StrangersAt, address)
	})
}

// hears reports whether a board has answered, or else whether gossip shows it if none was asked.
func (f fleet) hears(b *board) bool { return b.answered() || f.unasked && b.Alive }

// askerIsolated reports whether a known cause keeps all other boards from the asking one.
func (f fleet) askerIsolated(known causes) bool {
	return known.hide(f.asker) && len(f.where(f.hears)) == 1
}

// isolated finds the cause on the asking board if no other board answers it: from there, all the others look broken.
func isolated(f fleet, known causes) causes {
	b := f.asker
	if b == nil || len(f.where(f.hears)) > 1 {
		return nil
	}
	others := f.where(func(o *board) bool { return o != b })
	count := func(kinds ...absence) int {
		return len(f.where(func(o *board) bool { return slices.Contains(kinds, f.absenceOf(o)) && !known.hide(o) }))
	}
	astray, isAstray := b.warning(problem.AddressAstray, problem.Detour)
	down, isDown := b.warning(problem.GossipPortTaken)
	var p problem.Problem
	switch foreign := len(b.report.Strangers); {
	case b.in("late", "idle/no-address") && known.takeOut(b):
		// The board has named the cause itself, and that entry accounts for the others' silence.
		i := slices.IndexFunc(known, func(k cause) bool { return slices.Contains(k.out, b) })
		known[i].out, known[i].hides = f.boards, f.boards
		return nil
	case isDown:
		p = problem.GossipDown.Found(b.Name + ": " + down.Fault).Because(down.Remedy)
	case isAstray:
		p = problem.AddressGoneCheck.Found(b.Name + ": " + astray.Fault).Because(astray.Remedy)
	case b.connectivity != nil && b.connectivity.NoAddress, b.connectivity == nil && b.warns("address/gone"):
		p = problem.AddressGoneCheck.Found(b.Name + " has lost its IP address " + b.Address + " and cannot reach any " +
			"other board")
		if w, lacks := b.warning(problem.AddressLacking); lacks {
			p = p.Because(w.Remedy.After(problem.Note(w.Fault)))
		}
		p = p.Because(p.Remedy.Then(problem.ShowAddresses.Remedy(b.Name)))
	case b.warns("nat"):
		return nil
	case foreign > 1 && !b.Voter && len(others) == 0, len(others) > 1 && count(otherSecret, deaf) > len(others)/2:
		p = problem.SecretCheck.Found(b.Name+" has a different fleet secret from the other boards, so they ignore it", b.Name)
	case count(late) > 1 && b.warns("port/gossip") && b.connectivity != nil:
		// The others answer gossip on its own connections, and nothing arrives that they send by themselves.
		p = problem.PortCheck.Found("incoming traffic to Muster's ports on " + b.Name + " does not get through").
			Because(f.acceptAll([]*board{b}))
	case len(others) > 1 && count(off, walled) == len(others) && b.connectivity != nil:
		p = problem.CutOffCheck.Found(b.Name+" cannot reach any other board", join(namesOf(others)))
		p = p.Because(p.Remedy.Then(ping(b, others[0])))
		if w, lacks := b.warning(problem.AddressLacking); lacks { // a link that is down keeps its address
			p = p.Because(w.Remedy.After(problem.Note(w.Fault)))
		}
	default:
		return nil
	}
	return causes{{out: f.boards, hides: f.boards, Finding: FindingAt([]string{b.Name}, p)}}
}

// warning returns the board's warning that has one of these causes.
func (b *board) warning(causes ...*problem.Cause) (problem.Problem, bool) {
	for _, w := range cmp.Or(b.report, &control.Report{}).Warnings {
		if slices.ContainsFunc(causes, func(c *problem.Cause) bool { return c.Code == w.Remedy.Cause }) {
			return w, true
		}
	}
	return problem.Problem{}, false
}

// ping returns the command that shows whether a board is back, if its address is known.
func ping(from, to *board) problem.Remedy {
	if from == nil || to.Address == "" {
		return problem.Remedy{}
	}
	return problem.Ping.Remedy(from.Name, to.Address).At(from.Board)
}

// absent are the boards that have not answered, one entry for each reason.
func absent(f fleet, known causes) (all causes) {
	missing := f.where(func(b *board) bool { return f.absenceOf(b) > late && !known.hide(b) })
	for _, group := range groups(missing, f.absenceOf) {
		names := namesOf(group)
		var p problem.Problem
		switch f.absenceOf(group[0]) {
		case off:
			p = gone(f, group)
		case walled:
			p = problem.PortCheck.Found(join(located(group)) + is(names) + "powered on, but connections to Muster's " +
				"ports get no response").
				Because(f.acceptAll(group).Then(problem.FirewallOrOff.Remedy()))
		case etcdOnly:
			p = unheard(f, group)
		case stopped:
			// An agent without a usable identity or profile opens no port either.
			p = problem.AgentCheck.Found("the agent on " + join(names) + " is not running, or has not opened its port").
				Because(problem.AgentStopped.Remedy(join(names)))
		case deaf:
			p = problem.AgentCheck.Found("the agent on " + join(names) + " accepts connections, but does not respond").
				Because(problem.AgentDeaf.Remedy(join(names)))
		case otherSecret:
			p = problem.SecretCheck.Found(join(located(group))+agree(names, " has", " have")+
				" a different secret from the rest of the fleet", join(names))
		case addressTaken:
			addressHolder := f.sharing(group[0])[0]
			p = problem.AddressSharedCheck.Found(fmt.Sprintf("%s is not responding, and %s has the same address (%s)",
				names[0], addressHolder.Name, addressHolder.Address))
			if !f.conflict() {
				p = p.Because(problem.PerhapsPassedOn.Remedy(names[0]))
			}
			if !slices.Contains(group, addressHolder) {
				names = append([]string{addressHolder.Name}, names...)
			}
		}
		if !anyVoter(group) {
			p = p.Because(p.Remedy.Then(problem.OnlyStandbys.Remedy()))
		}
		all = append(all, cause{out: group, Finding: FindingAt(names, p)})
	}
	return all
}

// unheard is the problem of boards whose members work while their agents do not answer.
func unheard(f fleet, group []*board) problem.Problem {
	port := strconv.Itoa(group[0].GossipPort)
	fault := "etcd responds on " + join(located(group)) + ", but " + f.asker.Name + " cannot reach the agent there on " +
		"gossip port " + port
	if f.unasked && len(f.where(f.hears)) > 1 {
		return problem.AgentCheck.Found(fault).Because(problem.AgentUnheard.Remedy())
	}
	return problem.PortCheck.Found(fault).Because(problem.GossipShut.Remedy(port)).Briefly("the agent on " + join(namesOf(group)) + " is unreachable")
}

// acceptAll returns the steps that open all of Muster's ports on these boards.
func (f fleet) acceptAll(group []*board) problem.Remedy {
	b := group[0]
	return problem.Firewall.Remedy().Then(accept(group, f.network(), false, link{Kind: blame.GossipTCP, Port: b.GossipPort},
		link{Kind: blame.GossipUDP, Port: b.GossipPort}, link{Kind: blame.ClientTCP, Port: b.ClientPort},
		link{Kind: blame.PeerTCP, Port: b.PeerPort}))
}

// gone words the entry for boards at whose addresses nothing answers.
func gone(f fleet, group []*board) problem.Problem {
	names := namesOf(group)
	voters := namesOf(slices.DeleteFunc(slices.Clone(group), func(b *board) bool { return !b.Voter }))
	text := join(names) + is(names) + "offline"
	switch {
	case len(voters) == len(names):
		text = agree(names, "voter ", "voters ") + text
	case len(voters) > 0:
		text += ", and " + join(voters) + agree(voters, " is a voter", " are voters")
	}
	remedy := problem.OneGone.Remedy()
	if len(names) > 1 {
		remedy = problem.SeveralGone.Remedy()
	}
	if f.unasked {
		remedy = remedy.Then(problem.ProbeFleet.Remedy())
	} else if p := ping(f.asker, group[0]); !p.IsZero() {
		remedy = remedy.Then(p).Then(problem.PingAnswered.Remedy())
	}
	if len(voters) == 0 && f.outage == nil { // forget needs a quorum
		var quoted []string
		for _, name := range names {
			quoted = append(quoted, quote.Shell(name))
		}
		remedy = remedy.Then(problem.GoneForGood.Remedy(agree(names, "it is", "they are"), strings.Join(quoted, " ")))
	}
	return problem.GoneCheck.Found(text).Because(remedy).Briefly(subject(names, " is", " are") + " offline")
}

func located(boards []*board) (names []string) {
	for _, b := range boards {
		names = append(names, b.Name+" ("+b.Address+")")
	}
	return names
}

// silent are boards whose agents seem to run, and whose reports are missing for no reason that is known.
func silent(f fleet, known causes) []Finding {
	names := namesOf(f.where(func(b *board) bool {
		return b.report == nil && !b.excused && !b.crashes() && f.absenceOf(b) <= late && !known.hide(b)
	}))
	if len(names) == 0 || f.asker == nil || f.unasked {
		return nil
	}
	return []Finding{FindingAt(names, problem.SilentCheck.Found(join(names)+" did not respond to "+f.asker.Name+" in time",
		join(names)))}
}

// strangers are boards with the cluster's name and another secret that the fleet does not list.
func strangers(f fleet, known causes) (all []Finding) {
	if f.askerIsolated(known) {
		return nil // to an isolated board, the whole fleet is foreign
	}
	seen := map[string]bool{}
	// A board that answers has the fleet's secret by now, though others remember its packets for minutes.
	for _, b := range f.where(func(b *board) bool { return f.hears(b) || f.absenceOf(b) == otherSecret }) {
		seen[b.Address] = true
	}
	for _, b := range f.where(func(b *board) bool { return b.report != nil }) {
		for i, text := range b.report.Strangers {
			if key := cmp.Or(nth(b.report.StrangersAt, i), text); !seen[key] {
				p := problem.SecretCheck.Found(text, "the board with the wrong profile").Briefly("a board on this network has a " +
					"different secret for this cluster")
				remedy := p.Remedy.Then(problem.NotOfTheFleet.Remedy()).After(problem.WhoseSecret.Remedy())
				all, seen[key] = append(all, FindingAt(nil, p.Because(remedy))), true
			}
		}
	}
	return all
}

// etcdDown reports whether a board's own probe found that its member does not answer.
func etcdDown(b *board) bool {
	own := b.path(b).Peer
	return own == control.Rejected || own == control.Stalled
}

// pauses reports whether the board's member may be away on purpose.
func (b *board) pauses() bool {
	return b.excused || b.restartsEtcd() ||
		b.in("restart/asked", "moved", "moved/all", "leave", "removed", "recover", "space/loose")
}

// stoppedEtcds are voters whose agent runs and whose etcd does not answer even there.
func stoppedEtcds(f fleet, known causes) (all causes) {
	down := f.where(func(b *board) bool {
		return b.Voter && etcdDown(b) && !b.hasQuorum() && !b.pauses() && !known.takeOut(b)
	})
	for _, group := range groups(down, func(b *board) control.Outcome { return b.path(b).Peer }) {
		names := namesOf(group)
		p := problem.EtcdCheck.Found("etcd is not running on "+join(names), join(names))
		if group[0].path(group[0]).Peer == control.Stalled {
			p = problem.EtcdCheck.Found("etcd is running but not responding on " + join(names)).
				Because(problem.EtcdHangs.Remedy(join(names)))
		}
		all = append(all, cause{out: group, Finding: FindingAt(names, p)})
	}
	return all
}

func (b *board) lacksEndpoint() bool { return b.connectivity != nil && b.connectivity.NoEndpoint }

// shutEndpoints are boards that do not reach their own local endpoint.
func shutEndpoints(f fleet) causes {
	names := namesOf(f.where(func(b *board) bool { return b.lacksEndpoint() && !b.connectivity.NoAddress }))
	if len(names) == 0 {
		return nil
	}
	p := problem.LocalEndpoint.Found("programs on " + join(names) + " cannot connect to the local etcd endpoint")
	return causes{{Finding: FindingAt(names, p.Because(problem.LoopbackShut.Remedy(join(names))))}}
}

// unresponsiveVoters finds running voters that did not answer a connection from their own board, which no network fault
// can explain.
func unresponsiveVoters(f fleet, known causes) causes {
	names := namesOf(f.where(func(b *board) bool {
		return b.path(b).Peer == control.Stalled && b.hasQuorum() && !b.pauses() && !known.takeOut(b)
	}))
	if len(names) == 0 {
		return nil
	}
	p := problem.EtcdCheck.Found("etcd on "+join(names)+" does not respond to new connections", join(names))
	return causes{{Finding: FindingAt(names, p.Because(problem.EtcdUnserving.Remedy(join(names))))}}
}
