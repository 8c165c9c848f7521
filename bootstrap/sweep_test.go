package bootstrap

// Sweep is one part of what boards can see, in every combination of small
// values, with the verbs and rows that it has to reach.
type Sweep struct {
	Name  string
	Each  func(f func(State))
	Verbs []Verb
	Rows  []Row
}

// Sweeps are all of them, for a test outside this package: the judge imports it.
func Sweeps() []Sweep {
	return []Sweep{foundings(), diskless(), disks(), addresses(), joinSweep(), twoClusterSweep(), membershipSweep(),
		uncertainVoterSweep(), placementSweep(), leaveSweep(), restartSweep(), olderDisks(), forks(), newerFormats(),
		olderBlanks(), identities(), recoveries(), restorations(), flappers(), smallBoards(),
		rotateSweep(), etcdVersions(), corruptions(), spaceSweep(), slowLeaderSweep()}
}

// edit is one small value that a board may see.
type edit func(*State)

// dim is one thing that varies. Where its condition does not hold, on what was
// chosen before it, only its first value is taken.
type dim struct {
	where func(State) bool
	edits []edit
}

func vary(edits ...edit) dim { return dim{edits: edits} }

func varyWhere(where func(State) bool, edits ...edit) dim { return dim{where, edits} }

func same(*State) {}

// product calls f with every combination of the values. An edit must not write
// to what a slice or a map of the state shares with others.
func product(s State, dims []dim, f func(State)) {
	stages := make([]State, len(dims)+1)
	stages[0] = s
	var stage func(int)
	stage = func(i int) {
		if i == len(dims) {
			f(stages[i])
			return
		}
		edits := dims[i].edits
		if dims[i].where != nil && !dims[i].where(stages[i]) {
			edits = edits[:1]
		}
		for _, e := range edits {
			stages[i+1] = stages[i]
			e(&stages[i+1])
			stage(i + 1)
		}
	}
	stage(0)
}

// procs are the states of the child.
func procs() dim {
	var out []edit
	for _, p := range []ProcState{ProcStopped, ProcUnknown, ProcStarting, ProcRunning, ProcBackoff} {
		out = append(out, func(s *State) {
			if s.Etcd.Proc = p; p == ProcRunning {
				s.Etcd.Quorum, s.Etcd.Leader = QuorumHeld, true
			}
		})
	}
	return vary(out...)
}

func requests(list ...Request) dim { return requestsWhere(nil, list...) }

func requestsWhere(where func(State) bool, list ...Request) dim {
	var out []edit
	for _, o := range list {
		out = append(out, func(s *State) { s.Request = o })
	}
	return varyWhere(where, out...)
}

func peers(where func(State) bool, views ...[]Peer) dim {
	var out []edit
	for _, v := range views {
		out = append(out, func(s *State) { s.Peers = v })
	}
	return varyWhere(where, out...)
}

func lists(where func(State) bool, views ...Cluster) dim {
	var out []edit
	for _, v := range views {
		out = append(out, func(s *State) { s.Cluster = v })
	}
	return varyWhere(where, out...)
}

func intents(list ...Intent) dim { return intentsWhere(nil, list...) }

func intentsWhere(where func(State) bool, list ...Intent) dim {
	var out []edit
	for _, i := range list {
		out = append(out, func(s *State) { s.Disk.Intent = i })
	}
	return varyWhere(where, out...)
}
