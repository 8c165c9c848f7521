package remote

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/via"
	"muster/internal/spelling"
	"muster/profiles"
)

// refreshEvery is how often a command that goes on reads the directory again, to know the boards when one goes away.
const refreshEvery = 5 * time.Second

// Config says which fleet to ask.
type Config struct {
	Profile  *profiles.Profile
	Board    profiles.Seed // the board to ask; zero: any
	CacheDir string        // where addresses are remembered; "": nowhere
	// Via has the ssh host through which the fleet is reached. That may be [NoVia], or "" for the remembered one.
	Via via.Config
	// ViaFile is where that host is remembered, beside the profile; "": the profile is not a file.
	ViaFile string
	// AnnounceVia is called before the first login to an ssh host. It may be nil.
	AnnounceVia func(host string)
	// CallerCacheDir is the CacheDir of the user who called sudo, or "". It is only read.
	CallerCacheDir string
	Notify         func(text string) // told when another board or address answers than was asked
	Changes        bool              // the command needs a board that accepts changes
	Bound          bool              // the command concerns the board that is named, and no other may answer first
	Stored         bool              // the command names something that an earlier command has shown on its board, such as a snapshot
	// Source names a snapshot that the command reads, on whichever board stores it; "": none.
	Source string
	// Version is the version of Muster whose boards the command prefers; "": none.
	Version string
	// SawCluster is called when the first board with a cluster has answered. It may be nil.
	SawCluster func()
}

// Fleet is the transport of a control.Client on a machine that is no board. It asks one board. If that fails it looks
// for any other, and through that for the first one's new address.
type Fleet struct {
	profile     *profiles.Profile
	authority   *profiles.Authority
	secrets     atomic.Pointer[[]*tls.Config]         // the newest first
	authorities atomic.Pointer[[]*profiles.Authority] // of those secrets
	config      Config
	opened      time.Time
	tunnel      *via.Tunnel             // nil: the boards are reached directly
	trusted     atomic.Pointer[keyring] // the only boards that are believed; nil: all that have the secret
	changeSent  atomic.Bool             // a request for a change was sent

	mu        sync.Mutex
	files     []string // the memory, under the name of each secret
	memory    memory
	suggested []place             // see Suggest
	lost      []string            // the names and IDs of the boards that the command expels
	target    control.Whereabouts // the board that gets requests for changes; zero: none has answered yet
	failure   error               // of the last search
	home      string              // the ID of the board to ask whenever it can be reached; "": not known yet
	direct    place               // where a board has answered at the host of Config.Board; zero: none has
	current   contact
	located   time.Time
	restarts  bool      // see ExpectRestarts
	clock     time.Time // the board's, at its last answer
}

// Open returns a fleet without connecting to it.
func Open(c Config) (*Fleet, error) {
	authority, err := c.Profile.Authority()
	if err != nil {
		return nil, err
	}
	f := &Fleet{profile: c.Profile, authority: authority, config: c, opened: time.Now()}
	f.secrets.Store(new([]*tls.Config))
	f.authorities.Store(new([]*profiles.Authority))
	f.chooseRoute()
	return f, f.AddSecret(c.Profile.Secret)
}

// AddSecret makes the fleet prefer a further secret, on the boards that have it.
func (f *Fleet) AddSecret(secret profiles.Secret) error {
	p := f.profile.With(secret)
	authority, err := p.Authority()
	if err != nil {
		return err
	}
	config, err := control.ReaderTLS(authority)
	if err != nil {
		return err
	}
	config.NextProtos = []string{p.SecretName()}
	f.authorities.Store(new(append([]*profiles.Authority{authority}, *f.authorities.Load()...)))
	f.secrets.Store(new(append([]*tls.Config{config}, *f.secrets.Load()...)))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.storeRoute(f.current.at.IsValid())
	if f.config.CacheDir == "" {
		return nil
	}
	file := filepath.Join(f.config.CacheDir, p.Cluster+"-"+p.SecretName()+".json")
	if f.files = append(f.files, file); f.target.ID != "" {
		f.memory.Keys = f.memory.Keys.without(f.lost)
		f.memory.keep(file)
	} else if known := readMemory(file); known.Last != "" {
		f.memory = known
	}
	return nil
}

// RoundTrip asks a board.
func (f *Fleet) RoundTrip(req *http.Request) (*http.Response, error) {
	if !control.Repeatable(req) {
		return f.sendOnce(req)
	}
	for again := false; ; again = true {
		to, err := f.contact(req.Context(), again)
		if err != nil {
			return nil, err
		}
		resp, err := f.request(req.Context(), to.at, to.board().ID, req)
		if err == nil {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.clock, _ = http.ParseTime(resp.Header.Get("Date"))
			resp.Header.Set(control.BoardHeader, to.board().Name)
			return resp, nil
		}
		if again {
			return nil, f.notFound([]error{err})
		}
	}
}

// contact returns the board to ask. With anew it searches in any case.
func (f *Fleet) contact(ctx context.Context, anew bool) (contact, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	// An owner who watches a new fleet may stop the command the moment that it shows a cluster.
	awaitsCluster := f.config.SawCluster != nil && f.current.Cluster == ""
	if anew || awaitsCluster || time.Since(f.located) > refreshEvery {
		if err := f.locate(ctx); err != nil {
			return contact{}, err
		}
	}
	return f.current, nil
}

// Directory finds a board, and returns its directory.
func (f *Fleet) Directory(ctx context.Context) (control.Directory, error) {
	c, err := f.contact(ctx, true)
	return c.Directory, err
}

// Boards returns the boards that the last answer named, first the one that gave it. It asks nobody.
func (f *Fleet) Boards() []control.Whereabouts {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.current.Boards
}

// Board returns the ID of the board that answered last.
func (f *Fleet) Board() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.current.board().ID
}

// Target returns the board that gets the requests that change something.
func (f *Fleet) Target() control.Whereabouts {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.target
}

// Err returns why the last search that ran to its end found no board, or nil.
func (f *Fleet) Err() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failure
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
	found, failed, err := f.choose(ctx)
	if err != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	if f.failure = err; err != nil {
		return err
	}
	if f.target.ID == "" {
		f.target = found.board()
	}
	if !f.current.at.IsValid() {
		f.storeRoute(true)
	}
	f.announce(found, failed)
	if found.Cluster != "" && f.current.Cluster == "" && f.config.SawCluster != nil {
		f.config.SawCluster()
	}
	next := f.memory.with(found.Boards)
	if next.Keys = next.Keys.meet(found.Directory, f.opened); !reflect.DeepEqual(next, f.memory) {
		f.memory = next
		for _, file := range f.files {
			next.keep(file)
		}
	}
	f.rememberHistory(found.Directory)
	f.current, f.located, f.clock = found, time.Now(), found.clock
	return nil
}

// choose finds any board, and through it the one that the owner means, or else one that suits the command. failed is
// why the preferred address gave none.
func (f *Fleet) choose(ctx context.Context) (found contact, failed []error, err error) {
	if found, failed, err = f.search(ctx, f.preferred()); err != nil {
		return found, nil, err
	}
	if f.home == "" && f.config.Board.Host == "" {
		found = f.bySource(ctx, f.byVersion(ctx, f.capable(ctx, f.majority(ctx, found))))
	}
	if f.home == "" {
		f.home = f.meant(found, len(failed) == 0)
		found = f.beyond(ctx, found, f.home)
	}
	home := f.home
	if f.config.Changes {
		home = cmp.Or(f.target.ID, home)
	}
	var others []place
	for _, b := range found.Boards[1:] {
		at := f.gossipPort(b.Address)
		if at == nil {
			continue
		}
		if others = append(others, at...); b.ID == home && b.Alive {
			if c, err := f.probe(ctx, at[0], b.ID); err == nil {
				found = c
			}
		}
	}
	named, first := f.config.Board.Host != "", f.target.ID == ""
	if first && named && f.config.Bound && found.board().ID != f.home {
		return found, nil, &StandInError{Meant: f.config.Board.Host}
	}
	objection := f.objection(ctx, found)
	if objection == nil || first && named && found.board().ID == f.home {
		return found, failed, objection
	}
	other, errs := f.first(ctx, func(c contact) error { return f.objection(ctx, c) }, addresses(others...))
	if other.at.IsValid() {
		if !f.current.at.IsValid() && !named { // announce names all other changes
			f.config.Notify(fmt.Sprintf("%s runs a version of Muster that is too old, asking %s instead",
				found.board().Name, other.board().Name))
		}
		return other, failed, nil
	}
	if i := slices.IndexFunc(errs, func(err error) bool { return errors.Is(err, control.ErrRefused) }); i >= 0 {
		objection = errs[i]
	}
	return found, nil, objection
}

// preferred is the board that is being asked, or the one that the owner named, or the one of the last command.
func (f *Fleet) preferred() source {
	switch {
	case f.current.at.IsValid():
		return addresses(f.current.at)
	case f.config.Board.Host == "":
		return addresses(f.gossipPort(f.memory.byID(f.memory.Last).Address)...)
	}
	return f.host(f.config.Board)
}

// meant returns the ID of the board that the owner means, after the first search.
func (f *Fleet) meant(found contact, direct bool) string {
	if direct || f.config.Board.Host == "" {
		f.direct = found.at
		return found.board().ID
	}
	return cmp.Or(f.memory.named(f.config.Board.Host).ID, memory{}.with(found.Boards).named(f.config.Board.Host).ID)
}

// announce tells the owner if the answers come from elsewhere than expected.
func (f *Fleet) announce(found contact, failed []error) {
	board, before := found.board(), f.current.board()
	asking := fmt.Sprintf("asking %s at %s", board.Name, found.at.Host)
	switch {
	case f.restarts, before.ID == board.ID && f.current.at == found.at:
	case before.ID == "" && (f.config.Board.Host == "" || len(failed) == 0):
	case before.ID == "" && board.ID == f.home && f.gossipPort(f.config.Board.Host) == nil:
		// The owner named this very board, by a name that only the fleet knows.
	case before.ID == "" && f.home != "" && f.gossipPort(f.config.Board.Host) == nil:
		f.config.Notify(fmt.Sprintf("%s does not respond, %s", f.config.Board.Host, asking))
	case before.ID == "" && f.home == "" && len(failed) > 0:
		var names []string
		for _, b := range found.Boards {
			names = append(names, b.Name)
		}
		f.config.Notify(fmt.Sprintf("%v%s, %s instead", failed[0], spelling.Suggest(f.config.Board.Host, names), asking))
	case len(failed) > 0:
		f.config.Notify(fmt.Sprintf("%v, %s", failed[0], asking))
	default:
		f.config.Notify(asking)
	}
}

// ExpectRestarts says that boards will restart on purpose from now on, so a change of the answering board is no news.
// f may be nil.
func (f *Fleet) ExpectRestarts() {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.restarts = true
}
