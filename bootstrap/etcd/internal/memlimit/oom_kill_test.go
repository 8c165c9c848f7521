package memlimit

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestOOMWatch(t *testing.T) {
	for name, tt := range map[string]struct{ groups, counter, text string }{
		"cgroup v2": {"0::/system.slice/muster.service\n", "sys/fs/cgroup/system.slice/muster.service/memory.events",
			"oom 9\noom_kill %d\noom_group_kill 0\n"},
		"cgroup v1": {"4:memory:/muster\n0::/\n", "sys/fs/cgroup/memory/muster/memory.oom_control",
			"oom_kill_disable 0\nunder_oom 0\noom_kill %d\n"},
		"no memory controller": {"0::/system.slice/muster.service\n", "proc/vmstat", "pgfault 7\noom_kill %d\n"},
	} {
		root, now := t.TempDir(), time.Now()
		write := func(file, text string) {
			path := filepath.Join(root, file)
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		write("proc/self/cgroup", tt.groups)
		write("proc/vmstat", "oom_kill 50\n")
		write(tt.counter, fmt.Sprintf(tt.text, 3))
		w := WatchOOM(root, now)
		if w.Killed() {
			t.Errorf("%s: kills before the start count", name)
		}
		write(tt.counter, fmt.Sprintf(tt.text, 4))
		w.Alive(now.Add(time.Hour))
		w.Alive(now.Add(time.Hour))
		if !w.Killed() {
			t.Errorf("%s: messages that were read after the kill hide it", name)
		}
		if w.Alive(now.Add(2 * time.Hour)); w.Killed() {
			t.Errorf("%s: a kill that the child outlived counts", name)
		}
	}
	if WatchOOM(t.TempDir(), time.Now()).Killed() {
		t.Error("a kill is seen without a counter")
	}
}
