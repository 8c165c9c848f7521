package forkguard

import (
	"strings"
	"testing"

	"muster/bootstrap/etcd/internal/etcdtest"
)

func TestCheckRaftLines(t *testing.T) {
	if err := CheckRaftLines(); err != nil {
		t.Fatal(err)
	}
	for _, words := range []string{"cast MsgVote", "higher term", "elected leader", "changed leader", "lost leader"} {
		if err := CheckRaftLines(etcdtest.Reword(words)); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("without %q: %v", words, err)
		}
	}
}
