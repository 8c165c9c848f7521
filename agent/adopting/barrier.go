package adopting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

const (
	barrierPoll = 200 * time.Millisecond
	// flagTTL is how long a flag lasts whose board has gone away.
	flagTTL = 30 * time.Second
	// gone is how long the cluster must be silent before this board looks whether another one has ended its server.
	gone = 2 * time.Second
)

// signals are what boards tell each other through the running cluster.
type signals interface {
	SetFlag(ctx context.Context, f etcd.Flag, member string, life time.Duration) error
	HasFlag(ctx context.Context, f etcd.Flag, member string) (bool, error)
	Runs(ctx context.Context, m etcd.Member) bool // its old server takes connections
}

// leases are signals by leases in the cluster, and by its peer ports.
type leases struct{ *etcd.Client }

func (leases) Runs(ctx context.Context, m etcd.Member) bool {
	ctx, cancel := context.WithTimeout(ctx, 3*gone)
	defer cancel()
	return slices.ContainsFunc(m.PeerURLs, func(url string) bool {
		if view, err := etcd.ViewOf(ctx, url); err == nil {
			return !current(view) // else an agent has the port by now
		}
		return etcd.Knock(ctx, url, etcd.TLSFiles{}) == nil
	})
}

// Meet waits until members are adopted on all boards of a cluster at the same time, and returns when each board knows
// that. They tell each other by leases in the cluster itself. waits is called with the names of those that are missing,
// whenever they change. ctx ends the wait only as long as no other board can rely on this one. The wait also ends when
// another member turns out to be adopted: its board has resumed after a failure, and raises no flag any more.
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
		// Another board may see the next flag and end its server, so an order to stop comes too late from here on.
		err = agree(context.WithoutCancel(ctx), leases{c}, f)
	}
	if err != nil && len(adoptedPeers(ctx, f)) > 0 {
		return nil
	}
	return err
}

// ready returns when all boards have said that they are.
func ready(ctx context.Context, c signals, f Facts, waits func(missing []string)) error {
	var before []string
	for {
		if err := c.SetFlag(ctx, etcd.FlagReady, f.Own, flagTTL); err != nil {
			return err
		}
		// Whoever goes already does not renew the first flag.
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

// agree says that this board has seen all others ready, and returns when all have said so. Nobody can see all of these
// flags once this board's own has ended: only then may it turn back.
func agree(ctx context.Context, c signals, f Facts) error {
	said, silent := false, time.Time{}
	look := func() (stands bool, missing []string, err error) {
		if !said {
			if err := c.SetFlag(ctx, etcd.FlagGoing, f.Own, flagTTL); err != nil {
				return false, nil, err // it may be set all the same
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
			said = false // the last one was slow: say it again, or it would go alone
		case err == nil && !stands:
			return fmt.Errorf("the command was stopped on %s; run it again on all boards", strings.Join(missing, ", "))
		case err == nil && len(missing) == 0:
			return linger(ctx)
		case err == nil:
			silent = time.Time{}
		case silent.IsZero():
			silent = time.Now()
		case time.Since(silent) > gone && slices.ContainsFunc(f.Members, func(m etcd.Member) bool {
			return m.ID != f.Own && !c.Runs(ctx, m)
		}):
			return nil // that board has seen all flags, and ended its server
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

// linger lets the others see the flags too, before the cluster that has them ends.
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

// turn is how long a board may take to go on with its member before the next one may begin.
const lockHold = 90 * time.Second

// AwaitTurn waits until no other board restarts its member, and takes the lock for that. The agent gives it back once
// the member is well. waits is called once if another board has it.
func AwaitTurn(ctx context.Context, s Server, f Facts, waits func()) error {
	c, err := s.dial()
	if err != nil {
		return err
	}
	defer c.Close()
	for said := false; ; {
		_, err := c.TakeTurn(ctx, f.Own, lockHold)
		if err == nil {
			return checkOthersAnswer(ctx, c, f)
		}
		if !errors.Is(err, bootstrap.ErrTurnTaken) {
			return err
		}
		if !said {
			said = true
			waits()
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

// checkOthersAnswer gives the turn back unless all other members answer. The lock of a board whose adoption has failed ends by
// itself, and a second member down would cost the quorum.
func checkOthersAnswer(ctx context.Context, c *etcd.Client, f Facts) error {
	for _, m := range f.Members {
		if _, _, answers := statusOf(ctx, c, m); !answers && m.ID != f.Own {
			_, _ = c.ReleaseTurn(context.WithoutCancel(ctx), f.Own) // else it ends by itself
			return fmt.Errorf("member %s does not answer any more; finish its adoption first", cmp.Or(m.Name, m.ID))
		}
	}
	return nil
}
