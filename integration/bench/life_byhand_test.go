package bench

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
)

// byHand is the way of the runbook: stock etcd servers with a static initial-cluster, mutual TLS and etcd's own
// defaults otherwise, and stock etcdctl for everything that happens later.
type byHand struct {
	*lifeLab
	ca      authority
	client  *tls.Config
	running map[*boards.Board]*boards.Process
	ids     map[*boards.Board]string // of the members, for the script
}

func byHandOn(l *lifeLab) *lifeLab {
	t := l.T
	t.Helper()
	if err := fleet.Build("etcd", stockEtcd); err != nil {
		t.Fatal(err)
	}
	ca := newAuthority(t)
	client, err := workload.TLS(ca.issue(t, l.Board(1)))
	if err != nil {
		t.Fatal(err)
	}
	l.way = &byHand{l, ca, client, map[*boards.Board]*boards.Process{}, map[*boards.Board]string{}}
	return l
}

func (h *byHand) name() string { return "by hand" }

func (h *byHand) identity() *tls.Config { return h.client }

func (h *byHand) start(voters int, on []*boards.Board) {
	h.T.Helper()
	var list []string
	for _, b := range on[:voters] {
		list = append(list, b.Hostname+"="+fleet.PeerURL(b))
	}
	for _, b := range on[:voters] {
		h.serve(b, "new", strings.Join(list, ","))
	}
}

// serve starts etcd on a board, with a certificate for where it is now. The list and its state mean nothing to a
// member that has data.
func (h *byHand) serve(b *boards.Board, state, list string) {
	h.T.Helper()
	h.ca.install(h.T, b)
	peer, client := fleet.PeerURL(b), fleet.ClientURLs([]*boards.Board{b})[0]
	args := []string{
		"--name", b.Hostname, "--data-dir", "/var/lib/etcd",
		"--initial-cluster", list, "--initial-cluster-token", "by-hand", "--initial-cluster-state", state,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
		"--listen-client-urls", client, "--advertise-client-urls", client,
	}
	h.running[b] = b.StartCommand("etcd", slices.Concat(args, tlsFlags("--"), tlsFlags("--peer-"))...)
}

func (h *byHand) founded(ctx context.Context, c fleet.Roles) error {
	client, err := h.dialer(c.Voters...)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := enableAccessControl(ctx, client); err != nil {
		return err
	}
	list, err := client.MemberList(ctx)
	if err != nil {
		return err
	}
	clear(h.ids)
	for _, m := range list.Members {
		for _, b := range c.Voters {
			if m.PeerURLs[0] == fleet.PeerURL(b) {
				h.ids[b] = fmt.Sprintf("%x", m.ID)
			}
		}
	}
	if len(h.ids) != len(c.Voters) {
		return fmt.Errorf("%d of %d members are known: %v", len(h.ids), len(c.Voters),
			slices.Collect(maps.Values(h.ids)))
	}
	return nil
}

// etcdctl is one step of a script, on the first of the boards through all of them, until it succeeds or ctx ends.
func (h *byHand) etcdctl(ctx context.Context, through []*boards.Board, args ...string) (stdout string, err error) {
	err = retryUntil(ctx, fleet.CallLimit, func(ctx context.Context) (err error) {
		stdout, err = etcdctlOnce(ctx, through, args...)
		return err
	})
	return stdout, err
}

func etcdctlOnce(ctx context.Context, through []*boards.Board, args ...string) (string, error) {
	args = append([]string{
		"--endpoints", strings.Join(fleet.ClientURLs(through), ","), "--cacert", plainDir + "ca.pem",
		"--cert", plainDir + "node.pem", "--key", plainDir + "node-key.pem",
	}, args...)
	out, stderr, code := through[0].Exec(ctx, "etcdctl", args...)
	if code != 0 {
		return out, fmt.Errorf("etcdctl %s: exit %d: %s", strings.Join(args[8:], " "), code, strings.TrimSpace(stderr))
	}
	return out, nil
}

// moved restarts etcd where the boards are now and corrects the list. The restart comes first, which is quicker: a
// member needs one direction only to be heard.
func (h *byHand) moved(ctx context.Context, c fleet.Roles, on ...*boards.Board) error {
	for _, b := range on {
		// It has nobody left to hand anything over to, and would try for seconds.
		if err := h.running[b].Signal(syscall.SIGKILL); err != nil {
			return fmt.Errorf("kill etcd of board %d: %w", b.Index, err)
		}
		<-h.running[b].Done()
		h.serve(b, "existing", b.Hostname+"="+fleet.PeerURL(b))
	}
	through := fleet.Without(c.Voters, on...)
	if len(through) == 0 {
		through = c.Voters
	}
	for _, b := range on {
		// During an election a call hangs; asking again is quicker than etcdctl's own limit of 5 s.
		if _, err := h.etcdctl(ctx, through, "--command-timeout", "1s", "member", "update", h.ids[b], "--peer-urls",
			fleet.PeerURL(b)); err != nil {
			return err
		}
	}
	return nil
}

// restart lets etcd hand over by itself, as it does when it is told to end.
func (h *byHand) restart(_ context.Context, b *boards.Board) error {
	if err := h.running[b].Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("end etcd of board %d: %w", b.Index, err)
	}
	<-h.running[b].Done()
	h.serve(b, "existing", b.Hostname+"="+fleet.PeerURL(b))
	return nil
}

func (h *byHand) back(on ...*boards.Board) {
	h.T.Helper()
	for _, b := range on {
		h.serve(b, "existing", b.Hostname+"="+fleet.PeerURL(b))
	}
}

func (h *byHand) settling() time.Duration { return connectedFor }

func (h *byHand) due(context.Context, fleet.Roles, *boards.Board) (time.Time, error) {
	return time.Now(), nil
}

// replace removes the dead voter first: etcd v3.7.5 adds nobody while a voter is down.
func (h *byHand) replace(ctx context.Context, c fleet.Roles, dead *boards.Board) error {
	voters := fleet.Without(c.Voters, dead)
	if _, err := h.etcdctl(ctx, voters, "member", "remove", h.ids[dead]); err != nil {
		return err
	}
	return h.seat(ctx, voters, c.Standbys)
}

func (h *byHand) wants(int, fleet.Roles) {}

func (h *byHand) seat(ctx context.Context, voters, add []*boards.Board) error {
	for _, b := range add {
		b.PowerOn()
		out, err := h.etcdctl(ctx, voters, "member", "add", b.Hostname, "--learner", "--peer-urls", fleet.PeerURL(b))
		if err != nil {
			return err
		}
		id, list, err := parseAdded(out)
		if err != nil {
			return err
		}
		h.serve(b, "existing", list)
		err = retryUntil(ctx, fleet.CallLimit, func(ctx context.Context) error {
			select {
			case <-h.running[b].Done(): // it exits if it asks a voter that does not know the new member yet
				h.serve(b, "existing", list)
			default:
			}
			_, err := etcdctlOnce(ctx, voters, "member", "promote", id)
			return err
		})
		if err != nil {
			return err
		}
		voters = append(slices.Clip(voters), b)
	}
	return nil
}

// parseAdded reads what etcdctl prints for the runbook's reader to copy: the new member's ID and its initial-cluster.
func parseAdded(out string) (id, list string, err error) {
	added := regexp.MustCompile(`Member\s+([0-9a-f]+) added`).FindStringSubmatch(out)
	cluster := regexp.MustCompile(`ETCD_INITIAL_CLUSTER="([^"]+)"`).FindStringSubmatch(out)
	if added == nil || cluster == nil {
		return "", "", fmt.Errorf("member add says %q", out)
	}
	return added[1], cluster[1], nil
}

func TestParseAdded(t *testing.T) {
	const out = `Member 2ae7ce82ad62f2c1 added to cluster 7d9b1c9d6d4e3b1a

ETCD_NAME="board4"
ETCD_INITIAL_CLUSTER="board4=https://10.77.0.14:2380,board1=https://10.77.0.11:2380"
ETCD_INITIAL_ADVERTISE_PEER_URLS="https://10.77.0.14:2380"
ETCD_INITIAL_CLUSTER_STATE="existing"
`
	id, list, err := parseAdded(out)
	if err != nil || id != "2ae7ce82ad62f2c1" ||
		list != "board4=https://10.77.0.14:2380,board1=https://10.77.0.11:2380" {
		t.Errorf("%q, %q, %v", id, list, err)
	}
	if _, _, err := parseAdded("Error: etcdserver: unhealthy cluster"); err == nil {
		t.Error("an error is taken for a member")
	}
}
