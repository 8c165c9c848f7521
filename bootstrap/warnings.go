package bootstrap

import (
	"cmp"
	"slices"
	"strings"
)

// Warning is something that the owner should know of this board, its fleet or its cluster, whatever the board does
// next.
type Warning struct {
	Name string `json:"Name"` // its kind, for logs and programs: "alarm/space"
	What string `json:"What"` // what is wrong, in a few words that go on after "but": "the cluster refuses all writes"
	// Text tells what is wrong, why, and what helps. It is logged whenever it changes, so it tells no running times.
	Text string `json:"Text"`
}

// warnings finds everything that an owner should know, the gravest first. Fold calls it last, so that each finding can
// rest on what only time can tell: what passes by itself within seconds is no warning. Status, explain, log and `why`
// all show its result.
func warnings(s State) []Warning {
	var all []Warning
	for _, find := range []func(State) []Warning{
		quorumLost,
		lostWrites,
		alarms,
		shutOut,
		singleVoterRollback,
		blockedPorts,
		addressWarnings,
		stateDirectory,
		newerBoards,
		profilesDiffer,
		votesAnyway,
		secretWaits,
	} {
		all = append(all, find(s)...)
	}
	return append(all, s.Local...)
}

// Warns reports whether a warning of a kind stands.
func (s State) Warns(name string) bool {
	return slices.ContainsFunc(s.Warnings, func(w Warning) bool { return w.Name == name })
}

// withWarnings adds to a decision that has nothing else to tell what is wrong all the same: an owner who reads that all is
// well reads no further.
func withWarnings(s State, a Action) Action {
	if a.Do != Wait || a.Hint != "" || len(a.WaitsFor) > 0 || len(s.Warnings) == 0 {
		return a
	}
	var wrong []string
	for _, w := range s.Warnings {
		if !slices.Contains(wrong, w.What) {
			wrong = append(wrong, w.What)
		}
	}
	a.Why += "; but " + strings.Join(wrong, ", and ")
	return a
}

// alarms says which alarms stand in this board's cluster, what each means, and
// what helps. etcd raises one for the whole cluster, so any member's word will do: a
// standby and a board whose etcd is down say it too.
func alarms(s State) []Warning {
	stands, of := s.Etcd.Alarms, s.Etcd.AlarmOf
	for _, p := range s.Peers {
		if p.Alive && p.Healthy && p.Cluster != "" && p.Cluster == ownCluster(s) {
			stands |= p.Alarms
			of = cmp.Or(of, p.AlarmOf)
		}
	}
	var all []Warning
	if stands&AlarmSpace != 0 {
		member := of
		if stands&AlarmCorrupt != 0 {
			member = "" // that one's
		}
		all = append(all, Warning{"alarm/space", "the cluster refuses all writes", "etcd raises the alarm NOSPACE" +
			raisedFor(s, member) + ": the cluster refuses all writes, because a member's database has reached its " +
			"quota (etcd.quota); compact and defragment: `agent etcdctl compact REVISION`, `agent etcdctl defrag " +
			"--cluster`, then `agent etcdctl alarm disarm`"})
	}
	if stands&AlarmCorrupt != 0 {
		all = append(all, Warning{"alarm/corrupt", "the cluster refuses all writes", "etcd raises the alarm CORRUPT" +
			raisedFor(s, of) + ": members hold different data, and etcd refuses all writes; " +
			"compare them with `agent etcdctl endpoint hashkv --cluster`; the member whose hash differs from " +
			"all others may be the right one"})
	}
	return all
}

// raisedFor names the member that an alarm is about.
func raisedFor(s State, member string) string {
	if member == "" {
		return ""
	}
	return " for member " + memberName(s, member)
}

// shutOut tells when etcd's access control keeps the agents from repairing this board's cluster. Any member's word
// will do, so standbys tell it too. An agent that cannot prove who it is may not even ask a member how it is, so none
// of the members need look healthy.
func shutOut(s State) []Warning {
	out := s.Etcd.ShutOut
	for _, p := range s.Peers {
		out = out || p.ShutOut && p.Alive && p.Cluster != "" && p.Cluster == ownCluster(s)
	}
	if !out {
		return nil
	}
	const effect = "etcd's access control is on and shuts the agents out: " +
		"no board can be added, replaced, moved or leave, and leadership is not handed over"
	remedy := "they are the user root, which needs the role root: " +
		"`agent etcdctl --user ADMIN user grant-role root root`, where ADMIN has that role"
	if strings.HasPrefix(s.Self.PeerURL, "http://") {
		remedy = "without TLS (etcd.tls: false) they cannot prove who they are, and do not know whether there is " +
			"a quorum; switch it off: `agent etcdctl --user root auth disable`"
	}
	return []Warning{{"access", "the fleet cannot repair itself", effect + "; " + remedy}}
}
