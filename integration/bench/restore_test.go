package bench

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
)

const keysPerTxn = 128 // etcd's limit

// BenchmarkRestore measures `agent restore` on a standby beside its baselines: a snapshot, which each restore takes
// first, `etcdutl snapshot restore`, which copies the file and serves nobody, and plain clients that write the same keys
// to the same three voters. Another client writes all the time, as in a cluster that is in use.
func BenchmarkRestore(b *testing.B) {
	restoredKeys, valueBytes := setting(b, "MUSTER_KEYS", 300_000), setting(b, "MUSTER_BYTES", 100)
	f := fleet.NewAlone(b, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, Quota: "4GiB", AutoTiming: true})
	client, err := workload.Client(b.Context(), f.Dial, f.TLSOf(c.Leader), time.Minute, fleet.ClientURLs(c.Voters))
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	const file = "/var/lib/keys.db"
	standby := c.Standbys[0]
	other, err := workload.Client(b.Context(), f.Dial, f.TLSOf(c.Leader), time.Minute, fleet.ClientURLs(c.Voters))
	if err != nil {
		b.Fatal(err)
	}
	defer other.Close()
	write := func(keys, writers int) cost {
		return costOf(b, c, other, func() time.Duration {
			before := treeCPU(b, os.Getpid(), false)
			writeKeys(b, client, keys, valueBytes, writers)
			return treeCPU(b, os.Getpid(), false) - before
		})
	}
	command := func(want, line string) cost {
		return costOf(b, c, other, func() time.Duration {
			// The shell's own stat line has the time of the command, which it has waited for.
			out, errs, code := standby.Exec(b.Context(), "sh", "-c", line+" && cat /proc/$$/stat")
			if out = strings.TrimSpace(out); code != 0 || !strings.Contains(out, want) {
				b.Fatalf("%s: exit %d, want %q:\n%s\n%s", line, code, want, out, errs)
			}
			return statCPU(b, out[strings.LastIndex(out, "\n")+1:], true)
		})
	}
	// Each writer of all keys starts without the history of the steps before it.
	empty := func() {
		command(fmt.Sprintf("Deleted %d keys", restoredKeys), "agent delete --yes key/")
		now, err := client.Put(b.Context(), "other", "")
		if err == nil {
			_, err = client.Compact(b.Context(), now.Header.Revision, clientv3.WithCompactPhysical())
		}
		if err != nil {
			b.Fatal(err)
		}
	}

	rows := [][]string{{"", "time", "ratio", "processor", "that of the voters", "other client: median", "worst"}}
	plain := write(restoredKeys, 4)
	note := func(name string, c cost) {
		seconds := func(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }
		rows = append(rows, []string{name, seconds(c.wall), ratioCell(c.wall, plain.wall), seconds(c.own), seconds(c.voters),
			c.puts[len(c.puts)/2].Round(time.Millisecond).String(), slices.Max(c.puts).Round(time.Millisecond).String()})
		fmt.Println(strings.Join(rows[len(rows)-1], ", ")) // at once: the run is long
	}
	note("four plain clients, empty database", plain)
	note("agent snapshot save", command("", "agent snapshot save"))
	var stored control.Snapshots
	if err := json.Unmarshal([]byte(f.Must(standby, "agent", "snapshot", "list", "-o", "json")), &stored); err != nil {
		b.Fatal(err)
	}
	restore := func(want, flags string) cost {
		return command(want, "agent restore --prefix key/ "+flags+" "+stored.Here[0].Name)
	}
	command("", "agent snapshot save "+file)
	note("etcdutl snapshot restore", command("", "agent etcdutl snapshot restore "+file+" --data-dir /var/lib/by-hand"))
	if _, err := client.Delete(b.Context(), "key/000007"); err != nil {
		b.Fatal(err)
	}
	note("agent restore --check", restore("would restore 1 deleted key", "--check"))
	note("agent restore --check --missing", restore("would restore 1 deleted key", "--check --missing"))
	note("agent restore --missing, one key", restore("1 deleted key restored", "--yes --missing"))
	write(100, 1)
	note("agent restore FILE, 100 keys changed",
		command("100 changed keys reverted", "agent restore --prefix key/ --yes "+file))
	note("agent delete", command(fmt.Sprintf("Deleted %d keys", restoredKeys), "agent delete --yes key/"))
	all := fmt.Sprintf("Restore complete: %d deleted keys restored.\n", restoredKeys)
	note("agent restore, all keys just deleted", restore(all, "--yes"))
	empty()
	note("agent restore, all keys, no history", restore(all, "--yes"))
	empty()
	note("four plain clients, no history", write(restoredKeys, 4))
	b.Logf("%d keys, a snapshot of %d bytes:\n%s", restoredKeys, stored.Here[0].Size, table(rows...))
	b.ReportMetric(0, "ns/op")
}

// cost is the duration of a step, and the processor time of the side that runs it and of the voters.
type cost struct {
	wall, own, voters time.Duration
	puts              []time.Duration // how long another client's puts took meanwhile, sorted
}

// costOf measures a step, which returns the processor time of its own command.
func costOf(b *testing.B, c fleet.Roles, other *clientv3.Client, step func() time.Duration) cost {
	stepping, stop := context.WithCancel(b.Context())
	defer stop()
	puts := make(chan []time.Duration, 1)
	go func() { puts <- timePuts(stepping, b, other) }()
	standby, voters, begun := boardsCPU(b, c.Standbys), boardsCPU(b, c.Voters), time.Now()
	own := step()
	wall := time.Since(begun)
	stop()
	return cost{wall, own + boardsCPU(b, c.Standbys) - standby, boardsCPU(b, c.Voters) - voters, <-puts}
}

// timePuts writes a key ten times a second until ctx ends, and returns the sorted durations.
func timePuts(ctx context.Context, b *testing.B, client *clientv3.Client) (took []time.Duration) {
	for {
		begun := time.Now()
		if _, err := client.Put(b.Context(), "other", ""); err != nil {
			b.Error(err)
		}
		took = append(took, time.Since(begun))
		select {
		case <-ctx.Done():
			return slices.Sorted(slices.Values(took))
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// boardsCPU is the processor time of the boards' processes, including their children that have ended.
func boardsCPU(b *testing.B, on []*boards.Board) (sum time.Duration) {
	for _, board := range on {
		for pid := range board.Processes() {
			sum += treeCPU(b, pid, true)
		}
	}
	return sum
}

func treeCPU(b *testing.B, pid int, children bool) time.Duration {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0 // it has ended, and counts for its parent
	}
	return statCPU(b, string(stat), children)
}

func statCPU(b *testing.B, stat string, children bool) time.Duration {
	const utime, stime, cutime, cstime = 14, 15, 16, 17
	ticks := statField(b, stat, utime) + statField(b, stat, stime)
	if children {
		ticks += statField(b, stat, cutime) + statField(b, stat, cstime)
	}
	return time.Duration(ticks) * time.Second / ticksPerSecond
}

// statField returns a number of a stat line, counted as in proc_pid_stat(5).
func statField(b *testing.B, stat string, n int) int64 {
	fields := strings.Fields(stat[strings.LastIndex(stat, ")")+1:])
	if len(fields) <= n-3 {
		b.Fatalf("%q is no stat line", stat)
	}
	value, err := strconv.ParseInt(fields[n-3], 10, 64)
	if err != nil {
		b.Fatal(err)
	}
	return value
}

// writeKeys gives the first keys new values, in transactions that are as large as etcd allows.
func writeKeys(b *testing.B, client *clientv3.Client, keys, valueBytes, writers int) {
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			random := make([]byte, valueBytes/2) // written as hex digits, which gzip halves
			for first := w * keysPerTxn; first < keys; first += writers * keysPerTxn {
				var puts []clientv3.Op
				for n := first; n < min(first+keysPerTxn, keys); n++ {
					rand.Read(random)
					puts = append(puts, clientv3.OpPut(fmt.Sprintf("key/%06d", n), hex.EncodeToString(random)))
				}
				if _, err := client.Txn(b.Context()).Then(puts...).Commit(); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
}
