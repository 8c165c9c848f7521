package containers

import (
	"fmt"
	"slices"
	"testing"

	"muster/integration/atonce"
	"muster/integration/boards"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestAllVotersLeaveAtOnce does so on the boards, and then from a laptop. Whichever board stays must survive a power
// cut, and must not leave when the others return.
func TestAllVotersLeaveAtOnce(t *testing.T) {
	testtier.Long(t)
	boards.Require(t, Needed())
	t.Parallel()
	f := New(t, 4, installed(t, suite(t)))
	all, o := f.Boards()[:3], cardOwner{t: t, laptop: f.Board(4)}
	profile := o.prepareSigning(f, "boards: 3")
	join := func(on []*Board) {
		each(t, on, func(b *Board) error {
			b.WriteFile("/root/lab.yaml", profile, 0o600)
			if _, said, code := b.Exec(t.Context(), "agent", "join", "--profile", "/root/lab.yaml"); code != 0 {
				return fmt.Errorf("join: exit %d: %s", code, said)
			}
			return nil
		})
		awaitPlaces(t, "all three are voters", 3, all...)
	}
	join(all)
	must(t, all[0], "agent", "etcdctl", "put", "greeting", "hello")

	for _, leave := range []func(*Board) (out, said string, code int){
		func(b *Board) (string, string, int) { return b.Exec(t.Context(), "agent", "leave", "--yes") },
		func(b *Board) (string, string, int) {
			return o.laptop.Exec(t.Context(), "env", "HOME=/root", "agent", "leave", "--yes", "--board", b.Address())
		},
	} {
		awaitShell(t, all[0], "agent status | grep 'All is well'")
		codes, _ := atonce.Ask(all, func(b *Board) (int, error) {
			out, said, code := leave(b)
			t.Logf("board %d: exit %d\n%s%s", b.Index, code, out, said)
			return code, nil
		})
		var stay, left []*Board
		for i, b := range all {
			switch codes[i] {
			case 0:
				left = append(left, b)
				awaitShell(t, b, "! systemctl is-enabled muster && ! systemctl is-active muster")
				continue
			case 5:
			default:
				t.Errorf("board %d neither left nor refused: exit %d", b.Index, codes[i])
			}
			stay = append(stay, b)
			mustShow(t, b, map[string]string{"ActiveState": "active", "UnitFileState": "enabled"})
		}
		if len(stay) == 0 || len(left) == 0 || t.Failed() {
			t.Fatalf("exit codes %v", codes)
		}
		for _, b := range all {
			b.PowerCut()
		}
		for _, b := range all {
			b.PowerOn()
		}
		await(t, "the cluster is back", stay, outside.Settled(len(stay), 0))
		awaitShell(t, stay[0], "agent etcdctl get greeting | grep hello")
		join(left)
		if slices.ContainsFunc(stay, func(b *Board) bool { return shows(t.Context(), b, "UnitFileState") != "enabled" }) {
			t.Fatal("a board left after its request was refused")
		}
	}
}
