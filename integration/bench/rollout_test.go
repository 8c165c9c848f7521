package bench

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
)

// rolloutGate is the shortest rollout.healthy_for, so that the figures show what a rollout costs beside the gate.
const rolloutGate = time.Second

// BenchmarkRollout measures `agent profile apply` under a writer. The baseline is what `agent join` with a changed
// profile does on every board: it installs the file and asks for a restart. Voters then restart one at a time and
// standbys at once, without a health gate. Nothing is judged, but for a lost write and a board that lacks the new
// value.
func BenchmarkRollout(b *testing.B) {
	rows := [][]string{{"boards", "rollout, s", "per board beyond the gate, s", "longest gap, ms", "failed puts",
		"restart of all, s", "longest gap, ms", "failed puts", "ratio", "load"}}
	for _, n := range []int{4, 6, 20} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			rows = append(rows, rolloutRow(b, n))
			b.ReportMetric(0, "ns/op")
		})
	}
	// Not b.Log: package testing cuts that to ten lines.
	fmt.Printf("one setting on all boards, with a gate of %v; load is the machine's over the last minute\n%s\n",
		rolloutGate, table(rows...))
}

func rolloutRow(b *testing.B, n int) []string {
	f := fleet.NewAlone(b, n).Within(scaleLimit)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: n, Voters: 3, HealthyFor: rolloutGate,
		Seeds: []string{f.Board(1).Address(), f.Board(2).Address(), f.Board(3).Address()}}
	whole := outside.Settled(3, n-3)
	f.Run(p.YAML(), f.Boards()...)
	f.Await("founded, as one board sees it", f.Boards()[n-1:], seesAll(n))

	// timed sets etcd.max_txn_ops. change returns when all boards have restarted with it.
	timed := func(value int, change func(before []outside.Status)) (took time.Duration, writes []string) {
		p.Etcd = []string{fmt.Sprint("max_txn_ops: ", value)}
		w := f.Write(f.AwaitRoles("whole", f.Boards(), whole).Voters...)
		before, begun := f.Await("before the change", f.Boards()), time.Now()
		change(before)
		took = time.Since(begun)
		result := w.Stop()
		f.Await("all have restarted", f.Boards(), whole, restartedSince(before))
		for _, board := range f.Boards() {
			if shown := f.Must(board, "agent", "profile", "show"); !strings.Contains(shown, p.Etcd[0]) {
				b.Errorf("%s lacks %s", board.Hostname, p.Etcd[0])
			}
		}
		return took, []string{fmt.Sprint(result.Gap.Milliseconds()), fmt.Sprint(result.Failed())}
	}
	restart, restartWrites := timed(256, func(before []outside.Status) {
		for _, board := range f.Boards() {
			board.WriteFile("/etc/muster/profile.yaml", p.YAML(), 0o600)
			f.Must(board, "agent", "service", "restart", "--no-wait")
		}
		f.Await("restarted", f.Boards(), whole, restartedSince(before))
	})
	rollout, rolloutWrites := timed(512, func([]outside.Status) {
		ctx, cancel := context.WithTimeout(b.Context(), 2*scaleLimit)
		defer cancel()
		f.Board(1).WriteFile("/tmp/new.yaml", p.YAML(), 0o600)
		logged := f.Logged()
		defer func() { keepLogs(f, fmt.Sprint("rollout-", n), f.LogsSince(logged)) }()
		if stdout, stderr, code := f.Board(1).Run(ctx, "profile", "apply", "/tmp/new.yaml", "--yes"); code != 0 {
			b.Fatalf("exit code %d\n%s%s", code, stdout, stderr)
		}
	})
	load, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		b.Fatal(err)
	}
	inSeconds := func(d time.Duration) string { return fmt.Sprintf("%.1f", d.Seconds()) }
	return []string{strconv.Itoa(n), inSeconds(rollout), inSeconds(rollout/time.Duration(n) - rolloutGate),
		rolloutWrites[0], rolloutWrites[1], inSeconds(restart), restartWrites[0], restartWrites[1],
		ratioCell(rollout, restart), strings.Fields(string(load))[0]}
}
