package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
)

// way is one of the two ways to run a cluster. A step that one of them has no need of does nothing.
type way interface {
	name() string
	// start starts what will be so many voters, on boards with empty disks.
	start(voters int, on []*boards.Board)
	// founded notes what will be needed of a cluster that works.
	founded(ctx context.Context, c fleet.Roles) error
	// identity is a client's TLS configuration, nil while there is none yet.
	identity() *tls.Config
	// moved does what has to be done after boards have moved.
	moved(ctx context.Context, c fleet.Roles, on ...*boards.Board) error
	// restart cleanly stops what runs on a board, as an upgrade does, and starts it again.
	restart(ctx context.Context, b *boards.Board) error
	// back starts again what was on boards that lost their power.
	back(on ...*boards.Board)
	// settling is how long a cluster must have been whole before a voter dies that is to be replaced without delay.
	settling() time.Duration
	// due waits until the seat of a voter that is dead may be taken, and returns since when.
	due(ctx context.Context, c fleet.Roles, dead *boards.Board) (time.Time, error)
	// replace gives the dead voter's seat to the standby.
	replace(ctx context.Context, c fleet.Roles, dead *boards.Board) error
	// wants says, before an event, how many voters there are to be from now on.
	wants(voters int, c fleet.Roles)
	// seat switches on boards with empty disks, if need be, and makes them voters beside those that are there.
	seat(ctx context.Context, voters, add []*boards.Board) error
}

// lifeLab is the boards on which a cluster is kept in one of the two ways, for one round after the other.
type lifeLab struct {
	*fleet.Fleet
	way      way
	round    int
	never    bool      // it does not come back from the event
	whole    time.Time // since when the cluster of this round has been whole
	watching sync.WaitGroup
	waiters  waiters // of this round, if its event has any
}

func newLifeLabOf(t testing.TB, boards int) *lifeLab {
	t.Helper()
	l := &lifeLab{Fleet: fleet.NewAlone(t, boards)}
	t.Cleanup(l.watching.Wait)
	return l
}

// play is one round of an event.
func (l *lifeLab) play(e lifeEvent, round int) figures {
	l.T.Helper()
	l.round = round
	for _, b := range l.Boards() {
		b.Plug()
		b.PowerCut()
		b.Wipe()
	}
	l.Move(netip.MustParsePrefix("10.77.0.0/16"), l.Boards()...)
	before := l.Logged()
	f := e.play(l)
	l.PowerCut() // what runs next has the machine to itself
	keepLogs(l.Fleet, fmt.Sprintf("%s-%s-%d", l.way.name(), e.name, round), l.LogsSince(before))
	return f
}

// found makes a cluster of so many voters on some of the boards, the first ones of them where the way has the choice.
func (l *lifeLab) found(voters int, on []*boards.Board) fleet.Roles {
	l.T.Helper()
	ctx, cancel := context.WithTimeout(l.T.Context(), fleet.Patience)
	defer cancel()
	for _, b := range on {
		b.PowerOn()
	}
	l.way.start(voters, on)
	c, err := l.untilCast(ctx, voters, on)
	if err == nil {
		err = l.way.founded(ctx, c)
	}
	if err != nil {
		l.T.Fatalf("%s: founding: %v", l.way.name(), err)
	}
	l.whole = time.Now()
	return c
}

// finish waits until writes flow steadily after an event, and ends the writer. whole is when the cluster was whole
// again, zero where that is not asked.
func (l *lifeLab) finish(w *fleet.Writer, event, whole time.Time) figures {
	l.T.Helper()
	ctx, cancel := context.WithTimeout(l.T.Context(), fleet.Patience)
	defer cancel()
	from := event
	if whole.After(from) {
		from = whole
	}
	if err := w.UntilSteady(ctx, from); err != nil {
		l.T.Fatalf("%s: %v", l.way.name(), err)
	}
	end := time.Now() // what comes later is the end of the writer
	w.Halt()
	f := figures{gap: w.GapBetween(event, end), stalls: l.endWaiters(event, from)}
	if _, err := w.Verify(); err != nil {
		l.T.Errorf("%s: %v", l.way.name(), err)
	}
	if !whole.IsZero() {
		f.whole = whole.Sub(event)
	}
	return f
}

// mend takes the way's steps after an event while it is watched when these boards are the voters again.
func (l *lifeLab) mend(voters []*boards.Board, steps func(context.Context) error) time.Time {
	l.T.Helper()
	ctx, cancel := context.WithTimeout(l.T.Context(), 2*fleet.Patience)
	defer cancel()
	watched := l.watch(ctx, voters)
	if err := steps(ctx); err != nil {
		l.T.Fatalf("%s: %v", l.way.name(), err)
	}
	whole := <-watched
	if whole.err != nil {
		l.T.Fatalf("%s: not whole again: %v", l.way.name(), whole.err)
	}
	return whole.at
}

const (
	// pulse is how often a put is begun, and so how fine a gap is measured.
	pulse = 10 * time.Millisecond
	// pulseLimit bounds one put. It does not limit what is measured: others are begun meanwhile.
	pulseLimit = 3 * time.Second
)

// pulse starts a writer that begins a put every pulse, so that one which hangs does not hide that others would be
// accepted. It returns when the first one was.
func (l *lifeLab) pulse(through ...*boards.Board) *fleet.Writer {
	l.T.Helper()
	w := &fleet.Writer{T: l.T, Writer: workload.Start(l.T, l.client(through...),
		workload.Terms{Workers: 1, Pause: pulse, Limit: pulseLimit, Overlap: true})}
	l.retry("the first write", func(context.Context) error {
		if w.Acknowledged() == 0 {
			return errors.New("none is acknowledged")
		}
		return nil
	})
	return w
}
