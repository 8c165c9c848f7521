package profiles

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"time"

	"muster/internal/durable"
	"muster/internal/wholefile"
)

// Files are the paths of a board's certificates and their keys, of the authority's
// certificate, all in PEM, and of the list of revoked certificates, in DER as etcd wants it.
type Files struct {
	CA, Revoked string
	// Node is for etcd's two ports and for calling peers, Client for calling etcd as a client.
	Node, NodeKey, Client, ClientKey string
}

// FilesIn names the files that Certify writes into dir, whether they exist or not.
func FilesIn(dir string) Files {
	return Files{
		CA:        filepath.Join(dir, "ca.pem"),
		Revoked:   filepath.Join(dir, "revoked.crl"),
		Node:      filepath.Join(dir, "node.pem"),
		NodeKey:   filepath.Join(dir, "node-key.pem"),
		Client:    filepath.Join(dir, "agent.pem"),
		ClientKey: filepath.Join(dir, "agent-key.pem"),
	}
}

// Certify makes sure that dir holds all that a board needs, and writes only what is
// missing, damaged, readable by others or not what the requests ask for. It reads no
// clock. dir is made if need be and gets mode 0700, files get 0600. etcd reads all
// files but the authority's at each handshake, so that they work without a restart.
func (a *Authority) Certify(dir string, node, client Request, write wholefile.WriteFunc) (Files, error) {
	files := FilesIn(dir)
	// Not each time: a change of mode is a write, also to the mode that it had.
	if info, err := os.Stat(dir); err != nil || info.Mode() != os.ModeDir|0o700 {
		if err := errors.Join(durable.MkdirAll(dir, 0o700), os.Chmod(dir, 0o700)); err != nil {
			return Files{}, fmt.Errorf("cannot write certificates: %w", err)
		}
	}
	if ca, err := os.ReadFile(files.CA); err != nil || !bytes.Equal(ca, a.Cert()) {
		if err := write(files.CA, a.Cert(), 0o600); err != nil {
			return Files{}, fmt.Errorf("cannot write certificates: %w", err)
		}
	}
	if err := errors.Join(
		a.keepRevoked(files.Revoked, write),
		a.KeepPair(files.Node, files.NodeKey, node, 0o600, write),
		a.KeepPair(files.Client, files.ClientKey, client, 0o600, write),
	); err != nil {
		return Files{}, err
	}
	return files, nil
}

// Validity reads when the certificates of a board are valid. until is zero if they have no end.
func (f Files) Validity() (from, until time.Time, err error) {
	for _, path := range []string{f.Node, f.Client} {
		text, err := os.ReadFile(path)
		if err != nil {
			return from, until, fmt.Errorf("cannot read certificate: %w", err)
		}
		block, _ := pem.Decode(text)
		if block == nil {
			return from, until, fmt.Errorf("%s does not contain a certificate", path)
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return from, until, fmt.Errorf("cannot read certificate %s: %w", path, err)
		}
		if cert.NotBefore.After(from) {
			from = cert.NotBefore
		}
		if !cert.NotAfter.Equal(notAfter()) && (until.IsZero() || cert.NotAfter.Before(until)) {
			until = cert.NotAfter
		}
	}
	return from, until, nil
}

// KeepPair issues a certificate unless there is one for the request, and its key has that mode. New addresses or names
// keep the key, so that one write replaces the pair, and etcd never reads halves that do not match.
func (a *Authority) KeepPair(cert, key string, req Request, mode os.FileMode, write wholefile.WriteFunc) error {
	kept, current := a.inspect(cert, key, req, mode)
	if current {
		return nil
	}
	pair, err := a.IssueFor(req, kept)
	if err != nil {
		return err
	}
	if kept == nil {
		err = replacePair(cert, key, pair, mode, write)
	} else {
		err = write(cert, pair.Cert, mode)
	}
	if err != nil {
		return fmt.Errorf("cannot write certificates: %w", err)
	}
	return nil
}

// replacePair replaces the key only once the new certificate is on the disk, so that the old pair still works if a
// write fails. A power cut before the rename leaves a key without its certificate, and the board then issues again.
func replacePair(cert, key string, pair Pair, mode os.FileMode, write wholefile.WriteFunc) error {
	next := cert + ".new"
	if err := write(next, pair.Cert, mode); err != nil {
		return err
	}
	if err := write(key, pair.Key, mode); err != nil {
		return errors.Join(err, os.Remove(next))
	}
	return durable.Rename(next, cert)
}

// inspect returns the key in the files if it may stay, and whether they are what Issue would make of the request. A key
// does not outlast its holder's name or its authority: a copied card, or whoever had the former secret, may have it
// too. Anything that cannot be read costs a new pair and nothing else.
func (a *Authority) inspect(cert, key string, req Request, mode os.FileMode) (kept crypto.Signer, current bool) {
	info, err := os.Lstat(key)
	if err != nil || info.Mode() != mode {
		return nil, false
	}
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil || pair.Leaf.CheckSignatureFrom(a.cert) != nil || pair.Leaf.Subject.CommonName != req.commonName() {
		return nil, false
	}
	if own, ok := pair.PrivateKey.(*ecdsa.PrivateKey); ok {
		kept = own
	}
	with := pair.Certificate[1:]
	return kept, a.covers(pair.Leaf, req) &&
		(a.cross == nil && len(with) == 0 || len(with) == 1 && bytes.Equal(with[0], a.cross))
}

// keepRevoked writes a list of no certificates unless there is a list. One that names
// some stays, whoever wrote it. The file must always be there: etcd that is
// configured with it refuses every connection while it cannot read it (v3.7.5
// client/pkg/transport/listener_tls.go, checkCRL), and it cannot be configured later
// without a restart.
func (a *Authority) keepRevoked(path string, write wholefile.WriteFunc) error {
	if list, err := os.ReadFile(path); err == nil {
		if _, err := x509.ParseRevocationList(list); err == nil {
			return nil
		}
	}
	return a.writeRevoked(path, 1, nil, write)
}

// Revoke adds serial numbers to a list of revoked certificates. It writes nothing if all are on it.
func (a *Authority) Revoke(path string, serials []*big.Int) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("cannot read the certificate revocation list: %w", err)
	}
	list, err := x509.ParseRevocationList(text)
	if err != nil {
		return fmt.Errorf("the certificate revocation list %s is damaged: %w", path, err)
	}
	all := list.RevokedCertificateEntries
	for _, serial := range serials {
		if !slices.ContainsFunc(all, func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(serial) == 0 }) {
			all = append(all, x509.RevocationListEntry{SerialNumber: serial, RevocationTime: notBefore()})
		}
	}
	if len(all) == len(list.RevokedCertificateEntries) {
		return nil
	}
	return a.writeRevoked(path, int64(len(all))+1, all, wholefile.Write)
}

func (a *Authority) writeRevoked(path string, number int64, all []x509.RevocationListEntry,
	write wholefile.WriteFunc) error {
	list, err := x509.CreateRevocationList(nil, &x509.RevocationList{Number: big.NewInt(number),
		ThisUpdate: notBefore(), NextUpdate: notAfter(), RevokedCertificateEntries: all}, a.cert, a.key)
	if err != nil {
		return fmt.Errorf("cannot sign the certificate revocation list: %w", err)
	}
	if err := write(path, list, 0o600); err != nil {
		return fmt.Errorf("cannot write certificates: %w", err)
	}
	return nil
}
