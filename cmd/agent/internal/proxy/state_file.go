package proxy

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/rs/zerolog"

	"muster/agent/applications"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// mostRemembered bounds the addresses of present and former voters.
const mostRemembered = 32

// memory is the file with the pin and the voters' addresses. It is named after the CA, so it outlasts a certificate.
type memory struct {
	remembered
	path    string
	log     zerolog.Logger
	newer   bool // a later version wrote the file, so it is left alone
	unsaved bool
}

// remembered is the content of the file.
type remembered struct {
	applications.Fleet
	Served served   `json:"served,omitzero"`
	Left   []string `json:"left,omitempty"` // pin.left
}

// served describes a cluster as the proxy served it. It names the cluster, because a stored proxy-*.json may be pinned
// to another one.
type served struct {
	Cluster  string   `json:"cluster"`
	Revision int64    `json:"revision"`
	Voters   []string `json:"voters"`
}

func readMemory(dir string, cert *Certificate, log zerolog.Logger) *memory {
	m := &memory{path: filepath.Join(dir, fmt.Sprintf("proxy-%.8x.json", cert.leaf.AuthorityKeyId)), log: log}
	if err := wholefile.ReadSealed(m.path, &m.remembered); err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.remembered, m.newer = remembered{}, errors.Is(err, wholefile.ErrNewer)
		log.Warn().Err(err).Msg("the proxy cannot read its saved state, so it starts from the cluster and endpoints " +
			"in the certificate directory. No action is needed if it then finds the cluster")
	}
	return m
}

func clusterOf(f applications.Fleet) cluster { return cluster{f.Cluster, f.Generation} }

// keep writes the file if anything is new. Former voters stay behind the present ones, because seats may return.
func (m *memory) keep(p pin) {
	all := slices.Clone(p.voters)
	for _, at := range m.Addresses {
		if len(all) < mostRemembered && !slices.Contains(all, at) {
			all = append(all, at)
		}
	}
	next := remembered{applications.Fleet{Cluster: p.id, Generation: p.generation, Addresses: all},
		served{p.id, p.revision, p.voters}, p.left}
	same := reflect.DeepEqual(next, m.remembered)
	m.remembered = next
	if m.newer || same && !m.unsaved {
		return
	}
	err := durable.MkdirAll(filepath.Dir(m.path), 0o700)
	if err == nil {
		err = wholefile.WriteSealed(wholefile.Private(), m.path, m.remembered)
	}
	if err != nil && !m.unsaved {
		m.log.Warn().Err(err).Msg("the proxy cannot save its state. It keeps running, but will lose track of the " +
			"current cluster and its voters when it restarts. Start it with --state-dir set to a writable directory")
	}
	m.unsaved = err != nil
}
