package etcd

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// certificates makes a CA and one certificate for all addresses of the tests.
func certificates(t *testing.T) TLSFiles {
	t.Helper()
	board, _ := newAuthority(t).board(t)
	return board
}

// authority is a CA whose certificates lie in a directory of the test.
type authority struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
	file string
}

func newAuthority(t *testing.T) authority {
	t.Helper()
	ca := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test CA"}, SubjectKeyId: []byte{1},
		NotBefore: time.Unix(0, 0), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	a := authority{newKey(t), ca, filepath.Join(t.TempDir(), "ca.pem")}
	writePEM(t, a.file, "CERTIFICATE", sign(t, ca, ca, &a.key.PublicKey, a.key))
	return a
}

// board issues a certificate with all addresses of the tests.
func (a authority) board(t *testing.T) (TLSFiles, *big.Int) {
	t.Helper()
	names := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, DNSNames: []string{"localhost"}}
	for i := range 9 {
		names.IPAddresses = append(names.IPAddresses, net.ParseIP(address(i)))
	}
	return a.issue(t, "board", names)
}

// issue makes a certificate with these names, and says its serial number.
func (a authority) issue(t *testing.T, user string, leaf *x509.Certificate) (TLSFiles, *big.Int) {
	t.Helper()
	dir, key := t.TempDir(), newKey(t)
	f := TLSFiles{a.file, filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")}
	leaf.SerialNumber, leaf.Subject = big.NewInt(time.Now().UnixNano()), pkix.Name{CommonName: user}
	leaf.NotBefore, leaf.NotAfter, leaf.KeyUsage = time.Unix(0, 0), time.Now().Add(time.Hour),
		x509.KeyUsageDigitalSignature
	leaf.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	writePEM(t, f.Cert, "CERTIFICATE", sign(t, leaf, a.cert, &key.PublicKey, a.key))
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	writePEM(t, f.Key, "PRIVATE KEY", der)
	return f, leaf.SerialNumber
}

// revoke writes a list of revoked certificates.
func (a authority) revoke(t *testing.T, path string, serials ...*big.Int) {
	t.Helper()
	list := &x509.RevocationList{Number: big.NewInt(1), NextUpdate: time.Now()}
	for _, n := range serials {
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries,
			x509.RevocationListEntry{SerialNumber: n, RevocationTime: time.Now()})
	}
	der, err := x509.CreateRevocationList(rand.Reader, list, a.cert, a.key)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, der, 0o600); err != nil {
		t.Fatal(err)
	}
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func sign(t *testing.T, c, parent *x509.Certificate, pub *ecdsa.PublicKey, key *ecdsa.PrivateKey) []byte {
	t.Helper()
	der, err := x509.CreateCertificate(rand.Reader, c, parent, pub, key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func writePEM(t *testing.T, path, kind string, der []byte) {
	t.Helper()
	if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600); err != nil {
		t.Fatal(err)
	}
}
