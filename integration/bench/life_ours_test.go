package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
)

const profileInPlace = "/etc/muster/profile.yaml"

// ours is the way of the agent, which does everything by itself.
type ours struct {
	*lifeLab
	profile fleet.Profile
}

func oursOn(l *lifeLab) *lifeLab {
	l.T.Helper()
	l.way = &ours{lifeLab: l, profile: fleet.Profile{Cluster: "lab", Secret: l.NewSecret(),
		Seeds: []string{l.Board(1).Address(), l.Board(2).Address()}}}
	return l
}

func (o *ours) name() string { return "ours" }

func (o *ours) start(voters int, on []*boards.Board) {
	o.T.Helper()
	o.profile.Boards, o.profile.Voters, o.profile.JoinOnly, o.profile.ReplaceAfter = len(on), voters, false,
		fleet.ReplaceAfter
	o.run(on...)
}

// run puts the profile in place and starts the agents as their unit does.
func (o *ours) run(on ...*boards.Board) {
	o.T.Helper()
	for _, b := range on {
		b.WriteFile(profileInPlace, o.profile.YAML(), 0o600)
		if os.Getenv(logsEnv) != "" {
			b.Start("run", "--log-level", "debug")
		} else {
			b.Start("run")
		}
	}
}

func (o *ours) founded(context.Context, fleet.Roles) error { return nil }

// identity is the certificate that the first board made for itself; nil before it did.
func (o *ours) identity() *tls.Config {
	const dir = "/var/lib/muster/pki/"
	config, err := fleet.TLSFrom(o.Board(1), dir+"ca.pem", dir+"agent.pem", dir+"agent-key.pem")
	if err != nil {
		return nil
	}
	return config
}

func (o *ours) moved(context.Context, fleet.Roles, ...*boards.Board) error { return nil }

func (o *ours) restart(ctx context.Context, b *boards.Board) error {
	if _, stderr, code := b.Exec(ctx, "agent", "service", "restart"); code != 0 {
		return fmt.Errorf("restart board %d: exit %d: %s", b.Index, code, strings.TrimSpace(stderr))
	}
	return nil
}

func (o *ours) back(on ...*boards.Board) {
	o.T.Helper()
	o.run(on...)
}

// settling lets the minute in which boards have come, and the leader replaces nobody, end before a seat can be due.
func (o *ours) settling() time.Duration { return time.Minute - fleet.ReplaceAfter }

// due waits for the moment at which the leader's status says that the seat will move.
func (o *ours) due(ctx context.Context, c fleet.Roles, dead *boards.Board) (time.Time, error) {
	var at time.Time
	if err := retryUntil(ctx, fleet.CallLimit, func(ctx context.Context) error {
		s, err := fleet.View(ctx, c.Leader)
		if err != nil {
			return err
		}
		if !strings.Contains(s.Board.Why, dead.Hostname+" has been offline for") || len(s.Next) == 0 || s.Next[0].At == nil {
			return errors.New("board " + c.Leader.Hostname + " says: " + s.Board.Why)
		}
		at = *s.Next[0].At
		return nil
	}); err != nil {
		return at, err
	}
	select {
	case <-time.After(time.Until(at)):
		return at, nil
	case <-ctx.Done():
		return at, ctx.Err()
	}
}

func (o *ours) replace(context.Context, fleet.Roles, *boards.Board) error { return nil }

// wants restarts the agents that run with another profile, as an owner does who changes it.
func (o *ours) wants(voters int, c fleet.Roles) {
	o.T.Helper()
	for _, b := range c.Voters {
		o.StopAgent(b)
	}
	o.profile.Boards, o.profile.Voters = max(o.profile.Boards, voters), voters
	o.run(c.Voters...)
	o.retry("the cluster is back", func(ctx context.Context) error { return o.untilWhole(ctx, c.Voters) })
}

func (o *ours) seat(_ context.Context, _, add []*boards.Board) error {
	o.profile.JoinOnly = true // as on all boards that come later
	o.run(add...)
	return nil
}
