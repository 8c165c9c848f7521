package applications

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/internal/durable"
	"muster/internal/wholefile"
	"muster/profiles"
)

// Dir is where the applications of a board find their certificates, given its state directory.
func Dir(stateDir string) string { return filepath.Clean(stateDir) + "-certs" }

// Ground is what certificates are made from, and how clients on this board reach the cluster.
type Ground struct {
	Board     string // the name of this board
	Authority *profiles.Authority
	Files     profiles.Files // of this board
	Endpoints []string       // none: not known now
}

// Issuer issues certificates, and keeps what must not be forgotten in one file. Before Open it knows of none. It is
// safe for concurrent use.
type Issuer struct {
	path string // of that file
	dir  string // of the certificates that it keeps
	log  zerolog.Logger

	mu      sync.Mutex
	ground  Ground
	record  record
	refused [sha256.Size]byte // checksum of the list of revoked certificates, as it is on the disk
	lost    bool              // Open found the record unreadable
	trouble string            // what could not be renewed, or ""
}

// record is certs.json.
type record struct {
	Issued Register `json:"issued"`
	Kept   []kept   `json:"kept"` // on this board
	// Access is the owner's last choice about access control.
	Access control.AccessChoice `json:"access,omitzero"`
}

// kept is an application whose certificate this board renews.
type kept struct {
	Name     string `json:"name"`
	Password string `json:"password,omitempty"` // for the JSON gateway, which takes no certificate for a login
}

// Open reads what was issued, before any other use. A file that cannot be read is logged and replaced: the other
// boards know the same, and what was revoked stays on the list that etcd reads.
func (i *Issuer) Open(stateDir string, log zerolog.Logger) {
	i.path, i.dir, i.log = filepath.Join(stateDir, "certs.json"), Dir(stateDir), log
	if err := wholefile.ReadSealed(i.path, &i.record); err != nil && !errors.Is(err, fs.ErrNotExist) {
		i.lost = true
		log.Warn().Err(err).Msg("cannot read the list of issued certificates, so it will be fetched from the other " +
			"boards. Certificates of applications on this board are not renewed until you run `agent cert issue` for " +
			"them again")
	}
}

// Lost reports whether Open had to begin with an empty list.
func (i *Issuer) Lost() bool { return i.lost }

// keep makes a record the present one: on the disk first.
func (i *Issuer) keep(r record) error {
	if err := wholefile.WriteSealed(wholefile.Private(), i.path, r); err != nil {
		return err
	}
	i.record = r
	return nil
}

// Renew brings everything on this board in line with the present authority and its file: the list of revoked
// certificates, and those that applications here read. It is called whenever one of these may have changed, and writes
// only what has. What fails is logged once, and tried again by the next call.
func (i *Issuer) Renew(g Ground) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if len(g.Endpoints) == 0 {
		g.Endpoints = i.ground.Endpoints
	}
	err := i.attribute(g.Authority)
	i.ground = g
	err = errors.Join(err, i.prune(), i.refuse())
	for _, k := range i.record.Kept {
		err = errors.Join(err, i.renew(k))
	}
	trouble := ""
	if err != nil {
		trouble = err.Error()
	}
	if trouble != "" && trouble != i.trouble {
		i.log.Error().Err(err).Msg("could not update all application certificates on this board, will retry. If this " +
			"persists, run `agent doctor`")
	}
	i.trouble = trouble
}

// Trouble is why not all certificates are up to date, or "".
func (i *Issuer) Trouble() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.trouble
}

// prune forgets the entries of a retired authority that take too much room.
func (i *Issuer) prune() error {
	next := i.record
	if len(next.Issued) <= mostCertificates {
		return nil
	}
	if next.Issued = next.Issued.Pruned(time.Now(), i.ground.Authority); len(next.Issued) == len(i.record.Issued) {
		return nil
	}
	return i.keep(next)
}

// refuse puts the revoked certificates on the list that etcd reads.
func (i *Issuer) refuse() error {
	err := i.ground.Authority.Revoke(i.ground.Files.Revoked, i.record.Issued.revoked())
	if err != nil {
		return err
	}
	list, err := os.ReadFile(i.ground.Files.Revoked)
	if err == nil {
		i.refused = sha256.Sum256(list)
	}
	return err
}

// request is what a certificate of an application is asked for with. etcd takes the common name for the user, and
// refuses the JSON gateway to a certificate that has one (v3.7.5 server/embed/serve.go).
func request(name string, gateway bool) profiles.Request {
	if gateway {
		name = ""
	}
	return profiles.Request{CommonName: name, Application: true}
}

// renew writes what is missing or out of date of a certificate that this board keeps, or removes it once it is revoked.
func (i *Issuer) renew(k kept) error {
	dir := filepath.Join(i.dir, k.Name)
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil // its owner removed it; only root can make it again
	}
	cert, key := filepath.Join(dir, certFile), filepath.Join(dir, keyFile)
	if i.record.Issued.refuses(cert, key) {
		return i.drop(k.Name)
	}
	ca, err := os.ReadFile(i.ground.Files.CA)
	if err != nil {
		return err
	}
	err = errors.Join(writeChanged(filepath.Join(dir, caFile), ca),
		i.ground.Authority.KeepPair(cert, key, request(k.Name, k.Password != ""), forReader, i.registerAndWrite(k)))
	if len(i.ground.Endpoints) > 0 {
		err = errors.Join(err, writeChanged(filepath.Join(dir, envFile),
			environment(dir, i.ground.Endpoints, k.Name, k.Password)))
	}
	if err != nil {
		return err
	}
	serial, err := serialOf(cert, key)
	if err != nil {
		return err
	}
	return i.enter(k.entry(serial)) // the register may lack a certificate that was there already
}

func (k kept) entry(serial string) Entry {
	return Entry{Serial: serial, Name: k.Name, Kept: true, Password: k.Password}
}

// registerAndWrite returns a function that writes the files of one renewal. It registers the certificate first, so that
// none works that cannot be revoked. If a write fails, the entry is withdrawn before any other board has heard of it,
// because each retry would add another one.
func (i *Issuer) registerAndWrite(k kept) wholefile.WriteFunc {
	before := i.record
	return func(path string, data []byte, mode os.FileMode) error {
		if serial, isCertificate := serialIn(data); isCertificate {
			if err := i.enter(k.entry(serial)); err != nil {
				return err
			}
		}
		if err := wholefile.Write(path, data, mode); err != nil {
			return errors.Join(err, i.keep(before))
		}
		return nil
	}
}

// drop removes a certificate that this board kept. The directory is root's to remove.
func (i *Issuer) drop(name string) error {
	var err error
	for _, file := range []string{keyFile, certFile, caFile, envFile} {
		err = errors.Join(err, durable.Remove(filepath.Join(i.dir, name, file)))
	}
	next := i.record
	next.Kept = slices.DeleteFunc(slices.Clone(next.Kept), func(k kept) bool { return k.Name == name })
	if err == nil && len(next.Kept) < len(i.record.Kept) {
		err = i.keep(next)
	}
	return err
}

// enter puts a certificate on the register unless it is there.
func (i *Issuer) enter(e Entry) error {
	if _, there := i.record.Issued.find(e.Serial); there {
		return nil
	}
	next := i.record
	e.Board, e.Issued, e.Authority = i.ground.Board, time.Now().Unix(), trusted(i.ground.Authority)[0]
	next.Issued = next.Issued.Merge(Register{e}).Pruned(time.Now(), i.ground.Authority)
	return i.keep(next)
}
