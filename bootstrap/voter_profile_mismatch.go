package bootstrap

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"muster/internal/problem"
)

// Each board reads its own copy of the profile. The copies differ while a change is rolled out, or when an old card
// returns. No single copy may therefore remove a seat.

// reportMismatchAfter is how long profiles must differ before a warning, because a new profile reaches the boards one
// by one.
const reportMismatchAfter = 10 * time.Second

// voterBounds returns the lowest and the highest `voters` in the profiles of all living boards, including this one.
// Boards that publish no value are ignored.
func voterBounds(s State) (low, high int) {
	low, high = s.Want.Voters, s.Want.Voters
	for _, p := range s.Peers {
		if p.Alive && p.Voters > 0 {
			low, high = min(low, p.Voters), max(high, p.Voters)
		}
	}
	return low, high
}

// minVoters is the smallest size to which `voters` shrinks a cluster. Fewer than three voters tolerate no failure, so
// going lower needs an explicit `agent leave`.
const minVoters = 3

// targetStable reports whether the highest `voters` has been unchanged for churnWindow. It is false while a responsive
// voter's gossip metadata is missing, because that profile may ask for more.
func targetStable(s State) bool {
	for _, m := range s.Cluster.Members {
		if m.ID == s.Disk.Member || m.Learner || !progress(s, m.ID).Active {
			continue
		}
		if !slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && p.Member == m.ID && p.Voters > 0 }) {
			return false
		}
	}
	return lasts(s.Asks.Since, s.Now, churnWindow)
}

// replaceAfter returns the longest `replace_after` in the profiles of all living boards, including this one; 0 if any
// says never.
func replaceAfter(s State) time.Duration {
	longest := s.Want.ReplaceAfter
	for _, p := range s.Peers {
		switch {
		case !p.Alive || p.Voters == 0 || longest == 0:
		case p.ReplaceAfter < 0:
			longest = 0
		default:
			longest = max(longest, p.ReplaceAfter)
		}
	}
	return longest
}

// watchProfiles tracks since when the highest `voters` has had its value, and since when the profiles have differed.
func (s State) watchProfiles(prev State) State {
	if _, high := voterBounds(s); s.Asks.Most != high || s.Asks.Since.IsZero() {
		s.Asks = Asks{high, s.Now}
	}
	s.ProfilesDiffer = since(prev.ProfilesDiffer, s.Now, len(differences(s)) > 0)
	return s
}

// profilesDiffer warns of fleet-wide settings whose values differ between this board and others.
func profilesDiffer(s State) []problem.Problem {
	if !lasts(s.ProfilesDiffer, s.Now, reportMismatchAfter) {
		return nil
	}
	return Warn(differences(s)...)
}

// fleetwide is a setting that must be the same in all profiles.
type fleetwide struct {
	key    string
	own    string
	of     func(Peer) string // "": unknown
	remedy problem.Remedy
}

func differences(s State) []problem.Problem {
	if s.Want.Cluster == "" || s.Want.Voters < 1 {
		return nil
	}
	low, high := voterBounds(s)
	after := cmp.Or(s.Want.ReplaceAfter.Truncate(time.Second), -1)
	var told []problem.Problem
	for _, v := range []fleetwide{
		{"voters", number(s.Want.Voters), func(p Peer) string { return number(p.Voters) },
			problem.OtherVoters.Remedy(number(low), number(max(high, minVoters)))},
		{"boards", number(s.Want.Boards), func(p Peer) string { return number(p.Boards) }, problem.OtherBoards.Remedy()},
		{"heal.replace_after", formatDuration(after), func(p Peer) string { return formatDuration(p.ReplaceAfter) },
			problem.OtherReplaceAfter.Remedy()},
		{"etcd.heartbeat", formatHeartbeat(s.Want.Heartbeat), heartbeatOf, problem.OtherHeartbeat.Remedy()},
		{"discovery.gossip_port", number(s.Want.GossipPort), func(p Peer) string { return number(p.GossipPort) },
			problem.OtherPort.Remedy()},
		{"etcd.peer_port", portOf(s.Self.PeerURL), func(p Peer) string { return portOf(p.PeerURL) },
			problem.OtherPort.Remedy()},
		{"etcd.client_port", portOf(s.Self.ClientURL), func(p Peer) string { return portOf(p.ClientURL) },
			problem.OtherClientPort.Remedy()},
		{"etcd.tls", tlsOf(s.Self.PeerURL), func(p Peer) string { return tlsOf(p.PeerURL) }, problem.OtherTLS.Remedy()},
	} {
		if fault := v.differs(s); fault != "" {
			told = append(told, problem.ProfilesDiffer.Found(fault).About(v.key).Because(v.remedy))
		}
	}
	if other := preferOthers(s); len(other) > 0 {
		told = append(told, problem.ProfilesDiffer.Found("the profiles differ: `zones`, `voters_prefer` or "+
			"`never_vote` lists different boards on "+someOf(other)+" than on this board").
			About("zones", "voters_prefer", "never_vote").
			Because(problem.OtherPreferences.Remedy()))
	}
	if s.Plan == nil && s.Disk.State == DiskEmpty { // a rollout needs a cluster
		for i := range told {
			told[i] = told[i].Because(problem.KeyDoesNotRoll.Remedy())
		}
	}
	return told
}

// preferOthers names the living boards whose zones, voters_prefer or never_vote differs from this board's.
func preferOthers(s State) []string {
	var names []string
	for _, p := range s.Peers {
		if p.Alive && p.Voters > 0 && p.Preferences != s.Want.Preferences {
			names = append(names, peerName(s, p))
		}
	}
	return names
}

// differs describes the living boards that have another value, or returns "".
func (v fleetwide) differs(s State) string {
	if v.own == "" {
		return ""
	}
	boards := map[string][]string{}
	var values []string
	for _, p := range s.Peers {
		x := v.of(p)
		if !p.Alive || p.Voters == 0 || x == "" || x == v.own {
			continue
		}
		if boards[x] == nil {
			values = append(values, x)
		}
		boards[x] = append(boards[x], peerName(s, p))
	}
	if len(values) == 0 {
		return ""
	}
	slices.Sort(values)
	var others []string
	for _, x := range values {
		verb := "has"
		if len(boards[x]) > 1 {
			verb = "have"
		}
		others = append(others, fmt.Sprintf("%s %s `%s: %s`", someOf(boards[x]), verb, v.key, x))
	}
	return fmt.Sprintf("the profiles differ: %s, but this board has `%s: %s`", strings.Join(others, ", "), v.key, v.own)
}

func formatHeartbeat(d time.Duration) string {
	if d == 0 {
		return "auto"
	}
	return d.String()
}

// heartbeatOf returns a peer's `etcd.heartbeat`, or "" if it is unknown. Zero means auto only if the peer also shows
// its replace_after.
func heartbeatOf(p Peer) string {
	if p.ReplaceAfter == 0 {
		return ""
	}
	return formatHeartbeat(p.Heartbeat)
}

func portOf(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return ""
	}
	return u.Port()
}

func tlsOf(text string) string {
	switch scheme, _, _ := strings.Cut(text, "://"); scheme {
	case "https":
		return "true"
	case "http":
		return "false"
	}
	return ""
}
