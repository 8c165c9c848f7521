package endpoint

import (
	"testing"
	"time"

	"muster/internal/linux"
)

func TestSuspect(t *testing.T) {
	const quiet = 300 * time.Millisecond
	type states = []linux.TCPState
	unacked, acked := linux.TCPState{SinceHeard: quiet, Unacked: true}, linux.TCPState{SinceHeard: quiet}
	for name, c := range map[string]struct {
		states      states
		asked       bool
		sinceProbed time.Duration
		want        bool
	}{
		"nothing known":               {nil, true, time.Hour, false},
		"idle":                        {states{acked}, false, time.Hour, false},
		"unacknowledged":              {states{unacked, acked}, false, 0, true},
		"heard on another connection": {states{unacked, {}, unacked}, true, time.Hour, false},
		"within its round trip":       {states{{SinceHeard: quiet, Unacked: true, RTT: quiet}}, true, 0, false},
		"a client waits":              {states{acked}, true, time.Hour, true},
		"a client waits, just probed": {states{acked}, true, time.Second, false},
		"a client spoke long ago":     {states{{SinceHeard: quiet, SinceSent: time.Minute}}, true, time.Hour, false},
	} {
		var sum contact
		for _, s := range c.states {
			sum = sum.with(s, c.asked)
		}
		if got := sum.suspect(c.sinceProbed); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestProbeWindow(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct{ election, rtt, want time.Duration }{
		{100 * ms, ms, 1000 * ms}, {1500 * ms, ms, 1500 * ms}, {5000 * ms, ms, 2000 * ms}, {1000 * ms, 700 * ms, 2800 * ms},
	} {
		if got := (contact{rtt: c.rtt}).probeWindow(c.election); got != c.want {
			t.Errorf("election %v, round trip %v: %v, want %v", c.election, c.rtt, got, c.want)
		}
	}
}

func TestBackedOff(t *testing.T) {
	for s, want := range map[linux.TCPState]bool{
		{}: false,
		{Retransmits: 2, RTO: time.Second, SinceSent: time.Second}:     false,
		{Retransmits: 3, RTO: 8 * time.Second, SinceSent: time.Second}: false,
		{Retransmits: 3, RTO: 2 * time.Second, SinceSent: time.Second}: true,
		{Retransmits: 4, RTO: 4 * time.Second}:                         true,
	} {
		if got := backedOff(s); got != want {
			t.Errorf("%+v: %v, want %v", s, got, want)
		}
	}
}
