package integration

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"net/http"
	"path"
	"strconv"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
)

// checkClient talks to the voters with clientv3 from within a board's network, and shows that the ports take
// nothing but a certificate of this fleet.
func checkClient(f *fleet.Fleet, seen []outside.Status) {
	f.T.Helper()
	from := f.Board(1)
	config := f.TLSOf(from)
	var endpoints []string
	for i, s := range seen {
		if s.Board.Role == "voter" {
			endpoints = append(endpoints, net.JoinHostPort(f.Board(i+1).Address(), "2379"))
		}
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: endpoints, TLS: config, DialTimeout: fleet.Patience, Context: f.T.Context(),
		DialOptions: []grpc.DialOption{workload.Dial(from.Dial).Option()},
	})
	if err != nil {
		f.T.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(f.T.Context(), fleet.Patience)
	defer cancel()
	put, err := client.Put(ctx, "by-clientv3", "yes")
	if err != nil {
		f.T.Fatalf("put by clientv3: %v", err)
	}
	// As etcd prints its IDs: without leading zeros (types.ID.String).
	if got := strconv.FormatUint(put.Header.ClusterId, 16); got != seen[0].ClusterID() {
		f.T.Errorf("etcd says cluster %s, the agents computed %s", got, seen[0].ClusterID())
	}
	got, err := client.Get(ctx, "by-clientv3")
	if err != nil || len(got.Kvs) != 1 || string(got.Kvs[0].Value) != "yes" {
		f.T.Errorf("get by clientv3: %v, %v", got, err)
	}
	checkRefusals(f, from, endpoints[0], config)
}

// checkRefusals asks etcd's two ports with the right certificate, which must do, and with others.
func checkRefusals(f *fleet.Fleet, from *boards.Board, client string, right *tls.Config) {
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
	board, err := fleet.TLSFrom(from, pki+"ca.pem", pki+"node.pem", pki+"node-key.pem")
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
				return from.Dial(net.Dialer{Timeout: fleet.CallLimit}, network, address)
			},
		}
		answer, err := (&http.Client{Transport: transport, Timeout: 2 * fleet.CallLimit}).Get(test.url)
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
