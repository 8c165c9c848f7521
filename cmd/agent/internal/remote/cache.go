package remote

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// maxRemembered is more than the largest fleet.
const maxRemembered = 512

// memory is where the boards of one fleet were last seen, and their keys. Addresses are only a cache, and TLS decides
// whom to believe.
type memory struct {
	Last   string       `json:"last"` // the ID of the board that answered last
	Boards []remembered `json:"boards"`
	Keys   keyring      `json:"keys,omitempty"`
}

type remembered struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Address string `json:"address"`
	Former  string `json:"former"` // the address before, which a script may still name
}

// readMemory reads a file. One that is missing, damaged or newer counts as empty.
func readMemory(path string) (m memory) {
	if wholefile.ReadSealed(path, &m) != nil {
		return memory{}
	}
	return m
}

// keep writes a file. A machine without a cache directory just remembers nothing.
func (m memory) keep(path string) {
	if path != "" && durable.MkdirAll(filepath.Dir(path), 0o700) == nil {
		_ = wholefile.WriteSealed(wholefile.Private(), path, m)
	}
}

// with adds a directory's boards. Others stay, after them: a board that has just started knows few.
func (m memory) with(seen []control.Whereabouts) memory {
	next := memory{Last: seen[0].ID, Keys: m.Keys}
	for _, s := range seen {
		b := m.byID(s.ID)
		if s.Address != b.Address && (s.Alive || b.Address == "") {
			b.Address, b.Former = s.Address, cmp.Or(b.Address, b.Former)
		}
		b.ID, b.Name = s.ID, s.Name
		next.Boards = append(next.Boards, b)
	}
	for _, b := range m.Boards {
		if next.byID(b.ID).ID == "" {
			next.Boards = append(next.Boards, b)
		}
	}
	next.Boards = next.Boards[:min(len(next.Boards), maxRemembered)]
	return next
}

func (m memory) byID(id string) remembered {
	return m.find(func(b remembered) bool { return b.ID == id })
}

// named returns the board that an owner means by an ID, a name or an address, or the zero value.
func (m memory) named(host string) remembered {
	name := strings.TrimSuffix(strings.ToLower(host), ".local")
	return cmp.Or(m.byID(name),
		m.find(func(b remembered) bool { return strings.EqualFold(b.Name, name) || b.Address == host }),
		m.find(func(b remembered) bool { return b.Former == host }))
}

func (m memory) find(is func(remembered) bool) remembered {
	if i := slices.IndexFunc(m.Boards, is); i >= 0 {
		return m.Boards[i]
	}
	return remembered{}
}

// Remembers reports whether a board was last seen at an address. It asks nobody.
func (f *Fleet) Remembers(address string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.memory.Boards, func(b remembered) bool { return b.Address == address && address != "" })
}
