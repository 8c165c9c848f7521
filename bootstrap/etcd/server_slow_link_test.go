package etcd

import (
	"testing"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"muster/bootstrap"
)

func TestCongested(t *testing.T) {
	type acked = map[int]uint64
	start := time.Unix(0, 0)
	for _, tt := range []struct {
		name           string
		backlog, spare int
		second         acked // bytes acknowledged within a second
		want           bool
	}{
		{"1 Mbit/s for two followers", 700_000, 1, acked{1: 60_000, 2: 60_000}, true},
		{"10 Mbit/s is slow, but the request will succeed", 1_400_000, 1, acked{1: 600_000, 2: 600_000}, false},
		{"one follower's own link is slow", 700_000, 1, acked{1: 60_000}, false},
		{"the entry is sent, and the followers' disks are slow", 700_000, 1, acked{}, false},
		{"two of four followers are slow", 700_000, 2, acked{1: 1, 2: 1}, false},
		{"a connection is new", 700_000, 1, acked{1: 60_000, 9: 1}, false},
	} {
		before := sendQueues{at: start, acked: acked{1: 0, 2: 0}}
		now := sendQueues{at: start.Add(time.Second), backlog: tt.backlog, spare: tt.spare, acked: tt.second}
		if got := congested(before, now, 7*time.Second); got != tt.want {
			t.Errorf("%s: %v", tt.name, got)
		}
	}
}

func TestSpareFollowers(t *testing.T) {
	heard, unheard, learner := bootstrap.Progress{Active: true}, bootstrap.Progress{}, bootstrap.Progress{Active: true, Learner: true}
	for _, tt := range []struct {
		members []bootstrap.Progress
		want    int
	}{
		{[]bootstrap.Progress{heard, heard, heard}, 1},
		{[]bootstrap.Progress{heard, heard, unheard, learner}, 0},
		{[]bootstrap.Progress{heard, unheard, unheard}, 0},
		{[]bootstrap.Progress{heard, heard, heard, heard, unheard}, 1},
	} {
		if got := spareFollowers(tt.members); got != tt.want {
			t.Errorf("%+v: %d, want %d", tt.members, got, tt.want)
		}
	}
}

func TestSuccessor(t *testing.T) {
	status := raft.Status{ID: 1}
	if got := successor(status); got != 0 {
		t.Errorf("a follower names %d", got)
	}
	status.Progress = map[uint64]tracker.Progress{1: {Match: 20}, 2: {Match: 11}, 3: {Match: 10},
		4: {Match: 19, IsLearner: true}}
	if got := successor(status); got != 2 {
		t.Errorf("the leader names %d, want 2", got)
	}
}
