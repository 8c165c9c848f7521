package profiles_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"math/big"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/profiles"
)

// client is the request for the certificate with which the agent calls etcd.
func client() profiles.Request { return profiles.Request{CommonName: "root", Client: true} }

func TestCertify(t *testing.T) {
	a := authority(t, head)
	dir := filepath.Join(t.TempDir(), "pki")
	var written []string
	write := func(path string, data []byte, mode os.FileMode) error {
		written = append(written, filepath.Base(path))
		return replace(path, data, mode)
	}
	certify := func(a *profiles.Authority, node profiles.Request) profiles.Files {
		t.Helper()
		written = nil
		files, err := a.Certify(dir, node, client(), write)
		if err != nil {
			t.Fatal(err)
		}
		return files
	}
	mustWrite := func(after string, want ...string) {
		t.Helper()
		if !slices.Equal(written, want) {
			t.Errorf("%s: wrote %v, want %v", after, written, want)
		}
	}
	files := certify(a, request())
	all := []string{"ca.pem", "revoked.crl", "node.pem.new", "node-key.pem", "agent.pem.new", "agent-key.pem"}
	mustWrite("an empty folder", all...)
	if certify(a, request()) != files || files != profiles.FilesIn(dir) {
		t.Errorf("got %v, want %v", files, profiles.FilesIn(dir))
	}
	mustWrite("no change")
	if from, until, err := files.Validity(); err != nil || from.Unix() != 0 || !until.IsZero() {
		t.Errorf("valid from %v until %v, %v; want 1970 and no end", from, until, err)
	}
	for path, want := range map[string]os.FileMode{dir: 0o700 | os.ModeDir, files.CA: 0o600, files.Revoked: 0o600,
		files.Node: 0o600, files.NodeKey: 0o600, files.ClientKey: 0o600} {
		if info, err := os.Stat(path); err != nil || info.Mode() != want {
			t.Errorf("%s: %v, %v; want %v", path, info.Mode(), err, want)
		}
	}
	if _, err := tls.LoadX509KeyPair(files.Client, files.ClientKey); err != nil {
		t.Error(err)
	}

	for name, change := range map[string]func(*profiles.Request){
		"another address":  func(r *profiles.Request) { r.IPs[0] = netip.MustParseAddr("10.0.0.212") },
		"one more address": func(r *profiles.Request) { r.IPs = append(r.IPs, netip.MustParseAddr("10.0.0.212")) },
		"no address":       func(r *profiles.Request) { r.IPs = nil },
		"another name":     func(r *profiles.Request) { r.DNS[0] = "b" },
	} {
		certify(a, request())
		req := request()
		change(&req)
		certify(a, req)
		// One write, so etcd cannot start between two.
		mustWrite(name, "node.pem")
		if _, err := tls.LoadX509KeyPair(files.Node, files.NodeKey); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	clone := request()
	clone.CommonName = "b"
	certify(a, clone)
	mustWrite("another board", "node.pem.new", "node-key.pem")
	certify(a, request())

	foreign := authority(t, strings.Replace(head, fixed, newSecret(t, 1).Reveal(), 1))
	foreignPair, err := foreign.Issue(request())
	if err != nil {
		t.Fatal(err)
	}
	otherPair, err := a.Issue(request())
	if err != nil {
		t.Fatal(err)
	}
	node, agent := []string{"node.pem.new", "node-key.pem"}, []string{"agent.pem.new", "agent-key.pem"}
	for name, row := range map[string]struct {
		damage func() error
		mended []string
	}{
		"a missing key":        {func() error { return os.Remove(files.NodeKey) }, node},
		"a missing client key": {func() error { return os.Remove(files.ClientKey) }, agent},
		"a missing authority":  {func() error { return os.Remove(files.CA) }, []string{"ca.pem"}},
		"a missing list":       {func() error { return os.Remove(files.Revoked) }, []string{"revoked.crl"}},
		"an empty list": {func() error { return os.WriteFile(files.Revoked, nil, 0o600) },
			[]string{"revoked.crl"}},
		"half a certificate": {func() error { return os.WriteFile(files.Node, otherPair.Cert[:100], 0o600) },
			node},
		"an empty key":            {func() error { return os.WriteFile(files.NodeKey, nil, 0o600) }, node},
		"another key":             {func() error { return os.WriteFile(files.NodeKey, otherPair.Key, 0o600) }, node},
		"a key that all may read": {func() error { return os.Chmod(files.NodeKey, 0o644) }, node},
		"the authority of another": {func() error { return os.WriteFile(files.CA, foreign.Cert(), 0o600) },
			[]string{"ca.pem"}},
		"a pair of another secret": {func() error {
			return errors.Join(os.WriteFile(files.NodeKey, foreignPair.Key, 0o600),
				os.WriteFile(files.Node, foreignPair.Cert, 0o600))
		}, node},
		"a board's pair for the client": {func() error {
			return errors.Join(os.WriteFile(files.ClientKey, otherPair.Key, 0o600),
				os.WriteFile(files.Client, otherPair.Cert, 0o600))
		}, agent},
		"two certificates": {func() error {
			text, err := os.ReadFile(files.Node)
			return errors.Join(err, os.WriteFile(files.Node, append(text, text...), 0o600))
		}, []string{"node.pem"}},
	} {
		if err := row.damage(); err != nil {
			t.Fatal(name, err)
		}
		certify(a, request())
		mustWrite(name, row.mended...)
		certify(a, request())
		mustWrite("after " + name)
	}
	certify(authority(t, strings.Replace(head, "lab", "b", 1)), request())
	mustWrite("another authority", "ca.pem", "node.pem.new", "node-key.pem", "agent.pem.new", "agent-key.pem")
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != len(all) {
		t.Errorf("left in the folder: %v, %v", entries, err)
	}
}

// Whoever put certificates on the list wants them refused.
func TestCertifyKeepsAListOfRevokedCertificates(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	issuer := &x509.Certificate{SubjectKeyId: []byte{1}, KeyUsage: x509.KeyUsageCRLSign}
	list, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{Number: big.NewInt(7),
		NextUpdate: time.Now(),
		RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: big.NewInt(42),
			RevocationTime: time.Now()}}}, issuer, key)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	path := profiles.FilesIn(dir).Revoked
	writeFile(t, path, string(list))
	if _, err := authority(t, head).Certify(dir, request(), client(), replace); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, list) {
		t.Errorf("the list was replaced: %v", err)
	}
}

func TestCertifyFails(t *testing.T) {
	a := authority(t, head)
	path := filepath.Join(t.TempDir(), "file")
	writeFile(t, path, "")
	if files, err := a.Certify(path, request(), client(), replace); err == nil || files != (profiles.Files{}) {
		t.Errorf("got %v, %v", files, err)
	}
	bad := request()
	bad.IPs = []netip.Addr{{}}
	if files, err := a.Certify(t.TempDir(), bad, client(), replace); err == nil || files != (profiles.Files{}) {
		t.Errorf("got %v, %v", files, err)
	}
}

// A new secret replaces both halves of a pair, while etcd reads them at every handshake.
func TestKeepPairLeavesTheOldPairIfAWriteFails(t *testing.T) {
	old, next := authority(t, head), authority(t, strings.Replace(head, "lab", "b", 1))
	for _, failing := range []int{1, 2} {
		dir := t.TempDir()
		cert, key := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
		if err := old.KeepPair(cert, key, client(), 0o600, replace); err != nil {
			t.Fatal(err)
		}
		writes := 0
		diskFills := func(path string, data []byte, mode os.FileMode) error {
			if writes++; writes >= failing {
				return syscall.ENOSPC
			}
			return replace(path, data, mode)
		}
		if err := next.KeepPair(cert, key, client(), 0o600, diskFills); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("write %d fails, but the error is %v", failing, err)
		}
		if _, err := tls.LoadX509KeyPair(cert, key); err != nil {
			t.Errorf("write %d fails: %v", failing, err)
		}
		if left, _ := os.ReadDir(dir); len(left) != 2 {
			t.Errorf("write %d fails, and leaves %v", failing, left)
		}
	}
}

// replace stands in for the writer of the state directory: a new file each time.
func replace(path string, data []byte, mode os.FileMode) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return os.WriteFile(path, data, mode)
}
