package network

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// These scenarios provoke etcd-io/etcd#14523: a request that fails after a peer's streams have returned leaves the peer
// flagged as inactive, and etcd then refuses membership changes although raft hears every voter.

func TestInactivePeer_Expel(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	healthy, expelled := c.Followers[0], c.Followers[1]
	w := f.Write(c.Leader)
	flagInactive(f, c.Leader, healthy)

	f.ChangeSecret(c.Leader, "expel", expelled.Hostname, "--yes")
	f.AwaitMembers("the standby has the seat", c.Leader, fleet.ListsOnly(c.Leader, healthy, c.Standbys[0]), fleet.VotersAre(3))
	w.Halt()
	if err := logged(c.Leader, "so that they reconnect"); err != nil {
		t.Errorf("the leader's flag went away by itself, so the test proved nothing: %v", err)
	}
}

func TestInactivePeer_BothSurvivors(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3, ReplaceAfter: fleet.ReplaceAfter})
	one, other, dead := c.Followers[0], c.Leader, c.Followers[1]
	f.Within(3*fleet.Patience).Eventually("they flag each other", func(ctx context.Context) error {
		flagEachOther(f, one, other)
		return errors.Join(staysFlagged(f, one, other), staysFlagged(f, other, one))
	})
	before := f.Members(one)

	boards.Vanish(dead)
	rest := fleet.Without(f.Boards(), dead)
	f.Within(fleet.UntilReplaced).Await("a standby has the seat", rest, outside.Whole(3, 1), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("the dead voter is gone", one, fleet.ListsNot(dead), fleet.VotersAre(3))
}

// flagInactive resets the streams on which the leader writes to a follower, while the requests that it sends in their
// place hang. Those then fail after the streams have returned.
func flagInactive(f *fleet.Fleet, leader, follower *boards.Board) {
	f.T.Helper()
	to := "ip daddr " + follower.Address()
	requests := to + " tcp dport 2380 tcp flags & (syn|psh) != 0 "
	f.Within(3*fleet.Patience).Eventually("the leader flags a healthy follower", func(context.Context) error {
		leader.FilterOutput(requests+"drop", to+" tcp sport 2380 reject with tcp reset")
		time.Sleep(time.Second) // the length of the fault
		leader.FilterOutput(requests + "drop")
		time.Sleep(3 * time.Second) // the streams return while the requests still hang
		leader.FilterOutput(requests + "reject with tcp reset")
		time.Sleep(4 * time.Second) // the queued requests fail
		leader.FilterOutput()
		return staysFlagged(f, leader, follower)
	})
}

// flagEachOther stalls the connections between two members, so that both open new ones, and ends the old ones later.
func flagEachOther(f *fleet.Fleet, one, other *boards.Board) {
	f.T.Helper()
	peerOf := map[*boards.Board]*boards.Board{one: other, other: one}
	ports := map[*boards.Board][]string{}
	for b, peer := range peerOf {
		listed := f.Must(b, "ss", "-Htn", "state", "established", "dst", peer.Address()+":2380")
		for _, m := range regexp.MustCompile(regexp.QuoteMeta(b.Address())+`:(\d+)`).FindAllStringSubmatch(listed, -1) {
			ports[b] = append(ports[b], m[1])
		}
	}
	for b, peer := range peerOf {
		b.FilterOutput(
			fmt.Sprintf("ip daddr %s tcp sport { %s } drop", peer.Address(), strings.Join(ports[b], ", ")),
			fmt.Sprintf("ip daddr %s tcp sport 2380 tcp dport { %s } reject with tcp reset", peer.Address(),
				strings.Join(ports[peer], ", ")))
	}
	time.Sleep(9 * time.Second) // the length of the fault
	for b := range peerOf {
		for _, port := range ports[b] {
			f.Must(b, "ss", "-K", "sport", "= :"+port)
		}
		b.FilterOutput()
	}
}

// staysFlagged gives requests that are still queued the time to succeed, which would clear the flag.
func staysFlagged(f *fleet.Fleet, by, peer *boards.Board) error {
	time.Sleep(3 * time.Second)
	ctx, cancel := context.WithTimeout(f.T.Context(), fleet.CallLimit)
	defer cancel()
	return flagged(ctx, f, by, peer)
}

// flagged reads a member's opinion of a peer from etcd's metrics.
func flagged(ctx context.Context, f *fleet.Fleet, by, peer *boards.Board) error {
	members, err := fleet.ReadMembers(ctx, by)
	if err != nil {
		return err
	}
	client := http.Client{Timeout: fleet.CallLimit, Transport: &http.Transport{TLSClientConfig: f.TLSOf(by), DisableKeepAlives: true,
		DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			return f.Dial(net.Dialer{}, network, address)
		}}}
	reply, err := client.Get("https://" + by.Address() + ":2379/metrics")
	if err != nil {
		return err
	}
	defer reply.Body.Close()
	metrics, err := io.ReadAll(reply.Body)
	if err != nil {
		return err
	}
	inactive := fmt.Sprintf("etcd_network_active_peers{Local=\"%x\",Remote=\"%x\"} 0\n", members.IDOf(by), members.IDOf(peer))
	if !strings.Contains(string(metrics), inactive) {
		return fmt.Errorf("%s counts %s as active", by.Hostname, peer.Hostname)
	}
	return nil
}
