package page

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"muster/profiles"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newAuthority writes a board's files for a new secret into dir.
func newAuthority(dir string) *profiles.Authority {
	text := fmt.Sprintf("cluster: lab\nsecret: %s\nboards: 1\nvoters: 1\n", must(profiles.NewSecret(rand.Reader)).Reveal())
	a := must(must(profiles.Parse("lab.yaml", []byte(text))).Authority())
	must(a.Certify(dir, profiles.Request{CommonName: "pi-1"}, profiles.Request{CommonName: "root", Client: true},
		os.WriteFile))
	return a
}

// certifiedPage returns a page for other computers, its authority, and an application's certificate.
func certifiedPage(dir string) (*Server, *profiles.Authority, *x509.Certificate) {
	a, f := newAuthority(dir), profiles.FilesIn(dir)
	pair := must(a.Issue(profiles.Request{CommonName: "web", Application: true}))
	s := New(Config{Token: "secret", Files: func() (Files, error) {
		return Files{CA: f.CA, Cert: f.Node, Key: f.NodeKey, Revoked: f.Revoked}, nil
	}}, &board{status: four()})
	return s, a, must(tls.X509KeyPair(pair.Cert, pair.Key)).Leaf
}

func presenting(c *x509.Certificate) func(*http.Request) {
	return func(r *http.Request) { r.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{c}}} }
}

// TestCertificateEnds uses a connection whose handshake was before the end.
func TestCertificateEnds(t *testing.T) {
	for name, end := range map[string]func(string, *profiles.Authority, *x509.Certificate) error{
		"revoked": func(dir string, a *profiles.Authority, c *x509.Certificate) error {
			return a.Revoke(profiles.FilesIn(dir).Revoked, []*big.Int{c.SerialNumber})
		},
		"another secret": func(dir string, _ *profiles.Authority, _ *x509.Certificate) error {
			newAuthority(dir)
			return nil
		},
		"no list of revocations": func(dir string, _ *profiles.Authority, _ *x509.Certificate) error {
			return os.Remove(profiles.FilesIn(dir).Revoked)
		},
	} {
		dir := t.TempDir()
		s, a, c := certifiedPage(dir)
		before := read(s, "/metrics", presenting(c)).Code
		if err := end(dir, a, c); err != nil {
			t.Fatal(err)
		}
		if after := read(s, "/metrics", presenting(c)).Code; before != 200 || after != 401 {
			t.Errorf("%s: %d before and %d after, want 200 and 401", name, before, after)
		}
	}
}

func TestOpenPageEndsWithItsToken(t *testing.T) {
	s, _, _ := certifiedPage(t.TempDir())
	server := httptest.NewServer(s.handler())
	defer server.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 10*refresh+time.Second)
	defer cancel()
	r := must(http.NewRequestWithContext(ctx, http.MethodGet, server.URL+"/live", nil))
	r.Header.Set("Authorization", "Bearer secret")
	resp := must(server.Client().Do(r))
	defer resp.Body.Close()
	s.SetToken("next")
	if _, err := io.Copy(io.Discard, resp.Body); resp.StatusCode != 200 || err != nil {
		t.Errorf("%s, and the stream goes on: %v", resp.Status, err)
	}
}
