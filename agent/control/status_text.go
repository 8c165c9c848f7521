package control

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"muster/bootstrap"
)

// The command line and the dashboard share these helpers, so that both display a status in the same words.

// Known formats an optional value. An unknown value is shown as "?", and never as a zero.
func Known[T any](v *T) string {
	if v == nil {
		return "?"
	}
	return fmt.Sprint(*v)
}

// StateWords returns plain words for a board's state, such as "running" or "standing by". state and role are the values
// from the JSON, and role may be "" if it is unknown. A state that only a newer version has is returned unchanged.
func StateWords(state, role string) string { return bootstrap.Row(state).Words(role) }

// StateWords returns the board's state in plain words.
func (b Board) StateWords() string { return StateWords(b.State, b.Role) }

// WaitWords describes what a board is waiting for. It takes the list from the JSON, which has bare nouns and the names
// of boards.
func WaitWords(waitsFor []string) string {
	words := slices.Clone(waitsFor)
	for i, w := range words {
		switch w {
		case "cluster", "leader", "disk", "data", "hardware":
			words[i] = "the " + w
		case "hashes":
			words[i] = "the members' data hashes"
		case "the owner":
			words[i] = "you"
		case "plan":
			words[i] = "the list of initial members"
		case "profile":
			words[i] = "a profile"
		case "address":
			words[i] = "a usable IP address and port"
		case "boards":
			words[i] = "other boards"
		}
	}
	return strings.Join(words, ", ")
}

// Title returns a short label for an event, which is shown in the column before its text.
func (e Event) Title() string {
	switch e.Kind {
	case "state":
		return StateWords(e.Name, e.Role)
	case "failure":
		if e.Name == "panic" {
			return "crash"
		}
		return "step failed"
	case "rollout":
		return "rollout/" + e.Name // "checking" alone would read like a state
	case "writes":
		return "writes: " + e.Name
	case "role":
		return "role: " + e.Name
	}
	return e.Name
}

// Span formats a duration in its two largest units, and leaves out the second if it is zero.
func Span(d time.Duration) string {
	d = d.Round(time.Second)
	days, hours, minutes, seconds := int(d.Hours())/24, int(d.Hours())%24, int(d.Minutes())%60, int(d.Seconds())%60
	units := func(large int, unit string, small int, smallUnit string) string {
		if small == 0 {
			return fmt.Sprintf("%d%s", large, unit)
		}
		return fmt.Sprintf("%d%s%d%s", large, unit, small, smallUnit)
	}
	switch {
	case days > 0:
		return units(days, "d", hours, "h")
	case hours > 0:
		return units(hours, "h", minutes, "m")
	case minutes > 0:
		return units(minutes, "m", seconds, "s")
	default:
		return fmt.Sprintf("%ds", seconds)
	}
}

// Words says what happens next, and when.
func (s Step) Words(now time.Time) string {
	switch {
	case s.At == nil:
		return s.What
	case !s.At.After(now):
		return "any moment now: " + s.What
	}
	return "in " + Span(s.At.Sub(now)) + ": " + s.What
}

// unconfirmed is shown in place of a standing that the headline contradicts.
const unconfirmed bootstrap.Standing = "unconfirmed"

// shownStanding does not call a voter healthy while no quorum responds. Gossip takes seconds to notice a failure, and
// repeats the board's last report until then.
func (s Status) shownStanding(b BoardSeen) bootstrap.Standing {
	standing := bootstrap.Standing(b.Standing)
	if standing == bootstrap.Well && Known(b.Role) == "voter" && s.Outage != nil && s.Outage.Cause != OutageAlarm {
		return unconfirmed
	}
	return standing
}

// Standings counts the boards by their health, as in "4 boards: 3 healthy, 1 offline".
func (s Status) Standings() string {
	n := map[bootstrap.Standing]int{}
	for _, b := range s.Boards {
		n[s.shownStanding(b)]++
	}
	text := fmt.Sprintf("%d boards", len(s.Boards))
	if len(s.Boards) == 1 {
		text = "1 board"
	}
	var parts []string
	for _, of := range []struct {
		standing bootstrap.Standing
		words    string
	}{{bootstrap.Well, "healthy"}, {unconfirmed, "unknown"}, {bootstrap.Busy, "busy"},
		{bootstrap.Wrong, "unhealthy"}, {bootstrap.Gone, "offline"}, {bootstrap.Left, "left the fleet"}} {
		if n := n[of.standing]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, of.words))
		}
	}
	if len(parts) > 0 {
		text += ": " + strings.Join(parts, ", ")
	}
	return text
}

// NameOf returns the current name of a member's board. If that is unknown, it returns the member's own name, or failing
// that its ID.
func (s Status) NameOf(m Member) string {
	for _, b := range s.Boards {
		if m.Board != nil && b.ID == *m.Board && b.Name != "" {
			return b.Name
		}
	}
	return cmp.Or(m.Name, m.ID)
}

// Line is one row of the table of boards, ready for display. "?" means unknown, and "-" means none.
type Line struct {
	Sign    string // "x" for offline, "!" for unhealthy, "~" for busy, " " for healthy
	Name    string
	Address string
	Role    string // the board's role, or "leader"
	State   string // the board's state in words, "healthy", or how long it has been offline
	Disk    string // the disk's write latency
	Version string
	Data    string // the ID of the cluster whose data the board has
	This    bool   // this is the board that reported the status
	// Hardware is the model and the hardware ID, or "" if neither is known.
	Hardware string
	Zone     string

	rank int
}

// TroubleWords returns Trouble in words for display, or "" if there is none. The values in the JSON cannot be reworded
// themselves, because the reference documents them.
func (b BoardSeen) TroubleWords() string {
	trouble := *cmp.Or(b.Trouble, new(""))
	return cmp.Or(map[string]string{
		"etcd does not answer":    "etcd not responding",
		"not heard by the leader": "etcd not responding to the leader",
		"keeps dropping out":      "keeps going offline",
	}[trouble], trouble)
}

// Lines returns a Line for each board, with the least healthy boards first. It includes voters that have not appeared
// in gossip.
func (s Status) Lines(now time.Time) []Line {
	lines := make([]Line, len(s.Boards))
	for i, b := range s.Boards {
		lines[i] = s.line(b, now)
	}
	lines = append(lines, s.unmetVoters()...)
	slices.SortFunc(lines, func(a, b Line) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Address, b.Address))
	})
	return lines
}

// unmetVoters lists the voters that this agent has not seen in gossip since it started. Without a quorum there is no
// member list, so only the names of the voters that are down are available.
func (s Status) unmetVoters() (lines []Line) {
	add := func(name, address string, works bool) {
		l := Line{Sign: "x", Name: name, Address: address, Role: "voter", State: "not seen", Disk: "-", Version: "?",
			Data: "?", Zone: "?"}
		if works {
			l.Sign, l.State = "!", "etcd works, agent not seen"
		}
		lines = append(lines, l)
	}
	for _, m := range s.Members {
		address := "?"
		if len(m.PeerURLs) > 0 {
			if at, err := url.Parse(m.PeerURLs[0]); err == nil {
				address = at.Hostname()
			}
		}
		met := slices.ContainsFunc(s.Boards, func(b BoardSeen) bool {
			if m.Board == nil { // a board can appear in gossip before its metadata names its member
				return b.Name == m.Name && Known(b.Address) == address
			}
			return b.ID == *m.Board
		})
		if m.Started && !m.Learner && !met {
			add(s.NameOf(m), address, m.Healthy != nil && *m.Healthy)
		}
	}
	if s.Members != nil {
		return lines
	}
	for _, name := range s.Margin.Down {
		if !slices.ContainsFunc(s.Boards, func(b BoardSeen) bool { return b.Name == name }) {
			add(name, "?", false)
		}
	}
	return lines
}

func hardwareIDText(id *string) string {
	switch {
	case id == nil || *id == "":
		return ""
	case strings.Count(*id, ":") == 5:
		return "MAC " + *id
	}
	return "serial " + *id
}

func (s Status) line(b BoardSeen, now time.Time) Line {
	l := Line{Sign: " ", Name: cmp.Or(b.Name, "-"), Address: Known(b.Address), Role: Known(b.Role),
		State: Known(b.State), Disk: "-", Version: Known(b.Version), Data: Known(b.ClusterID)}
	// Compare the address too, because a copied or swapped disk makes this board's ID appear at another address.
	l.This = b.ID == s.Board.ID && l.Address == Known(s.Board.Address)
	l.Hardware = strings.Trim(*cmp.Or(b.Model, new(""))+", "+hardwareIDText(b.HardwareID), ", ")
	if b.State != nil {
		l.State = StateWords(*b.State, *cmp.Or(b.Role, new("")))
	}
	l.Zone = cmp.Or(Known(b.Zone), "-")
	if b.Trouble != nil {
		l.State = b.TroubleWords()
	}
	if b.ClusterID == nil && b.State != nil {
		l.Data = "-" // the board has reported its state without a cluster, so it has no data
	}
	if b.Disk != nil {
		l.Disk = fmt.Sprintf("%d ms", *b.Disk)
	}
	standing := bootstrap.Standing(b.Standing)
	l.rank = 10 * slices.Index([]bootstrap.Standing{bootstrap.Gone, bootstrap.Wrong, bootstrap.Busy, bootstrap.Well,
		bootstrap.Left}, standing)
	l.rank += 1 + slices.Index([]string{"voter", "learner", "standby"}, l.Role)
	switch s.shownStanding(b) {
	case unconfirmed:
		l.Sign, l.State = "~", "health unknown"
	case bootstrap.Gone:
		l.Sign, l.State = "x", "offline"
		if b.Since != nil && now.After(*b.Since) {
			l.State += " for " + Span(now.Sub(*b.Since))
		}
	case bootstrap.Wrong:
		l.Sign = "!"
	case bootstrap.Busy:
		l.Sign = "~"
	case bootstrap.Well:
		l.State = "healthy"
	}
	if b.Left {
		l.Sign, l.Role, l.State = " ", "none", string(bootstrap.Left)
	}
	for _, m := range s.Members {
		if m.Board != nil && *m.Board == b.ID && m.Leader != nil && *m.Leader {
			l.Role = "leader"
		}
	}
	return l
}
