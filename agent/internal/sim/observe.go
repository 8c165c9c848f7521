package sim

import (
	"cmp"
	"slices"
	"time"

	"muster/bootstrap"
)

// replaceAfter is short, so that runs are.
const replaceAfter = 40 * time.Second

// look reads the data directory, as an agent does while its etcd is stopped.
func (a *agent) look() {
	b, d := a.b, a.b.disk
	a.looked, a.blind = a.w.now, b.unreadable
	f := bootstrap.Disk{Hardware: b.made()}
	switch x := d.dir; {
	case b.unreadable && a.w.plant.unknownEmpty:
		f.State = bootstrap.DiskEmpty
	case b.unreadable:
		f.State, f.Why = bootstrap.DiskUnknown, "input/output error"
	case x.empty():
		f.State = bootstrap.DiskEmpty
	case x.damage != "":
		f.State, f.Why, f.Unlogged = bootstrap.DiskDamaged, x.damage, !x.logged
	case x.unborn:
		f.State = bootstrap.DiskUnborn
	default:
		f.State, f.Cluster, f.Member, f.Log = bootstrap.DiskMember, x.cluster, x.member, x.position()
		f.Members, f.History = members(x.db.members), x.history()
		if m, ok := x.db.find(x.member); ok {
			f.PeerURL = m.url
		}
	}
	if x := d.dir; x != nil && x.board != "" && !b.unreadable {
		f.Signature = a.signature(x)
	}
	a.facts = f
}

// signature says whether data was made by this board in this life.
func (a *agent) signature(x *dir) bootstrap.Match {
	if x.unowned {
		return bootstrap.MatchUnknown
	}
	return match(x.board == a.b.disk.id && x.life == a.b.disk.Life)
}

func match(same bool) bootstrap.Match {
	if same {
		return bootstrap.MatchSame
	}
	return bootstrap.MatchOther
}

func members(list []member) []bootstrap.Member {
	var out []bootstrap.Member
	for _, m := range list {
		out = append(out, bootstrap.Member{ID: m.id, Name: m.name, PeerURL: m.url, Learner: m.learner,
			Started: m.started})
	}
	return out
}

// observe gathers what the agent knows.
func (a *agent) observe() bootstrap.Observation {
	b, d, w := a.b, a.b.disk, a.w
	if a.server == nil && (a.facts.State == bootstrap.DiskUnknown || w.now-a.looked >= 10*time.Second) {
		a.look()
	}
	a.machine.SetSelf(a.founder())
	o := bootstrap.Observation{
		Now: w.time(), Failed: a.failed, Request: a.pendingRequest(), Succession: a.request.Succession, Seat: a.seat,
		Restart: a.restartRequest(), RestartLock: a.lock,
		TimingInputs: a.timingInputs(), Secret: a.secrets(),
		Want: a.want(),
		Self: bootstrap.Self{ID: d.id, Life: d.Life, Name: b.name(), Address: b.host, PeerURL: b.peerURL(),
			ClientURL: b.clientURL(), Patience: a.patience, Memory: b.mib << 20},
		Disk: b.withWrites(a.facts), Etcd: a.etcd(), Cluster: a.cluster, Comparison: a.comparison,
	}
	o.Disk.Errors = b.errors
	if b.downgraded {
		o.Self.Etcd, o.Disk.Etcd = 7, "3.8.0"
	}
	if b.rolledBack {
		o.Want, o.Self.Newer = bootstrap.Want{}, "board.json: written by a newer version"
	}
	if b.bare {
		o.Want = bootstrap.Want{}
		if b.spoilt {
			o.Want.Problem = "profile.yaml:3: boards: want a number"
		}
	}
	if b.forgets && !w.plant.lasting {
		o.Disk.Memory = "tmpfs at /var/lib"
	}
	if a.unsure = b.unsure; a.unsure {
		o.Disk.Hardware = bootstrap.MatchUnknown
	}
	o.Disk.Past = d.Past
	o.Link, o.Blocked = a.link(), a.blockedPorts()
	o.Plan, o.Founding = a.plan, a.founding()
	o.SeparateOtherCluster()
	for _, v := range a.peers {
		p := v.Peer
		p.Doubled = p.Alive && a.doubled(p.ID)
		o.Peers = append(o.Peers, p)
	}
	slices.SortFunc(o.Peers, func(x, y bootstrap.Peer) int { return cmp.Compare(x.ID, y.ID) })
	o.Shadow, o.ShadowSays = a.shadow()
	a.observeSpace(&o)
	a.observeLoad(&o)
	if r := b.running(); r != nil {
		o.Local = r.facts.Warnings(r.progress())
	}
	a.learn(&o)
	return o
}

// accept takes a request from the owner.
func (a *agent) accept(what bootstrap.Request) {
	a.request = bootstrap.AcceptedRequest{Request: what, At: a.w.time()}
}

// pendingRequest is the request that is still to be begun.
func (a *agent) pendingRequest() bootstrap.Request {
	was := a.request.Request
	now := a.request.Present(a.w.time())
	if was == bootstrap.RequestLeave && now == "" && a.b.disk.Intent.Do == "" {
		a.b.left = false // it has lapsed, and nothing was begun
	}
	return now
}

// remember writes down what must not be forgotten.
func (a *agent) remember() {
	a.b.disk.Record = a.b.disk.Noted(a.state, a.facts)
}

func (a *agent) founding() bootstrap.Founding {
	return bootstrap.FoundingOf(a.machine.Status(), a.otherPlan, a.gossipID())
}

// shadow is where another living board shows this board's ID, and its gossip metadata.
func (a *agent) shadow() (string, bootstrap.Peer) {
	for _, o := range a.w.boards {
		if o != a.b && o.agent != nil && o.agent.gossipID() == a.gossipID() && a.w.visible(a.b, o) {
			return o.host, o.agent.shown
		}
	}
	return "", bootstrap.Peer{}
}

// doubled reports whether two living boards in sight show an ID, in different lives. Real gossip has an
// entry for each, so a board that has heard both knows at once. Others find out within two seconds.
func (a *agent) doubled(id string) bool {
	life, v := "", a.peers[id]
	heardBoth := v != nil && slices.ContainsFunc(a.w.boards, func(o *board) bool {
		return o.agent != nil && o.disk.Life == v.beside
	})
	for _, o := range a.w.boards {
		if o == a.b || o.agent == nil || o.agent.gossipID() != id || !a.w.visible(a.b, o) ||
			!heardBoth && a.w.now-o.agent.bootedAt < 2*time.Second {
			continue
		}
		if life != "" && life != o.disk.Life {
			return true
		}
		life = o.disk.Life
	}
	return false
}

func (a *agent) clusterOf() string { return bootstrap.ClusterOf(a.state, a.facts, a.plan) }

func (a *agent) healthy() bool { return bootstrap.Healthy(a.state) }

// want is what the profile of this board asks for.
func (a *agent) want() bootstrap.Want {
	return a.b.withZones(bootstrap.Want{Cluster: "lab", Boards: a.w.profileBoards(), Voters: a.b.voters(),
		JoinOnly: a.b.never, ReplaceAfter: replaceAfter, Vote: a.b.vote, Preferences: a.b.prefers,
		GossipPort: gossipPort})
}
