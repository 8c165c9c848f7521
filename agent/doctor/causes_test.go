package doctor

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/internal/problem"
)

// world is a fleet in which pi-1 to pi-3 vote. It holds what each board would find if all were well.
type world struct{ control.Reports }

func id(i int) string { return fmt.Sprintf("%016x", i) }

func healthy(n int) *world {
	w := &world{control.Reports{From: "pi-1", Voters: 3}}
	for i := 1; i <= n; i++ {
		name, role := fmt.Sprintf("pi-%d", i), "standby"
		s := control.Connectivity{Board: id(i), Paths: map[string]control.Path{}}
		if i <= 3 {
			role, s.Quorum = "voter", new(true)
		}
		for j := 1; j <= n; j++ {
			var p control.Path
			if d := (j - i + n) % n; d != 0 && min(d, n-d) <= 4 {
				p.Gossip, p.UDP, p.Large, p.Back = control.Passed, control.Passed, control.Passed, control.Passed
			}
			if j <= 3 && j != i {
				p.Client = control.Passed
			}
			if j <= 3 && i <= 3 {
				p.Peer = control.Passed
			}
			if p != (control.Path{}) {
				s.Paths[id(j)] = p
			}
		}
		w.Connectivity = append(w.Connectivity, s)
		w.Boards = append(w.Boards, control.Report{Board: id(i), Name: name, Role: role, Standing: "well"})
		w.Listed = append(w.Listed, control.Listed{Board: id(i), Name: name, Address: fmt.Sprintf("10.0.0.%d", i),
			Alive: true, Voter: i <= 3, GossipPort: 7946, ClientPort: 2379, PeerPort: 2380})
	}
	return w
}

// change alters the paths from one board to another; 0 stands for all other boards.
func (w *world) change(from, to int, do func(*control.Path)) {
	for _, s := range w.Connectivity {
		for target, p := range s.Paths {
			if (from == 0 || s.Board == id(from)) && (to == 0 || target == id(to)) && (target != s.Board || from == to) {
				do(&p)
				s.Paths[target] = p
			}
		}
	}
}

func fail(as control.Outcome, all ...*control.Outcome) {
	for _, o := range all {
		if *o != control.NotProbed {
			*o = as
		}
	}
}

func peer(p *control.Path)   { fail(control.Dropped, &p.Peer) }
func client(p *control.Path) { fail(control.Dropped, &p.Client) }
func stream(p *control.Path) { fail(control.Dropped, &p.Gossip) }
func large(p *control.Path)  { fail(control.Dropped, &p.Large) }

func (w *world) dropUDP(from, to int) {
	w.change(from, to, func(p *control.Path) { fail(control.Dropped, &p.UDP, &p.Large) })
	w.change(to, from, func(p *control.Path) { fail(control.Dropped, &p.UDP, &p.Large, &p.Back) })
}

func (w *world) report(i int) *control.Report {
	return &w.Boards[slices.IndexFunc(w.Boards, func(r control.Report) bool { return r.Board == id(i) })]
}

func (w *world) loseReports(boards ...int) {
	for _, i := range boards {
		w.Boards = slices.DeleteFunc(w.Boards, func(r control.Report) bool { return r.Board == id(i) })
		w.Silent = append(w.Silent, fmt.Sprintf("pi-%d", i))
	}
}

func (w *world) loseConnectivity(i int) {
	w.Connectivity = slices.DeleteFunc(w.Connectivity, func(s control.Connectivity) bool { return s.Board == id(i) })
}

// stop ends the agents of boards, whose TCP ports then answer in this way.
func (w *world) stop(as control.Outcome, boards ...int) {
	w.loseReports(boards...)
	for _, i := range boards {
		w.loseConnectivity(i)
		w.change(0, i, func(p *control.Path) {
			fail(as, &p.Gossip, &p.Client, &p.Peer)
			fail(control.Dropped, &p.UDP, &p.Large, &p.Back)
		})
	}
}

func (w *world) needs(i int, state string) {
	r := w.report(i)
	r.Standing, r.State, r.Why, r.Hint = "wrong", state, fmt.Sprintf("%s on board %d", state, i), "mend it"
}

var quotedKey = regexp.MustCompile("`([a-z_.]+)[:`]")

// warning makes a warning from "FAULT; REMEDY". It is about the first profile key that the fault quotes.
func warning(id, text string) problem.Problem {
	fault, remedy, _ := strings.Cut(text, "; ")
	p := problem.Lookup(problem.Warning, id).Found(cmp.Or(fault, id)).Because(problem.Note(remedy))
	if key := quotedKey.FindStringSubmatch(fault); key != nil {
		p = p.About(key[1])
	}
	return p
}

func (w *world) warn(name, text string, boards ...int) {
	for _, i := range boards {
		w.report(i).Warnings = append(w.report(i).Warnings, warning(name, text))
	}
}

func (w *world) noQuorum() {
	for i, s := range w.Connectivity {
		if s.Quorum != nil {
			w.Connectivity[i].Quorum = new(false)
		}
	}
}

func (w *world) mute(i int) {
	w.report(1).NotVoting = append(w.report(1).NotVoting, fmt.Sprintf("voter pi-%d has not voted for 13s", i))
	w.report(1).NotVotingBoards = append(w.report(1).NotVotingBoards, id(i))
}

func (w *world) calls(i int, why string, addresses ...string) {
	w.Distress = append(w.Distress, control.Distress{Board: id(i), Why: why, Help: "check DHCP", Addresses: addresses})
}

func TestHeadline(t *testing.T) {
	const stopped = "No quorum: writes have stopped"
	here := func(until string) string {
		return stopped + " on this board until " + until + ". If the unreachable voters are running, they may still " +
			"be accepting writes"
	}
	status := func(cause, text string) func(*world) {
		return func(w *world) { w.Outage = &control.Outage{Cause: cause, Text: text} }
	}
	off := func(boards ...int) func(*world) {
		return func(w *world) { w.stop(control.Dropped, boards...); w.noQuorum() }
	}
	for _, tt := range []struct {
		name  string
		plant []func(*world)
		want  string
	}{
		{"healthy", nil, ""},
		{"one voter is off", []func(*world){func(w *world) { w.stop(control.Dropped, 3) }}, ""},
		{"before gossip misses two voters", []func(*world){off(2, 3, 6)}, here("pi-2 or pi-3 is back")},
		{"while the status knows only that nobody leads", []func(*world){off(2, 3), status(control.OutageLeader, "x")},
			here("pi-2 or pi-3 is back")},
		{"all voters", []func(*world){off(1, 2, 3)}, here("2 of pi-1, pi-2 and pi-3 are back")},
		{"the asker is cut off", []func(*world){off(2, 3, 4, 5, 6)}, here("pi-2 or pi-3 is back")},
		{"its status knows no better", []func(*world){off(2, 3, 4, 5, 6), status(control.OutageUnanswered, "no answer")},
			"no answer"},
		{"two voters are on and disconnected", []func(*world){off(3), func(w *world) { w.isolate(1, 2) }}, stopped},
		{"no cause is known", []func(*world){off()}, stopped},
		{"the asker does not know the seats", []func(*world){off(), func(w *world) { w.Voters = 0 }},
			stopped + " on this board. If the unreachable voters are running, they may still be accepting writes"},
		{"one of two voters is off, and a third may have come", []func(*world){off(2), func(w *world) {
			w.Voters, w.Listed[2].Voter, w.Boards[2].Role = 2, false, "standby"
		}}, here("pi-2 is back")},
		{"one voter is off, and one may be a copy", []func(*world){off(2), func(w *world) { w.needs(3, "clone") }},
			here("pi-2 or pi-3 is back")},
		{"one voter is off, and one has a twin", []func(*world){off(2), func(w *world) { w.needs(3, "twin") }},
			here("pi-2 or pi-3 is back")},
		{"one voter is off, and one cannot write", []func(*world){off(2), func(w *world) { w.needs(3, "disk/read-only") }},
			stopped + " until pi-2 or pi-3 is back"},
		{"lost data", []func(*world){off(2, 3), status(control.OutageData, "for good")}, "for good"},
		{"an alarm", []func(*world){status(control.OutageAlarm, "NOSPACE")}, "NOSPACE"},
		{"a quorum that has just returned", []func(*world){status(control.OutageVoters, "stale")}, ""},
	} {
		w := healthy(6)
		for _, plant := range tt.plant {
			plant(w)
		}
		if got := cmp.Or(Diagnose(Observations{Reports: w.Reports}).Outage, &control.Outage{}).Text; got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestOneEntryForEachCause(t *testing.T) {
	const stopped = ". Writes have stopped: the cluster has no quorum"
	stoppedOn := func(asker string) string { return ". Writes have stopped on " + asker + ": it cannot reach a quorum" }
	for _, tt := range []struct {
		name  string
		plant func(*world)
		want  []string // grade, check, boards and text of what is not ok
		help  string   // a line of the first entry
	}{
		{"healthy", func(*world) {}, nil, ""},
		{"a stale background probe", func(w *world) {
			w.report(1).Blocked = []control.Blocked{{Board: id(2), Port: 2380, Loss: "tcp"}}
			w.warn("port/peer", "this board does not reach pi-2", 1)
		}, nil, ""},
		{"too few boards to found", func(w *world) {
			w.Boards, w.Listed, w.Connectivity, w.Voters = w.Boards[:1], w.Listed[:1], nil, 0
			r := w.report(1)
			w.Listed[0].Voter, r.Role, r.State, r.Hint = false, "none", "found/waiting", "check the seed"
			r.Why = "1 board here, 3 are needed. Seed nas cannot be looked up"
		}, []string{"broken found/waiting [pi-1] the cluster has not been created yet. pi-1 reports: 1 board here, " +
			"3 are needed. Seed nas cannot be looked up"}, "check the seed"},
		{"a new board that has not heard of the cluster", func(w *world) { w.report(6).State = "found/waiting" }, nil, ""},
		{"voters that are between two kills for lack of memory", func(w *world) {
			w.Outage = &control.Outage{Cause: control.OutageMemory, Boards: []string{"pi-1", "pi-2"}, Hint: "add swap"}
			w.Connectivity[0].Quorum, w.Connectivity[1].Quorum, w.Connectivity[2].Quorum = nil, nil, nil
			w.needs(3, "lost-quorum")
			w.warn("memory", "memory ran out", 1, 2, 3)
		}, []string{"broken memory [pi-1 pi-2] there is not enough memory on pi-1 and pi-2, so the kernel keeps killing etcd" +
			stopped}, "add swap"},
		{"and have just got through", func(w *world) {
			w.Outage = &control.Outage{Cause: control.OutageMemory, Boards: []string{"pi-1", "pi-2"}}
		}, nil, ""},
		{"a quorum that has just returned", func(w *world) { w.needs(2, "lost-quorum") }, nil, ""},
		{"the peer port, with a voter that has lost its leader", func(w *world) {
			w.change(0, 2, peer)
			w.mute(2)
			w.needs(2, "lost-quorum")
			w.Connectivity[1].Quorum = new(false)
		}, []string{"broken port [pi-2] incoming traffic to TCP port 2380 on pi-2 does not get through"},
			"in the firewall of pi-2, allow incoming 2380/tcp from 10.0.0.0/24"},
		{"a standby's outgoing client port", func(w *world) { w.change(5, 0, client) },
			[]string{"broken port [pi-5] outgoing traffic from pi-5 to TCP port 2379 does not get through"},
			"in the firewall of pi-5, allow outgoing 2379/tcp to 10.0.0.0/24"},
		{"UDP in", func(w *world) { w.dropUDP(0, 4) },
			[]string{"broken port [pi-4] incoming traffic to UDP port 7946 on pi-4 does not get through"}, ""},
		{"UDP out", func(w *world) { w.dropUDP(4, 0) },
			[]string{"broken port [pi-4] outgoing traffic from pi-4 to UDP port 7946 does not get through"}, ""},
		{"the asker's gossip port hides all reports", func(w *world) {
			w.change(0, 1, stream)
			w.loseReports(2, 3, 4, 5, 6)
		}, []string{"broken port [pi-1] incoming traffic to TCP port 7946 on pi-1 does not get through"}, ""},
		{"one firewall with two ports", func(w *world) { w.change(0, 2, peer); w.change(0, 2, client) },
			[]string{"broken port [pi-2] incoming traffic to TCP port 2379 and TCP port 2380 on pi-2 does not get " +
				"through"}, ""},
		{"one rule on all voters stops writes", func(w *world) {
			for i := 1; i <= 3; i++ {
				w.change(0, i, peer)
			}
			w.noQuorum()
		}, []string{"broken port [pi-1 pi-2 pi-3] incoming traffic to TCP port 2380 on pi-1, pi-2 and pi-3 does not " +
			"get through" + stopped}, ""},
		{"two firewalls", func(w *world) { w.change(0, 2, peer); w.dropUDP(0, 5) }, []string{
			"broken port [pi-2] incoming traffic to TCP port 2380 on pi-2 does not get through",
			"broken port [pi-5] incoming traffic to UDP port 7946 on pi-5 does not get through"}, ""},
		{"one pair", func(w *world) { w.change(3, 2, peer) },
			[]string{"broken port [pi-2 pi-3] pi-3 cannot reach TCP port 2380 on pi-2"}, ""},
		{"MTU", func(w *world) { w.change(0, 2, large); w.change(2, 0, large); w.loseReports(2); w.mute(2) },
			[]string{"broken port/large [pi-2] large packets are being dropped between pi-2 and the " +
				"other boards"}, "on pi-1:  ping -c 3 -M do -s 1472 10.0.0.2"},
		{"MTU between two", func(w *world) { w.change(1, 2, large); w.change(2, 1, large) },
			[]string{"broken port/large [pi-1 pi-2] large packets are being dropped between pi-1 and pi-2"}, ""},
		{"a stopped agent", func(w *world) { w.stop(control.Rejected, 2); w.mute(2) },
			[]string{"broken agent [pi-2] the agent on pi-2 is not running, or has not opened its port"},
			"on pi-2:  agent service start"},
		{"a hung etcd", func(w *world) {
			w.change(2, 2, func(p *control.Path) { p.Peer = control.Stalled })
			w.Connectivity[1].Quorum = new(false)
			w.mute(2)
		}, []string{"broken etcd [pi-2] etcd is running but not responding on pi-2"}, ""},
		{"an etcd that lacks file descriptors, and finds one for the read", func(w *world) {
			w.change(0, 2, func(p *control.Path) { fail(control.Stalled, &p.Peer, &p.Client) })
			w.change(2, 2, func(p *control.Path) { p.Peer = control.Stalled })
			w.warn("port/large", "large packets seem to get lost", 1, 3)
		}, []string{"broken etcd [pi-2] etcd on pi-2 does not respond to new connections"},
			"on pi-2:  agent service restart --now"},
		{"a loopback interface that is down", func(w *world) {
			w.Connectivity[1].Quorum, w.Connectivity[1].NoEndpoint, w.Connectivity[4].NoEndpoint = new(false), true, true
		}, []string{"broken local-endpoint [pi-2 pi-5] programs on pi-2 and pi-5 cannot connect to the local etcd endpoint"},
			"on pi-2 and pi-5:  ip link set lo up"},
		{"a stopped etcd is no firewall", func(w *world) {
			w.change(0, 2, func(p *control.Path) { fail(control.Rejected, &p.Peer, &p.Client) })
			w.change(2, 2, func(p *control.Path) { p.Peer = control.Rejected })
			w.Connectivity[1].Quorum = nil
		}, []string{"broken etcd [pi-2] etcd is not running on pi-2"}, ""},
		{"a dead standby", func(w *world) { w.stop(control.Dropped, 6) }, []string{"weak gone [pi-6] pi-6 is offline"},
			"on pi-1:  ping -c 3 10.0.0.6"},
		{"a dead switch", func(w *world) {
			w.stop(control.Dropped, 2, 3, 6)
			w.noQuorum()
			w.needs(1, "lost-quorum")
			w.warn("quorum", "the cluster has no quorum", 4, 5)
			w.Outage = &control.Outage{Cause: control.OutageVoters, Steps: problem.Hint("[last-resort] recover").Steps}
		}, []string{"broken gone [pi-2 pi-3 pi-6] pi-2, pi-3 and pi-6 are offline, and pi-2 and pi-3 " +
			"are voters" + stoppedOn("pi-1")}, "recover"},
		{"all voters are off", func(w *world) {
			w.stop(control.Dropped, 1, 2, 3)
			w.needs(5, "clone")
		}, []string{"broken gone [pi-1 pi-2 pi-3] voters pi-1, pi-2 and pi-3 are offline" + stoppedOn("pi-4"),
			"broken clone [pi-5] pi-5 has a problem: clone on board 5"}, ""},
		{"one dead voter does not explain a lost quorum", func(w *world) { w.stop(control.Dropped, 3); w.noQuorum() },
			[]string{"broken lost-quorum [] writes have stopped: the cluster has no quorum",
				"broken gone [pi-3] voter pi-3 is offline"}, ""},
		{"the asker is unplugged", func(w *world) { w.stop(control.Dropped, 2, 3, 4, 5, 6); w.noQuorum() },
			[]string{"broken cut-off [pi-1] pi-1 cannot reach any other board. Writes have stopped on this board, " +
				"but the other boards may still be working"}, ""},
		{"and knows that its link is down", func(w *world) {
			w.stop(control.Dropped, 2, 3, 4, 5, 6)
			w.noQuorum()
			w.warn("address/gone", "no link on eth0; check the cable", 1)
			w.report(1).Warnings[0].Remedy.Cause = problem.AddressLacking.Code
		}, []string{"broken cut-off [pi-1] pi-1 cannot reach any other board. Writes have stopped on this board, " +
			"but the other boards may still be working"}, "no link on eth0"},
		{"an asker whose new address reaches nobody", func(w *world) {
			w.stop(control.Dropped, 2, 3, 4, 5, 6)
			w.warn("address/gone", "this board is cut off: its address is gone; check DHCP", 1)
			w.report(1).Warnings[0].Remedy.Cause = problem.AddressAstray.Code
		}, []string{"broken address/gone [pi-1] pi-1: this board is cut off: its address is gone"}, "check DHCP"},
		{"the asker was expelled", func(w *world) {
			w.stop(control.Passed, 2, 3, 4, 5, 6)
			w.needs(1, "late")
			w.noQuorum()
			w.report(1).Strangers, w.report(1).StrangersAt = []string{"pi-2 has another secret"}, []string{"10.0.0.2"}
		}, []string{"broken late [pi-1] pi-1 has a problem: late on board 1"}, ""},
		{"and does not know it yet", func(w *world) {
			w.stop(control.Passed, 2, 3, 4, 5, 6)
			for i := 1; i < 6; i++ {
				w.Listed[i].Alive = false
			}
		}, []string{"broken secret [pi-1] pi-1 has a different fleet secret from the other boards, so they ignore it"}, ""},
		{"another key", func(w *world) {
			w.stop(control.Passed, 2)
			w.report(1).Strangers, w.report(1).StrangersAt = []string{"a board has another secret"}, []string{"10.0.0.2"}
			w.report(3).Strangers, w.report(3).StrangersAt = []string{"pi-2 has another secret"}, []string{"10.0.0.2"}
		}, []string{"broken secret [pi-2] pi-2 (10.0.0.2) has a different secret from the rest of the fleet"}, ""},
		{"and the fleet's key again", func(w *world) {
			w.report(1).Strangers, w.report(1).StrangersAt = []string{"a board has another secret"}, []string{"10.0.0.2"}
		}, nil, ""},
		{"an address twice", func(w *world) {
			w.stop(control.Passed, 2)
			w.Listed[4].Address = "10.0.0.2"
			w.warn("address/shared", "two boards have one address", 1, 5)
		}, []string{"broken address/shared [pi-5 pi-2] pi-2 is not responding, and pi-5 has the same address (10.0.0.2)"},
			problem.AddressSharedCheck.Remedy},
		{"a new board at the address of one that gossip still shows", func(w *world) {
			w.stop(control.Passed, 2)
			w.Listed[4].Address = "10.0.0.2"
		}, []string{"unknown address/shared [pi-5 pi-2] pi-2 is not responding, and pi-5 has the same address (10.0.0.2)"},
			"check again in a minute. If pi-2 is powered off or was re-flashed, its address was just reassigned and " +
				"there is no conflict"},
		{"and that calls because of it", func(w *world) {
			w.stop(control.Dropped, 2, 5)
			w.calls(5, "", "10.0.0.2")
		}, []string{"unknown address/shared [pi-5 pi-2] pi-5 has the same address as pi-2 (10.0.0.2)"},
			"check again in a minute. If pi-2 is powered off or was re-flashed, its address was just reassigned and " +
				"there is no conflict"},
		{"a standby at the address of a voter that is gone", func(w *world) {
			w.stop(control.Passed, 2)
			w.Listed[1].Alive, w.Listed[4].Address = false, "10.0.0.2"
		}, []string{"broken gone [pi-2] pi-2 is offline, and pi-5 now has its address, 10.0.0.2"},
			"if pi-2 is still running or will come back, give it a different IP address"},
		{"a standby at the address of a board that is gone", func(w *world) {
			w.stop(control.Passed, 4)
			w.Listed[3].Alive, w.Listed[4].Address = false, "10.0.0.4"
		}, []string{"weak gone [pi-4] pi-4 is offline, and pi-5 now has its address, 10.0.0.4"},
			"if the board was re-flashed or is permanently lost, remove its old name from the fleet with `agent forget pi-4`"},
		{"no inodes", func(w *world) { w.report(4).Shortage = "inodes" },
			[]string{"broken disk/full [pi-4] pi-4 has a problem: its disk has no inodes left"}, ""},
		{"a board calls without an address", func(w *world) { w.stop(control.Dropped, 2); w.mute(2); w.calls(2, "no lease") },
			[]string{"broken address/gone [pi-2] pi-2 is powered on, but has lost its IP address: no lease"}, "check DHCP"},
		{"all others call", func(w *world) {
			w.stop(control.Dropped, 2, 3, 4, 5, 6)
			w.noQuorum()
			for i := 2; i <= 6; i++ {
				w.calls(i, "no lease")
			}
		}, []string{"broken address/gone [pi-2 pi-3 pi-4 pi-5 pi-6] pi-2, pi-3, pi-4, pi-5 and 1 more are powered " +
			"on, but have lost their IP addresses: no lease" + stopped}, ""},
		{"a board that answers has its address back", func(w *world) { w.calls(2, "no lease") }, nil, ""},
		{"a taken address is no stopped agent", func(w *world) {
			w.stop(control.Dropped, 4)
			w.stop(control.Rejected, 5)
			w.calls(4, "another board is there", "10.0.0.5")
		}, []string{"broken address/shared [pi-4 pi-5] pi-4 has the same address as pi-5 (10.0.0.5)"},
			problem.AddressSharedCheck.Remedy},
		{"and no firewall", func(w *world) {
			w.stop(control.Dropped, 4)
			w.change(1, 5, stream)
			w.calls(4, "another board is there", "10.0.0.5")
		}, []string{"broken address/shared [pi-4 pi-5] pi-4 has the same address as pi-5 (10.0.0.5)"}, ""},
		{"although gossip has given the displaced board up", func(w *world) {
			w.stop(control.Dropped, 4)
			w.change(1, 5, stream)
			w.Listed[4].Alive = false
			w.calls(4, "another board is there", "10.0.0.5")
		}, []string{"broken address/shared [pi-4 pi-5] pi-4 has the same address as pi-5 (10.0.0.5)"}, ""},
		{"and it is heard only by its echoes", func(w *world) {
			w.stop(control.Dropped, 4)
			w.stop(control.Rejected, 5)
			w.change(2, 5, func(p *control.Path) { p.UDP, p.Large = control.Passed, control.Passed })
			w.Listed[4].Alive = false
			w.calls(4, "another board is there", "10.0.0.5")
		}, []string{"broken address/shared [pi-4 pi-5] pi-4 has the same address as pi-5 (10.0.0.5)"}, ""},
		{"or not at all, because the board that has taken the address refuses every probe", func(w *world) {
			w.stop(control.Dropped, 4)
			w.stop(control.Rejected, 5)
			w.Listed[4].Alive = false
			w.calls(4, "another board is there", "10.0.0.5")
		}, []string{"broken address/shared [pi-4 pi-5] pi-4 has the same address as pi-5 (10.0.0.5)"}, ""},
		{"both call", func(w *world) {
			w.stop(control.Dropped, 4, 5)
			w.Listed[3].Address = "10.0.0.5"
			w.calls(4, "", "10.0.0.5")
			w.calls(5, "", "10.0.0.5")
		}, []string{"broken address/shared [pi-4 pi-5] pi-4 has the same address as pi-5 (10.0.0.5)"}, ""},
		{"a full disk before the next write", func(w *world) { w.report(4).Room = new(int64(0)) },
			[]string{"broken disk/full [pi-4] pi-4 has a problem: its disk is full"}, ""},
		{"and after it", func(w *world) {
			w.report(2).Room = new(int64(0))
			w.needs(2, "disk/full")
			w.warn("disk/peer", "the disk of pi-2 is full; look there", 1, 3)
			w.report(1).Warnings[0].Board, w.report(3).Warnings[0].Board = id(2), id(2)
			w.change(2, 2, func(p *control.Path) { p.Peer = control.Rejected })
			w.mute(2)
		}, []string{"broken disk/full [pi-2] pi-2 has a problem: disk/full on board 2"}, ""},
		{"a full database", func(w *world) {
			w.needs(1, "space/full")
			w.warn("alarm/space", "NOSPACE for this board; delete keys", 1)
			w.warn("alarm/space", "NOSPACE for pi-1; delete keys", 2, 3, 4, 5, 6)
		}, []string{"broken alarm/space [] all boards report: NOSPACE for this board"}, "delete keys"},
		{"one odd profile", func(w *world) {
			for i := 1; i <= 6; i++ {
				w.report(i).Settings = map[string]string{"etcd.quota": "2GiB", "etcd.history": "1h", "backup.to": `""`}
			}
			w.report(2).Settings["backup.to"] = "/mnt/stick"
			w.warn("settings", "the settings differ: `backup.to` is `/mnt/stick` on pi-2; apply", 1)
			w.report(6).Settings = map[string]string{"etcd.quota": "1GiB", "etcd.history": "2h", "backup.to": `""`}
		}, []string{"weak settings [pi-6] the boards have different settings: `etcd.history` is `2h` on pi-6, `1h` " +
			"on pi-1, pi-2, pi-3, pi-4 and 1 more. `etcd.quota` is `1GiB` on pi-6, `2GiB` on pi-1, pi-2, pi-3, pi-4 " +
			"and 1 more"}, ""},
		{"a board whose probe results are lost echoes nothing",
			func(w *world) { w.loseConnectivity(2); w.dropUDP(0, 2) }, nil, ""},
		{"and its firewall is known from the background probes", func(w *world) {
			w.loseConnectivity(2)
			w.dropUDP(0, 2)
			for _, i := range []int{1, 3, 4, 5, 6} {
				w.report(i).Blocked = []control.Blocked{{Board: id(2), Port: 7946, Loss: "udp"}}
				w.report(2).Blocked = append(w.report(2).Blocked, control.Blocked{Board: id(i), Port: 7946, Loss: "udp"})
			}
		}, []string{"broken port [pi-2] incoming traffic to UDP port 7946 on pi-2 does not get through"}, ""},
		{"voters without probe results may have a quorum",
			func(w *world) { w.loseConnectivity(2); w.loseConnectivity(3); w.noQuorum() }, nil, ""},
		{"a busy agent is not broken", func(w *world) { w.loseReports(4); w.loseConnectivity(4) },
			[]string{"unknown silent [pi-4] pi-4 did not respond to pi-1 in time"}, ""},
	} {
		w := healthy(6)
		tt.plant(w)
		all := findings(w.Reports)
		var got []string
		for _, f := range all {
			if f.Grade != problem.Fine {
				got = append(got, fmt.Sprintf("%s %s %v %s", f.Grade, f.ID, f.Boards, f.Fault))
			}
			if strings.Contains(f.Fault+strings.Join(f.Remedy.Steps.Lines(), " "), "00000000") {
				t.Errorf("%s: a board ID in %+v", tt.name, f)
			}
			if f.Grade == problem.Fine && tt.want != nil && f.ID == "port" && strings.HasPrefix(all[0].ID, "port") {
				t.Errorf("%s: an all-clear for the ports", tt.name)
			}
		}
		if !slices.Equal(got, tt.want) || tt.help != "" && !slices.Contains(all[0].Remedy.Steps.Lines(), tt.help) {
			t.Errorf("%s:\ngot  %q, help %q\nwant %q", tt.name, got, all[0].Remedy.Steps.Lines(), tt.want)
		}
	}
}

func TestFiveHundredBoards(t *testing.T) {
	for name, plant := range map[string]func(*world){
		"[pi-77]": func(w *world) { w.dropUDP(0, 77) },
		"[pi-78]": func(w *world) { w.change(0, 78, large); w.change(78, 0, large) },
		"[pi-2]":  func(w *world) { w.change(0, 2, client) },
	} {
		w := healthy(500)
		plant(w)
		began := time.Now()
		all := findings(w.Reports)
		t.Log(name, time.Since(began))
		if fmt.Sprint(all[0].Boards) != name || all[0].Grade != problem.Broken || all[1].Grade != problem.Fine {
			t.Errorf("%s: %+v", name, all[:2])
		}
	}
}

// The probes may fall between two runs of the agent, and its report into one.
func TestCrashingStandbyIsNoFirewall(t *testing.T) {
	for _, answers := range []bool{true, false} {
		w := healthy(4)
		w.warnOf(4, problem.AgentCrashes.Found("it crashes"))
		w.Status = w.status()
		w.Status.Boards[3].Warning = &control.SharedWarning{ID: problem.AgentCrashes.ID, Grade: problem.Broken}
		w.change(0, 4, func(p *control.Path) { stream(p); p.Host = control.Passed })
		w.dropUDP(0, 4)
		if !answers {
			w.Boards, w.Connectivity = w.Boards[:3], w.Connectivity[:3]
		}
		found := Diagnose(Observations{Reports: w.Reports}).Problems()
		if len(found) != 1 || found[0].ID != problem.AgentCrashes.ID {
			t.Errorf("it answers %t: %+v", answers, found)
		}
	}
}

func TestFirstCrashIsNoFirewall(t *testing.T) {
	for crashed, want := range map[bool]int{false: 1, true: 0} {
		w := healthy(4)
		w.Boards[3].JustCrashed = crashed
		w.change(0, 4, func(p *control.Path) { fail(control.Rejected, &p.Gossip) })
		if found := Diagnose(Observations{Reports: w.Reports}).Problems(); len(found) != want {
			t.Errorf("crashed %t: %+v", crashed, found)
		}
	}
}
