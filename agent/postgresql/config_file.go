package postgresql

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"muster/agent/postgresql/decision"
	"muster/internal/durable"
	"muster/internal/quote"
)

// configFile is the only writer of Patroni's configuration.
type configFile struct {
	*config
	read       string // the file's text
	applied    string // that text with the plan that it is known to match, which saves most passes the editing
	mustReload bool
}

func readConfig() (*config, error) {
	text, err := os.ReadFile(configPath)
	if err != nil {
		return nil, fmt.Errorf("cannot read Patroni's configuration: %w", err)
	}
	return parseConfig(string(text))
}

// load reads the file, which the owner may have edited, and completes it if it is new.
func (f *configFile) load() error {
	text, err := os.ReadFile(configPath)
	if err != nil {
		return fmt.Errorf("cannot read Patroni's configuration: %w", err)
	}
	if f.config != nil && string(text) == f.read {
		return nil
	}
	c, err := parseConfig(string(text))
	if err != nil {
		return err
	}
	f.config = c
	if err := f.complete(); err != nil {
		f.config = nil
		return err
	}
	f.read = string(text)
	return nil
}

func (f *configFile) complete() error {
	if !SetupDone() && !exists(f.PostgreSQL.Data) {
		version, err := newestVersion()
		if err != nil {
			return err
		}
		if err := f.save(f.forVersion(version)); err != nil {
			return err
		}
	}
	if f.PostgreSQL.Parameters.TLS != "" || hasOwnTLS(f.PostgreSQL.Data) {
		return nil
	}
	if err := makeCertificate(); err != nil {
		return fmt.Errorf("cannot create PostgreSQL's certificate: %w", err)
	}
	return f.save(f.withTLS())
}

// apply writes the planned values.
func (f *configFile) apply(want decision.Config) error {
	key := fmt.Sprint(want, f.text)
	if key == f.applied {
		return nil
	}
	if err := f.writeCopier(); err != nil {
		return fmt.Errorf("cannot write %s: %w", copierPath, err)
	}
	if err := f.save(f.with(want)); err != nil {
		return err
	}
	f.applied = key
	return nil
}

// writeCopier writes the program that Patroni runs in place of pg_basebackup. Patroni 4 leaves channel_binding out of that
// connection, because a board without a database does not know PostgreSQL's version.
func (f *configFile) writeCopier() error {
	script := "#!/bin/sh\n# Muster has written this file, so that a copy of the database verifies the primary.\n" +
		"PGCHANNELBINDING=require exec " + quote.Shell(f.program("pg_basebackup")) + " \"$@\"\n"
	if present, err := os.ReadFile(copierPath); err == nil && string(present) == script {
		return nil
	}
	return durable.Replace(copierPath, 0o750, durable.Bytes([]byte(script)))
}

func (f *configFile) save(next *config, err error) error {
	if err != nil || next == f.config {
		return err
	}
	if err := durable.Replace(configPath, 0o640, durable.Bytes([]byte(next.String()))); err != nil {
		return fmt.Errorf("cannot write Patroni's configuration: %w", err)
	}
	f.config = next
	f.mustReload = true
	return nil
}

func newestVersion() (string, error) {
	entries, err := os.ReadDir(programsDir)
	if len(entries) == 0 {
		return "", errors.Join(errors.New("PostgreSQL is not installed in "+programsDir), err)
	}
	number := func(e os.DirEntry) float64 {
		n, _ := strconv.ParseFloat(e.Name(), 64) // any other folder comes first
		return n
	}
	return slices.MaxFunc(entries, func(a, b os.DirEntry) int { return cmp.Compare(number(a), number(b)) }).Name(), nil
}

var tlsSetting = regexp.MustCompile(`(?m)^ssl`)

// hasOwnTLS keeps the service's certificate from taking the place of one that clients verify.
func hasOwnTLS(data string) bool {
	return slices.ContainsFunc([]string{"postgresql.conf", "postgresql.base.conf"}, func(name string) bool {
		text, _ := os.ReadFile(filepath.Join(data, name)) // a new board has neither
		return tlsSetting.Match(text)
	})
}

// makeCertificate does not use the one that Debian generates, because the clones of an image can share its key.
func makeCertificate() error {
	if exists(certPath) {
		return nil
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "PostgreSQL"}, NotAfter: time.Now().AddDate(100, 0, 0),
		NotBefore: time.Unix(0, 0)}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	return durable.Replace(certPath, 0o600, durable.Bytes(slices.Concat(
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}))))
}
