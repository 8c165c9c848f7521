package agent

import (
	"net/netip"
	"net/url"
	"slices"
	"time"

	"muster/agent/applications"
	"muster/agent/endpoint"
	"muster/agent/internal/etcdconfig"
	"muster/agent/internal/monitor"
	"muster/agent/internal/supervisor"
	"muster/agent/wholefile"
	"muster/bootstrap/etcd"
	"muster/discovery"
	"muster/profiles"
)

// certificateInterval is how often the certificate is compared with this board's
// addresses. etcd checks the address that a peer calls from against the peer's
// certificate (v3.7.3 client/pkg/transport/listener_tls.go), and the kernel may
// call from any address of the board.
const certificateInterval = 15 * time.Second

// certificates are the files by which this board is known to etcd and its clients.
type certificates struct {
	authority  *profiles.Authority
	files      profiles.Files // zero with tls: false, or while there is no address
	comparedAt time.Time      // with the addresses of this board
	trouble    string         // why they could not be renewed; "" they are up to date
}

// client returns what this board's agent, and its owner, call etcd with.
func (c *certificates) client() etcd.TLSFiles {
	return etcd.TLSFiles{CA: c.files.CA, Cert: c.files.Client, Key: c.files.ClientKey}
}

// node returns the files for calling both ports of etcd: a peer port takes only the certificate of a board.
func (c *certificates) node() etcd.TLSFiles {
	return etcd.TLSFiles{CA: c.files.CA, Cert: c.files.Node, Key: c.files.NodeKey}
}

// server is what any etcd on this board is configured with: its certificates and its share of the board's memory.
func (c *certificates) server(memory int64) etcd.Config {
	s := etcdconfig.Secured(c.files)
	s.BoardMemory = memory
	_, s.MemoryLimit = memoryShares(memory)
	return s
}

// recheckCertificates is certify, now and then.
func (f *fleet) recheckCertificates(b *board) error {
	if !f.address.ip.IsValid() || b.state.Now.Sub(f.certificates.comparedAt) < certificateInterval {
		return nil
	}
	return f.certify(b)
}

// certify makes sure that the certificates on disk are complete, and that the one of
// this board's member is for all present addresses of this board, and for the one where
// the member is listed, if that is another. etcd reads them again at each handshake.
func (f *fleet) certify(b *board) error {
	if !f.profile.Etcd.TLS {
		return nil
	}
	err := f.renew(b)
	if f.certificates.trouble = ""; err != nil {
		f.certificates.trouble = err.Error()
	}
	return err
}

func (f *fleet) renew(b *board) error {
	files, err := f.certificates.authority.Certify(b.dir.Path("pki"),
		profiles.Request{CommonName: b.record.ID, IPs: ownAddresses(b, f.address.ip), DNS: []string{b.host}},
		// etcd takes the common name for the user once its access control is on, and
		// only root may change the membership or hand over leadership.
		profiles.Request{CommonName: etcd.RootUser, Client: true}, wholefile.Write)
	if err != nil {
		return err
	}
	f.certificates.files, f.certificates.comparedAt = files, time.Now()
	f.issuer.Renew(applications.Ground{Board: b.host, Authority: f.certificates.authority, Files: files,
		Endpoints: applicationEndpoints(f.endpoint, f.monitor.Read().Members)})
	return nil
}

// applyRevocations makes what is known of certificates count: other boards hear of it, and a revoked one loses its connections.
func (f *fleet) applyRevocations(child *supervisor.Etcd) {
	known, refused := f.issuer.Known()
	child.CutRevoked(refused)
	if f.peers.gossip != nil && !slices.Equal(known, f.shared) {
		f.shared, f.agree.certificates = known, known
		f.agree.share(f.peers.gossip)
	}
}

// ownAddresses are the advertised address, the one where the member is listed,
// and all others that the kernel has. If those cannot be read now, the
// certificate stays narrower until the next look.
func ownAddresses(b *board, at netip.Addr) []netip.Addr {
	ips := []netip.Addr{at}
	if u, err := url.Parse(b.disk.PeerURL); err == nil {
		if listed, err := netip.ParseAddr(u.Hostname()); err == nil {
			ips = append(ips, listed)
		}
	}
	// A board whose address was given does not look for others.
	if !b.config.Address.IsValid() || !at.IsLoopback() {
		if view, err := discovery.ReadNetwork(); err == nil {
			ips = append(ips, view.Addresses()...)
		}
	}
	slices.SortFunc(ips, netip.Addr.Compare)
	return slices.Compact(ips)
}

// applicationEndpoints is where applications on this board reach the cluster: at the local endpoint, which is the same
// whatever the members do, or else at the members. None if these are not known now.
func applicationEndpoints(local *endpoint.Proxy, members []etcd.Member) []string {
	if local != nil {
		return []string{"https://" + local.Address.String()}
	}
	return monitor.ClientURLs(members)
}
