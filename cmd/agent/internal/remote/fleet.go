package remote

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"muster/agent/control"
	"muster/internal/spelling"
	"muster/profiles"
)

// refreshEvery is how often a command that goes on reads the directory again, to know the boards when one goes away.
const refreshEvery = 5 * time.Second

// Config says which fleet to read.
type Config struct {
	Profile  *profiles.Profile
	Board    profiles.Seed     // the board to ask; zero: any
	CacheDir string            // where addresses are remembered; "": nowhere
	Notify   func(text string) // told when another board or address answers than was asked
}

// Fleet is the transport of a control.Client on a machine that is no board. It asks one board. If that fails it looks
// for any other, and through that for the first one's new address.
type Fleet struct {
	profile   *profiles.Profile
	authority *profiles.Authority
	tls       *tls.Config
	named     profiles.Seed
	file      string
	notify    func(string)

	mu      sync.Mutex
	memory  memory
	home    string // the ID of the board to ask whenever it can be reached; "": not known yet
	current contact
	located time.Time
	clock   time.Time // the board's, at its last answer
}

// Open returns a fleet without connecting to it.
func Open(c Config) (*Fleet, error) {
	authority, err := c.Profile.Authority()
	if err != nil {
		return nil, err
	}
	config, err := control.ReaderTLS(authority)
	if err != nil {
		return nil, err
	}
	f := &Fleet{profile: c.Profile, authority: authority, tls: config, named: c.Board, notify: c.Notify}
	if c.CacheDir != "" {
		f.file = filepath.Join(c.CacheDir, c.Profile.Cluster+"-"+c.Profile.SecretName()+".json")
		f.memory = recall(f.file)
	}
	return f, nil
}

// RoundTrip asks a board. Boards only answer reads, so a request may be repeated.
func (f *Fleet) RoundTrip(req *http.Request) (*http.Response, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for again := false; ; again = true {
		if again || time.Since(f.located) > refreshEvery {
			if err := f.locate(req.Context()); err != nil {
				return nil, err
			}
		}
		resp, err := f.request(req.Context(), f.current.at, f.current.board().ID, req)
		if err == nil {
			f.clock, _ = http.ParseTime(resp.Header.Get("Date"))
			return resp, nil
		}
		if again {
			return nil, notFound(f.profile.Cluster, []error{err})
		}
	}
}

// Directory finds a board, and returns its directory.
func (f *Fleet) Directory(ctx context.Context) (control.Directory, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	err := f.locate(ctx)
	return f.current.Directory, err
}

// Board returns the ID of the board that answered last.
func (f *Fleet) Board() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.current.board().ID
}

// Clock returns the time of the last answer by that board's clock, rounded down to a second; zero: unknown.
func (f *Fleet) Clock() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.clock
}

// locate chooses the board to ask.
func (f *Fleet) locate(ctx context.Context) error {
	f.located = time.Time{}
	found, failed, err := f.search(ctx, f.preferred())
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	if f.home == "" {
		f.home = f.meant(found, len(failed) == 0)
	}
	for _, b := range found.Boards[1:] {
		if at := f.gossipPort(b.Address); b.ID == f.home && b.Alive && at != nil {
			if home, err := f.probe(ctx, at[0], b.ID); err == nil {
				found = home
			}
		}
	}
	f.announce(found, failed)
	if next := f.memory.with(found.Boards); next.Last != f.memory.Last || !slices.Equal(next.Boards, f.memory.Boards) {
		f.memory = next
		next.keep(f.file)
	}
	f.current, f.located = found, time.Now()
	return nil
}

// preferred is the board that is being asked, or the one that the owner named, or the one of the last command.
func (f *Fleet) preferred() source {
	switch {
	case f.current.at.IsValid():
		return addresses(f.current.at)
	case f.named.Host == "":
		return addresses(f.gossipPort(f.memory.byID(f.memory.Last).Address)...)
	}
	return host(f.named)
}

// meant returns the ID of the board that the owner means, after the first search.
func (f *Fleet) meant(found contact, direct bool) string {
	if direct || f.named.Host == "" {
		return found.board().ID
	}
	return cmp.Or(f.memory.named(f.named.Host).ID, memory{}.with(found.Boards).named(f.named.Host).ID)
}

// announce tells the owner if the answers come from elsewhere than expected.
func (f *Fleet) announce(found contact, failed []error) {
	board, before := found.board(), f.current.board()
	asking := fmt.Sprintf("asking %s at %s", board.Name, found.at.Addr())
	switch {
	case before.ID == board.ID && f.current.at == found.at:
	case before.ID == "" && (f.named.Host == "" || len(failed) == 0):
	case before.ID == "" && board.ID == f.home && f.gossipPort(f.named.Host) == nil:
		// The owner named this very board, by a name that only the fleet knows.
	case before.ID == "" && f.home != "" && f.gossipPort(f.named.Host) == nil:
		f.notify(fmt.Sprintf("%s does not answer; %s", f.named.Host, asking))
	case before.ID == "" && f.home == "" && len(failed) > 0:
		var names []string
		for _, b := range found.Boards {
			names = append(names, b.Name)
		}
		f.notify(fmt.Sprintf("%v%s; %s", failed[0], spelling.Suggest(f.named.Host, names), asking))
	case len(failed) > 0:
		f.notify(fmt.Sprintf("%v; %s", failed[0], asking))
	default:
		f.notify(asking)
	}
}
