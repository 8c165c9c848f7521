package bootstrap

import "cmp"

// activeAlarms returns the cluster's etcd alarms, and the member that the most severe one is about. An alarm is
// cluster-wide, so any member's report counts, and standbys and boards whose etcd is down know of it too.
func activeAlarms(s State) (active Alarms, of string) {
	active, of = s.Etcd.Alarms, s.Etcd.AlarmOf
	for _, p := range s.Peers {
		if p.Alive && p.Healthy && p.Cluster != "" && p.Cluster == ownCluster(s) {
			active |= p.Alarms
			of = cmp.Or(of, p.AlarmOf)
		}
	}
	return active, of
}

// raisedFor names the member that an alarm is about.
func raisedFor(s State, member string) string {
	if member == "" {
		return ""
	}
	return " for member " + memberName(s, member)
}
