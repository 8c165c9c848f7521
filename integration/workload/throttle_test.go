package workload

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestThrottle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rests := func(what string, p *Throttle, want time.Duration) {
			t.Helper()
			begin := time.Now()
			if p.rest(t.Context(), time.Second); time.Since(begin) != want {
				t.Errorf("%s: it rests for %v, want %v", what, time.Since(begin), want)
			}
		}
		p := new(Throttle)
		rests("without a throttle", nil, 0)
		rests("while nothing happens", p, time.Second)
		time.AfterFunc(time.Millisecond, p.Hurry)
		rests("when something happens meanwhile", p, time.Millisecond)
		rests("just after that", p, 0)
		time.Sleep(hurryFor + time.Millisecond)
		rests("later", p, time.Second)
	})
}
