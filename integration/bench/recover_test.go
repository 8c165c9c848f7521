package bench

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
)

// valueSize is the size of each key's value, in bytes.
const valueSize = 64 << 10

// BenchmarkRecover measures, for a small and a large database, what a snapshot costs a client that writes, and how long
// a fleet that lost two of three voters takes from `agent recover` to the first put. Beside it is the same by hand: a
// snapshot restored with etcdutl and a stock etcd started from it. The ratios are printed and not judged.
func BenchmarkRecover(b *testing.B) {
	rows := [][]string{{"database", "puts", "beside a snapshot", "ratio", "recover", "by hand", "ratio"}}
	for _, megabytes := range []int{10, 500} {
		b.Run(fmt.Sprint(megabytes), func(b *testing.B) {
			r := recoverOnce(b, megabytes)
			rows = append(rows, []string{fmt.Sprintf("%d MB", megabytes), inMicroseconds(r.quiet),
				inMicroseconds(r.beside), ratioCell(r.beside, r.quiet), fmt.Sprintf("%.1f s", r.recovered.Seconds()),
				fmt.Sprintf("%.1f s", r.byHand.Seconds()), ratioCell(r.recovered, r.byHand)})
			b.ReportMetric(0, "ns/op")
		})
	}
	fmt.Printf("median of a put, alone and while a snapshot is taken; and the time until the first put after the "+
		"quorum was lost:\n%s\n", table(rows...))
}

func inMicroseconds(d time.Duration) string { return fmt.Sprintf("%d µs", d.Microseconds()) }

type recovery struct{ quiet, beside, recovered, byHand time.Duration }

func recoverOnce(b *testing.B, megabytes int) (r recovery) {
	f := fleet.NewAlone(b, 4)
	defer f.PowerCut()
	if err := fleet.Build("etcd", stockEtcd); err != nil {
		b.Fatal(err)
	}
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, Quota: "4GiB"})
	client, err := workload.Client(b.Context(), f.Dial, f.TLSOf(c.Leader), 10*time.Second, fleet.ClientURLs(c.Voters))
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	fill(b, client, megabytes<<20/valueSize)
	r.quiet = putsUntil(b, client, time.After(10*time.Second))
	const file = "/var/lib/by-hand.db"
	saved := make(chan time.Time)
	go func() {
		defer close(saved)
		// Must would give up after a minute, which a large snapshot can exceed.
		if _, errs, code := c.Standbys[0].Exec(b.Context(), "agent", "snapshot", "save", file); code != 0 {
			b.Error(errs)
		}
	}()
	if r.beside = putsUntil(b, client, saved); b.Failed() {
		b.FailNow()
	}

	left := c.Leader
	for _, gone := range c.Followers {
		gone.PowerCut()
		gone.Wipe()
		f.Start(gone)
	}
	f.Await("the quorum is lost", f.Pick(left.Index), outside.InState("lost-quorum"))
	f.Eventually("it can be recovered", func(ctx context.Context) error {
		_, why, code := left.Exec(ctx, "agent", "recover", "--check")
		if code != 0 {
			return fmt.Errorf("refused: %s", why)
		}
		return nil
	})
	logged, begun := f.Logged(), time.Now()
	go left.Exec(b.Context(), "agent", "recover", "--yes")
	client.SetEndpoints(fleet.ClientURLs([]*boards.Board{left})...)
	r.recovered = untilPut(b, client, begun)
	keepLogs(f, fmt.Sprint("recover-", megabytes), f.LogsSince(logged))
	r.byHand = restoreByHand(b, f, c.Standbys[0], file)
	return r
}

// fill writes so many keys that cannot be compressed.
func fill(b *testing.B, client *clientv3.Client, keys int) {
	b.Helper()
	var all sync.WaitGroup
	next := make(chan int)
	for range 4 {
		all.Go(func() {
			value := make([]byte, valueSize)
			for n := range next {
				rand.Read(value)
				if _, err := client.Put(b.Context(), fmt.Sprintf("fill/%06d", n), string(value)); err != nil {
					b.Error(err)
				}
			}
		})
	}
	for n := range keys {
		next <- n
	}
	close(next)
	all.Wait()
}

// putsUntil writes one small key after the other until something happens, and returns the median.
func putsUntil(b *testing.B, client *clientv3.Client, end <-chan time.Time) time.Duration {
	b.Helper()
	var took []time.Duration
	for {
		select {
		case <-end:
			return spreadOf(took).at(0.5)
		default:
		}
		begun := time.Now()
		if _, err := client.Put(b.Context(), "small", "value"); err != nil {
			b.Fatal(err)
		}
		took = append(took, time.Since(begun))
	}
}

// untilPut is how long it takes from begun until a put is acknowledged.
func untilPut(b *testing.B, client *clientv3.Client, begun time.Time) time.Duration {
	b.Helper()
	for time.Since(begun) < 5*time.Minute {
		ctx, cancel := context.WithTimeout(b.Context(), 500*time.Millisecond)
		_, err := client.Put(ctx, "first", "value")
		cancel()
		if err == nil {
			return time.Since(begun)
		}
	}
	b.Fatal("no put for five minutes")
	return 0
}

// restoreByHand makes a cluster of one member from a snapshot, as the guides of etcd say. The snapshot has access
// control on, so the client needs a certificate for root.
func restoreByHand(b *testing.B, f *fleet.Fleet, on *boards.Board, file string) time.Duration {
	b.Helper()
	peer, url := fmt.Sprintf("http://%s:12380", on.Address()), fmt.Sprintf("https://%s:12379", on.Address())
	ca := newAuthority(b)
	ca.install(b, on)
	identity, err := workload.TLS(ca.issue(b, on))
	if err != nil {
		b.Fatal(err)
	}
	client, err := workload.Client(b.Context(), f.Dial, identity, time.Second, []string{url})
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	command := strings.Join([]string{"agent etcdutl snapshot restore", file, "--data-dir /var/lib/by-hand --name a",
		"--initial-cluster a=" + peer, "--initial-advertise-peer-urls", peer,
		"&& exec etcd --data-dir /var/lib/by-hand --name a --listen-peer-urls", peer, "--initial-advertise-peer-urls",
		peer, "--listen-client-urls", url, "--advertise-client-urls", url, strings.Join(tlsFlags("--"), " ")}, " ")
	begun := time.Now()
	on.StartCommand("sh", "-c", command)
	return untilPut(b, client, begun)
}
