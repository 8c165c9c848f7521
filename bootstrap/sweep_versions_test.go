package bootstrap

// etcdVersions is a board whose etcd may not fit its data or its cluster, with the requests that apply to it.
func etcdVersions() Sweep {
	members := func(minor int) []Peer {
		list := []Peer{with(peer("b", 2), holding(planID())), with(peer("c", 3), holding(planID()))}
		list[0].Etcd, list[1].Etcd = minor, minor
		return list
	}
	wrote := func(version string) edit { return func(s *State) { s.Disk.Etcd = version } }
	base := stopped()
	base.Self.Etcd = 7
	dims := []dim{
		vary(same, func(s *State) { s.Disk.State = DiskDamaged },
			func(s *State) { s.Disk, s.Self.Life = lacking(DiskEmpty), "a2"; s.Disk.Watched = true }),
		varyWhere(func(s State) bool { return s.Disk.State != DiskEmpty }, same, wrote("3.5.0"), wrote("3.6.0"),
			wrote("3.8.0")),
		peers(nil, nil, members(0), members(5), members(7), members(8)),
		lists(nil, Cluster{}, list("a", "b", "c"), list("b", "c")),
		intents(Intent{}, Intent{Do: IntentLeave}),
		procs(),
		requests("", RequestYield, RequestLeave),
	}
	return Sweep{"a board with another version of etcd", func(f func(State)) { product(base, dims, f) },
		[]Verb{Hold, Start, ArchiveData}, []Row{EtcdVersion, Restart, JoinStandby}}
}
