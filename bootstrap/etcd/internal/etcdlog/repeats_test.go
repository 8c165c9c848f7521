package etcdlog

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

// TestRefusalIsLoggedOnce: a board with a former secret calls each second, for years.
func TestRefusalIsLoggedOnce(t *testing.T) {
	r, now := repeats{}, time.Now()
	from := func(at string) map[string]any { return map[string]any{"remote-addr": at} }
	for _, c := range []struct {
		name, text string
		at         string
		later      time.Duration
		again      bool
	}{
		{"the first time", "rejected", "10.0.0.3:1", 0, false},
		{"from another port", "rejected", "10.0.0.3:2", time.Minute, true},
		{"something else about it", "slow", "10.0.0.3:2", time.Minute, false},
		{"another caller", "rejected", "[fd00::4]:2", time.Minute, false},
		{"an hour later", "rejected", "10.0.0.3:9", time.Hour, false},
		{"about no caller", "rejected", "", time.Hour, false},
		{"about none again", "rejected", "", time.Hour, false},
	} {
		if got := r.again(c.text, from(c.at), now.Add(c.later)); got != c.again {
			t.Errorf("%s: %v", c.name, got)
		}
	}
	for i := range 2 * maxWarnedHosts {
		r.again("rejected", from(fmt.Sprintf("10.1.0.%d:1", i)), now)
	}
	if len(r) > maxWarnedHosts {
		t.Errorf("%d callers are kept", len(r))
	}

	var log bytes.Buffer
	logFilter := NewFilter(zerolog.New(&log).Level(zerolog.InfoLevel))
	logFilter.Enter(Serving)
	for port := range 9 {
		logFilter.Line(fmt.Appendf(nil, `{"level":"warn","message":"rejected connection","remote-addr":"10.0.0.3:%d"}`,
			5000+port))
	}
	if n := strings.Count(log.String(), "rejected"); n != 1 {
		t.Errorf("%d lines of one caller:\n%s", n, &log)
	}
}
