package agent

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"muster/agent/internal/api"
	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/discovery"
)

func TestTheWatchSpeaksForALoopThatWaitsForItsDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hangs atomic.Bool
		var probes, fed atomic.Int32
		w := loopWatch{server: api.NewServer(&peer.Router{}), after: stuckAfter, alive: func() { fed.Add(1) },
			hangs: func() bool { probes.Add(1); return hangs.Load() }}
		defer w.stop()
		for range 5 {
			w.passed()
			w.server.Publish(&api.View{Action: bootstrap.Action{Row: bootstrap.Restart}})
			time.Sleep(maxIdle)
		}
		if probes.Load() > 0 {
			t.Error("the disk was probed while the loop was on time")
		}
		time.Sleep(time.Minute)
		if row := w.server.Current().Action.Row; row != bootstrap.Restart || fed.Load() > 0 {
			t.Errorf("stuck on a sound disk: row %s, the watchdog was fed %d times", row, fed.Load())
		}
		hangs.Store(true)
		time.Sleep(time.Minute)
		if row := w.server.Current().Action.Row; row != bootstrap.DiskHangs || fed.Load() < 5 {
			t.Errorf("stuck on a disk that hangs: row %s, the watchdog was fed %d times", row, fed.Load())
		}
	})
}

func TestTheMetadataOfAStuckLoopKeepsItsFacts(t *testing.T) {
	want := bootstrap.Peer{ID: boardID("one"), Life: boardID("life"), Member: "m1", State: bootstrap.Restart,
		Healthy: true}
	text, err := bootstrap.EncodeMetadata(want, discovery.MaxMetadata)
	if err != nil {
		t.Fatal(err)
	}
	metadata, err := discovery.ReadMetadata(text)
	if err == nil {
		metadata, err = withRow(metadata, bootstrap.DiskHangs)
	}
	if err != nil {
		t.Fatal(err)
	}
	want.State, want.Healthy = bootstrap.DiskHangs, false
	if got, err := bootstrap.DecodeMetadata(metadata.Text()); err != nil || got != want {
		t.Errorf("got %+v, %v", got, err)
	}
}
