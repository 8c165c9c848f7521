package agent

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"muster/agent/applications"
	"muster/agent/endpoint"
	"muster/agent/internal/etcdconfig"
	"muster/agent/internal/monitor"
	"muster/bootstrap/etcd"
	"muster/discovery"
	"muster/profiles"
)

// certificateInterval is how often the certificate is compared with this board's names and addresses. Plain etcd, as on
// an ejected board, checks a peer's source address against its certificate, and the kernel may use any address of the
// board as the source.
const certificateInterval = 15 * time.Second

// certificates holds the TLS files that identify this board to etcd and its clients.
type certificates struct {
	authority  *profiles.Authority
	files      profiles.Files // zero with tls: false, or while there is no address
	comparedAt time.Time      // last comparison with the board's addresses
	addresses  []netip.Addr   // of the board, as the kernel last listed them
	trouble    string         // why renewal failed; "" if up to date
}

// client returns the client credentials of this board's agent and owner.
func (c *certificates) client() etcd.TLSFiles {
	return etcd.TLSFiles{CA: c.files.CA, Cert: c.files.Client, Key: c.files.ClientKey}
}

// node returns credentials for both etcd ports. A peer port accepts only a board's certificate.
func (c *certificates) node() etcd.TLSFiles {
	return etcd.TLSFiles{CA: c.files.CA, Cert: c.files.Node, Key: c.files.NodeKey}
}

// server returns the base configuration of every etcd on this board: certificates and memory limit.
func (c *certificates) server(memory int64) etcd.Config {
	s := etcdconfig.Secured(c.files)
	s.BoardMemory = memory
	_, s.MemoryLimit = memoryShares(memory)
	return s
}

// recheckCertificates calls certify once per certificateInterval.
func (f *fleet) recheckCertificates(b *board) error {
	if !f.address.ip.IsValid() || b.health.Hangs || b.state.Now.Sub(f.certificates.comparedAt) < certificateInterval {
		return nil
	}
	return f.certify(b)
}

// certify ensures that the certificates on disk are complete, and that the member's certificate covers all of
// ownAddresses. etcd rereads the files at each handshake.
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
	if err := b.dir.MakeDir("pki"); err != nil {
		return fmt.Errorf("cannot write certificates: %w", err)
	}
	ips := f.certificates.ownAddresses(b, f.address.ip, discovery.ReadNetwork)
	node := profiles.Request{CommonName: b.record.ID, IPs: ips, DNS: append(hostNames(b.host), b.host)}
	files, err := f.certificates.authority.Certify(b.dir.Path("pki"), node.With(f.profile.EtcdNames),
		// With access control on, etcd uses the common name as the user, and only root may change the membership or
		// transfer leadership.
		profiles.Request{CommonName: etcd.RootUser, Client: true}, b.dir.WriteFile)
	if err != nil {
		return err
	}
	f.certificates.files, f.certificates.comparedAt = files, time.Now()
	before, _ := f.issuer.Known()
	f.issuer.Renew(applications.Ground{Board: b.host, Authority: f.certificates.authority, Files: files,
		Endpoints: applicationEndpoints(f.endpoint, f.monitor.Read().Members)})
	// A command may list the certificates before the next state exchange, as an expulsion right after a rotation does.
	if known, _ := f.issuer.Known(); !slices.Equal(known, before) {
		f.router.Announce(certificatesRecord, known, b.state.Peers)
	}
	return nil
}

// ownAddresses returns the advertised address, the member's listed address, and all other addresses of the board. If
// the kernel's list is unreadable, the last one counts.
func (c *certificates) ownAddresses(b *board, at netip.Addr, read func() (discovery.Network, error)) []netip.Addr {
	ips := []netip.Addr{at}
	if u, err := url.Parse(b.disk.PeerURL); err == nil {
		if listed, err := netip.ParseAddr(u.Hostname()); err == nil {
			ips = append(ips, listed)
		}
	}
	// A board with a fixed loopback address needs no others.
	if !b.config.Address.IsValid() || !at.IsLoopback() {
		if view, err := read(); err == nil {
			c.addresses = view.Addresses()
		}
		ips = append(ips, c.addresses...)
	}
	slices.SortFunc(ips, netip.Addr.Compare)
	return slices.Compact(ips)
}

// applicationEndpoints returns the URLs for applications on this board: the local endpoint, which is stable across
// membership changes, or else the members' client URLs, if known.
func applicationEndpoints(local *endpoint.Proxy, members []etcd.Member) []string {
	if local != nil {
		return []string{"https://" + local.Address.String()}
	}
	return monitor.ClientURLs(members)
}
