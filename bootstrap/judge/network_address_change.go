package judge

import (
	"slices"
	"strings"
	"time"

	"muster/bootstrap"
)

// readdress holds the rewriting of a database to the rules.
func (j *Judge) readdress() {
	s, d := &j.s, &j.s.Disk
	j.rule(d.State == bootstrap.DiskMember && d.Signature == bootstrap.MatchSame && s.Shadow == "",
		"only the data of this board is rewritten")
	j.rule(s.Plan == nil || j.cluster(s.Plan) == d.Cluster, "data of another cluster than the fleet's is not rewritten")
	others := 0
	for id, url := range j.a.URLs {
		stored := slices.ContainsFunc(d.Members, func(m bootstrap.Member) bool { return m.ID == id })
		j.rule(stored, "no member is rewritten that the database does not list")
		if id == d.Member {
			j.rule(url == s.Self.PeerURL, "this board's member is where this board is")
			continue
		}
		others++
		if j.withoutThis() {
			m := j.member(id)
			j.rule(url != "" && m != nil && m.PeerURL == url,
				"while a quorum answers without this board it alone says where members are")
			continue
		}
		p := j.claimant(id)
		j.rule(url != "" && p != nil && p.PeerURL == url,
			"a member is rewritten only to where a living board says that it runs it")
	}
	j.rule(others > 0, "a database is rewritten only if another member moved")
}

func (j *Judge) update() {
	s, a := &j.s, &j.a
	m := j.member(a.Target)
	if m != nil && a.Target != s.Disk.Member {
		j.vacateAddress(m)
		return
	}
	taken := slices.ContainsFunc(s.Cluster.Members,
		func(m bootstrap.Member) bool { return m.ID != s.Disk.Member && m.PeerURL == s.Self.PeerURL })
	host, _, _ := strings.Cut(strings.TrimPrefix(s.Self.PeerURL, "https://"), ":")
	givesWay := taken && a.PeerURL == "https://"+host+":1"
	j.rule(a.Target == s.Disk.Member, "a board tells only where it is itself")
	j.rule(a.PeerURL == s.Self.PeerURL && !taken || givesWay,
		"a member is listed where its board is, or out of the way while another is listed there")
	missed := slices.ContainsFunc(s.Peers,
		func(p bootstrap.Peer) bool { return p.Alive && p.Healthy && p.Mislists == s.Disk.Member })
	j.rule(m == nil || m.PeerURL != s.Self.PeerURL || s.Disk.Readdressed || missed,
		"what is listed right is not told again")
	j.rule(s.Etcd.PeerURL == "" || s.Etcd.PeerURL == s.Self.PeerURL, "a board is listed only where its etcd listens")
}

// vacateAddress checks a change of another member's peer URL. Only this board can know that no other board is at its
// address.
func (j *Judge) vacateAddress(m *bootstrap.Member) {
	s, a := &j.s, &j.a
	away := !slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool { return p.Alive && p.Member == m.ID })
	j.rule(m.PeerURL == s.Self.PeerURL && a.PeerURL != s.Self.PeerURL && away && s.Now.Sub(s.Here) >= 10*time.Second,
		"a board changes another member's address only where it is there itself, and the other one's board is away")
	clash, shown := s.Clashes[s.Self.Address]
	j.rule(!shown || s.Now.Sub(clash.Last) >= 10*time.Second && clash.Last.Sub(clash.First) < 30*time.Second,
		"a board that gossip still shows at this board's address keeps its entry")
}

// movedMembers counts the members that online boards show elsewhere than the database lists them.
func (j *Judge) movedMembers() int {
	n := 0
	for _, m := range j.s.Disk.Members {
		if p := j.claimant(m.ID); p != nil && p.PeerURL != "" && p.PeerURL != m.PeerURL {
			n++
		}
	}
	return n
}

// withoutThis reports whether the quorum answered since this board is where it is, and
// since its child ended.
func (j *Judge) withoutThis() bool {
	return j.fresh() && j.s.Cluster.AsOf.After(j.s.Here) && j.s.Cluster.AsOf.After(j.s.Etcd.Ended)
}
