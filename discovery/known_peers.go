package discovery

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/internal/wholefile"
)

const (
	// knownVersion is the key "version" of peers.json. It stays 1, because 0.6.0 ignores a file with another number.
	knownVersion = 1
	maxKnown     = 64
	maxKnownFile = 64 << 10
	// knownInterval spares the flash of the board.
	knownInterval = 10 * time.Second
)

type knownPeer struct {
	Board   string         `json:"board"`
	Address netip.AddrPort `json:"address"`
}

type knownFile struct {
	Version int         `json:"version"`
	Peers   []knownPeer `json:"peers"`
}

// known remembers where boards were seen, over restarts.
type known struct {
	path    string
	replace wholefile.WriteFunc
	log     zerolog.Logger
	changed chan struct{}

	mu      sync.Mutex
	peers   map[string]netip.AddrPort // by board ID
	written map[string]netip.AddrPort // what the file holds
}

// openKnown reads the file. One that cannot be read or understood costs a warning
// and nothing else; unless a newer version wrote it, it is replaced when there is something to write.
func openKnown(path string, write wholefile.WriteFunc, log zerolog.Logger) *known {
	k := &known{
		path: path, replace: write, log: log, changed: make(chan struct{}, 1),
		peers: make(map[string]netip.AddrPort),
	}
	if path == "" {
		return k
	}
	peers, err := readKnown(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		log.Warn().Err(err).Msg("ignoring the saved list of known peers. It is rebuilt automatically as this board " +
			"discovers the other boards again")
	default:
		k.peers = peers
		k.written = maps.Clone(peers)
	}
	return k
}

func readKnownFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("cannot read known peers: %w", err)
	}
	if info.Size() > maxKnownFile {
		return nil, fmt.Errorf("cannot read known peers %s: the file is too large (%d bytes)", path, info.Size())
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("cannot read known peers: %w", err)
	}
	return b, nil
}

func readKnown(path string) (map[string]netip.AddrPort, error) {
	b, err := readKnownFile(path)
	if err != nil {
		return nil, err
	}
	var f knownFile
	if err := wholefile.Unseal(b, &f); err != nil {
		return nil, fmt.Errorf("cannot read known peers %s: %w", path, err)
	}
	if f.Version != knownVersion {
		return nil, fmt.Errorf("cannot read known peers %s: the file has format version %d instead of %d", path, f.Version, knownVersion)
	}
	peers := make(map[string]netip.AddrPort)
	for _, p := range f.Peers[:min(len(f.Peers), maxKnown)] {
		if isBoardID(p.Board) && p.Address.IsValid() {
			peers[p.Board] = p.Address
		}
	}
	return peers, nil
}

func (k *known) addresses() []netip.AddrPort {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Collect(maps.Values(k.peers))
}

// update takes in the living boards. Those that are not seen now stay known until a living one needs their room. No
// living board gives way to another, or a large fleet would write the file at each piece of news.
func (k *known) update(peers []Peer) {
	k.mu.Lock()
	defer k.mu.Unlock()
	absent := maps.Clone(k.peers)
	for _, p := range peers {
		if p.Alive {
			delete(absent, p.Board)
		}
	}
	spare := slices.Collect(maps.Keys(absent))
	for _, p := range peers {
		if !p.Alive {
			continue
		}
		if _, has := k.peers[p.Board]; !has && len(k.peers) >= maxKnown {
			if len(spare) == 0 {
				continue
			}
			delete(k.peers, spare[0])
			spare = spare[1:]
		}
		k.peers[p.Board] = netip.AddrPortFrom(p.Address, uint16(p.Port))
	}
	if !maps.Equal(k.peers, k.written) {
		poke(k.changed)
	}
}

// run writes the file when the set has changed, at most every knownInterval, and
// once more at the end.
func (k *known) run(ctx context.Context) {
	if k.path == "" {
		return
	}
	defer k.write()
	for {
		select {
		case <-ctx.Done():
			return
		case <-k.changed:
		}
		k.write()
		if !sleep(ctx, knownInterval) {
			return
		}
	}
}

func (k *known) write() {
	k.mu.Lock()
	peers := maps.Clone(k.peers)
	same := maps.Equal(peers, k.written)
	k.mu.Unlock()
	if same {
		return
	}
	if err := k.writeKnown(peers); err != nil {
		k.log.Warn().Err(err).Msg("could not save the list of known peers, which helps this board find the others " +
			"after a restart. Will retry. If this repeats, check the disk")
		return
	}
	k.mu.Lock()
	k.written = peers
	k.mu.Unlock()
}

func (k *known) writeKnown(peers map[string]netip.AddrPort) error {
	f := knownFile{Version: knownVersion}
	for _, board := range slices.Sorted(maps.Keys(peers)) {
		f.Peers = append(f.Peers, knownPeer{Board: board, Address: peers[board]})
	}
	old, _ := readKnownFile(k.path) // an unreadable file is replaced: gossip tells the addresses again
	b, err := wholefile.Seal(f, old)
	if err != nil {
		return fmt.Errorf("cannot write known peers %s: %w", k.path, err)
	}
	return k.replace(k.path, append(b, '\n'), 0o600)
}
