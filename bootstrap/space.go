package bootstrap

// spaceAlarm warns of etcd's alarm NOSPACE.
func spaceAlarm(s State) []Warning {
	active, member := activeAlarms(s)
	if active&AlarmSpace == 0 {
		return nil
	}
	if active&AlarmCorrupt != 0 {
		member = "" // it belongs to the CORRUPT alarm
	}
	return []Warning{{"alarm/space", "the cluster refuses all writes", "etcd raises the alarm NOSPACE" +
		raisedFor(s, member) + ": the cluster refuses all writes, because a member's database has reached its " +
		"quota (etcd.quota); compact and defragment: `agent etcdctl compact REVISION`, `agent etcdctl defrag " +
		"--cluster`, then `agent etcdctl alarm disarm`"}}
}
