package settings

import (
	"fmt"
	"regexp"
	"testing"
)

// An owner who follows the remedies arrives, and could take each step back.
func TestTimingChangesInSteps(t *testing.T) {
	text := func(heartbeat, election string) string {
		return fmt.Sprintf("etcd: {heartbeat: %s, election: %s}\n", heartbeat, election)
	}
	object := func(from, to string) []Objection {
		b := Board{Values: Of(profile(t, from))}
		return Objections(profile(t, to), nil, []Board{b, b, b}, 0)
	}
	for _, tt := range []struct {
		from, to string
		between  int
	}{
		{"", text("500ms", "5s"), 0},
		{"", text("50ms", "500ms"), 0},
		{"", text("100ms", "50s"), 0},
		{"", text("5s", "50s"), 2},
		{text("5s", "50s"), "", 2},
		{text("10s", "50s"), text("10ms", "50ms"), 4},
		{text("10ms", "50ms"), text("10s", "50s"), 4},
		{"voters: 1\n", "voters: 1\n" + text("5s", "50s"), 0},
	} {
		steps := 0
		for now := tt.from; steps < 10 && len(object(now, tt.to)) > 0; steps++ {
			m := regexp.MustCompile("heartbeat: (.*)` with `election: (.*)`").FindStringSubmatch(object(now, tt.to)[0].Remedy)
			next := text(m[1], m[2])
			if all := append(object(now, next), object(next, now)...); len(all) > 0 {
				t.Fatalf("from %q to %q: %v", now, next, all)
			}
			now = next
		}
		if steps != tt.between {
			t.Errorf("from %q to %q: %d steps between, want %d", tt.from, tt.to, steps, tt.between)
		}
	}
}
