package etcd

import (
	"testing"
	"time"

	"muster/bootstrap"
)

func TestCatchUpReports(t *testing.T) {
	type sample struct {
		second int
		lag    lag
		want   *bootstrap.CatchUp // nil: no report
	}
	file := func(kib int64) copyFile { return copyFile{"tmp1", kib << 10} }
	report := func(stage bootstrap.Stage, done uint64) *bootstrap.CatchUp {
		return &bootstrap.CatchUp{Stage: stage, Done: done}
	}
	for name, looks := range map[string][]sample{
		"a quick start": {{0, lag{starting: true}, nil}, {2, lag{starting: true, applied: 9}, nil}, {3, lag{}, nil}},
		"a slow copy": {
			{0, lag{starting: true, file: file(1)}, nil},
			{3, lag{starting: true, file: file(300)}, report(bootstrap.StageReceiving, 300)},
			{8, lag{starting: true, file: file(800)}, nil},
			{13, lag{starting: true, file: file(1300)}, report(bootstrap.StageReceiving, 1300)},
			{14, lag{starting: true, file: copyFile{"9.snap.db", 1300 << 10}}, nil},
			{15, lag{starting: true, pending: true, read: 70}, report(bootstrap.StageOpening, 70)},
			{16, lag{starting: true, pending: true, applied: 10}, report(bootstrap.StageReplaying, 10)},
			{17, lag{applied: 20}, &bootstrap.CatchUp{}},
		},
		"the sender dies, and another leader has the log": {
			{0, lag{file: file(1), applied: 5}, nil},
			{4, lag{file: file(400), applied: 5}, report(bootstrap.StageReceiving, 400)},
			{9, lag{file: file(400), applied: 6}, &bootstrap.CatchUp{}},
			{30, lag{file: file(400), applied: 6}, nil},
		},
		"the copy fails": {
			{0, lag{file: file(1)}, nil},
			{4, lag{file: file(400)}, report(bootstrap.StageReceiving, 400)},
			{5, lag{}, &bootstrap.CatchUp{}},
		},
	} {
		var w catchUpWatch
		begin := time.Now()
		for _, l := range looks {
			got, due := w.observe(begin.Add(time.Duration(l.second)*time.Second), l.lag)
			if due != (l.want != nil) || due && got != *l.want {
				t.Errorf("%s, second %d: got %v (due: %v), want %v", name, l.second, got, due, l.want)
			}
		}
	}
}
