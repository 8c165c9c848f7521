package etcd

import (
	"fmt"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
)

func TestQuietWatchOutlivesACompactionAndARestart(t *testing.T) {
	t.Parallel()
	cs := members(t, 1, TLSFiles{})
	children, _ := spawnAll(t, cs)
	c := dial(t, cs...)
	watch := c.c.Watch(soon(t), "quiet", clientv3.WithProgressNotify())
	await := func(what string, is func(clientv3.WatchResponse) bool) {
		for r := range watch {
			if r.Err() != nil {
				t.Fatal(r.Err())
			}
			if is(r) {
				return
			}
		}
		t.Fatalf("the watch got no %s", what)
	}
	revision := garbage(t, c)
	await("progress", func(r clientv3.WatchResponse) bool { return r.Header.Revision >= revision })
	mustCompact(t, c, revision)
	kill(t, children[0])
	spawnAll(t, []Config{restarted(cs[0])})
	if _, err := c.c.Put(soon(t), "quiet", "1"); err != nil {
		t.Fatal(err)
	}
	await("event", func(r clientv3.WatchResponse) bool { return len(r.Events) > 0 })
}

func TestStockEnvKeepsWatchProgress(t *testing.T) {
	env, err := StockEnv(members(t, 1, TLSFiles{})[0])
	if got := env["ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL"]; err != nil || got != "5s" {
		t.Errorf("the interval is %q, %v", got, err)
	}
}

// BenchmarkWatchProgress measures the processor time that 5,000 quiet watches cost a member and its 50 clients
// together, beside etcd's default interval.
func BenchmarkWatchProgress(b *testing.B) {
	const clients, watches = 50, 5000
	for _, streams := range []int{clients, watches} {
		for _, interval := range []time.Duration{10 * time.Minute, watchProgress} {
			b.Run(fmt.Sprintf("streams=%d/every=%v", streams, interval), func(b *testing.B) {
				url := memberWithProgress(b, interval)
				var notified atomic.Int64
				for range clients {
					watchQuietKeys(b, url, streams/clients, watches/streams, &notified)
				}
				notified.Store(0)
				before := processorTime(b)
				for b.Loop() {
					time.Sleep(4 * watchProgress)
				}
				seconds := b.Elapsed().Seconds()
				b.ReportMetric(100*(processorTime(b)-before).Seconds()/seconds, "%core")
				b.ReportMetric(float64(notified.Load())/seconds, "notifications/s")
			})
		}
	}
}

// memberWithProgress starts a member in this process, and returns its client URL.
func memberWithProgress(b *testing.B, interval time.Duration) string {
	peer, client := ports()
	c := Config{Name: "board", Dir: b.TempDir(), State: "new", Token: "token",
		PeerURL: fmt.Sprintf("http://%s:%d", address(0), peer), ClientURL: fmt.Sprintf("http://%s:%d", address(0), client)}
	config, err := embedConfig(c, zap.NewNop())
	if err != nil {
		b.Fatal(err)
	}
	config.WatchProgressNotifyInterval = interval
	e, err := embed.StartEtcd(config)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(e.Close)
	<-e.Server.ReadyNotify()
	return c.ClientURL
}

// watchQuietKeys opens one connection with streams of several watches each, and counts their notifications.
func watchQuietKeys(b *testing.B, url string, streams, each int, notified *atomic.Int64) {
	c, err := Dial(ClientConfig{Endpoints: []string{url}})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { c.Close() })
	for s := range streams {
		stream := clientv3.NewWatcher(c.c)
		for w := range each {
			watch := stream.Watch(b.Context(), fmt.Sprint("quiet/", s, "/", w), clientv3.WithProgressNotify())
			go func() {
				for range watch {
					notified.Add(1)
				}
			}()
		}
	}
}

func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
