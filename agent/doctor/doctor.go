package doctor

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"muster/agent/control"
)

// Grade is how grave a finding is.
type Grade string

// The grades, the gravest first.
const (
	Broken  Grade = "broken"  // a person is needed
	Weak    Grade = "weak"    // it works, and could work better
	Unknown Grade = "unknown" // nobody could tell
	Fine    Grade = "ok"
)

// Finding is the result of one check.
type Finding struct {
	Check string   `json:"check"` // the same word as in the status, in metrics and in docs/status.md
	Grade Grade    `json:"grade"`
	Text  string   `json:"text"`
	Help  []string `json:"help,omitempty"` // what to do, a line each
}

const (
	clocksApart = 10.0    // seconds from which log and events of two boards can hardly be read side by side
	littleRoom  = 1 << 30 // bytes
)

// Examine judges what the boards of a fleet have answered. The gravest findings come first.
func Examine(r control.Reports) []Finding {
	var all []Finding
	r = withoutRestart(r)
	for _, check := range []func(control.Reports) []Finding{
		needy, missing, mute, ports, warned, rollouts, differences, strangers, namesakes, clocks, certificates, disks,
		backups,
	} {
		all = append(all, check(r)...)
	}
	slices.SortStableFunc(all, func(a, b Finding) int { return rank(a.Grade) - rank(b.Grade) })
	if len(all) > 0 && all[0].Grade == Broken {
		// "None needs help" would contradict the findings above it.
		all = slices.DeleteFunc(all, func(f Finding) bool { return f.Check == "boards" && f.Grade == Fine })
	}
	return all
}

func rank(g Grade) int { return slices.Index([]Grade{Broken, Weak, Unknown, Fine}, g) }

// needy are boards that get no further by themselves. Those that say the same have one cause.
func needy(r control.Reports) []Finding {
	type cause struct{ state, why, hint string }
	by := map[cause][]string{}
	var causes []cause
	for _, b := range r.Boards {
		if !b.NeedsHelp() {
			continue
		}
		c := cause{b.State, b.Why, b.Hint}
		if by[c] == nil {
			causes = append(causes, c)
		}
		by[c] = append(by[c], b.Name)
	}
	if len(causes) == 0 {
		return []Finding{{Check: "boards", Grade: Fine, Text: boards(len(r.Boards)) + " at work: none needs help"}}
	}
	var all []Finding
	for _, c := range causes {
		verb := " need help: "
		if len(by[c]) == 1 {
			verb = " needs help: "
		}
		all = append(all, Finding{c.state, Broken, join(by[c]) + verb + c.why, lines(c.hint)})
	}
	return all
}

// missing are boards of which nothing is known now.
func missing(r control.Reports) []Finding {
	var all []Finding
	if len(r.GoneVoters) > 0 {
		all = append(all, Finding{"gone", Broken, join(r.GoneVoters) + is(r.GoneVoters) + "gone, with a seat in " +
			"the cluster",
			[]string{"do they have power and a network? `agent status` tells whether a standby takes over"}})
	}
	others := slices.DeleteFunc(slices.Clone(r.Gone), func(b string) bool { return slices.Contains(r.GoneVoters, b) })
	if len(others) > 0 {
		all = append(all, Finding{"gone", Unknown, join(others) + is(others) + "gone: nothing is known of " +
			them(others), nil})
	}
	if len(r.Silent) > 0 {
		all = append(all, Finding{"silent", Unknown, join(r.Silent) + " did not answer " + r.From + " in time",
			[]string{"busy, stuck on its disk, or of an older version; or a firewall closes the gossip port, " +
				"TCP 7946, there"}})
	}
	if len(r.Older) > 0 {
		all = append(all, Finding{"older-version", Weak, join(r.Older) + is(r.Older) + "on an older version of " +
			"Muster, which cannot be examined from here and accepts revoked certificates",
			[]string{"install this version there; `agent status` lists the version of each board"}})
	}
	return all
}

// mute are voters that do not vote though their boards are on.
func mute(r control.Reports) []Finding {
	var all []Finding
	for _, b := range r.Boards {
		for _, text := range b.NotVoting {
			all = append(all, Finding{"seat/replace", Broken, text, []string{"`agent status` on " + b.Name +
				" says when a standby gets the seat; `agent explain` on the silent board says more"}})
		}
	}
	return all
}

// ports are those that boards do not reach. A port that nobody reaches is closed on its own board; else the way between
// two boards is at fault.
func ports(r control.Reports) []Finding {
	type place struct {
		board, loss string
		port        int
	}
	from := map[place][]string{}
	var places []place
	names := map[string]string{}
	for _, b := range r.Boards {
		names[b.Board] = b.Name
	}
	for _, b := range r.Boards {
		for _, p := range b.Blocked {
			at := place{p.Board, p.Loss, p.Port}
			if from[at] == nil {
				places = append(places, at)
			}
			from[at] = append(from[at], b.Name)
		}
	}
	var all []Finding
	for _, at := range places {
		target, known := names[at.board]
		if !known {
			target = at.board
		}
		from := from[at]
		proto := "TCP"
		if at.loss == "udp" {
			proto = "UDP"
		}
		f := Finding{"port", Broken, fmt.Sprintf("%s do%s not reach %s port %d of %s", join(from), es(from), proto,
			at.port, target), nil}
		switch {
		case at.loss == "large":
			f.Text = fmt.Sprintf("large packets get lost between %s and %s", join(from), target)
			f.Help = []string{"one MTU on all boards and switches; `ping -M do -s 1472 " + target +
				"` shows where it is smaller"}
		default:
			on := target
			if len(from) == 1 && len(r.Boards) > 2 {
				on = target + ", or on " + from[0]
				f.Text += ", and other boards do"
			}
			p := strings.ToLower(proto)
			f.Help = []string{fmt.Sprintf("on %s:  ufw allow proto %s to any port %d", on, p, at.port),
				fmt.Sprintf("or:  nft insert rule inet filter input %s dport %d accept", p, at.port)}
		}
		all = append(all, f)
	}
	if len(all) == 0 && len(r.Boards) > 1 {
		all = append(all, Finding{Check: "port", Grade: Fine, Text: fmt.Sprintf("%s reach each other's ports",
			boards(len(r.Boards)))})
	}
	return all
}

// warned is what boards warn of, each thing once.
func warned(r control.Reports) []Finding {
	by := map[control.Warning][]string{}
	var said []control.Warning
	for _, b := range r.Boards {
		for _, w := range b.Warnings {
			if strings.HasPrefix(w.ID, "port/") {
				continue // ports sees it from both sides
			}
			if w.ID == "disk/peer" && len(r.Silent) == 0 {
				continue // needy has that board's own words
			}
			if aboutRollout(w) || len(keysOf(w)) > 0 {
				continue // rollouts and differences report these for the whole fleet
			}
			if by[w] == nil {
				said = append(said, w)
			}
			by[w] = append(by[w], b.Name)
		}
	}
	var all []Finding
	for _, w := range said {
		who := join(by[w])
		if len(by[w]) == len(r.Boards) && len(by[w]) > 1 {
			who = "all boards"
		}
		f := findingOf(w)
		f.Text = who + ": " + f.Text
		all = append(all, f)
	}
	return all
}

// findingOf grades a warning. Its remedy follows the first semicolon.
func findingOf(w control.Warning) Finding {
	text, help, _ := strings.Cut(w.Text, "; ")
	f := Finding{w.ID, Broken, text, lines(help)}
	if weakWarning(w.ID) {
		f.Grade = Weak
	}
	return f
}

// strangers may be boards of this fleet that have an old profile.
func strangers(r control.Reports) []Finding {
	const help = "if it belongs to this fleet and was not expelled:  agent join --profile FILE --instead, there, " +
		"with the present profile"
	var all []Finding
	for _, b := range r.Boards {
		for _, text := range b.Strangers {
			if !slices.ContainsFunc(all, func(f Finding) bool { return f.Text == text }) {
				all = append(all, Finding{"secret", Weak, text, []string{help}})
			}
		}
	}
	return all
}

// namesakes are boards with one host name: nothing rests on it, but an owner cannot tell which one is meant.
func namesakes(r control.Reports) []Finding {
	by := map[string][]string{}
	for _, b := range r.Boards {
		by[b.Host] = append(by[b.Host], b.Name)
	}
	var all []Finding
	for _, host := range slices.Sorted(maps.Keys(by)) {
		if len(by[host]) > 1 && host != "" {
			all = append(all, Finding{"name", Weak, fmt.Sprintf("%s have one host name, %s", join(by[host]), host),
				[]string{"on one of them:  hostnamectl set-hostname NAME"}})
		}
	}
	return all
}

// aheads are by how many seconds the clocks are ahead of that of the board that asks, sorted.
func aheads(r control.Reports) []float64 {
	ahead := make([]float64, len(r.Boards))
	for i, b := range r.Boards {
		ahead[i] = b.Ahead
	}
	slices.Sort(ahead)
	return ahead
}

// middle is the one of them in the middle: the board that asks may be the one that is wrong.
func middle(r control.Reports) float64 { return aheads(r)[(len(r.Boards)-1)/2] }

// clocks are compared with the one in the middle.
func clocks(r control.Reports) []Finding {
	ahead := aheads(r)
	if len(ahead) < 2 {
		return nil
	}
	middle := middle(r)
	var all []Finding
	for _, b := range r.Boards {
		if off := b.Ahead - middle; math.Abs(off) > clocksApart {
			way := "ahead of"
			if off < 0 {
				way = "behind"
			}
			all = append(all, Finding{"clock", Weak, fmt.Sprintf("the clock of %s is %.0f s %s the others", b.Name,
				math.Abs(off), way), []string{"on " + b.Name + ":  timedatectl set-ntp true"}})
		}
	}
	if len(all) == 0 {
		all = append(all, Finding{Check: "clock", Grade: Fine, Text: fmt.Sprintf("clocks within %.1f s",
			ahead[len(ahead)-1]-ahead[0])})
	}
	return all
}

// disks are how fast they are, and how full.
func disks(r control.Reports) []Finding {
	var all []Finding
	var slowest, fullest *control.Report
	for i, b := range r.Boards {
		if b.Disk != nil && (slowest == nil || b.Disk.P99 > slowest.Disk.P99) {
			slowest = &r.Boards[i]
		}
		if b.Room != nil && (fullest == nil || *b.Room < *fullest.Room) {
			fullest = &r.Boards[i]
		}
		if b.Room != nil && *b.Room < littleRoom {
			all = append(all, Finding{"room", Weak, fmt.Sprintf("%s has %d MiB left on its disk", b.Name, *b.Room>>20),
				[]string{"make room there: etcd stops where its disk is full"}})
		}
	}
	if slowest != nil {
		f := Finding{Check: "disk", Grade: Fine, Text: fmt.Sprintf("the slowest disk, of %s, syncs 99 of 100 writes "+
			"within %.0f ms",
			slowest.Name, slowest.Disk.P99)}
		if slowest.Disk.Slow() && slowest.Role == "voter" {
			f.Grade = Weak
			f.Help = []string{"the whole fleet uses slower heartbeats because of it; `never_vote: [" + slowest.Name +
				"]` in the profile gives its seat to a standby, if there is one"}
		}
		all = append(all, f)
	}
	if fullest != nil && *fullest.Room >= littleRoom {
		all = append(all, Finding{Check: "room", Grade: Fine, Text: fmt.Sprintf("at least %.1f GiB free, on %s",
			float64(*fullest.Room)/(1<<30), fullest.Name)})
	}
	return all
}
