package etcd

import (
	"slices"
	"testing"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"
)

func TestHearsSpareVoter(t *testing.T) {
	// The leader comes first. h is a voter that raft hears, s a silent one, and l a learner that it hears.
	for peers, want := range map[string]bool{
		"": false, "s": false, "sh": true, "hs": false,
		"shh": true, "hhs": false, "hhsl": false,
		"hhhs": true, "hhss": false,
		"hhhhs": true, "hhhss": false,
	} {
		status := raft.Status{Progress: map[uint64]tracker.Progress{},
			ID: 1}
		for i, kind := range peers {
			status.Progress[uint64(i+1)] = tracker.Progress{RecentActive: kind != 's', IsLearner: kind == 'l'}
		}
		if got := hearsSpareVoter(status); got != want {
			t.Errorf("%q: %v, want %v", peers, got, want)
		}
	}
}

func TestUnexplainedRefusals(t *testing.T) {
	everySecond := func(from, to int) (seconds []int) {
		for s := from; s <= to; s++ {
			seconds = append(seconds, s)
		}
		return seconds
	}
	for _, c := range []struct {
		name               string
		refused, reconnect []int
	}{
		{"a voter has just connected", everySecond(0, 5), nil},
		{"two such voters, one after the other", slices.Concat(everySecond(0, 5), everySecond(11, 16)), nil},
		{"reconnecting helps", everySecond(0, 12), []int{6}},
		{"it does not help", everySecond(0, 210), []int{6, 18, 42, 90, 150, 210}},
		{"a later series begins quickly again", slices.Concat(everySecond(0, 50), everySecond(60, 66)), []int{6, 18, 42, 66}},
	} {
		var r unexplainedRefusals
		var got []int
		for _, second := range c.refused {
			if r.add(time.Unix(int64(second), 0)) {
				got = append(got, second)
			}
		}
		if !slices.Equal(got, c.reconnect) {
			t.Errorf("%s: reconnects at %v, want %v", c.name, got, c.reconnect)
		}
	}
}
