package backup

import (
	"strings"
	"testing"
	"time"

	"muster/agent/dumps"
)

func TestDumpsAreOverdue(t *testing.T) {
	const day = 24 * time.Hour
	type today struct{ rows, card, medium, export bool }
	for name, c := range map[string]struct {
		to       string
		days     []today
		up       time.Duration
		deadline time.Duration
		ages     string
		warnings string
	}{
		"dumps on the cards": {days: []today{{true, true, false, false}, {true, true, false, false}, {true, true, false, false}},
			ages: "last dump 1d ago, no external copy yet"},
		"and none on the stick": {to: "/mnt", days: []today{{true, true, false, false}, {true, true, false, false}, {true, true, false, false}},
			ages: "last dump 1d ago, no external copy yet", warnings: "backup/copy"},
		"the stick was pulled": {to: "/mnt", days: []today{{true, true, true, false}, {true, true, false, false}, {true, true, false, false}},
			ages: "last dump 1d ago, last external copy 3d ago", warnings: "backup/copy"},
		"one copy has failed": {to: "/mnt", days: []today{{true, true, true, false}, {true, true, false, false}},
			ages: "last dump 1d ago, last external copy 2d ago"},
		"too large for the cards": {to: "/mnt", days: []today{{true, false, true, false}, {true, false, true, false}, {true, false, true, false}},
			ages: "last dump 1d ago, last external copy 1d ago"},
		"no dump ever works": {days: []today{{rows: true}, {rows: true}, {rows: true}}, ages: "no dump yet, no external copy yet",
			warnings: "backup/snapshot"},
		"the fleet was switched off": {days: []today{{true, true, false, false}, {rows: true}, {rows: true}}, up: time.Minute,
			ages: "last dump 3d ago, no external copy yet"},
		"no rows": {to: "/mnt", days: []today{{}, {}, {}}, ages: "no dump yet, no external copy yet"},
		"no rows any more": {to: "/mnt", days: []today{{true, true, true, false}, {}, {}},
			ages: "last dump 3d ago, last external copy 3d ago"},
		"and new ones": {to: "/mnt", days: []today{{true, true, true, false}, {}, {}, {true, true, false, false}},
			ages: "last dump 1d ago, last external copy 4d ago"},
		"an export by hand": {days: []today{{true, true, false, true}, {true, true, false, false}, {true, true, false, false}},
			ages: "last dump 1d ago, last external copy 3d ago"},
		"the exports have stopped": {deadline: 2 * day, days: []today{{true, true, false, true}, {true, true, false, false}, {true, true, false, false}},
			ages: "last dump 1d ago, last external copy 3d ago", warnings: "backup/export"},
	} {
		cfg := Config{Board: "a", Name: "a", To: c.to}
		cfg.Database.Exists = true
		var own, other Summary
		now := time.Unix(1e9, 0)
		for _, d := range c.days {
			before := cfg.Database.Daily
			if cfg.Database.HasRows = d.rows; d.card {
				cfg.Database.Daily = dumps.Daily{Made: now}
			}
			cfg.Database.Daily.Empty = !d.rows
			if d.medium {
				cfg.note(&own.Dumps.Medium, 0)
			}
			if d.export {
				cfg.note(&own.Dumps.Export, 0)
				own.Dumps.Export.WarnAfter = c.deadline
			}
			cfg.observeDumps(&own.Dumps, &before, now)
			other.merge(own, 0)
			own, other, now = own.after(day, false), other.after(day, false), now.Add(day)
		}
		if c.up == 0 {
			c.up = day
		}
		// Another board has only heard of the dumps, and etcd has been recovered since.
		heard := other.of("a new cluster").Dumps
		var warnings []string
		for _, p := range overdueDumps(heard, cfg, c.up) {
			warnings = append(warnings, p.ID)
		}
		if ages := dumpAge(heard, cfg).String(); ages != c.ages || strings.Join(warnings, " ") != c.warnings {
			t.Errorf("%s: %q and %q, want %q and %q", name, ages, warnings, c.ages, c.warnings)
		}
	}
}

// A board without a clock battery resumes at the time at which it was switched off.
func TestAnOldDumpDoesNotPassForNewAfterAReboot(t *testing.T) {
	now := time.Unix(1e9, 0)
	cfg := Config{Board: "a"}
	cfg.Database.Daily.Made = now.Add(-time.Minute)
	d := DumpPoints{Board: Point{Revision: 1, Board: "b", Age: time.Hour}}
	if cfg.observeDumps(&d, nil, now); d.Board.Board != "b" {
		t.Errorf("the newest dump is %+v", d.Board)
	}
}
