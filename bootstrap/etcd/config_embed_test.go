package etcd

import (
	"math"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"

	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.uber.org/zap"

	"muster/bootstrap/etcd/internal/memlimit"
)

func TestScale(t *testing.T) {
	small := memlimit.Sizing{SnapshotCount: 1000, CatchUpEntries: 500, GCPercent: 50}
	middle := memlimit.Sizing{SnapshotCount: 2000, CatchUpEntries: 1000, GCPercent: 50}
	large := memlimit.Sizing{SnapshotCount: 5000, CatchUpEntries: 5000, GCPercent: 100}
	for _, tt := range []struct {
		name   string
		memory int64
		want   memlimit.Sizing
	}{
		{"not known", 0, middle},
		{"512 MB, less what the firmware takes", 426 << 20, small},
		{"a control group of 256 MB", 256 << 20, small},
		{"the largest of the small", 768 << 20, small},
		{"1 GB", 907 << 20, middle},
		{"2 GB", 1848 << 20, middle},
		{"4 GB", 3793 << 20, large},
		{"a server", 64 << 30, large},
	} {
		if got := memlimit.SizingFor(tt.memory); got != tt.want {
			t.Errorf("%s: %+v, want %+v", tt.name, got, tt.want)
		}
		e, err := embedConfig(Config{Name: "one", PeerURL: "http://127.0.0.1:2380", ClientURL: "http://127.0.0.1:2379",
			BoardMemory: tt.memory}, zap.NewNop())
		if err != nil || e.SnapshotCount != tt.want.SnapshotCount ||
			e.SnapshotCatchUpEntries != tt.want.CatchUpEntries {
			t.Errorf("%s: etcd is set to %d and %d, %v", tt.name, e.SnapshotCount, e.SnapshotCatchUpEntries, err)
		}
	}
}

// TestHistoryDoesNotFillTheCard: without the setting a key that changes often fills the database up to its quota.
func TestHistoryDoesNotFillTheCard(t *testing.T) {
	e, err := embedConfig(Config{Name: "one", PeerURL: "http://127.0.0.1:2380", ClientURL: "http://127.0.0.1:2379"},
		zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	if e.AutoCompactionMode != "periodic" || e.AutoCompactionRetention != "1h" {
		t.Errorf("old revisions go by %q after %q, want periodic after 1h", e.AutoCompactionMode,
			e.AutoCompactionRetention)
	}
	if e.MaxWalFiles != 3 || e.MaxSnapFiles != 2 {
		t.Errorf("%d files of the log stay and %d snapshots, want 3 and 2", e.MaxWalFiles, e.MaxSnapFiles)
	}
}

// TestEmptyLogTakesLittleOfACard looks at the files of a server that runs. With etcd's own size they take 128 MB.
func TestEmptyLogTakesLittleOfACard(t *testing.T) {
	const most = 16_000_000
	m := members(t, 1, TLSFiles{})[0]
	ch := spawn(t, m)
	next(t, ch, EventStarted)
	dir := datadir.ToWALDir(m.Dir)
	taken := func() (bytes int64, files int) {
		list, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range list {
			if info, err := f.Info(); err == nil { // one may be renamed meanwhile
				bytes, files = bytes+info.Size(), files+1
			}
		}
		return bytes, files
	}
	eventually(t, "the next file is allocated beside the first one", func() bool {
		bytes, files := taken()
		return files == 2 && bytes >= most
	})
	if bytes, _ := taken(); bytes > most {
		t.Errorf("the log of an empty member takes %d bytes, want %d", bytes, most)
	}
}

func TestOwnersMemoryLimitWins(t *testing.T) {
	before := debug.SetMemoryLimit(math.MaxInt64)
	defer debug.SetMemoryLimit(before)
	LimitMemory(1 << 40)
	if got := debug.SetMemoryLimit(-1); got != 1<<40 {
		t.Errorf("a process without a limit has %d", got)
	}
	LimitMemory(1 << 39)
	if got := debug.SetMemoryLimit(-1); got != 1<<40 {
		t.Errorf("a limit that is there was changed to %d", got)
	}
}

// TestChildDiesFirst: where memory runs out the kernel takes etcd, not its agent.
func TestChildDiesFirst(t *testing.T) {
	m := members(t, 1, TLSFiles{})[0]
	m.InitialCluster = m.Name + "=" + m.PeerURL
	ch := spawn(t, m)
	next(t, ch, EventStarted)
	score := func(pid string) int {
		text, err := os.ReadFile("/proc/" + pid + "/oom_score_adj")
		if err != nil {
			t.Fatal(err)
		}
		n, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	agent := score("self")
	if etcd := score(strconv.Itoa(ch.cmd.Process.Pid)); etcd <= agent && agent < 1000 {
		t.Errorf("etcd's score is %d, its agent's %d", etcd, agent)
	}
}

func TestQuota(t *testing.T) {
	// 2 GiB is the value for which etcd maps 10 GiB.
	for in, want := range map[int64]int64{0: DefaultQuota, 1 << 20: 1 << 20, 2 << 30: 2<<30 - 4096, 8 << 30: 8 << 30} {
		if got := quota(in, 64); got != want {
			t.Errorf("quota %d becomes %d, want %d", in, got, want)
		}
	}
}

// TestQuotaFitsTheAddressSpace: the same profile serves boards of 32 and of 64 bits.
func TestQuotaFitsTheAddressSpace(t *testing.T) {
	const step = 512 << 20 // of bbolt, see MostQuota
	for in, want := range map[int64]int64{0: min(DefaultQuota, MostQuota(32)), 16 << 20: 16 << 20,
		2 << 30: MostQuota(32), 8 << 30: MostQuota(32)} {
		got := quota(in, 32)
		if got != want || got+got/10 > step {
			t.Errorf("quota %d becomes %d on 32 bits, want %d, and with etcd's 10 %% at most %d", in, got, want, step)
		}
	}
}
