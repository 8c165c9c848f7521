package discovery

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"muster/internal/quote"
)

const (
	// leastNodes is how many nodes a view has room for, however few boards the profile expects.
	leastNodes = 256
	// maxEntries bounds the small tables with an entry for each node: mostNodes of the largest fleet. Only somebody who
	// holds the key could make more.
	maxEntries = 4 * 500
)

// mostNodes is how many living nodes are taken of a fleet whose profile expects so many boards. Boards may be added
// without changing the profile, and one that moves is shown twice for some seconds.
func mostNodes(expected int) int { return max(leastNodes, 4*expected) }

// nodeName is the name of a board in memberlist. It carries the address, because
// memberlist v0.7.0 (state.go, aliveNode) refuses a known name at a new address
// until the old one is dead and reclaimed: 38 s instead of a fraction of a second.
func nodeName(board string, at netip.AddrPort) string { return board + "@" + at.String() }

// view holds what memberlist told about every node but ourselves. It is our own
// copy, because the nodes that Members() returns change under the reader's hands.
type view struct {
	mu         sync.Mutex
	board      string // ours
	name       string // our name in memberlist
	entries    map[string]Peer
	boards     []Peer // the present entries of the others, by board ID; nil: entries has changed
	shown      map[string]*shown
	proves     map[string]bool // by board ID: it has answered one
	graves     map[string]bool // the living nodes that memberlist takes for dead
	overflowed time.Time       // when there was last no room for a node
	most       int             // entries beyond which the dead are forgotten
	now        func() time.Time
}

// shown is a node that is said to live and has not answered a question yet.
type shown struct {
	metadata Metadata
	digest   uint64
	// renewed says that gossip has brought new metadata meanwhile, so an answer that was on its way may be older.
	renewed bool
	// twoLives says that gossip has shown it in another life too.
	twoLives bool
	// another is the board that answered instead.
	another Metadata
	// done is closed when the node has answered, or is said to be dead.
	done chan struct{}
}

// errUnproven is what put returns for a node that is to be asked.
var errUnproven = errors.New("not confirmed to be online")

func newView(board, name string) *view {
	return &view{board: board, name: name, entries: make(map[string]Peer), shown: make(map[string]*shown),
		proves: make(map[string]bool), graves: make(map[string]bool), most: leastNodes, now: time.Now}
}

// put records that a node is alive, or has new metadata. It reports whether that is news. What a recorded packet could
// show as well counts later: errUnproven is returned once for a node that comes, or is in another life, and has to be
// asked.
func (v *view) put(n *memberlist.Node) (bool, error) {
	if n.Name == v.name {
		return false, nil
	}
	metadata, err := ReadMetadata(n.Meta)
	if err != nil {
		return false, fmt.Errorf("node %q: %w", quote.Cut(n.Name, 80), err)
	}
	address, _ := netip.AddrFromSlice(n.Addr)
	address = address.Unmap()
	if n.Name != nodeName(metadata.Board, netip.AddrPortFrom(address, n.Port)) {
		return false, fmt.Errorf("node %q at %s sent the gossip metadata of board %s", quote.Cut(n.Name, 80),
			address, metadata.Board)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.graves[n.Name] {
		delete(v.graves, n.Name)
		v.settle(n.Name)
	}
	old, known := v.entries[n.Name]
	same := known && old.Alive && old.Life == metadata.Life && old.Seq <= metadata.Seq
	if !same && (metadata.proves || v.proves[metadata.Board]) {
		if asked := v.shown[n.Name]; asked != nil {
			asked.twoLives = asked.twoLives || asked.metadata.Life != metadata.Life
			if asked.metadata.Seq <= metadata.Seq {
				// memberlist does not report this update again, and a voucher carries no metadata.
				asked.metadata, asked.digest, asked.renewed = metadata, digestOf(n.Name, metadata.Life), true
			}
			return false, nil
		}
		v.shown[n.Name] = &shown{metadata: metadata, digest: digestOf(n.Name, metadata.Life), done: make(chan struct{})}
		return false, errUnproven
	}
	return v.keep(n.Name, metadata, address, int(n.Port)), nil
}

// lives reports whether a node is taken to be alive.
func (v *view) lives(name string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.entries[name].Alive
}

// hasOverflowed reports whether there was no room for a node lately.
func (v *view) hasOverflowed(lately time.Duration) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return !v.overflowed.IsZero() && v.now().Sub(v.overflowed) <= lately
}

// room reports whether a node is known to live, or there are fewer than most that do.
func (v *view) room(name string, most int) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(v.shown)+len(v.entries) < most || name == v.name || v.shown[name] != nil || v.entries[name].Alive {
		return true
	}
	living := len(v.shown)
	for _, p := range v.entries {
		if p.Alive {
			living++
		}
	}
	if living >= most {
		v.overflowed = v.now()
	}
	return living < most
}

// proved records the metadata that came with the answer to a question to a node. It reports whether that is news.
func (v *view) proved(name string, metadata Metadata) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	asked := v.shown[name]
	if asked == nil {
		return false
	}
	if metadata.Board != asked.metadata.Board {
		news := asked.another.Board != metadata.Board
		asked.another = metadata
		return news
	}
	if asked.renewed && asked.metadata.Seq >= metadata.Seq {
		if asked.metadata.Life != metadata.Life {
			asked.renewed = false // the next answer tells which life is the present one
			return false
		}
		metadata = asked.metadata
	}
	return v.believe(name, metadata)
}

// believe records the metadata of a node that no longer needs to be asked.
func (v *view) believe(name string, metadata Metadata) bool {
	_, where, _ := strings.Cut(name, "@")
	at, err := netip.ParseAddrPort(where)
	if err != nil {
		return false // put has seen to that
	}
	v.settle(name)
	v.proves[metadata.Board] = true
	return v.keep(name, metadata, at.Addr(), int(at.Port()))
}

// waits reports whether a node is to be asked still.
func (v *view) waits(name string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.shown[name] != nil
}

// settled is closed when a node needs not be asked any more.
func (v *view) settled(name string) <-chan struct{} {
	v.mu.Lock()
	defer v.mu.Unlock()
	if asked := v.shown[name]; asked != nil {
		return asked.done
	}
	done := make(chan struct{})
	close(done)
	return done
}

func (v *view) settle(name string) {
	if asked := v.shown[name]; asked != nil {
		close(asked.done)
		delete(v.shown, name)
	}
}

// keep stores metadata that has been accepted.
func (v *view) keep(name string, metadata Metadata, address netip.Addr, port int) bool {
	old, known := v.entries[name]
	p := Peer{Metadata: metadata, Address: address, Port: port, Alive: true, Since: old.Since}
	if !known || !old.Alive {
		p.Since = v.now()
	}
	v.entries[name], v.boards = p, nil
	return !known || old != p
}

// markDead notes that memberlist takes a node for dead. It reports whether the node is to be asked first: it lives as
// far as is known here, and its version answers.
func (v *view) markDead(name string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if p := v.entries[name]; !p.Alive || !v.proves[p.Board] {
		return false
	}
	v.graves[name] = true
	return true
}

func (v *view) markedDead(name string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.graves[name]
}

// asks opens the last question to a node that is marked dead. It is false if memberlist has seen that one again.
func (v *view) asks(name string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.graves[name] {
		v.settle(name)
		v.shown[name] = &shown{metadata: v.entries[name].Metadata, done: make(chan struct{})}
	}
	return v.graves[name]
}

// gone records that a node left or died.
func (v *view) gone(name string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.settle(name)
	delete(v.graves, name)
	p, known := v.entries[name]
	if !known || !p.Alive {
		return false
	}
	p.Alive, p.Since = false, v.now()
	v.entries[name], v.boards = p, nil
	v.tidy()
	return true
}

// tidy forgets the dead entries of boards that were seen elsewhere since, our own
// ones, and the oldest dead ones if there are too many.
func (v *view) tidy() {
	best := v.best()
	for name, p := range v.entries {
		present := *best[p.Board]
		if !p.Alive && (p.Board == v.board || (present != p && present.Seq >= p.Seq)) {
			delete(v.entries, name)
		}
	}
	for len(v.entries) > v.most {
		oldest := ""
		for name, p := range v.entries {
			if !p.Alive && (oldest == "" || p.Since.Before(v.entries[oldest].Since)) {
				oldest = name
			}
		}
		if oldest == "" {
			return
		}
		delete(v.entries, oldest)
	}
}
