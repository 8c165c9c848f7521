package fleet

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"net"
	"net/http"
	"net/netip"
	"path"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
)

// Prefix parses an address with its prefix length.
func Prefix(text string) netip.Prefix { return netip.MustParsePrefix(text) }

// OccupyPort listens on a port of the board and never answers, until the listener is closed. Power cuts do not end it.
func (f *Fleet) OccupyPort(b *boards.Board, port string) net.Listener {
	f.T.Helper()
	var listener net.Listener
	if err := b.InNetwork(func() (err error) {
		listener, err = net.Listen("tcp", net.JoinHostPort(b.Address(), port))
		return err
	}); err != nil {
		f.T.Fatal(err)
	}
	f.T.Cleanup(func() {
		if err := listener.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
			f.T.Error(err)
		}
	})
	return listener
}

// MustRefuseStrangers asks etcd's two ports with the right certificate, which must do, and with others.
func (f *Fleet) MustRefuseStrangers(from *boards.Board, client string, right *tls.Config) {
	f.T.Helper()
	without := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: right.RootCAs}
	foreign := without.Clone()
	// Certificates would not be sent, because the server does not ask for its issuer.
	stranger := selfSigned(f.T)
	foreign.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &stranger, nil }
	host, _, err := net.SplitHostPort(client)
	if err != nil {
		f.T.Fatal(err)
	}
	peer := net.JoinHostPort(host, "2380")
	pki := path.Dir(f.EnvOf(from, "CERT")) + "/"
	board, err := TLSFrom(from, pki+"ca.pem", pki+"node.pem", pki+"node-key.pem")
	if err != nil {
		f.T.Fatal(err)
	}
	for _, test := range []struct {
		name, url string
		config    *tls.Config
		answers   bool
	}{
		{"client port, certificate of a client", "https://" + client + "/version", right, true},
		{"client port, certificate of a board", "https://" + client + "/version", board, true},
		{"client port, no certificate", "https://" + client + "/version", without, false},
		{"client port, foreign certificate", "https://" + client + "/version", foreign, false},
		{"client port, plain", "http://" + client + "/version", nil, false},
		{"peer port, certificate of a board", "https://" + peer + "/version", board, true},
		{"peer port, certificate of a client", "https://" + peer + "/version", right, false},
		{"peer port, no certificate", "https://" + peer + "/version", without, false},
		{"peer port, foreign certificate", "https://" + peer + "/version", foreign, false},
		{"peer port, plain", "http://" + peer + "/version", nil, false},
	} {
		transport := &http.Transport{
			TLSClientConfig: test.config, DisableKeepAlives: true,
			DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
				return from.Dial(net.Dialer{Timeout: CallLimit}, network, address)
			},
		}
		answer, err := (&http.Client{Transport: transport, Timeout: 2 * CallLimit}).Get(test.url)
		answered := err == nil && answer.StatusCode == http.StatusOK
		if err == nil {
			answer.Body.Close()
		}
		if answered != test.answers {
			f.T.Errorf("%s: answered %v, want %v (%v)", test.name, answered, test.answers, err)
		}
		// A port that is closed refuses too: without this the test would pass with no etcd at all.
		if err != nil && (strings.Contains(err.Error(), "connection refused") ||
			strings.Contains(err.Error(), "timeout")) {
			f.T.Errorf("%s: nobody there: %v", test.name, err)
		}
	}
}

// selfSigned makes a client certificate that no fleet's CA has signed.
func selfSigned(t testing.TB) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "stranger"}, NotBefore: time.Unix(0, 0),
		NotAfter: time.Now().Add(24 * time.Hour),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}
