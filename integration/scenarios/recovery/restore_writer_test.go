package recovery

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/internal/testtier"
)

// putKeys writes the keys k00000, k00001 … with one value, in as few transactions as etcd takes.
func putKeys(f *fleet.Fleet, b *boards.Board, n int, value string) {
	f.T.Helper()
	var puts []string
	for i := range n {
		puts = append(puts, fmt.Sprintf("put k%05d %s\n", i, value))
	}
	for chunk := range slices.Chunk(puts, min(128, 1_400_000/len(puts[0]))) {
		if _, errs, code := b.ExecInput(f.T.Context(), "\n"+strings.Join(chunk, "")+"\n\n", "agent", "etcdctl",
			"--command-timeout=1m", "txn"); code != 0 {
			f.T.Fatalf("put keys: exit %d: %s", code, errs)
		}
	}
}

// TestSalvage_NeedsLessMemoryThanTheData: neither the command nor the agent holds the 131 MB that they list.
func TestSalvage_NeedsLessMemoryThanTheData(t *testing.T) {
	testtier.Extended(t)
	const keys, size, limitMB = 1310, 100_000, 100
	f := fleet.New(t, 1)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := c.Leader
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	// The small values come first, so that pages have grown large when the others begin.
	putKeys(f, b, keys+300, strings.Repeat("x", size))
	putKeys(f, b, 300, "small")
	name, _, _ := strings.Cut(f.Must(b, "agent", "snapshot", "save"), ":")
	f.Etcdctl(b, "del", "--prefix", "k0")

	listed := make(chan string)
	go func() {
		out, errs, _ := b.Exec(t.Context(), "sh", "-c", `agent salvage "$0" -o json | grep -c '"key"'`, name)
		listed <- out + errs
	}()
	peakMB, tick := map[string]int{}, time.NewTicker(50*time.Millisecond)
	defer tick.Stop()
	for done := false; !done; {
		select {
		case out := <-listed:
			if done = true; out != fmt.Sprintln(keys+300) {
				t.Errorf("listed: %s", out)
			}
		case <-tick.C:
		}
		for pid, line := range b.Processes() {
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // it may have ended
			_, peak, _ := strings.Cut(string(status), "VmHWM:")
			var kib int
			if _, err := fmt.Sscan(peak, &kib); err == nil && len(strings.Fields(line)) > 1 {
				verb := strings.Fields(line)[1]
				peakMB[verb] = max(peakMB[verb], kib*1024/1e6)
			}
		}
	}
	for _, verb := range []string{"salvage", "join"} {
		if t.Logf("agent %s: %d MB", verb, peakMB[verb]); peakMB[verb] == 0 || peakMB[verb] > limitMB {
			t.Errorf("want at most %d MB: %v", limitMB, peakMB)
		}
	}
}
