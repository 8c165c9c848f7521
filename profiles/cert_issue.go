package profiles

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"muster/internal/problem"
)

// Request says what a certificate is for. Loopback (127.0.0.1, ::1, localhost) is
// part of every board's: its own agent connects there.
type Request struct {
	// CommonName is the board's name, or the user of etcd that a client is; cut after 64 bytes.
	CommonName string
	// Client: for a client of etcd alone. It has neither addresses nor names, so that no
	// member takes its holder for a peer.
	Client bool
	// Application: for a client that is no board, see [ForApplication]. It needs no common name.
	Application bool
	Until       time.Time    // the end of a certificate that has one
	IPs         []netip.Addr // the current addresses
	DNS         []string
	Rand        io.Reader // for key and serial number; nil: crypto/rand
}

// Pair is a certificate and its key in PEM. Formatting one shows no key.
type Pair struct{ Cert, Key []byte }

// Format writes nothing of the pair, for every verb.
func (p Pair) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "certificate and key (masked)") }

// MarshalJSON writes nothing of the pair.
func (p Pair) MarshalJSON() ([]byte, error) { return []byte(`"certificate and key (masked)"`), nil }

// names are the alternative names of the certificate, sorted and each once.
func (r Request) names() (ips []netip.Addr, dns []string, err error) {
	if r.client() {
		if len(r.IPs)+len(r.DNS) > 0 {
			return nil, nil, errors.New("internal error (a bug to report): a client certificate cannot contain IP " +
				"addresses or DNS names")
		}
		return nil, nil, nil
	}
	ips = []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
	for _, ip := range r.IPs {
		if !ip.IsValid() || ip.IsUnspecified() {
			return nil, nil, fmt.Errorf("internal error (a bug to report): %v is not a valid address for a board", ip)
		}
		ips = append(ips, ip.Unmap().WithZone("")) // a certificate has no place for a zone
	}
	slices.SortFunc(ips, netip.Addr.Compare)
	if slices.Contains(r.DNS, "") {
		return nil, nil, problem.SetHostname.Remedy().For(
			errors.New("one of the certificate's DNS names is empty, probably because this board has no host name"))
	}
	dns = append([]string{PeerName}, r.DNS...)
	slices.Sort(dns)
	return slices.Compact(ips), slices.Compact(dns), nil
}

func (r Request) usage() []x509.ExtKeyUsage {
	if r.client() {
		return []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	}
	return []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
}

func (r Request) commonName() string {
	name := strings.ToValidUTF8(r.CommonName, "")
	for len(name) > commonNameLimit {
		_, size := utf8.DecodeLastRuneInString(name)
		name = name[:len(name)-size]
	}
	return name
}

// Issue makes a fresh key and a certificate for it. A board's serves both ends of a
// TLS connection, as peers of etcd use the same one to call and to answer.
func (a *Authority) Issue(req Request) (Pair, error) {
	return a.IssueFor(req, nil)
}

// IssueFor is Issue for a key that exists; nil draws a fresh one.
func (a *Authority) IssueFor(req Request, key crypto.Signer) (Pair, error) {
	pair, err := a.issue(req, key)
	if err != nil {
		return Pair{}, fmt.Errorf("cannot issue a certificate for %s: %w", shown(req.CommonName), err)
	}
	return pair, nil
}

func (a *Authority) issue(req Request, key crypto.Signer) (Pair, error) {
	random := req.Rand
	if random == nil {
		random = rand.Reader
	}
	if req.commonName() == "" && !req.Application {
		return Pair{}, errors.New("a common name is required")
	}
	ips, dns, err := req.names()
	if err != nil {
		return Pair{}, err
	}
	if key == nil {
		// ecdsa.GenerateKey ignores the source that it is given since Go 1.26.
		if key, err = scalarKey(func(int) ([]byte, error) { return draw(random, 32) }); err != nil {
			return Pair{}, err
		}
	}
	serial, err := draw(random, req.serialSize())
	if err != nil {
		return Pair{}, err
	}
	serial[0] = serial[0]&0x7f | 0x40 // positive and of one length
	template := &x509.Certificate{
		SerialNumber:          new(big.Int).SetBytes(serial),
		Subject:               pkix.Name{Organization: []string{"Muster"}, CommonName: req.commonName()},
		NotBefore:             notBefore(),
		NotAfter:              req.notAfter(),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           req.usage(),
		BasicConstraintsValid: true,
		DNSNames:              dns,
		SignatureAlgorithm:    x509.ECDSAWithSHA256,
	}
	for _, ip := range ips {
		template.IPAddresses = append(template.IPAddresses, net.IP(ip.AsSlice()))
	}
	return a.sign(template, key)
}

func (a *Authority) sign(template *x509.Certificate, key crypto.Signer) (Pair, error) {
	der, err := x509.CreateCertificate(nil, template, a.cert, key.Public(), a.key)
	if err != nil {
		return Pair{}, err
	}
	// Package x509 writes names that it does not read back.
	if _, err := x509.ParseCertificate(der); err != nil {
		return Pair{}, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Pair{}, err
	}
	cert := certificatePEM(der)
	if a.cross != nil {
		cert = append(cert, certificatePEM(a.cross)...)
	}
	return Pair{
		Cert: cert,
		Key:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}),
	}, nil
}

func draw(r io.Reader, n int) ([]byte, error) {
	b := make([]byte, n)
	if _, err := io.ReadFull(r, b); err != nil {
		return nil, fmt.Errorf("cannot generate random bytes: %w", err)
	}
	return b, nil
}

// covers reports whether the certificate is one that Issue would make for the
// request now, but for key and serial number.
func (a *Authority) covers(cert *x509.Certificate, req Request) bool {
	ips, dns, err := req.names()
	if err != nil || cert.CheckSignatureFrom(a.cert) != nil {
		return false
	}
	var have []netip.Addr
	for _, ip := range cert.IPAddresses {
		addr, _ := netip.AddrFromSlice(ip)
		have = append(have, addr.Unmap())
	}
	slices.SortFunc(have, netip.Addr.Compare)
	return slices.Equal(have, ips) && slices.Equal(slices.Sorted(slices.Values(cert.DNSNames)), dns) &&
		cert.Subject.CommonName == req.commonName() &&
		cert.NotBefore.Equal(notBefore()) && cert.NotAfter.Equal(req.notAfter()) &&
		cert.KeyUsage == x509.KeyUsageDigitalSignature &&
		slices.Equal(cert.ExtKeyUsage, req.usage()) &&
		bytes.Equal(cert.AuthorityKeyId, a.cert.SubjectKeyId)
}
