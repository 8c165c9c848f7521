package agent

import (
	"net"
	"net/url"
	"slices"
	"strings"

	"muster/agent/endpoint"
	"muster/agent/internal/backup"
	"muster/agent/internal/monitor"
	"muster/agent/internal/probe"
	"muster/agent/internal/supervisor"
	"muster/bootstrap"
)

// elections is how many election timeouts clients stay with a leaderless member before failover. An uncontested raft
// election takes up to two (etcd-io/raft, randomizedElectionTimeout).
const elections = 3

// updateTargets points the monitor, the backups and the local endpoint at the serving members of this board's cluster.
// Other clusters are excluded: an old card with the fleet's secret may serve one, and would accept the clients' writes.
func (f *fleet) updateTargets(b *board, child *supervisor.Etcd) {
	t := monitor.Target{Files: f.certificates.client(), Trusts: f.rotator.Epoch().Trusts(), Cluster: b.cluster()}
	if child.Ready() && b.disk.Cluster == t.Cluster {
		t.Local = child.Config().ClientURL
		if !b.state.Etcd.Learner {
			// A learner does not serve cluster requests.
			t.Endpoints = append(t.Endpoints, t.Local)
		}
	}
	keys, fence := bootstrap.AsksForKeys(b.state)
	t.Fence = fence || f.monitor.Read().NoSpace()
	t.Keys = keys || t.Fence || bootstrap.OthersSeen(b.state)
	own := t.Local
	if child.Stopping() {
		own = ""
	}
	members, others := serving(b.state, t.Cluster, own)
	t.Endpoints = append(t.Endpoints, others...)
	t.Sparing = b.state.Want.Boards > bootstrap.LargeFleet && b.disk.State == bootstrap.DiskEmpty && offeredSeat(b) == ""
	if t.Sparing {
		t.Endpoints = votersURLs(b.state, t.Cluster)
	}
	t.Follows = monitor.FollowInterval(len(b.state.Peers) + 1 - len(b.state.Cluster.Members))
	f.monitor.SetTarget(t)
	f.monitor.Hashes.SetTarget(f.hashTarget(b.state, len(others)))
	f.ports.SetTargets(bootstrap.PortsToTry(b.state), f.certificates.node(),
		probe.Interval(len(b.state.Peers), t.Local != ""))
	f.ports.SetSparing(t.Sparing)
	f.monitor.SeatOffered(offeredSeat(b))
	f.backups.Configure(backup.Config{Slot: bootstrap.KeeperPlace(b.state, f.profile.Backup.Keepers),
		Every:   f.profile.Backup.Every,
		Keepers: f.profile.Backup.Keepers, To: f.profile.Backup.To, Name: b.host, Target: t,
		Board: b.record.ID, Monitor: f.monitor, RunDir: b.config.RunDir,
		Fleet: backup.FleetOf(b.state), Database: f.database.Dumps(),
		Member: b.disk.Member, Server: f.certificates.server(b.memory), TLS: f.profile.Etcd.TLS,
		Profile: f.profile, Settings: f.settings, Origin: f.origin(b), Generation: generation(b.state.Plan),
		Issuer: &f.issuer})
	if f.endpoint != nil {
		_, election := raftTiming(f.profile.Etcd, b.state.RaftTiming, nil)
		f.missing = f.endpoint.Aim(members, elections*election)
	}
}

// serving classifies the members for the local endpoint, and returns the client URLs at which the agent asks its peers.
// own is the local member's client URL, or "" if it should get no new connections.
func serving(s bootstrap.State, cluster, own string) (m endpoint.Members, others []string) {
	// A member that rejects the agents still serves clients with a password, and the owner must reach it to disable
	// access control.
	switch at := host(own); {
	case bootstrap.Healthy(s) || s.Etcd.ShutOut:
		m.Own = at
	case at != "" && !s.Etcd.Learner:
		m.LastResort = []string{at}
	}
	if m.Own != "" && s.Row == bootstrap.Leave {
		m.Own, m.Leaving = "", []string{m.Own}
	}
	var busy []string
	var peers []bootstrap.Peer
	for _, p := range s.Peers {
		if !p.Alive || p.ClientURL == "" || p.Cluster == "" || cluster == "" {
			continue
		}
		if p.Cluster != cluster {
			m.Foreign = append(m.Foreign, host(p.ClientURL))
			continue
		}
		if !p.Healthy && !p.ShutOut {
			if p.Role == "voter" {
				m.LastResort = append(m.LastResort, host(p.ClientURL))
			}
			continue
		}
		peers = append(peers, p)
		switch {
		case p.Space&bootstrap.SignDefragmenting != 0:
			busy = append(busy, host(p.ClientURL))
		case p.State == bootstrap.Leave, p.Restarts && !p.Drains:
			m.Leaving = append(m.Leaving, host(p.ClientURL))
		case p.Restarts:
			m.Restarting = append(m.Restarting, host(p.ClientURL))
		default:
			m.Others = append(m.Others, host(p.ClientURL))
		}
	}
	// A member that defragments answers nobody, so its clients wait for it only if there is no other.
	switch alone := len(m.Others)+len(m.Leaving)+len(m.Restarting) == 0; {
	case alone && m.Own == "":
		m.Others = busy
	case !alone && s.Space.Defragmenting:
		m.Own = ""
	}
	return m, admittingURLs(peers)
}

// votersURLs returns the client URLs of the peers that run a voter, healthy or not, so that an election makes no board
// reconnect.
func votersURLs(s bootstrap.State, cluster string) []string {
	var voters []bootstrap.Peer
	for _, p := range s.Peers {
		if p.Alive && p.Role == "voter" && p.ClientURL != "" && p.Cluster == cluster && cluster != "" {
			voters = append(voters, p)
		}
	}
	return admittingURLs(voters)
}

// admittingURLs returns the peers' client URLs, without those that reject the agents if a healthy one admits them.
// etcd's client takes the scheme of its first endpoint for all, so one member without TLS would hide the others.
func admittingURLs(peers []bootstrap.Peer) (urls []string) {
	someAdmit := slices.ContainsFunc(peers, func(p bootstrap.Peer) bool { return p.Healthy && !p.ShutOut })
	for _, p := range peers {
		if !p.ShutOut || !someAdmit {
			urls = append(urls, p.ClientURL)
		}
	}
	return urls
}

// host returns the host:port of a client URL, or "" if the URL is invalid.
func host(clientURL string) string {
	u, err := url.Parse(clientURL)
	if err != nil || strings.TrimSpace(u.Host) == "" {
		return ""
	}
	return net.JoinHostPort(u.Hostname(), u.Port())
}

// offeredSeat returns the member that the leader's agent has added for this life of this board, or "".
func offeredSeat(b *board) (member string) {
	for _, p := range b.state.Peers {
		if p.Alive && p.Seat.Life == b.record.Life {
			member = p.Seat.Member
		}
	}
	return member
}
