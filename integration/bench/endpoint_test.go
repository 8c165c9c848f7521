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
	puts, gets := map[string]call{}, map[string]call{}
	for name, url := range map[string]string{"endpoint": f.EnvOf(c.Leader, "ENDPOINTS"),
		"direct": fleet.ClientURLs([]*boards.Board{c.Leader})[0]} {
		client, err := workload.Client(b.Context(), c.Leader.Dial, f.TLSOf(c.Leader), callLimit, []string{url})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = client.Close() })
		puts[name] = func(ctx context.Context) error { _, err := client.Put(ctx, "bench", "value"); return err }
		gets[name] = func(ctx context.Context) error { _, err := client.Get(ctx, "bench"); return err }
	}
	rows := [][]string{{"", "puts/s", "p50 µs", "p99 µs", "gets/s", "p50 µs", "p99 µs"}, {"endpoint"}, {"direct"},
		{"ratio"}}
	for what, calls := range []map[string]call{puts, gets} {
		took := map[string][]time.Duration{}
		for range rounds {
			for name, one := range calls {
				took[name] = append(took[name], again(b, one)...)
			}
		}
		ours, direct := spreadOf(took["endpoint"]), spreadOf(took["direct"])
		perSecond := func(s spread) float64 { return float64(len(s)) / (time.Duration(rounds) * callsFor).Seconds() }
		for i, s := range []spread{ours, direct} {
			rows[i+1] = append(rows[i+1], fmt.Sprintf("%.0f", perSecond(s)), fmt.Sprint(s.at(0.5).Microseconds()),
				fmt.Sprint(s.at(0.99).Microseconds()))
		}
		rows[3] = append(rows[3], ratioCell(perSecond(ours), perSecond(direct)),
			ratioCell(ours.at(0.5), direct.at(0.5)), ratioCell(ours.at(0.99), direct.at(0.99)))
		name := []string{"puts", "gets"}[what]
		b.ReportMetric(perSecond(ours)/perSecond(direct), name+"-ratio")
		b.ReportMetric(ratio(ours.at(0.99), direct.at(0.99)), name+"-p99-ratio")
	}
	b.ReportMetric(0, "ns/op")
	b.Logf("%d requests at a time through the local endpoint of a member, and to the member itself, %d rounds each\n%s",
		callers, rounds, table(rows...))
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
