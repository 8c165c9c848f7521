package profiles_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"muster/profiles"
)

// two are the profile of a fleet and the same with its next secret.
func two(t *testing.T) (former, next *profiles.Profile) {
	t.Helper()
	s, err := profiles.NewSecret(nil)
	if err != nil {
		t.Fatal(err)
	}
	former = parse(t, head)
	return former, former.With(s)
}

func authorityOf(t *testing.T, p *profiles.Profile) *profiles.Authority {
	t.Helper()
	a, err := p.Authority()
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// TestAuthorityAfterAnother: while a secret is changed each board accepts the certificates of all boards in its own and
// in the neighbouring phases, and so does a client that has loaded the former authority and never looks again.
func TestAuthorityAfterAnother(t *testing.T) {
	was, is := two(t)
	former, next := authorityOf(t, was), authorityOf(t, is)
	after, err := next.After(former)
	if err != nil {
		t.Fatal(err)
	}
	phases := []struct {
		name string
		*profiles.Authority
		takes []int // whose certificates: those of these phases, in this order
	}{
		{"the former secret alone", former, []int{0, 1, 2}},
		{"both, the former is used", former.Beside(next), []int{0, 1, 2, 3}},
		{"both, the next is used", after, []int{0, 1, 2, 3}},
		{"the next secret alone", next, []int{2, 3}},
	}
	for i, p := range phases {
		for k, o := range phases {
			pair, err := o.Issue(request())
			if err != nil {
				t.Fatal(err)
			}
			chain, err := tls.X509KeyPair(pair.Cert, pair.Key)
			if err != nil {
				t.Fatal(err)
			}
			with := x509.NewCertPool()
			for _, der := range chain.Certificate[1:] {
				with.AddCert(must(x509.ParseCertificate(der)))
			}
			_, err = chain.Leaf.Verify(x509.VerifyOptions{Roots: trusting(p.Authority), Intermediates: with,
				KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})
			if taken := err == nil; taken != slices.Contains(p.takes, k) {
				t.Errorf("phase %d (%s) takes a certificate of phase %d: %v, %v", i, p.name, k, taken, err)
			}
		}
	}
}

func must(c *x509.Certificate, err error) *x509.Certificate {
	if err != nil {
		panic(err)
	}
	return c
}

// TestCertifyFollowsTheSecret: the certificate changes only with the authority that is used.
func TestCertifyFollowsTheSecret(t *testing.T) {
	was, is := two(t)
	former, next := authorityOf(t, was), authorityOf(t, is)
	after, err := next.After(former)
	if err != nil {
		t.Fatal(err)
	}
	dir, written := filepath.Join(t.TempDir(), "pki"), []string(nil)
	write := func(path string, data []byte, mode os.FileMode) error {
		written = append(written, filepath.Base(path))
		return replace(path, data, mode)
	}
	leaves := []string{"node.pem.new", "node-key.pem", "agent.pem.new", "agent-key.pem"}
	for _, tt := range []struct {
		name string
		*profiles.Authority
		want []string
	}{
		{"the first secret", former, append([]string{"ca.pem", "revoked.crl"}, leaves...)},
		{"both are trusted", former.Beside(next), []string{"ca.pem"}},
		{"the next is used", after, append([]string{"ca.pem"}, leaves...)},
		{"again", after, nil},
		{"the next alone", next, []string{"ca.pem", "node.pem", "agent.pem"}}, // the keys are of the next secret
	} {
		written = nil
		if _, err := tt.Certify(dir, request(), client(), write); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(written, tt.want) {
			t.Errorf("%s: wrote %v, want %v", tt.name, written, tt.want)
		}
	}
}

func TestAuthoritiesAreToldApart(t *testing.T) {
	was, is := two(t)
	a, b := certificate(t, authorityOf(t, was).Cert()), certificate(t, authorityOf(t, is).Cert())
	if !bytes.Equal(a.RawSubject, b.RawSubject) || a.SerialNumber.Cmp(b.SerialNumber) == 0 ||
		bytes.Equal(a.SubjectKeyId, b.SubjectKeyId) {
		t.Errorf("subjects %v, %v, serial numbers %v, %v", a.Subject, b.Subject, a.SerialNumber, b.SerialNumber)
	}
	if was.SecretName() == is.SecretName() || was.SecretName() != was.Fingerprint()[:8] {
		t.Errorf("names %q and %q", was.SecretName(), is.SecretName())
	}
}

func TestReceiver(t *testing.T) {
	_, is := two(t)
	r, err := profiles.NewReceiver()
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := is.Secret.SealFor(r.Key(), "lab")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := r.Open(sealed, "lab"); err != nil || got != is.Secret {
		t.Errorf("opened %v, %v", got, err)
	}
	other, err := profiles.NewReceiver()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := other.Open(sealed, "lab"); err == nil {
		t.Error("another board opened it")
	}
	if _, err := r.Open(sealed, "home"); err == nil {
		t.Error("it was opened for another fleet")
	}
	if _, err := is.Secret.SealFor([]byte("short"), "lab"); err == nil {
		t.Error("sealed for no key")
	}
}

func TestNextIsLeftForWhoHasTheFormer(t *testing.T) {
	was, is := two(t)
	const rotationID = "00000001feedbeef"
	left := was.LeaveNext(is.Secret, rotationID)
	if got, err := was.FindNext(left, rotationID); err != nil || got != is.Secret {
		t.Errorf("found %v, %v", got, err)
	}
	if _, err := was.FindNext(left, "00000002feedbeef"); err == nil {
		t.Error("found for another rotation")
	}
	if _, err := is.FindNext(left, rotationID); err == nil {
		t.Error("found by another secret")
	}
	if _, err := was.FindNext(nil, rotationID); err == nil {
		t.Error("found in nothing")
	}
}
