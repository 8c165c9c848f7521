package applications

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"muster/agent/control"
	"muster/internal/problem"
)

// ErrNone says that no certificate was ever issued to an application.
var ErrNone = errors.New("no certificate has been issued for that name")

// Password returns the one that an application has on any board, or a new one. A new one derives from the fleet's
// secret, so that boards which issue at the same moment agree.
func (i *Issuer) Password(name string) string {
	i.mu.Lock()
	defer i.mu.Unlock()
	before := i.record.Issued.password(name)
	for _, k := range i.record.Kept { // it may have been issued before the register had passwords
		if k.Name == name && !i.record.Issued.hasPassword(k.Password) {
			before = cmp.Or(before, k.Password)
		}
	}
	if before != "" || i.ground.Authority == nil {
		return cmp.Or(before, rand.Text())
	}
	for n := 0; ; n++ {
		password := i.ground.Authority.Password(name, n)
		if !i.record.Issued.hasPassword(password) {
			return password
		}
	}
}

// KeptPassword returns the password of an application whose certificate this board keeps, or "". A revocation ends that.
func (i *Issuer) KeptPassword(name string) string {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, k := range i.record.Kept {
		if k.Name == name {
			return k.Password
		}
	}
	return ""
}

// CheckLimit returns a refusal if the fleet has too many certificates for [Issuer.Issue] to add this one.
func (i *Issuer) CheckLimit(app control.Application) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.checkLimit(app)
}

func (i *Issuer) checkLimit(app control.Application) error {
	renews := app.Dir == "" && slices.ContainsFunc(i.record.Kept, func(k kept) bool { return k.Name == app.Name })
	accepted := trusted(i.ground.Authority)
	if renews || len(accepted) == 0 || i.record.Issued.Unexpired(time.Now()).requested(accepted[0]) < mostCertificates {
		return nil
	}
	return problem.TooManyCertificates.Refuses(fmt.Sprintf("the fleet has reached its limit of %d certificates for one "+
		"secret. Revoked and recently expired certificates count too", mostCertificates)).Err()
}

// Issue issues a certificate. Without app.Dir it is written into the directory that root has made for it, and renewed
// from now on. With a password it is for the JSON gateway. The endpoints are for clients on other machines.
func (i *Issuer) Issue(app control.Application, password string, endpoints []string) (control.Issued, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.ground.Authority == nil {
		return control.Issued{}, errors.New("this board cannot issue certificates yet, because it is still setting " +
			"up its own certificates. Try again in a moment")
	}
	if err := i.checkLimit(app); err != nil {
		return control.Issued{}, err
	}
	if app.Dir != "" {
		files, err := i.issue(app, password, endpoints)
		return control.Issued{Dir: app.Dir, Files: files}, err
	}
	dir := filepath.Join(i.dir, app.Name)
	if _, err := os.Stat(dir); err != nil {
		return control.Issued{}, fmt.Errorf("cannot open the certificate's directory: %w", err)
	}
	if i.record.Issued.refuses(filepath.Join(dir, certFile), filepath.Join(dir, keyFile)) {
		if err := i.drop(app.Name); err != nil {
			return control.Issued{}, err
		}
	}
	next, k := i.record, kept{Name: app.Name, Password: password}
	next.Kept = append(slices.DeleteFunc(slices.Clone(next.Kept), func(k kept) bool { return k.Name == app.Name }), k)
	if err := i.keep(next); err != nil {
		return control.Issued{}, err
	}
	return control.Issued{Dir: dir}, i.renew(k)
}

// issue makes the files of a certificate for elsewhere. It is on the register before anybody has it.
func (i *Issuer) issue(app control.Application, password string, endpoints []string) (map[string][]byte, error) {
	r, e := request(app.Name, password != ""), Entry{Name: app.Name, Password: password}
	if app.Days > 0 {
		r.Until = time.Now().AddDate(0, 0, app.Days)
		e.Until = r.Until.Unix()
	}
	pair, err := i.ground.Authority.Issue(r)
	if err != nil {
		return nil, err
	}
	e.Serial, _ = serialIn(pair.Cert) // the authority has read it back
	ca, err := os.ReadFile(i.ground.Files.CA)
	if err != nil {
		return nil, err
	}
	return map[string][]byte{caFile: ca, certFile: pair.Cert, keyFile: pair.Key,
		envFile: environment(app.Dir, endpoints, app.Name, password)}, i.enter(e)
}

// serialIn returns the serial number of the certificate that a PEM file begins with.
func serialIn(text []byte) (serial string, found bool) {
	block, _ := pem.Decode(text)
	if block == nil {
		return "", false
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return "", false
	}
	return cert.SerialNumber.Text(16), true
}

// Revoke revokes all certificates of an application on this board, and returns how many it ever had. The error is
// ErrNone if it had none.
func (i *Issuer) Revoke(name string) (had int, err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	revoked, had := i.record.Issued.revoke(name)
	if had == 0 {
		return 0, ErrNone
	}
	return had, i.take(revoked)
}

// Hear takes what another board knows.
func (i *Issuer) Hear(r Register) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.take(i.record.Issued.Merge(r))
}

// take makes a register the present one, and has what is newly revoked refused.
func (i *Issuer) take(r Register) error {
	r = r.Pruned(time.Now(), i.ground.Authority)
	if slices.Equal(r, i.record.Issued) {
		return nil
	}
	next := i.record
	next.Issued = r
	if err := i.keep(next); err != nil || i.ground.Authority == nil {
		return err
	}
	err := i.refuse()
	for _, k := range next.Kept {
		err = errors.Join(err, i.renew(k))
	}
	return err
}

// Known returns the register, and a checksum of the list of revoked certificates that etcd reads: it changes with the
// list, whoever wrote that.
func (i *Issuer) Known() (r Register, refused [sha256.Size]byte) {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.record.Issued, i.refused
}

// List returns what was issued, by name, the oldest first.
func (i *Issuer) List() []control.Certificate {
	i.mu.Lock()
	r, accepted := i.record.Issued, trusted(i.ground.Authority)
	i.mu.Unlock()
	list := []control.Certificate{}
	for _, e := range r {
		c := control.Certificate{Name: e.Name, Serial: e.Serial, Board: e.Board, Issued: time.Unix(e.Issued, 0).UTC(),
			Kept: e.Kept, Revoked: e.Revoked, Gateway: e.Password != "", Ended: e.retired(accepted)}
		if e.Until != 0 {
			c.Until = new(time.Unix(e.Until, 0).UTC())
		}
		list = append(list, c)
	}
	slices.SortStableFunc(list, func(a, b control.Certificate) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), a.Issued.Compare(b.Issued))
	})
	return list
}

// OfOtherAuthorities returns the serial numbers of the certificates that are not known to come from the authority with
// which this board issues now.
func (i *Issuer) OfOtherAuthorities() map[string]bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	others, accepted := map[string]bool{}, trusted(i.ground.Authority)
	for _, e := range i.record.Issued {
		others[e.Serial] = len(accepted) > 0 && e.Authority != accepted[0]
	}
	return others
}
