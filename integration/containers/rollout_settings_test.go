package containers

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// applyEdited applies the fleet's profile as a sed script leaves it, and wants an exit code and words.
func applyEdited(t *testing.T, b *Board, boards int, script string, want int, words string, flags ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), signedLimit(boards))
	defer cancel()
	out, errs, code := b.Exec(ctx, "sh", append([]string{"-c",
		`edit=$1; shift; sed "$edit" /root/lab.yaml | agent profile apply - --yes "$@"`, "sh", script}, flags...)...)
	if t.Log(out + errs); code != want || !strings.Contains(out+errs, words) {
		t.Fatalf("agent profile apply: exit %d, want %d and %q", code, want, words)
	}
}

// awaitSetting waits until "agent profile show" has the words on every board.
func awaitSetting(t *testing.T, on []*Board, words string) {
	t.Helper()
	eventually(t, "the boards run with "+words, func(ctx context.Context) error {
		for _, b := range on {
			if out, errs, _ := b.Exec(ctx, "agent", "profile", "show"); !strings.Contains(out, words) {
				return fmt.Errorf("board %d: %s%s", b.Index, out, errs)
			}
		}
		return nil
	})
}

// havingTried returns the boards whose agent has restarted with an edition.
func havingTried(t *testing.T, all []*Board, edition int) []*Board {
	t.Helper()
	return slices.DeleteFunc(slices.Clone(all), func(b *Board) bool {
		return !strings.Contains(must(t, b, "journalctl", "--no-pager", "--unit=muster"),
			fmt.Sprintf("settings revision %d: running the health check on this board", edition))
	})
}

const moreOperations = "$a etcd: {max_txn_ops: 500}"

// TestRolloutSettingsGoBack has a setting that cuts a board's clients off, and then a harmless one with which the
// board loses its network and its power. It tries that one again.
func TestRolloutSettingsGoBack(t *testing.T) {
	testtier.Extended(t)
	testtier.Timed(t)
	f := rebootFleet(t, 4, 3, "")
	all := f.Boards()
	standby, voters := boardsInRole(t, all, "standby")[0], boardsInRole(t, all, "voter")
	const shortTimeout, longGate = "s/timeout: 60s/timeout: 20s/\n", "s/healthy_for: 1s/healthy_for: 25s/\n"
	applyEdited(t, voters[0], len(all), shortTimeout+longGate, 0, "(revision 1)")
	w := f.write(voters...)

	// Another program has the port.
	standby.WriteFile("/run/systemd/system/taken.socket", []byte("[Socket]\nListenStream=127.0.0.1:4001\n"), 0o644)
	standby.WriteFile("/run/systemd/system/taken.service", []byte("[Service]\nExecStart=/bin/sleep infinity\n"), 0o644)
	must(t, standby, "sh", "-c", "systemctl daemon-reload && systemctl start taken.socket")
	applyEdited(t, voters[0], len(all), shortTimeout+longGate+"$a etcd: {local_endpoint: 127.0.0.1:4001}", 1,
		"the local etcd endpoint cannot listen")
	awaitRollout(t, "edition 2 has failed on the standby", func(r outside.Rollout) bool {
		return r.State == "failed" && r.Kind == "settings" && r.Newest.Number == 2 && r.Newest.State == "failed" &&
			strings.Contains(r.Text, standby.Hostname())
	}, all...)
	awaitSetting(t, all, `local_endpoint: "127.0.0.1:2379"`)
	mustBeTriedAlone := func(edition int) {
		t.Helper()
		if tried := havingTried(t, all, edition); !slices.Equal(tried, []*Board{standby}) {
			t.Errorf("%d boards tried edition %d, want the standby alone", len(tried), edition)
		}
	}
	mustBeTriedAlone(2)
	must(t, standby, "agent", "etcdctl", "put", "back", "yes")

	applyEdited(t, voters[0], len(all), shortTimeout+longGate+moreOperations, 0, "The rollout has started", "--no-wait")
	awaitSetting(t, []*Board{standby}, "max_txn_ops: 500")
	standby.wired.Unplug()
	standby.PowerCut()
	standby.PowerOn()
	eventually(t, "it goes back without a network", func(ctx context.Context) error {
		if _, err := try(ctx, standby, "sh", "-c", "agent profile show | grep 'max_txn_ops: 128'"); err != nil {
			return err
		}
		return checkRollout(ctx, standby, anyInStep("going-back", standby))
	})
	mustBeTriedAlone(3)
	standby.wired.Plug()
	awaitSetting(t, []*Board{standby}, "max_txn_ops: 500")
	awaitRollout(t, "a board is being checked", anyInStep("checking", all...), voters...)
	ctx, cancel := context.WithTimeout(t.Context(), 5*limit) // four gates
	defer cancel()
	if out, errs, code := voters[0].Exec(ctx, "agent", "rollout", "--watch"); code != 0 {
		t.Fatalf("agent rollout --watch: exit %d: %s%s", code, out, errs)
	}
	awaitSetting(t, all, "max_txn_ops: 500")
	w.stopWithoutGap()
}
