package bootstrap

import (
	"strings"
	"testing"
	"time"
)

func TestOutOfMemory(t *testing.T) {
	now := time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		name   string
		killed time.Time
		peer   Peer
		want   string
	}{
		{"never", time.Time{}, Peer{Name: "b", Alive: true}, ""},
		{"last night", now.Add(-10 * time.Hour), Peer{}, "memory ran out on me"},
		{"a day ago", now.Add(-24 * time.Hour), Peer{}, ""},
		{"both", now, Peer{Name: "b", Alive: true, OutOfMemory: true}, "memory ran out on b, me"},
		{"a board that is off", time.Time{}, Peer{Name: "b", OutOfMemory: true}, ""},
	} {
		var s State
		s.Now, s.Self.Name, s.Etcd.OutOfMemory, s.Peers = now, "me", tt.killed, []Peer{tt.peer}
		got := ""
		for _, w := range warnings(s) {
			if w.ID == "memory" {
				got = w.Brief
			}
		}
		if shown := Metadata(s, Own{}).OutOfMemory; got != tt.want || shown != strings.HasSuffix(tt.want, " me") {
			t.Errorf("%s: %q, want %q; in the metadata: %v", tt.name, got, tt.want, shown)
		}
	}
}

func TestHintAfterOutOfMemory(t *testing.T) {
	var s State
	s.Etcd = Etcd{Proc: ProcBackoff, Fault: FaultMemory, Crashes: 1}
	if a := etcdStatus(s, Restart, ""); !strings.Contains(a.Hint.String(), "MemoryMax") {
		t.Errorf("the hint is %q", a.Hint.String())
	}
}
