package doctor_test

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/agent/postgresql/decision"
	"muster/internal/problem"
)

func TestPostgreSQLDecidesTheHeadlineAndThePings(t *testing.T) {
	database := func(writable *bool, busy string) change {
		return func(s *control.Status) {
			s.PostgreSQL = &decision.Summary{Exists: true, Writable: writable, Busy: busy}
		}
	}
	works, fails := database(new(true), ""), database(new(false), "")
	for name, c := range map[string]struct {
		changes  []change
		level    control.Level
		headline string
		pings    bool
	}{
		"healthy": {[]change{works}, "ok", "All is well", true},
		"a failover": {[]change{database(new(false), "PostgreSQL is waiting for a primary")}, "busy",
			"etcd works, and PostgreSQL is waiting for a primary", false},
		"a replica is off":   {[]change{works, offline(4)}, "weak", "Writes still work, but", false},
		"the primary is off": {[]change{fails, offline(4)}, "weak", "etcd still works, but", false},
		"only its member is known to be": {[]change{works, offline(2), func(s *control.Status) { s.PostgreSQL.Primary = new("pi-2") }},
			"broken", "etcd still works, but", false},
		"a standby, before the next verdict": {[]change{works, offline(4), func(s *control.Status) { s.PostgreSQL.Primary = new("pi-4") }},
			"weak", "etcd still works, but", false},
		"its writes are not known":     {[]change{database(nil, ""), offline(4)}, "weak", "etcd still works, but", false},
		"a replica does not stream":    {[]change{works, warns(problem.ReplicaIdle.Found("x"))}, "weak", "etcd is healthy, but PostgreSQL", true},
		"no second board has the rows": {[]change{works, warns(problem.SingleCopy.Found("x"))}, "broken", "etcd is healthy, but only one board", false},
		"no primary comes before a URL": {[]change{fails, offline(4), warns(problem.ApplicationDown.Found("x")), warns(problem.NoPrimary.Found("x"))},
			"broken", "etcd still works, but PostgreSQL has no primary", false},
	} {
		s := healthy()
		for _, change := range c.changes {
			change(&s)
		}
		health, why := doctor.OfStatus(s).Health, doctor.WhyNoPing(s)
		if health.Level != c.level || !strings.HasPrefix(health.Text, c.headline) || (why == "") != c.pings {
			t.Errorf("%s: %+v, and no ping because %q", name, health, why)
		}
	}
}
