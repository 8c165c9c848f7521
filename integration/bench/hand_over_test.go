package bench

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
)

// BenchmarkHandOver restarts the leader on request, twenty times, under clients that send one put at a time and never
// retry. It prints each client's longest pause in all rounds, and how many of its puts failed.
func BenchmarkHandOver(b *testing.B) {
	rounds := setting(b, roundsEnv, 20)
	f := fleet.NewAlone(b, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	clients := []struct {
		name  string
		route func() (workload.Dial, []string)
	}{
		{"all voters", func() (workload.Dial, []string) { return f.Dial, fleet.ClientURLs(c.Voters) }},
		{"a follower", func() (workload.Dial, []string) { return f.Dial, fleet.ClientURLs(c.Followers[:1]) }},
		{"a standby's endpoint", func() (workload.Dial, []string) { return c.Standbys[0].Dial, []string{localEndpoint} }},
		{"the leader's endpoint", func() (workload.Dial, []string) { return c.Leader.Dial, []string{localEndpoint} }},
	}
	gaps, failed, puts := make([][]time.Duration, len(clients)), make([]int, len(clients)), make([]int, len(clients))
	for round := range rounds {
		c = f.AwaitRoles("whole", f.Boards(), outside.Settled(3, 1))
		var writers []*fleet.Writer
		for _, client := range clients {
			dial, urls := client.route()
			etcd, err := workload.Client(b.Context(), dial, f.TLSOf(c.Leader), waitLimit, urls)
			if err != nil {
				b.Fatal(err)
			}
			w := &fleet.Writer{T: b, Writer: workload.Start(b, etcd, workload.Terms{Workers: 1, Pause: pulse, Limit: waitLimit})}
			f.Eventually("writes flow", w.Reaches(fleet.Flow))
			writers = append(writers, w)
		}
		logged := f.Logged()
		f.Must(c.Leader, "agent", "service", "restart")
		f.Await("whole again", f.Boards(), outside.Settled(3, 1))
		keepLogs(f, fmt.Sprint("hand-over-", round), f.LogsSince(logged))
		for i, w := range writers {
			result := w.Stop()
			gaps[i] = append(gaps[i], result.Gap)
			failed[i] += result.Failed()
			for _, failure := range result.Errors {
				b.Logf("the client of %s: %s", clients[i].name, failure)
			}
			puts[i] += result.Acked + result.Failed()
		}
	}
	rows := [][]string{{"client of", "longest pause, ms: median", "worst", "failed puts"}}
	for i, client := range clients {
		rows = append(rows, []string{client.name, fmt.Sprint(spreadOf(gaps[i]).at(0.5).Milliseconds()),
			fmt.Sprint(slices.Max(gaps[i]).Milliseconds()), fmt.Sprintf("%d of %d", failed[i], puts[i])})
	}
	fmt.Printf("%d restarts of the leader\n%s\n", rounds, table(rows...))
	b.ReportMetric(0, "ns/op")
}
