package agent

import (
	"testing"
	"time"

	"muster/bootstrap"
)

func TestEarlyCompactionsDoNotDisplaceOtherEvents(t *testing.T) {
	for row, want := range map[bootstrap.Row]int{bootstrap.SpaceTight: 6, bootstrap.SpaceFull: 3600} {
		var j maintenance
		events, began := 0, time.Now()
		for second := range 3600 {
			if j.isEvent(row, began.Add(time.Duration(second)*time.Second)) {
				events++
			}
		}
		if events != want {
			t.Errorf("%s: %d events in an hour, want %d", row, events, want)
		}
	}
}
