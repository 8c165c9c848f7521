package adopting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

const (
	barrierPoll = 200 * time.Millisecond
	// flagTTL is how long a flag outlasts the board that set it.
	flagTTL = 30 * time.Second
	// gone is how long the cluster must be silent before this board checks whether another one has stopped its server.
	gone = 2 * time.Second
)

// signals is how boards communicate through the running cluster.
type signals interface {
	SetFlag(ctx context.Context, f etcd.Flag, member string, life time.Duration) error
	HasFlag(ctx context.Context, f etcd.Flag, member string) (bool, error)
	Runs(ctx context.Context, m etcd.Member) bool // the old server accepts connections
}

// leases implements signals with etcd leases and probes of the peer ports.
type leases struct{ *etcd.Client }

func (leases) Runs(ctx context.Context, m etcd.Member) bool {
	ctx, cancel := context.WithTimeout(ctx, 3*gone)
	defer cancel()
	return slices.ContainsFunc(m.PeerURLs, func(url string) bool {
		if view, err := etcd.ViewOf(ctx, url); err == nil {
			return !current(view) // a current version means that an agent serves the port
		}
		return etcd.Knock(ctx, url, etcd.TLSFiles{}) == nil
	})
}

// Meet is the barrier for adopting all members at once. It returns when every board is ready and knows that the others
// are. The boards signal through leases in the old cluster. waits is called with the names of the missing members
// whenever they change.
//
// ctx cancels the wait only until another board may rely on this one. The wait also ends if another member is already
// adopted: its board has resumed after a failure and no longer sets flags.
func Meet(ctx context.Context, s Server, f Facts, waits func(missing []string)) error {
	c, err := s.dial()
	if err != nil {
		return err
	}
	defer c.Close()
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		for len(adoptedPeers(waiting, f)) == 0 {
			select {
			case <-waiting.Done():
				return
			case <-time.After(time.Second):
			}
		}
		stop()
	}()
	if err = ready(waiting, leases{c}, f, waits); err == nil {
		// Another board may see FlagGoing and stop its server, so it is too late to cancel.
		err = agree(context.WithoutCancel(ctx), leases{c}, f)
	}
	if err != nil && len(adoptedPeers(ctx, f)) > 0 {
		return nil
	}
	return err
}

// ready is the first phase. It sets FlagReady and returns when all boards have set a flag.
func ready(ctx context.Context, c signals, f Facts, waits func(missing []string)) error {
	var before []string
	for {
		if err := c.SetFlag(ctx, etcd.FlagReady, f.Own, flagTTL); err != nil {
			return err
		}
		// A board in the second phase no longer renews FlagReady.
		missing, err := without(ctx, c, f, etcd.FlagReady, etcd.FlagGoing)
		if err != nil {
			return err
		}
		if len(missing) == 0 {
			return nil
		}
		if !slices.Equal(missing, before) {
			waits(missing)
			before = missing
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

// agree is the second phase. It sets FlagGoing and returns when all boards have set it. This board may back out only
// after its own flag has expired, because then no board can see all flags.
func agree(ctx context.Context, c signals, f Facts) error {
	said, silent := false, time.Time{}
	look := func() (stands bool, missing []string, err error) {
		if !said {
			if err := c.SetFlag(ctx, etcd.FlagGoing, f.Own, flagTTL); err != nil {
				return false, nil, err // the flag may be set despite the error
			}
			said = true
		}
		if stands, err = c.HasFlag(ctx, etcd.FlagGoing, f.Own); err == nil {
			missing, err = without(ctx, c, f, etcd.FlagGoing)
		}
		return stands, missing, err
	}
	for {
		stands, missing, err := look()
		switch {
		case err == nil && !stands && len(missing) == 0:
			said = false // the last board was slow: set the flag again, or that board would go on alone
		case err == nil && !stands:
			return fmt.Errorf("the command was interrupted on %s. Run it again on all boards that have a member of "+
				"this cluster", strings.Join(missing, ", "))
		case err == nil && len(missing) == 0:
			return linger(ctx)
		case err == nil:
			silent = time.Time{}
		case silent.IsZero():
			silent = time.Now()
		case time.Since(silent) > gone && slices.ContainsFunc(f.Members, func(m etcd.Member) bool {
			return m.ID != f.Own && !c.Runs(ctx, m)
		}):
			return nil // that board has seen all flags and stopped its server
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

// linger gives the other boards time to see the flags before the old cluster stops.
func linger(ctx context.Context) error {
	for range 3 {
		if err := pause(ctx); err != nil {
			return err
		}
	}
	return nil
}

// without names the other members whose boards have set none of these flags.
func without(ctx context.Context, c signals, f Facts, flags ...etcd.Flag) (missing []string, err error) {
	for _, m := range f.Members {
		has := m.ID == f.Own
		for i := 0; i < len(flags) && !has; i++ {
			if has, err = c.HasFlag(ctx, flags[i], m.ID); err != nil {
				return nil, err
			}
		}
		if !has {
			missing = append(missing, cmp.Or(m.Name, m.ID))
		}
	}
	return missing, nil
}

func pause(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(barrierPoll):
		return nil
	}
}

// lockHold is how long a board may take to bring its member back before the next board may begin.
const lockHold = 90 * time.Second

// AwaitRestartLock waits for the restart lock and takes it. The agent releases the lock once the member is healthy. waits is
// called once if another board holds the lock.
func AwaitRestartLock(ctx context.Context, s Server, f Facts, waits func()) error {
	c, err := s.dial()
	if err != nil {
		return err
	}
	defer c.Close()
	waits = sync.OnceFunc(waits)
	for {
		_, err := c.TakeRestartLock(ctx, f.Own, lockHold)
		if err == nil {
			return checkOthersAnswer(ctx, c, f)
		}
		if !errors.Is(err, bootstrap.ErrRestartLockTaken) {
			return err
		}
		waits()
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

// checkOthersAnswer releases the restart lock and fails unless all other members answer. The lock of a failed adoption
// expires while its member is still down, and a second member down would cost the quorum.
func checkOthersAnswer(ctx context.Context, c *etcd.Client, f Facts) error {
	for _, m := range f.Members {
		if _, _, answers := statusOf(ctx, c, m); !answers && m.ID != f.Own {
			_, _ = c.ReleaseRestartLock(context.WithoutCancel(ctx), f.Own) // on failure the lock expires
			return fmt.Errorf("member %s has stopped responding, so stopping this board's member too could cost the "+
				"quorum. Finish adopting that member first", cmp.Or(m.Name, m.ID))
		}
	}
	return nil
}
