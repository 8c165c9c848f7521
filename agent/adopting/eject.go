package adopting

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"muster/agent/internal/etcdconfig"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/quote"
	"muster/profiles"
)

// The files that a member gets which goes on without an agent.
const (
	DataName = "data"
	envName  = "etcd.env"
	pkiName  = "pki"
)

// UnitName is another one than that of a package, or of the owner's own unit from before.
func UnitName(p *profiles.Profile) string { return "etcd-" + p.Cluster + ".service" }

// CertificatesIn names the certificates that an eject leaves in dir.
func CertificatesIn(dir string) profiles.Files { return profiles.FilesIn(filepath.Join(dir, pkiName)) }

// Ejected is a member that goes on with a stock etcd.
type Ejected struct {
	Dir        string // gets its data, its certificates and the files
	Member     etcd.Member
	Profile    *profiles.Profile
	RaftTiming bootstrap.RaftTiming // the fleet's; 0: etcd's own
	// BoardMemory and MemoryLimit are as in etcd.Config.
	BoardMemory, MemoryLimit int64
}

// CheckDir says why a unit and an environment file cannot name a directory, or is nil.
func CheckDir(dir string) error {
	// systemd takes the path of an environment file for a pattern.
	if strings.ContainsAny(dir, `*?[{\`) {
		return fmt.Errorf("%q contains one of the characters * ? [ { \\, which cannot be used in a systemd unit's paths", dir)
	}
	_, err := quote.Env(dir)
	return err
}

// ForeignFile returns the path of something in dir that an eject would replace, and that no earlier eject has written.
// It returns "" if there is none. Other programs have a pki directory too, as in /etc/kubernetes.
func ForeignFile(dir string, p *profiles.Profile) string {
	if _, err := os.Lstat(filepath.Join(dir, UnitName(p))); err == nil {
		return ""
	}
	for _, name := range []string{pkiName, envName} {
		if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			return filepath.Join(dir, name)
		}
	}
	return ""
}

// Files are the texts with which a stock etcd goes on with the member, by their names in e.Dir.
func (e Ejected) Files() (map[string]string, error) {
	if len(e.Member.PeerURLs) == 0 || len(e.Member.ClientURLs) == 0 {
		return nil, fmt.Errorf("member %s has never served clients, so its addresses are unknown and it cannot be "+
			"configured as a standalone etcd", e.Member.ID)
	}
	var certificates profiles.Files
	if e.Profile.Etcd.TLS {
		certificates = CertificatesIn(e.Dir)
	}
	c := etcdconfig.Secured(certificates)
	if e.RaftTiming != 0 {
		c.Heartbeat, c.Election = e.RaftTiming.Heartbeat(), e.RaftTiming.Election()
	}
	c = etcdconfig.WithProfile(c, e.Profile.Etcd)
	c.Name, c.Dir = e.Member.Name, filepath.Join(e.Dir, DataName)
	c.PeerURL, c.ClientURL = e.Member.PeerURLs[0], e.Member.ClientURLs[0]
	c.BoardMemory, c.MemoryLimit = e.BoardMemory, e.MemoryLimit
	variables, err := etcd.StockEnv(c, localURL(e.Profile)...)
	if err != nil {
		return nil, err
	}
	var env strings.Builder
	env.WriteString("# Configuration of this etcd member. etcd reads these environment variables when it starts.\n")
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		value, err := quote.Env(variables[name])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		env.WriteString(name + "=" + value + "\n")
	}
	unit := fmt.Sprintf(unitText, strings.ReplaceAll(filepath.Join(e.Dir, envName), "%", "%%"))
	return map[string]string{envName: env.String(), UnitName(e.Profile): unit}, nil
}

// EjectNotes name the addresses that a stock etcd serves differently from the agent. The member's own stay as they are.
func EjectNotes(p *profiles.Profile) (notes []string) {
	for _, url := range localURL(p) {
		notes = append(notes, url+" will lead only to this board's member. Its clients will no longer be passed "+
			"to another member when this one is down")
	}
	if p.Page.IsValid() {
		notes = append(notes, fmt.Sprintf("the dashboard and the agent's metrics at %s will no longer be available. "+
			"etcd still serves its own /metrics on its client port", p.Page))
	}
	return notes
}

// InFleet returns the server with the certificates that eject has left beside its data, if they are those of p's fleet.
// Such a server can be adopted although it speaks https.
func (s Server) InFleet(stateDir string, p *profiles.Profile) Server {
	files := CertificatesIn(filepath.Dir(s.Data))
	trusted, err := os.ReadFile(files.CA)
	if err != nil || !p.Etcd.TLS {
		return s
	}
	if secrets, err := statedir.SecretsOf(stateDir, p); err == nil {
		p = secrets.InForce(p)
	}
	if a, err := p.Authority(); err == nil && bytes.Contains(trusted, a.Cert()) {
		s.tls = etcd.TLSFiles{CA: files.CA, Cert: files.Client, Key: files.ClientKey}
	}
	return s
}

// ejected reports whether the server has the certificates of the fleet that adopts it.
func (s Server) ejected() bool { return s.tls.CA != "" }

// localURL is where clients on the board expect the cluster.
func localURL(p *profiles.Profile) []string {
	at := p.Etcd.LocalEndpoint
	switch {
	case !at.IsValid():
		return nil
	case p.Etcd.TLS:
		return []string{"https://" + at.String()}
	}
	return []string{"http://" + at.String()}
}

const unitText = `[Unit]
Description=etcd
Documentation=https://etcd.io/docs
After=network-online.target
Wants=network-online.target

[Service]
Type=notify
EnvironmentFile=%s
ExecStart=/usr/bin/env etcd
Restart=always
RestartSec=5
TimeoutStartSec=infinity
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
`
