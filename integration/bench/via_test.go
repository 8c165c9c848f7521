package bench

import (
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	"muster/integration/fleet"
)

// BenchmarkVia compares commands through an ssh host with plain ssh to that host, at a round trip of 100 ms. The aims
// are at most 1.5 s more for the status, and at most 1.2 times as long for a snapshot of 100 MB.
func BenchmarkVia(b *testing.B) {
	const valueSize = 500_000
	size, rounds := setting(b, "MUSTER_BYTES", 100e6), setting(b, roundsEnv, 5)
	f := fleet.NewAlone(b, 5)
	laptop, host := f.Board(4), f.Board(5)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, f.Pick(1, 2, 3)...)
	client, value := f.LocalClient(c.Leader), make([]byte, valueSize)
	f.AwaitWrites(client)
	for n := range size / valueSize {
		rand.Read(value)
		if _, err := client.Put(b.Context(), fmt.Sprint("ballast/", n), string(value)); err != nil {
			b.Fatal(err)
		}
	}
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
	link.SetRoundTrip(100 * time.Millisecond)

	rows := [][]string{{"", "Muster, s", "plain ssh, s", "difference, s", "ratio"}}
	for _, pair := range []struct{ name, ours, plain string }{
		{"status", "agent status" + flags, ssh + " true"},
		{fmt.Sprintf("snapshot of %d MB", size/1e6), "agent snapshot save copy.db" + flags, ssh + " cat shop.db >copy.db"},
	} {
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
