package applications

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/internal/wholefile"
	"muster/profiles"
)

// board is a board whose agent issues certificates.
type board struct {
	*Issuer
	state  string
	ground Ground
	log    *bytes.Buffer
}

func newBoard(t *testing.T, cluster string) *board {
	t.Helper()
	state := filepath.Join(t.TempDir(), "muster")
	if err := os.Mkdir(state, 0o700); err != nil {
		t.Fatal(err)
	}
	b := &board{state: state, log: new(bytes.Buffer)}
	b.start()
	b.Renew(b.groundOf(t, cluster))
	return b
}

func (b *board) start() {
	b.Issuer = new(Issuer)
	b.Open(b.state, zerolog.New(b.log))
}

// groundOf is what the board has once its profile names another cluster, which is another authority.
func (b *board) groundOf(t *testing.T, cluster string) Ground {
	t.Helper()
	secret, err := profiles.NewSecret(strings.NewReader(strings.Repeat("s", 32)))
	if err != nil {
		t.Fatal(err)
	}
	a, err := (&profiles.Profile{Cluster: cluster, Secret: secret}).Authority()
	if err != nil {
		t.Fatal(err)
	}
	files, err := a.Certify(filepath.Join(b.state, "pki"), profiles.Request{CommonName: "b"},
		profiles.Request{CommonName: "root", Client: true}, wholefile.Write)
	if err != nil {
		t.Fatal(err)
	}
	b.ground = Ground{Board: "pi-1", Authority: a, Files: files, Endpoints: []string{"https://127.0.0.1:2379"}}
	return b.ground
}

// room makes the directory of a certificate for whoever runs the test.
func (b *board) room(t *testing.T, name string) string {
	t.Helper()
	if _, err := MakeRoom(b.state, name, Reader{ID: os.Getuid()}); err != nil {
		t.Fatal(err)
	}
	return Room(b.state, name)
}

// client is the certificate in a directory, and whether its authority vouches for it as a client's.
func client(t *testing.T, dir string) *x509.Certificate {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem"))
	if err != nil {
		t.Fatal(err)
	}
	ca, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca)
	if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: pool, KeyUsages: []x509.ExtKeyUsage{
		x509.ExtKeyUsageClientAuth}}); err != nil {
		t.Errorf("%s: %v", dir, err)
	}
	return pair.Leaf
}

func (b *board) isRefused(t *testing.T, serial *big.Int) bool {
	t.Helper()
	text, err := os.ReadFile(b.ground.Files.Revoked)
	if err != nil {
		t.Fatal(err)
	}
	list, err := x509.ParseRevocationList(text)
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(list.RevokedCertificateEntries,
		func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(serial) == 0 })
}

// TestKeptCertificate follows one through its life: issued, renewed for another authority by an agent with a narrow
// umask, revoked, and issued again.
func TestKeptCertificate(t *testing.T) {
	defer unix.Umask(unix.Umask(0o077))
	b := newBoard(t, "lab")
	if _, err := b.Issue(control.Application{Name: "web"}, "", nil); err == nil {
		t.Error("a certificate was issued without the directory that root makes")
	}
	dir := b.room(t, "web")
	if _, err := b.Issue(control.Application{Name: "web"}, "", nil); err != nil {
		t.Fatal(err)
	}
	first := client(t, dir)
	if first.Subject.CommonName != "web" || len(first.DNSNames)+len(first.IPAddresses) != 0 {
		t.Errorf("issued for %v, %v, %v", first.Subject, first.DNSNames, first.IPAddresses)
	}
	for name, want := range map[string]os.FileMode{"": 0o750 | os.ModeDir | os.ModeSetgid, "ca.pem": 0o640,
		"cert.pem": 0o640, "key.pem": 0o640, "env": 0o640} {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Mode() != want {
			t.Errorf("web/%s: %v, %v; want %v", name, info.Mode(), err, want)
		}
	}
	b.start()
	b.Renew(b.ground)
	if client(t, dir).SerialNumber.Cmp(first.SerialNumber) != 0 {
		t.Error("the agent's restart cost a certificate")
	}
	b.Renew(b.groundOf(t, "other"))
	second := client(t, dir)
	if second.SerialNumber.Cmp(first.SerialNumber) == 0 {
		t.Error("the certificate is still of the authority of before")
	}
	if had, err := b.Revoke("web"); err != nil || had != 2 {
		t.Errorf("revoked %d certificates, %v; want 2", had, err)
	}
	if !b.isRefused(t, first.SerialNumber) || !b.isRefused(t, second.SerialNumber) {
		t.Error("a revoked certificate is not on the list that etcd reads")
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left of the revoked certificate: %v, %v", left, err)
	}
	if _, err := b.Issue(control.Application{Name: "web"}, "", nil); err != nil {
		t.Fatal(err)
	}
	if third := client(t, dir); b.isRefused(t, third.SerialNumber) {
		t.Error("the certificate that was issued again is refused")
	}
	if b.log.Len() > 0 {
		t.Errorf("logged: %s", b.log)
	}
}

// TestRevokedElsewhere: a board hears of it from another one, refuses the certificate, and keeps it no longer.
func TestRevokedElsewhere(t *testing.T) {
	here, there := newBoard(t, "lab"), newBoard(t, "lab")
	dir := here.room(t, "web")
	if _, err := here.Issue(control.Application{Name: "web"}, "", nil); err != nil {
		t.Fatal(err)
	}
	number := client(t, dir).SerialNumber
	if _, err := there.Revoke("web"); !errors.Is(err, ErrNone) {
		t.Errorf("revoked before it was heard of: %v", err)
	}
	known, before := here.Known()
	if err := there.Hear(known); err != nil {
		t.Fatal(err)
	}
	if _, err := there.Revoke("web"); err != nil {
		t.Fatal(err)
	}
	known, _ = there.Known()
	if err := here.Hear(known); err != nil {
		t.Fatal(err)
	}
	if _, after := here.Known(); after == before || !here.isRefused(t, number) {
		t.Error("the certificate is accepted on the board that issued it")
	}
	if _, err := os.Stat(filepath.Join(dir, "key.pem")); err == nil {
		t.Error("the board still keeps the revoked certificate")
	}
	here.start()
	if known, _ = here.Known(); known.Refused() != 1 {
		t.Errorf("after a restart %d certificates are known to be revoked, want 1", known.Refused())
	}
}

// TestCertificateForElsewhere has an end, a password for the gateway, and no place on this board.
func TestCertificateForElsewhere(t *testing.T) {
	b := newBoard(t, "lab")
	dir := filepath.Join(t.TempDir(), "out")
	out, err := b.Issue(control.Application{Name: "patroni", Dir: dir, Days: 30}, "PW",
		[]string{"https://10.0.0.1:2379"})
	if err != nil {
		t.Fatal(err)
	}
	if err := PutOut(dir, out.Files); err != nil {
		t.Fatal(err)
	}
	c := client(t, dir)
	if days := c.NotAfter.Sub(testStart(b)).Hours() / 24; days < 29 || days > 31 || c.Subject.CommonName != "" {
		t.Errorf("valid for %.1f days, for %q; want 30 and no name", days, c.Subject.CommonName)
	}
	env, err := os.ReadFile(filepath.Join(dir, "env"))
	want := "ETCDCTL_ENDPOINTS=https://10.0.0.1:2379\nETCDCTL_CACERT=DIR/ca.pem\nETCDCTL_CERT=DIR/cert.pem\n" +
		"ETCDCTL_KEY=DIR/key.pem\nETCDCTL_USER=patroni\nETCDCTL_PASSWORD=PW\n"
	if err != nil || string(env) != strings.ReplaceAll(want, "DIR", dir) {
		t.Errorf("env: %s, %v", env, err)
	}
	if info, err := os.Stat(filepath.Join(dir, "key.pem")); err != nil || info.Mode() != 0o600 {
		t.Errorf("key.pem: %v, %v", info.Mode(), err)
	}
	if CheckOut(dir) == nil {
		t.Error("another certificate may be written over this one")
	}
}

func testStart(b *board) (at time.Time) { return b.List()[0].Issued }

// TestCertificatesEndWithTheirAuthority changes the secret. A certificate ends only once its authority is given up,
// also if its entry in certs.json names no authority.
func TestCertificatesEndWithTheirAuthority(t *testing.T) {
	b := newBoard(t, "lab")
	issue := func(name string) {
		t.Helper()
		if _, err := b.Issue(control.Application{Name: name, Dir: "/out"}, "", nil); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(when string, want ...string) {
		t.Helper()
		var ended []string
		for _, c := range b.List() {
			if c.Ended {
				ended = append(ended, c.Name)
			}
		}
		if !slices.Equal(ended, want) {
			t.Errorf("%s: %v have ended, want %v", when, ended, want)
		}
	}
	issue("ancient")
	b.record.Issued[0].Authority = ""
	issue("before")
	former := b.ground
	next := b.groundOf(t, "next")
	both := next
	both.Authority = former.Authority.Beside(next.Authority)
	b.Renew(both)
	expect("both are trusted")
	both.Authority = next.Authority.Beside(former.Authority)
	b.Renew(both)
	issue("meanwhile")
	expect("the next one issues")
	b.start()
	b.Renew(next)
	expect("the former one is given up", "ancient", "before")
}

// A new secret replaces the key too. While the certificate cannot be written, the old key has to stay.
func TestKeptCertificateOutlastsAFailedRenewal(t *testing.T) {
	b := newBoard(t, "lab")
	dir := b.room(t, "web")
	if _, err := b.Issue(control.Application{Name: "web"}, "", nil); err != nil {
		t.Fatal(err)
	}
	old, former := client(t, dir), b.ground.Authority
	next := b.groundOf(t, "next")
	next.Authority = next.Authority.Beside(former)
	obstacles := []string{filepath.Join(dir, "cert.pem.tmp"), filepath.Join(dir, "cert.pem.new.tmp")}
	for _, path := range obstacles {
		if err := os.MkdirAll(filepath.Join(path, "in the way"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(next.Files.CA, next.Authority.Cert(), 0o600); err != nil {
		t.Fatal(err)
	}
	b.Renew(next)
	if !client(t, dir).Equal(old) || b.Trouble() == "" {
		t.Errorf("want the old certificate and a report, but the report is %q", b.Trouble())
	}
	if len(b.List()) != 1 {
		t.Errorf("each attempt would add to the register: %+v", b.List())
	}
	if err := errors.Join(os.RemoveAll(obstacles[0]), os.RemoveAll(obstacles[1])); err != nil {
		t.Fatal(err)
	}
	b.Renew(next)
	if client(t, dir).Equal(old) || b.Trouble() != "" {
		t.Errorf("want a new certificate and no report, but the report is %q", b.Trouble())
	}
}
