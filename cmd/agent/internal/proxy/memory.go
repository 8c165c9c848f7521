package proxy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/rs/zerolog"

	"muster/agent/applications"
	"muster/agent/wholefile"
	"muster/internal/format"
)

// mostRemembered bounds the addresses of present and former voters.
const mostRemembered = 32

// memory is the file with the pin and the voters' addresses. It is named after the CA, so it outlasts a certificate.
type memory struct {
	applications.Fleet
	path    string
	log     zerolog.Logger
	newer   bool // a later version wrote the file, so it is left alone
	unsaved bool
}

func recall(dir string, cert *Certificate, log zerolog.Logger) *memory {
	m := &memory{path: filepath.Join(dir, fmt.Sprintf("proxy-%.8x.json", cert.leaf.AuthorityKeyId)), log: log}
	if err := wholefile.ReadSealed(m.path, &m.Fleet); err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.Fleet, m.newer = applications.Fleet{}, errors.Is(err, format.ErrNewer)
		log.Warn().Err(err).Msg("the proxy cannot read its state, and knows only what the certificate's directory says")
	}
	return m
}

func clusterOf(f applications.Fleet) cluster { return cluster{f.Cluster, f.Generation} }

// keep writes the file if anything is new. Former voters stay behind the present ones, because seats may return.
func (m *memory) keep(pinned cluster, voters []string) {
	all := slices.Clone(voters)
	for _, at := range m.Addresses {
		if len(all) < mostRemembered && !slices.Contains(all, at) {
			all = append(all, at)
		}
	}
	same := clusterOf(m.Fleet) == pinned && slices.Equal(all, m.Addresses)
	m.Fleet = applications.Fleet{Cluster: pinned.id, Generation: pinned.generation, Addresses: all}
	if m.newer || same && !m.unsaved {
		return
	}
	err := os.MkdirAll(filepath.Dir(m.path), 0o700)
	if err == nil {
		err = wholefile.WriteSealed(wholefile.Private(), m.path, m.Fleet)
	}
	if err != nil && !m.unsaved {
		m.log.Warn().Err(err).Msg("a restart will forget the voters and their generation; give --state-dir a " +
			"writable directory")
	}
	m.unsaved = err != nil
}
