package database

import (
	"context"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/postgresql/decision"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// fakePromoter makes the status show a primary once it has been asked for one.
type fakePromoter struct {
	agent   *agenttest.Agent
	refusal problem.Problem
	primary *string
	asked   bool
}

func withPrimary(primary *string) control.Status {
	s := agenttest.Healthy()
	s.PostgreSQL = &decision.Summary{Exists: true, Primary: primary}
	return s
}

func (p *fakePromoter) Register(s *control.Server) { s.Handle(control.Promote, p.Promote) }

func (p *fakePromoter) Promote(_ context.Context, r control.Promotion) (decision.Choice, error) {
	if !r.Check {
		p.asked = true
		p.agent.Says(withPrimary(nil), withPrimary(p.primary))
	}
	return decision.Choice{Board: r.Board, Behind: new(uint64(3 << 20))}, p.refusal.Err()
}

func TestPromote(t *testing.T) {
	for name, c := range map[string]struct {
		promoter fakePromoter
		args     string
		code     int
		says     string
		asked    bool
	}{
		"it works":          {fakePromoter{primary: new("pi-2")}, "pi-2 --yes", exit.Done, "pi-2 is now the primary", true},
		"another is faster": {fakePromoter{primary: new("pi-3")}, "pi-2 --yes", exit.Failed, "pi-3 has become the primary", true},
		"it takes too long": {fakePromoter{}, "pi-2 --yes --timeout 1s", exit.Timeout, "stays in force", true},
		"it is refused":     {fakePromoter{refusal: problem.HasPrimary.Refuses("it has one")}, "pi-2 --yes", exit.Refused, "it has one", false},
		"nobody confirms":   {fakePromoter{}, "pi-2", exit.BadUsage, "--yes", false},
		"no board":          {fakePromoter{}, "--yes", exit.BadUsage, "specify one BOARD", false},
	} {
		t.Run(name, func(t *testing.T) {
			a, p := newTestApp(t), &c.promoter
			p.agent = &agenttest.Agent{Statuses: []control.Status{withPrimary(nil)}, More: p}
			agenttest.Serve(t, a.RunDir, p.agent)
			code, out, errs := a.Do(t, strings.Fields("postgresql promote "+c.args)...)
			if code != c.code || !strings.Contains(out+errs, c.says) || p.asked != c.asked ||
				strings.Contains(out, "3 MiB of WAL behind") != c.asked {
				t.Errorf("exit %d, asked: %t\n%s%s", code, p.asked, out, errs)
			}
		})
	}
}

func TestDescribeChoice(t *testing.T) {
	for want, choice := range map[string]decision.Choice{
		"not known how far behind":       {},
		"may lack its last seconds":      {Behind: new(uint64(0))},
		"at least 200 bytes of WAL":      {Behind: new(uint64(200))},
		"its last checkpoint":            {Checkpoint: true},
		"from about Friday":              {Time: "Friday"},
		"there is newer data on pi-3":    {Newer: []string{"pi-3"}},
		"possibly with newer data: pi-1": {Offline: []string{"pi-1"}},
	} {
		if got := describeChoice(choice); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
