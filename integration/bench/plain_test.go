package bench

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
)

// The baseline: three boards with stock etcd, set up and started by hand.

const plainDir = "/etc/etcd/"

// stockEtcd is upstream's server, which this module can build: the very version that the agent contains.
const stockEtcd = "go.etcd.io/etcd/server/v3"

// plain is a lab on whose first three boards etcd runs with a static initial-cluster, mutual TLS and etcd's own
// defaults otherwise.
type plain struct {
	*fleet.Fleet
	members []*boards.Board
	client  *tls.Config // nil: the members use no TLS
}

// newPlain makes the certificates on a lab of four boards, whose programs include etcd; nothing is started. The
// fourth board runs nothing: the puts come from there.
func newPlain(f *fleet.Fleet) *plain {
	t := f.T
	t.Helper()
	p := &plain{Fleet: f, members: f.Boards()[:3]}
	ca := newAuthority(t)
	for _, b := range p.members {
		ca.install(t, b)
	}
	client, err := workload.TLS(ca.issue(t, f.Board(4)))
	if err != nil {
		t.Fatal(err)
	}
	p.client = client
	return p
}

// start starts etcd on board b as the runbook does.
func (p *plain) start(b *boards.Board) *boards.Process {
	p.T.Helper()
	var cluster []string
	for _, m := range p.members {
		cluster = append(cluster, fmt.Sprintf("%s=https://%s:2380", m.Hostname, m.Address()))
	}
	peer, client := fmt.Sprintf("https://%s:2380", b.Address()), fmt.Sprintf("https://%s:2379", b.Address())
	args := []string{
		"--name", b.Hostname, "--data-dir", "/var/lib/etcd",
		"--initial-cluster", strings.Join(cluster, ","), "--initial-cluster-token", "by-hand",
		"--initial-cluster-state", "new",
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
		"--listen-client-urls", client, "--advertise-client-urls", client,
	}
	if p.client == nil {
		return b.StartCommand("etcd", withoutTLS(args)...)
	}
	return b.StartCommand("etcd", slices.Concat(args, tlsFlags("--"), tlsFlags("--peer-"))...)
}

// tlsFlags make etcd use the files of authority.install. The prefix selects its clients or its peers.
func tlsFlags(prefix string) []string {
	return []string{prefix + "trusted-ca-file", plainDir + "ca.pem", prefix + "cert-file", plainDir + "node.pem",
		prefix + "key-file", plainDir + "node-key.pem", prefix + "client-cert-auth"}
}

// enableAccessControl does what Muster does by default, with the commands of etcd's guide.
func enableAccessControl(ctx context.Context, client *clientv3.Client) error {
	if _, err := client.UserAdd(ctx, "root", rand.Text()); err != nil && !errors.Is(err, rpctypes.ErrUserAlreadyExist) {
		return err
	}
	if _, err := client.UserGrantRole(ctx, "root", "root"); err != nil {
		return err
	}
	_, err := client.AuthEnable(ctx)
	return err
}

// withoutTLS changes the scheme of all URLs in the texts.
func withoutTLS(texts []string) (changed []string) {
	for _, text := range texts {
		changed = append(changed, strings.ReplaceAll(text, "https://", "http://"))
	}
	return changed
}

// identity is the client's, for a prober.
func (p *plain) identity() *tls.Config { return p.client }

// authority is a CA as an owner makes one by hand: the same kind of keys as the agent's.
type authority struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
}

func newAuthority(t testing.TB) authority {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := certificateFor("by hand")
	template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return authority{key, cert}
}

// issue makes a certificate for a board's present address and for etcd's user root, in PEM.
func (a authority) issue(t testing.TB, b *boards.Board) (ca, cert, key []byte) {
	t.Helper()
	own, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := certificateFor("root")
	template.IPAddresses, template.DNSNames = []net.IP{net.ParseIP(b.Address()), net.IPv4(127, 0, 0, 1)},
		[]string{b.Hostname}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, &own.PublicKey, a.key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(own)
	if err != nil {
		t.Fatal(err)
	}
	block := func(kind string, der []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}) }
	return block("CERTIFICATE", a.cert.Raw), block("CERTIFICATE", der), block("PRIVATE KEY", keyDER)
}

// install gives board b the files that its etcd needs for mutual TLS.
func (a authority) install(t testing.TB, b *boards.Board) {
	t.Helper()
	root, cert, key := a.issue(t, b)
	b.WriteFile(plainDir+"ca.pem", root, 0o600)
	b.WriteFile(plainDir+"node.pem", cert, 0o600)
	b.WriteFile(plainDir+"node-key.pem", key, 0o600)
}

func certificateFor(name string) *x509.Certificate {
	return &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Unix(0, 0), NotAfter: time.Now().Add(24 * time.Hour), KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}
}
