package bench

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
)

const (
	callers   = 8 // requests at a time, as fast as they are answered
	callsFor  = time.Second
	callLimit = 5 * time.Second
)

// call is one request to etcd.
type call func(context.Context) error

// BenchmarkEndpoint measures what a board's local endpoint costs its clients, beside the same requests to the same
// member without it. The two take turns, so that a slower or busier moment of the machine falls on both. The client,
// the agent and all members share this machine's processors, so the endpoint takes from its member what it costs.
func BenchmarkEndpoint(b *testing.B) {
	rounds := setting(b, roundsEnv, defaultRounds)
	f := fleet.NewAlone(b, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	var puts, gets pair
	for i, url := range []string{f.EnvOf(c.Leader, "ENDPOINTS"), fleet.ClientURLs([]*boards.Board{c.Leader})[0]} {
		client, err := workload.Client(b.Context(), c.Leader.Dial, f.TLSOf(c.Leader), callLimit, []string{url})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = client.Close() })
		puts[i] = func(ctx context.Context) error { _, err := client.Put(ctx, "bench", "value"); return err }
		gets[i] = func(ctx context.Context) error { _, err := client.Get(ctx, "bench"); return err }
	}
	b.Logf("%d requests at a time through the local endpoint of a member, and to the member itself, %d rounds each\n%s",
		callers, rounds, compare(b, rounds, [2]string{"endpoint", "direct"}, puts, gets))
}

// pair is a request, and the same request to the baseline.
type pair [2]call

// compare makes the requests of each pair in turns, reports the ratios and returns a table.
func compare(b *testing.B, rounds int, names [2]string, puts, gets pair) string {
	b.Helper()
	rows := [][]string{{"", "puts/s", "p50 µs", "p99 µs", "gets/s", "p50 µs", "p99 µs"}, {names[0]}, {names[1]},
		{"ratio"}}
	for what, calls := range []pair{puts, gets} {
		var took [2][]time.Duration
		for round := range rounds {
			for turn := range calls {
				i := (round + turn) % 2 // neither is always the first
				took[i] = append(took[i], again(b, calls[i])...)
			}
		}
		ours, baseline := spreadOf(took[0]), spreadOf(took[1])
		perSecond := func(s spread) float64 { return float64(len(s)) / (time.Duration(rounds) * callsFor).Seconds() }
		for i, s := range []spread{ours, baseline} {
			rows[i+1] = append(rows[i+1], fmt.Sprintf("%.0f", perSecond(s)), fmt.Sprint(s.at(0.5).Microseconds()),
				fmt.Sprint(s.at(0.99).Microseconds()))
		}
		rows[3] = append(rows[3], ratioCell(perSecond(ours), perSecond(baseline)),
			ratioCell(ours.at(0.5), baseline.at(0.5)), ratioCell(ours.at(0.99), baseline.at(0.99)))
		name := []string{"puts", "gets"}[what]
		b.ReportMetric(perSecond(ours)/perSecond(baseline), name+"-ratio")
		b.ReportMetric(ratio(ours.at(0.99), baseline.at(0.99)), name+"-p99-ratio")
	}
	b.ReportMetric(0, "ns/op")
	return table(rows...)
}

// again makes one request after the other, and tells how long each took.
func again(b *testing.B, one call) []time.Duration {
	b.Helper()
	ctx, cancel := context.WithTimeout(b.Context(), callLimit+callsFor)
	defer cancel()
	var all []time.Duration
	var mu sync.Mutex
	var calling sync.WaitGroup
	end := time.Now().Add(callsFor)
	for range callers {
		calling.Go(func() {
			var own []time.Duration
			for begun := time.Now(); begun.Before(end); begun = time.Now() {
				if err := one(ctx); err != nil {
					b.Error(err)
					return
				}
				own = append(own, time.Since(begun))
			}
			mu.Lock()
			defer mu.Unlock()
			all = append(all, own...)
		})
	}
	calling.Wait()
	return all
}
