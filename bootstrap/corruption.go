package bootstrap

// corruptAlarm warns of etcd's alarm CORRUPT.
func corruptAlarm(s State) []Warning {
	active, member := activeAlarms(s)
	if active&AlarmCorrupt == 0 {
		return nil
	}
	return []Warning{{"alarm/corrupt", "the cluster refuses all writes", "etcd raises the alarm CORRUPT" +
		raisedFor(s, member) + ": members hold different data, and etcd refuses all writes; " +
		"compare them with `agent etcdctl endpoint hashkv --cluster`; the member whose hash differs from " +
		"all others may be the right one"}}
}
