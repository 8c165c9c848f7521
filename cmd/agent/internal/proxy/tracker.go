package proxy

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/endpoint"
	"muster/bootstrap/etcd"
	"muster/systemd"
)

const (
	pollEvery = time.Second
	// patience is how long a member may fail its polls before its clients move: three of etcd's default election
	// timeouts. An outage is reported after the same time.
	patience = 3 * time.Second
	// headStart is how long the first clients wait for silent addresses.
	headStart = 300 * time.Millisecond
	// Searches slow down to slowestSearch as an outage lasts.
	slowestSearch = 15 * time.Second
)

// tracker follows the voters with one certificate, and aims the endpoint at them.
type tracker struct {
	Config
	cert     *Certificate
	aimAt    func(endpoint.Members)
	contacts contacts
	pinned   atomic.Pointer[pin]

	// These belong to run.
	memory   *memory
	answers  answers
	voters   []string
	served   time.Time // when a member last served, or the tracker began
	serving  bool
	reported string
}

func newTracker(c Config, cert *Certificate, aim func(endpoint.Members)) *tracker {
	t := &tracker{Config: c, cert: cert, aimAt: aim, contacts: contacts{tls: cert.tls, tunnel: c.Tunnel},
		memory: readMemory(c.StateDir, cert, c.Log), answers: answers{}, served: time.Now()}
	t.pinned.Store(new(firstPin(clusterOf(cert.Fleet), hostsOf(cert.Endpoints), t.memory.remembered)))
	return t
}

// verify reports whether a member of the pinned cluster is at an address now. It needs no leader.
func (t *tracker) verify(ctx context.Context, at string) bool {
	var id string
	return t.contacts.ask(ctx, at, func(ctx context.Context, member *etcd.Contact) (err error) {
		id, _, err = member.Voters(ctx, false)
		return err
	}) == nil && id == t.pinned.Load().id
}

// run polls until ctx ends. No poll waits for another, so a dead board delays nothing.
func (t *tracker) run(ctx context.Context) {
	defer t.contacts.close()
	var tasks sync.WaitGroup
	defer tasks.Wait()
	found, answered, searched := make(chan string), make(chan answer), make(chan time.Time)
	asking := map[string]bool{}
	poll := func(at string) {
		// The owner may have written the proxy's own address into env.
		if !asking[at] && (at != t.Listen.String() || t.Tunnel != nil) {
			asking[at] = true
			tasks.Go(func() { send(ctx, answered, t.contacts.poll(ctx, at, *t.pinned.Load())) })
		}
	}
	var lastSearch time.Time // when it ended; zero while one runs
	startSearch := func(remembered []string) {
		known := knownPorts(t.cert, t.Seeds, remembered)
		if t.Tunnel != nil {
			for _, at := range siteSearch(known, t.answers) {
				poll(at)
			}
			lastSearch = time.Now()
			return
		}
		lastSearch = time.Time{}
		tasks.Go(func() {
			search(ctx, t.cert, known, func(at string) { send(ctx, found, at) })
			send(ctx, searched, time.Now())
		})
	}
	startSearch(t.memory.Addresses)
	tick, early := time.Tick(pollEvery), time.After(headStart)
	for {
		select {
		case <-ctx.Done():
			return
		case <-early:
			early = nil
		case lastSearch = <-searched:
		case at := <-found:
			poll(at)
			continue
		case a := <-answered:
			delete(asking, a.at)
			t.answers[a.at] = a
		case <-tick:
			// Without a pin, only whole searches count, so that the fastest cluster does not win.
			if t.pinned.Load().id == "" && len(asking) > 0 {
				continue
			}
			for _, at := range t.due() {
				poll(at)
			}
			pause := min(time.Since(t.served)/10, slowestSearch)
			if !t.serving && !lastSearch.IsZero() && time.Since(lastSearch) >= pause {
				startSearch(t.memory.Addresses)
			}
		}
		complete := len(asking) == 0 && !lastSearch.IsZero()
		if ctx.Err() == nil && (complete || early == nil && t.pinned.Load().id != "") {
			t.aim()
		}
	}
}

func send[T any](ctx context.Context, to chan<- T, value T) {
	select {
	case to <- value:
	case <-ctx.Done():
	}
}

// due returns the addresses to poll: the voters', and those of other clusters, whose answers must not go stale.
func (t *tracker) due() []string {
	members, _ := t.answers.members(t.pinned.Load().cluster)
	return slices.Concat(t.voters, members.Foreign)
}

// aim acts on the latest answers. A new pin is on the disk before a client follows it.
func (t *tracker) aim() {
	next := t.pinned.Load().next(t.answers, time.Since(t.served), slices.Concat(t.memory.Addresses, t.cert.addresses()))
	pinned := next.cluster
	members, voters := t.answers.members(pinned)
	members.LastResort = t.answers.failedVoters(next)
	if t.serving = len(members.Others) > 0; t.serving {
		t.voters, t.served = voters, time.Now()
		t.memory.keep(next)
		maps.DeleteFunc(t.answers, func(_ string, a answer) bool { return a.err != nil }) // they explain only an outage
	}
	t.pinned.Store(&next)
	t.aimAt(members)
	if t.serving {
		t.report(zerolog.InfoLevel, fmt.Sprintf("serving cluster %s through the voters %s", pinned,
			strings.Join(voters, ", ")))
	} else if time.Since(t.served) >= t.Tunnel.Allow(patience) {
		t.report(zerolog.ErrorLevel, t.answers.trouble(pinned, t.cert.leaf, time.Now(), t.memory.path))
	}
}

// report logs a new state, and shows it in `systemctl status`.
func (t *tracker) report(level zerolog.Level, state string) {
	if state != t.reported {
		t.reported = state
		t.Log.WithLevel(level).Msg(state)
		_ = new(systemd.Notifier).Status(state) // the log has it
	}
}
