package bench

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
)

const (
	restoredValue = 1000 // bytes of random hex digits, which gzip halves
	keysPerTxn    = 128  // etcd's limit
)

// BenchmarkRestore measures `agent restore FILE` on a standby beside two baselines: `etcdutl snapshot restore` of the
// same file, which copies it and serves nobody, and a plain client that writes the same keys to the same three voters.
func BenchmarkRestore(b *testing.B) {
	restoredKeys := setting(b, "MUSTER_KEYS", 100_000)
	f := fleet.NewAlone(b, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, Quota: "4GiB", AutoPace: true})
	client, err := workload.Client(b.Context(), f.Dial, f.TLSOf(c.Leader), time.Minute, fleet.ClientURLs(c.Voters))
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	const file = "/var/lib/keys.db"
	standby := c.Standbys[0]
	write := func(keys, writers int) cost {
		return costOf(b, c, func() time.Duration {
			before := treeCPU(b, os.Getpid(), false)
			writeKeys(b, client, keys, writers)
			return treeCPU(b, os.Getpid(), false) - before
		})
	}
	command := func(want, line string) cost {
		return costOf(b, c, func() time.Duration {
			// The shell's own stat line has the time of the command, which it has waited for.
			out, errs, code := standby.Exec(b.Context(), "sh", "-c", line+" && cat /proc/$$/stat")
			if out = strings.TrimSpace(out); code != 0 || !strings.Contains(out, want) {
				b.Fatalf("%s: exit %d, want %q:\n%s\n%s", line, code, want, out, errs)
			}
			return statCPU(b, out[strings.LastIndex(out, "\n")+1:], true)
		})
	}
	empty := func() {
		if _, err := client.Delete(b.Context(), "key/", clientv3.WithPrefix()); err != nil {
			b.Fatal(err)
		}
	}

	var names []string
	var costs []cost
	note := func(name string, c cost) cost {
		fmt.Printf("%s: %v, processor %v + %v\n", name, c.wall, c.own, c.voters) // at once: the run is long
		names, costs = append(names, name), append(costs, c)
		return c
	}
	note("plain client, one transaction at a time", write(restoredKeys, 1))
	command("", "agent snapshot save "+file)
	size := strings.TrimSpace(f.Must(standby, "stat", "-c", "%s", file))
	utl := note("etcdutl snapshot restore",
		command("", "agent etcdutl snapshot restore "+file+" --data-dir /var/lib/by-hand"))
	write(100, 1)
	note("agent restore, 100 keys changed",
		command("100 changed keys reverted", "agent restore --yes "+file))
	note("agent delete", command(fmt.Sprintf("Deleted %d keys", restoredKeys), "agent delete --yes key/"))
	note("agent restore, all keys deleted",
		command(fmt.Sprintf("Restore complete: %d deleted keys restored.\n", restoredKeys), "agent restore --yes "+file))
	empty()
	note("plain client, four at a time", write(restoredKeys, 4))

	rows := [][]string{{"", "time", "ratio", "processor", "that of the voters"}}
	for i, c := range costs {
		rows = append(rows, []string{names[i], fmt.Sprintf("%.2f s", c.wall.Seconds()), ratioCell(c.wall, utl.wall),
			fmt.Sprintf("%.2f s", c.own.Seconds()), fmt.Sprintf("%.2f s", c.voters.Seconds())})
	}
	b.Logf("%d keys, a file of %s bytes:\n%s", restoredKeys, size, table(rows...))
	b.ReportMetric(0, "ns/op")
}

// cost is the duration of a step, and the processor time of the side that runs it and of the voters.
type cost struct{ wall, own, voters time.Duration }

// costOf measures a step, which returns the processor time of its own command.
func costOf(b *testing.B, c fleet.Roles, step func() time.Duration) cost {
	standby, voters, begun := boardsCPU(b, c.Standbys), boardsCPU(b, c.Voters), time.Now()
	own := step()
	return cost{time.Since(begun), own + boardsCPU(b, c.Standbys) - standby, boardsCPU(b, c.Voters) - voters}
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
func writeKeys(b *testing.B, client *clientv3.Client, keys, writers int) {
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			random := make([]byte, restoredValue/2)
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
