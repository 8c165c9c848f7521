package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
)

// Clients that send one request at a time and wait for its answer, as most programs do.

const (
	localEndpoint = "https://127.0.0.1:2379"
	// waitLimit is longer than etcd holds a request, so that the server ends the wait and not the client.
	waitLimit = 15 * time.Second
	// waitPause is long against one put. A put that the leader has replicated when it dies survives the election, and
	// would spare its client the stall.
	waitPause = 50 * time.Millisecond
	// rolesSettle lets all agents learn of a new leader before an event.
	rolesSettle = time.Second
)

// route is how a waiting client reaches the cluster.
type route int

const (
	direct     route = iota // to a follower that the event spares
	viaSpared               // through a standby's local endpoint, on a connection to that follower
	viaStruck               // through the same endpoint, on a connection to the board that the event strikes
	routeCount              // plain etcd has only the first route
)

// stalls are the longest times between two acknowledged puts by route; zero where no client ran.
type stalls [routeCount]time.Duration

// waiters are the waiting clients of one round, by route.
type waiters [routeCount]*fleet.Writer

// startWaiters starts the waiting clients for an event that strikes the board which choose picks. The local endpoint
// chooses its members itself, so the roles are arranged around its choice. In the roles returned, the clients rely on
// the last follower being spared.
func (l *lifeLab) startWaiters(c fleet.Roles, choose part) fleet.Roles {
	l.T.Helper()
	var clients [routeCount]*clientv3.Client
	if _, plain := l.way.(*byHand); !plain {
		var struck, spared *boards.Board
		clients[viaStruck], struck = l.throughEndpoint(c, nil)
		clients[viaSpared], spared = l.throughEndpoint(c, struck)
		c = l.arrange(c, choose(c) == c.Leader, struck, spared)
	}
	clients[direct] = l.client(lastFollower(c))
	for r, client := range clients {
		if client == nil {
			continue
		}
		l.waiters[r] = &fleet.Writer{T: l.T, Writer: workload.Start(l.T, client,
			workload.Terms{Workers: 1, Pause: waitPause, Limit: waitLimit})}
		l.retry("a waiting client's first writes", l.waiters[r].Reaches(3))
	}
	return c
}

func lastFollower(c fleet.Roles) *boards.Board { return c.Followers[len(c.Followers)-1] }

// throughEndpoint connects to the standby's local endpoint until that leads to a voter other than not.
func (l *lifeLab) throughEndpoint(c fleet.Roles, not *boards.Board) (client *clientv3.Client, to *boards.Board) {
	l.T.Helper()
	l.retry("a connection through the local endpoint", func(ctx context.Context) (err error) {
		if client, err = l.dialFrom(c.Standbys[0].Dial, localEndpoint); err != nil {
			return err
		}
		list, err := client.MemberList(ctx)
		if err == nil {
			if to = answering(list, c.Voters); to != nil && to != not {
				return nil
			}
			err = errors.New("it leads to no other voter")
		}
		return errors.Join(err, client.Close())
	})
	return client, to
}

// answering returns the board whose member has sent a list, or nil.
func answering(list *clientv3.MemberListResponse, voters []*boards.Board) *boards.Board {
	for _, b := range voters {
		if memberAt(list, b) == list.Header.MemberId {
			return b
		}
	}
	return nil
}

// memberAt returns the ID of a board's member, or 0.
func memberAt(list *clientv3.MemberListResponse, b *boards.Board) uint64 {
	for _, m := range list.Members {
		if m.PeerURLs[0] == fleet.PeerURL(b) {
			return m.ID
		}
	}
	return 0
}

// arrange makes struck the leader or the first follower, and spared the last follower.
func (l *lifeLab) arrange(c fleet.Roles, leads bool, struck, spared *boards.Board) fleet.Roles {
	l.T.Helper()
	order := slices.Concat([]*boards.Board{struck}, fleet.Without(c.Voters, struck, spared), []*boards.Board{spared})
	if !leads {
		order[0], order[1] = order[1], order[0]
	}
	c.Leader, c.Followers = order[0], order[1:]
	l.retry("the leader moves", func(ctx context.Context) error {
		now, err := l.castNow(ctx, c.Voters)
		switch {
		case err != nil || now.Leader == c.Leader:
			return err
		case now.Leader == nil:
			return errors.New("no member leads")
		}
		client := l.client(now.Leader)
		defer client.Close()
		list, err := client.MemberList(ctx)
		if err == nil {
			_, err = client.MoveLeader(ctx, memberAt(list, c.Leader))
		}
		return err
	})
	time.Sleep(rolesSettle)
	return c
}

// endWaiters waits until the writes of each waiting client flow steadily after from, ends the clients and reads their
// writes back. It returns their stalls since the event.
func (l *lifeLab) endWaiters(event, from time.Time) (s stalls) {
	l.T.Helper()
	ctx, cancel := context.WithTimeout(l.T.Context(), fleet.Patience)
	defer cancel()
	for r, w := range l.waiters {
		if w == nil {
			continue
		}
		if err := w.UntilSteady(ctx, from); err != nil {
			l.T.Fatalf("%s: a waiting client: %v", l.way.name(), err)
		}
		s[r] = w.GapBetween(event, time.Now())
		w.Halt()
		if _, err := w.Verify(); err != nil {
			l.T.Errorf("%s: a waiting client: %v", l.way.name(), err)
		}
	}
	l.waiters = waiters{}
	return s
}

// stallsOn returns the stalls of the rounds that had a client on a route.
func (s series) stallsOn(r route) (all []time.Duration) {
	for _, f := range s {
		if f.stalls[r] > 0 {
			all = append(all, f.stalls[r])
		}
	}
	return all
}

// stallTable compares each route with plain etcd's only one. It leaves out the events without waiting clients.
func stallTable(rows []*lifeRow) string {
	lines := [][]string{{"", "plain etcd", "max", "|", "follower", "max", "ratio", "|", "endpoint", "max", "ratio",
		"|", "struck", "max", "ratio"}}
	for _, row := range rows {
		plain := row.byHand.stallsOn(direct)
		if len(plain)+len(row.ours.stallsOn(direct)) == 0 {
			continue
		}
		line := append([]string{row.name}, medianAndMax(plain, row.byHand.never())...)
		for r := range routeCount {
			runs := row.ours.stallsOn(r)
			cell := "-"
			if len(runs) > 0 {
				cell = ratioCell(spreadOf(runs).at(0.5), spreadOf(plain).at(0.5))
			}
			line = append(append(append(line, "|"), medianAndMax(runs, false)...), cell)
		}
		lines = append(lines, line)
	}
	return fmt.Sprintf("longest stall of a client that sends one put at a time, in ms: median and max of the rounds\n"+
		"plain etcd, follower: at a follower; endpoint, struck: through a standby's local endpoint, on a connection "+
		"to that follower or to the board that the event strikes\n%s", table(lines...))
}

func TestStallTable(t *testing.T) {
	const ms = time.Millisecond
	lines := strings.Split(stallTable([]*lifeRow{
		{"power", series{{stalls: stalls{1000 * ms, 1400 * ms, 2800 * ms}}, {stalls: stalls{1800 * ms, 1400 * ms}}},
			series{{stalls: stalls{7000 * ms}}}},
		{"growth", series{{gap: 8 * ms}}, series{{gap: 4 * ms}}},
		{"all", series{{stalls: stalls{900 * ms}}}, series{{never: true}}},
	}), "\n")[3:]
	for i := range lines {
		lines[i] = strings.Join(strings.Fields(lines[i]), " ")
	}
	if want := []string{
		"power 7000 7000 | 1400 1800 0.20 | 1400 1400 0.20 | 2800 2800 0.40",
		"all never | 900 900 - | - - | - -",
	}; !slices.Equal(lines, want) {
		t.Errorf("%q, want %q", lines, want)
	}
}
