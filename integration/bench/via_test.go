package bench

import (
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/fleet"
)

// BenchmarkVia compares commands through an ssh host with plain ssh to that host, at a round trip of 100 ms. The aims
// are at most 1.5 s more for the status, and half the time for a snapshot of 100 MB of records over a slow link. Random
// values over a link without a limit are the worst case, because preparing the file then gains nothing.
func BenchmarkVia(b *testing.B) {
	b.Run("records", func(b *testing.B) { compareVia(b, orderRecord, 0, 20e6) })
	b.Run("random", func(b *testing.B) { compareVia(b, randomValue, 0) })
}

// orderRecord returns about 1 kB of JSON, as a shop might store it. Its IDs and numbers are random.
func orderRecord() string {
	record := fmt.Appendf(nil, `{"id":"%016x%016x","customer":"customer-%d@example.com","created":%q,"status":"paid","items":[`,
		mathrand.Uint64(), mathrand.Uint64(), mathrand.N(100_000),
		time.Unix(1_750_000_000+mathrand.Int64N(30e6), 0).UTC().Format(time.RFC3339))
	for range 8 {
		record = fmt.Appendf(record,
			`{"sku":"SKU-%05d","category":%q,"quantity":%d,"price":%d.%02d,"currency":"EUR","tax_rate":0.19},`,
			mathrand.N(5000), []string{"groceries", "household", "drinks", "stationery"}[mathrand.N(4)], 1+mathrand.N(9),
			mathrand.N(100), mathrand.N(100))
	}
	return string(record[:len(record)-1]) + "]}"
}

func randomValue() string {
	value := make([]byte, 500_000)
	rand.Read(value)
	return string(value)
}

// putValues writes values of size bytes in all.
func putValues(b *testing.B, client *clientv3.Client, size int, value func() string) {
	for n, written := 0, 0; written < size; {
		var puts []clientv3.Op
		for end := written + 100_000; written < end && len(puts) < 128; n++ {
			v := value()
			puts, written = append(puts, clientv3.OpPut(fmt.Sprintf("orders/%08d", n), v)), written+len(v)
		}
		if _, err := client.Txn(b.Context()).Then(puts...).Commit(); err != nil {
			b.Fatal(err)
		}
	}
}

// compareVia measures a snapshot at each of the link's rates, in bits per second. 0 means no limit.
func compareVia(b *testing.B, value func() string, rates ...int) {
	size, rounds := setting(b, "MUSTER_BYTES", 100e6), setting(b, roundsEnv, 3)
	f := fleet.NewAlone(b, 5)
	laptop, host := f.Board(4), f.Board(5)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, f.Pick(1, 2, 3)...)
	client := f.LocalClient(c.Leader)
	f.AwaitWrites(client)
	putValues(b, client, size, value)
	laptop.WriteFile("/tmp/lab.yaml", p.YAML(), 0o600)
	link := f.OpenSite(laptop, host)
	timed := func(command string) time.Duration {
		f.Must(laptop, "rm", "-f", "/tmp/copy.db")
		start := time.Now()
		if out, errs, code := laptop.Exec(b.Context(), "sh", "-c", "cd /tmp; "+command); code != 0 {
			b.Fatalf("%s: exit %d: %s%s", command, code, out, errs)
		}
		return time.Since(start)
	}
	const flags, ssh = " --profile lab.yaml --via " + fleet.SSHHost, "ssh " + fleet.SSHHost
	timed("agent snapshot save copy.db" + flags + " && " + ssh + " 'cat >shop.db' <copy.db")
	b.Logf("bytes of the snapshot, and after gzip -1: %s", f.Must(laptop, "sh", "-c",
		"wc -c </tmp/copy.db; gzip -1 </tmp/copy.db | wc -c"))
	link.SetRoundTrip(100 * time.Millisecond)

	rows := [][]string{{"", "Muster, s", "plain ssh, s", "difference, s", "ratio"}}
	type pair struct {
		name, ours, plain string
		rate              int
	}
	pairs := []pair{{"status", "agent status" + flags, ssh + " true", 0}}
	for _, rate := range rates {
		name := fmt.Sprintf("snapshot of %d MB", size/1e6)
		if rate > 0 {
			name += fmt.Sprintf(" at %d Mbit/s", rate/1e6)
		}
		pairs = append(pairs, pair{name, "agent snapshot save copy.db" + flags, ssh + " cat shop.db >copy.db", rate})
	}
	for _, pair := range pairs {
		host.LimitLink(pair.rate)
		var ours, plain []time.Duration
		for range rounds {
			ours, plain = append(ours, timed(pair.ours)), append(plain, timed(pair.plain))
		}
		b.Logf("%s, ms: Muster %s; plain ssh %s", pair.name, inMilliseconds(ours), inMilliseconds(plain))
		x, y := spreadOf(ours).at(0.5), spreadOf(plain).at(0.5)
		rows = append(rows, []string{pair.name, fmt.Sprintf("%.2f", x.Seconds()), fmt.Sprintf("%.2f", y.Seconds()),
			fmt.Sprintf("%+.2f", (x - y).Seconds()), ratioCell(x, y)})
	}
	fmt.Printf("medians of %d rounds, at a round trip of 100 ms\n%s\n", rounds, table(rows...))
	b.ReportMetric(0, "ns/op")
}
