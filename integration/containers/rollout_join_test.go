package containers

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	joinEdited = `sed "$1" /root/lab.yaml | agent join --profile - --no-wait`
	withoutTLS = "$a etcd: {tls: false}"
)

// TestRolloutJoinFixedKeys follows the hint that `agent profile apply` gives for the keys that no edition changes.
func TestRolloutJoinFixedKeys(t *testing.T) {
	testtier.Extended(t)
	for _, c := range []struct{ name, founded, edit, peer string }{
		{"TLS off", "", withoutTLS, "http://%s:2380"},
		{"TLS on", "etcd: {tls: false}", "/tls: false/d", "https://%s:2380"},
		{"peer port", "", "$a etcd: {peer_port: 2390}", "https://%s:2390"},
		{"client port", "", "$a etcd: {client_port: 2389}", "https://%s:2380"},
		{"gossip port", "", "s/^discovery: {/&gossip_port: 7956, /", "https://%s:2380"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			all := rebootFleet(t, 5, 3, c.founded).Boards()
			before := awaitPlaces(t, "founded", 3, all...)
			must(t, all[0], "agent", "etcdctl", "put", "before", "1")
			each(t, all, func(b *Board) error {
				_, err := try(t.Context(), b, "sh", "-c", joinEdited, "sh", c.edit)
				return err
			})
			after := await(t, "all have restarted, and are whole", all, restartedSince(before), outside.Whole(3, 2),
				outside.LacksWarnings("profiles", "settings"))
			mustBeSame(t, before, after)
			for i, b := range all {
				if got := must(t, b, "agent", "etcdctl", "get", "--print-value-only", "before"); got != "1" {
					t.Errorf("board %d reads %q", b.Index, got)
				}
				listed := must(t, b, "agent", "etcdctl", "member", "list")
				if url := fmt.Sprintf(c.peer, b.Address()); before[i].Board.Role == "voter" && !strings.Contains(listed, url) {
					t.Errorf("no member is at %s:\n%s", url, listed)
				}
			}
		})
	}
}

// enableAuthByHand locks the agents out. It needs a quorum without TLS, because Muster suspends any access control that
// was on with TLS.
func enableAuthByHand(t *testing.T, withoutTLS *Board) {
	t.Helper()
	awaitShell(t, withoutTLS, "agent etcdctl auth enable 2>&1 | grep -e 'Authentication Enabled' -e 'user name is empty'")
}

// TestRolloutJoinWithoutTLSByMistake turns TLS off board by board, enables access control without it, and turns TLS on again.
func TestRolloutJoinWithoutTLSByMistake(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	all := rebootFleet(t, 5, 3, "").Boards()
	before := awaitPlaces(t, "founded", 3, all...)
	must(t, all[0], "agent", "etcdctl", "put", "before", "1")
	// One voter comes last, when the other two have a quorum without TLS and cannot grant it the restart lock.
	var voters, standbys []int
	for i, s := range before {
		if s.Board.Role == "voter" {
			voters = append(voters, i)
		} else {
			standbys = append(standbys, i)
		}
	}
	for _, i := range slices.Concat(voters[:2], standbys, voters[2:]) {
		if i == voters[2] {
			await(t, "their quorum answers the last voter", all[i:i+1], outside.HasQuorum)
		}
		must(t, all[i], "sh", "-c", joinEdited, "sh", withoutTLS)
		await(t, "one more board has restarted", all[i:i+1], restartedSince(before[i:]))
		if i == voters[1] {
			enableAuthByHand(t, all[i])
		}
	}
	plain := await(t, "every board warns", all, outside.Reports("access"))
	each(t, all, func(b *Board) error {
		_, err := try(t.Context(), b, "sh", "-c", joinEdited, "sh", "")
		return err
	})
	mustBeSame(t, before, await(t, "whole again", all, restartedSince(plain), outside.Whole(3, 2)))
	if got := must(t, all[0], "agent", "etcdctl", "get", "--print-value-only", "before"); got != "1" {
		t.Errorf("the key has the value %q", got)
	}
}

func restartedSince(before []outside.Status) outside.Condition {
	return func(views []outside.Status) error {
		for i, s := range views {
			if !s.Board.AgentSince.After(before[i].Board.AgentSince) || s.Board.RestartAsked != nil {
				return fmt.Errorf("%v has not restarted: %s", s, s.Words())
			}
		}
		return nil
	}
}
