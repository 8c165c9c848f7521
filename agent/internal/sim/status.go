package sim

import (
	"muster/agent/control"
	"muster/agent/internal/api"
	"muster/bootstrap/etcd"
	"muster/profiles"
)

// The ports of every board.
const (
	clientPort = 2379
	gossipPort = 7946
)

// view is what the loop has published last.
func (a *agent) view() *api.View {
	s := planted(a.w.plant.believes, a.state)
	v := &api.View{Started: epoch.Add(a.bootedAt), State: s, Action: a.action, Peers: s.Peers}
	if s.Want.Cluster != "" {
		v.Profile = &profiles.Profile{Cluster: s.Want.Cluster, Boards: s.Want.Boards, Voters: s.Want.Voters}
	}
	if r := a.b.running(); r != nil {
		v.Rollout = new(r.progress())
	}
	return v
}

// answers reports whether the agent has published a view.
func (b *board) answers() bool { return b.agent != nil && b.agent.action.Row != "" }

// status is `agent status` on this board. Asking changes nothing in the world.
func (a *agent) status() control.Status {
	for _, s := range a.endpoints() {
		l, err := a.w.fabric.read(s)
		if err != nil || !l.votes(s.id) || a.w.store.busy[s] || a.state.Want.Cluster == "" {
			continue
		}
		list, each := etcd.MemberList{ClusterID: s.dir.cluster}, []*etcd.Status(nil)
		for _, m := range members(l.members) {
			list.Members, each = append(list.Members, etcd.Member{Member: m}), append(each, a.statusOf(m.ID))
		}
		return planted(a.w.plant.status, a.view().StatusOf(&list, each))
	}
	return planted(a.w.plant.status, a.view().StatusOf(nil, nil))
}

// statusOf is a member's answer to this board, or nil.
func (a *agent) statusOf(member string) *etcd.Status {
	s := a.reach(member)
	if s == nil || !a.w.fabric.here(s) {
		return nil
	}
	status := &etcd.Status{Term: uint64(s.dir.term)}
	if s.leader != nil {
		status.Leader = s.leader.id
	}
	if a.w.fabric.alarmed() || s.list.fenced {
		status.Errors = []string{"alarm"}
	}
	return status
}

// reports is what `agent doctor` on this board collects.
func (a *agent) reports() control.Reports {
	var answers []control.Report
	var silent []string
	connectivity := map[string]control.Connectivity{a.state.Self.ID: a.probeNow()}
	for _, p := range a.state.Peers {
		if !p.Alive {
			continue
		}
		o := a.w.at(p.Address)
		if o == nil || o == a.b || !o.answers() || o.agent.gossipID() != p.ID || a.b.host == "" || !a.w.open(a.b, o) {
			silent = append(silent, p.ID)
			continue
		}
		r, probed := o.agent.report(), o.agent.probeNow()
		r.Board, probed.Board = p.ID, p.ID
		answers, connectivity[p.ID] = append(answers, r), probed
	}
	all := a.view().WithConnectivity(answers, silent, a.report(), connectivity)
	all.Status = new(a.status())
	return planted(a.w.plant.reports, all)
}

// report adds to the view what the agent reads from its disk.
func (a *agent) report() control.Report {
	r := a.view().Report()
	if r.ReadOnly = a.b.full == faultReadOnly; a.b.full == faultFull {
		r.Room = new(int64)
	}
	return r
}

func (b *board) clientURL() string {
	if b.host == "" {
		return ""
	}
	return "https://" + b.host + ":2379"
}
