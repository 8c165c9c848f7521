package upgrade

import (
	"testing"
	"time"
)

func TestTheRollbackWindowIsSavedSoonAfterAStart(t *testing.T) {
	for _, c := range []struct{ left, watched, want time.Duration }{
		{24 * time.Hour, 0, time.Minute},
		{24 * time.Hour, 8 * time.Minute, 4 * time.Minute},
		{20 * time.Hour, 4 * time.Hour, storeEvery},
		{2 * time.Minute, 24 * time.Hour, 30 * time.Second},
	} {
		if got := storeAfter(c.left, c.watched); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
