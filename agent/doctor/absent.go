package doctor

import (
	"fmt"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/internal/blame"
	"muster/internal/quote"
)

// absence is why a board has not answered.
type absence int

const (
	heard        absence = iota
	late                 // its agent seems to run
	off                  // nothing answers at its address
	walled               // the machine answers, but not at the gossip port
	stopped              // the machine answers, and no agent listens
	deaf                 // something listens, and gossip has given it up
	otherSecret          // a board at its address has another secret
	addressTaken         // another board of the fleet has its address
)

func (f fleet) absenceOf(b *board) absence {
	gossip := func(o control.Outcome) bool { return f.found(b, func(p control.Path) bool { return p.Gossip == o }) }
	switch {
	case b.answered() || b.excused:
		return heard
	case f.strangerAt(b.Address):
		return otherSecret
	case len(f.sharing(b)) > 0:
		return addressTaken
	case f.found(b, func(p control.Path) bool { return p.UDP == control.Passed }), gossip(control.Passed) && b.Alive:
		return late
	case gossip(control.Passed):
		return deaf
	case gossip(control.Rejected):
		return stopped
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

// isolated finds the cause on the asking board if no other board answers it: from there, all the others look broken.
func isolated(f fleet, known causes) causes {
	b := f.asker
	if b == nil || len(f.where((*board).answered)) > 1 {
		return nil
	}
	others := f.where(func(o *board) bool { return o != b })
	count := func(kinds ...absence) int {
		return len(f.where(func(o *board) bool { return slices.Contains(kinds, f.absenceOf(o)) && !known.hide(o) }))
	}
	c, name := cause{out: f.boards, hides: f.boards}, []string{b.Name}
	astray := slices.IndexFunc(b.report.Warnings, func(w control.Warning) bool {
		return w.ID == "address/gone" && strings.HasPrefix(w.Text, "this board is cut off: ")
	})
	switch foreign := len(b.report.Strangers); {
	case b.in("late", "idle/no-address") && known.takeOut(b):
		// The board has named the cause itself, and that entry accounts for the others' silence.
		i := slices.IndexFunc(known, func(k cause) bool { return slices.Contains(k.out, b) })
		known[i].out, known[i].hides = f.boards, f.boards
		return nil
	case astray >= 0:
		// The address that the board has now only replaces the lost one.
		c.Finding = findingOf(b.report.Warnings[astray])
		c.Boards, c.Text = name, strings.Replace(c.Text, "this board", b.Name, 1)
	case b.survey != nil && b.survey.NoAddress, b.survey == nil && b.warns("address/gone"):
		c.Finding = finding("address/gone", Broken, name,
			fmt.Sprintf("%s has lost its address %s, and reaches no other board", b.Name, b.Address),
			"check its cable and the DHCP server; the fleet follows a new address by itself",
			on(name, "ip -brief address"))
		for _, w := range b.report.Warnings {
			if _, reason, found := strings.Cut(w.Text, "no such address now: "); found && w.ID == "address/gone" {
				c.Help[0] = reason
			}
		}
	case b.warns("nat"):
		return nil
	case foreign > 1 && !b.Voter && len(others) == 0, len(others) > 1 && count(otherSecret, deaf) > len(others)/2:
		c.Finding = finding("secret", Broken, name,
			b.Name+" has another secret than the other boards, so they ignore it", secretHelp(name)...)
	case count(late) > 1 && b.warns("port/gossip") && b.survey != nil:
		// The others answer gossip on its own connections, and nothing arrives that they send by themselves.
		c.Finding = finding("port", Broken, name, "a firewall blocks incoming traffic to Muster's ports on "+b.Name,
			append([]string{firewallHelp}, f.acceptAll([]*board{b})...)...)
	case len(others) > 1 && count(off, walled) == len(others) && b.survey != nil:
		c.Finding = finding("cut-off", Broken, name, b.Name+" reaches no other board",
			"check its cable, its switch and its firewall, or switch the others on: "+join(namesOf(others)))
		c.Help = append(c.Help, pings(b, others)...)
	default:
		return nil
	}
	return causes{c}
}

func secretHelp(names []string) []string {
	return []string{"unless it was expelled on purpose, copy the fleet's present profile there as FILE",
		on(names, "agent join --profile FILE --instead")}
}

// pings returns the command that shows whether the first of these boards is back.
func pings(from *board, to []*board) []string {
	if from == nil || to[0].Address == "" {
		return nil
	}
	return []string{on([]string{from.Name}, "ping -c 3 "+to[0].Address)}
}

// absent are the boards that have not answered, one entry for each reason. A fleet works without its standbys.
func absent(f fleet, known causes) (all causes) {
	missing := f.where(func(b *board) bool { return f.absenceOf(b) > late && !known.hide(b) })
	for _, group := range groups(missing, f.absenceOf) {
		names := namesOf(group)
		c := cause{out: group, Finding: Finding{Grade: Weak, Boards: names}}
		if anyVoter(group) {
			c.Grade = Broken
		}
		switch f.absenceOf(group[0]) {
		case off:
			c.Check = "gone"
			c.Text, c.Help = gone(f, group)
		case walled:
			c.Check = "port"
			c.Text = join(located(group)) + is(names) + "on, but a firewall drops the traffic to Muster's ports"
			c.Help = append(append([]string{firewallHelp}, f.acceptAll(group)...),
				"if the board is off after all, another machine has its address")
		case stopped:
			c.Check, c.Text = "agent", "the agent is not running on "+join(names)
			c.Help = []string{on(names, "agent service start")}
		case deaf:
			c.Check, c.Text = "agent", "the agent on "+join(names)+" accepts connections, but does not answer"
			c.Help = []string{on(names, "agent doctor")}
		case otherSecret:
			c.Check, c.Help = "secret", secretHelp(names)
			c.Text = join(located(group)) + agree(names, " has", " have") + " another secret than the fleet"
		case addressTaken:
			taker := f.sharing(group[0])[0]
			if !slices.Contains(group, taker) {
				c.Boards = append([]string{taker.Name}, names...)
			}
			c.Check = "address/shared"
			c.Text = fmt.Sprintf("%s does not answer, and %s has the same address, %s", names[0], taker.Name,
				taker.Address)
			c.Help = []string{"give each board an address of its own; if " + names[0] + " is off, switch it on",
				"if it is one board that was just re-flashed, ask again in a minute"}
		}
		all = append(all, c)
	}
	return all
}

// acceptAll returns the commands that open all of Muster's ports on these boards.
func (f fleet) acceptAll(group []*board) (help []string) {
	b := group[0]
	for _, l := range []link{{Kind: blame.GossipTCP, Port: b.GossipPort}, {Kind: blame.GossipUDP, Port: b.GossipPort},
		{Kind: blame.ClientTCP, Port: b.ClientPort}, {Kind: blame.PeerTCP, Port: b.PeerPort}} {
		if l.Port != 0 {
			help = append(help, on(namesOf(group), f.accept(l, false)))
		}
	}
	return help
}

// gone words the entry for boards at whose addresses nothing answers.
func gone(f fleet, group []*board) (text string, help []string) {
	names := namesOf(group)
	voters := namesOf(slices.DeleteFunc(slices.Clone(group), func(b *board) bool { return !b.Voter }))
	text = join(names) + is(names) + "gone"
	switch {
	case len(voters) == len(names):
		text += ", with a seat in the cluster"
	case len(voters) > 0:
		text += ", and " + join(voters) + agree(voters, " has a seat", " have seats") + " in the cluster"
	}
	help = append([]string{agree(names, "check its power and its cable",
		"check what they share: a switch, its uplink, a power supply")}, pings(f.asker, group)...)
	if len(help) > 1 {
		help = append(help, "if the ping is answered, check the firewall there")
	}
	if len(voters) == 0 {
		forget := "agent forget"
		for _, name := range names {
			forget += " " + quote.Shell(name)
		}
		help = append(help, "if "+agree(names, "it is", "they are")+" gone for good: `"+forget+"`")
	}
	return text, help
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
		return b.report == nil && !b.excused && f.absenceOf(b) <= late && !known.hide(b)
	}))
	if len(names) == 0 || f.asker == nil {
		return nil
	}
	return []Finding{finding("silent", Unknown, names, join(names)+" did not answer "+f.asker.Name+" in time",
		"a busy board or a hanging disk does that", on(names, "agent status"))}
}

// strangers are boards with the cluster's name and another secret that the fleet does not list.
func strangers(f fleet, known causes) (all []Finding) {
	if known.hide(f.asker) && len(f.where((*board).answered)) == 1 {
		return nil // to an isolated board, the whole fleet is foreign
	}
	seen := map[string]bool{}
	// A board that answers has the fleet's secret by now, though others remember its packets for minutes.
	for _, b := range f.where(func(b *board) bool { return b.answered() || f.absenceOf(b) == otherSecret }) {
		seen[b.Address] = true
	}
	for _, b := range f.where(func(b *board) bool { return b.report != nil }) {
		for i, text := range b.report.Strangers {
			key := text
			if i < len(b.report.StrangersAt) {
				key = b.report.StrangersAt[i]
			}
			// An older version gives only the text.
			if !seen[key] && !slices.ContainsFunc(strings.FieldsFunc(text, isBracketOrSpace),
				func(word string) bool { return seen[word] }) {
				all = append(all, finding("secret", Weak, nil, text, secretHelp([]string{"that board"})...))
			}
			seen[key] = true
		}
	}
	return all
}

func isBracketOrSpace(r rune) bool { return strings.ContainsRune("(), ", r) }

// etcdDown reports whether a board's own probe found that its member does not answer.
func etcdDown(b *board) bool {
	own := b.path(b).Peer
	return own == control.Rejected || own == control.Stalled
}

// stoppedEtcds are voters whose agent runs and whose etcd does not answer even there.
func stoppedEtcds(f fleet, known causes) (all causes) {
	down := f.where(func(b *board) bool {
		meant := b.excused || b.in("restart/asked", "moved", "moved/all", "leave", "removed", "recover", "space/loose")
		return b.Voter && etcdDown(b) && !b.hasQuorum() && !meant && !known.takeOut(b)
	})
	for _, group := range groups(down, func(b *board) control.Outcome { return b.path(b).Peer }) {
		names := namesOf(group)
		c := cause{out: group, Finding: finding("etcd", Broken, names, "etcd is not running on "+join(names),
			"the agent there starts it again, or says what it waits for", on(names, "agent explain"))}
		if group[0].path(group[0]).Peer == control.Stalled {
			c.Text = "etcd hangs on " + join(names)
			c.Help[0] = "the agent there restarts it after two minutes without an answer"
		}
		all = append(all, c)
	}
	return all
}
