package containers

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/internal/testtier"
)

var (
	soakFor   = flag.Duration("postgresql-soak", 0, "how long TestPostgreSQLSoak begins new steps")
	soakSeed  = flag.Uint64("postgresql-seed", 1, "chooses the steps of TestPostgreSQLSoak")
	soakSteps = flag.String("postgresql-steps", "", "a regular expression for the steps of TestPostgreSQLSoak and TestPostgreSQLFaults")
)

// draw is what the seed has chosen for one step.
type draw struct {
	victim *Board
	lasts  time.Duration
	number int // counts the steps
}

var soakKinds = []struct {
	name string
	do   func(*site, draw)
	// alone is for a step that brings its own load, or that a further fault could turn into the loss of all copies.
	alone bool
}{
	{name: "power cut", do: func(s *site, d draw) { s.cutPowerFor(d.lasts, d.victim) }},
	{name: "mains cut", do: func(s *site, d draw) { s.cutPowerFor(d.lasts/4, s.in...) }},
	{name: "cable out", do: func(s *site, d draw) { s.unplugFor(d.lasts, d.victim) }},
	{name: "new address", do: func(s *site, d draw) { s.move(d.victim, 10+d.number%200) }},
	{name: "new card", do: func(s *site, d draw) { s.reflash(d.victim) }, alone: true},
	{name: "bulk load", do: func(s *site, _ draw) { s.loseThePrimaryInALoad() }, alone: true},
	{name: "full cards", do: func(s *site, d draw) { s.fillCards(d.lasts%(2*time.Second) == 0) }, alone: true},
	{name: "hostname", do: func(s *site, d draw) {
		s.repeat(fmt.Sprintf("agent hostname shop-%d --yes --board %s", d.number, s.name(d.victim)))
	}},
	{name: "reboot", do: func(s *site, d draw) { s.repeat("agent reboot --yes --board " + s.name(d.victim)) }},
	{name: "leave", do: func(s *site, d draw) { s.remove(d.victim, "agent leave --yes --board") }, alone: true},
	{name: "expel", do: func(s *site, d draw) { s.remove(d.victim, "agent expel --yes") }, alone: true},
	{name: "rotate", do: func(s *site, _ draw) {
		s.repeat("agent rotate --yes")
		s.repeat("agent rotate --finish --yes")
	}},
	{name: "restore", do: func(s *site, d draw) { s.replaceKeys("agent restore --yes --other-fleet " + oldSnapshot(d)) }},
	{name: "recover", do: func(s *site, d draw) {
		s.replaceKeys("agent recover --replace --yes --other-fleet --from " + oldSnapshot(d))
	}},
	{name: "upgrade", do: func(s *site, _ draw) {
		s.upgrade(map[bool]string{true: secondVersion, false: firstVersion}[s.version == firstVersion])
	}},
}

// oldSnapshot is from before the setup, or from some steps ago.
func oldSnapshot(d draw) string {
	if d.lasts%(3*time.Second) == 0 {
		return "early.db"
	}
	return "recent.db"
}

// TestPostgreSQLSoak mixes faults and commands under a client that records every confirmed commit. `make postgresql` runs it.
func TestPostgreSQLSoak(t *testing.T) {
	if *soakFor == 0 {
		t.Skip("make postgresql runs it")
	}
	var kinds []int
	for i, kind := range soakKinds {
		if regexp.MustCompile(*soakSteps).MatchString(kind.name) {
			kinds = append(kinds, i)
		}
	}
	if len(kinds) == 0 {
		t.Fatalf("no step is called %q", *soakSteps)
	}
	r := rand.New(rand.NewPCG(*soakSeed, 0))
	s := newSite(t, 4, firstVersion)
	steps, began := 0, time.Now()
	defer func() { s.note("seed %d: %d steps in %v", *soakSeed, steps, time.Since(began).Round(time.Second)) }()
	for ; time.Since(began) < *soakFor; steps++ {
		if steps%len(kinds) == 0 {
			r.Shuffle(len(kinds), func(a, b int) { kinds[a], kinds[b] = kinds[b], kinds[a] })
		}
		if steps%4 == 0 {
			s.repeat("rm -f recent.db; agent snapshot save recent.db")
		}
		kind, primary := soakKinds[kinds[steps%len(kinds)]], s.primary()
		// The primary is the victim in half of the steps.
		candidates := append(s.replicas(), primary, primary, primary)
		d := draw{victim: candidates[r.IntN(len(candidates))], lasts: time.Duration(5+r.IntN(75)) * time.Second, number: steps}
		loads := r.IntN(3) == 0 && !kind.alone
		second, after := candidates[r.IntN(len(candidates))], time.Duration(r.IntN(15))*time.Second
		cuts := r.IntN(3) == 0 && !kind.alone
		s.note("step %d: %s, board %d (primary: %d), %v, load: %t", steps, kind.name, d.victim.Index, primary.Index, d.lasts, loads)
		if loads {
			s.load(150)
		}
		kind.do(s, d)
		if cuts {
			s.watch(after)
			s.note("and %v later, a power cut of board %d", after, second.Index)
			s.cutPowerFor(d.lasts/2, second)
		}
		s.mustBeWhole(kind.name)
		if loads {
			s.dropLoad()
		}
	}
	outside.MustLeakNoGoroutine(t, must(t, s.in[0], "agent", "report", "-"), len(s.in))
}

// TestPostgreSQLSoakCanFail plants a fault for each of the soak's checks.
func TestPostgreSQLSoakCanFail(t *testing.T) {
	testtier.Extended(t)
	s := newSite(t, 3, firstVersion)
	mustFind := func(want error) {
		t.Helper()
		if err := s.check(); !errors.Is(err, want) {
			t.Fatalf("the soak finds %v, want: %v", err, want)
		}
	}
	s.repeat(s.db.command("DELETE FROM numbers WHERE n = (SELECT min(n) FROM numbers)"))
	mustFind(errLost)

	s.repeat("agent status -o json >well.json; grep -q 'All is well' well.json")
	replica := s.replicas()[0]
	must(t, replica, "sed", "-i", "s/username: replicator/username: nobody/", "/etc/patroni/config.yml")
	must(t, replica, "systemctl", "restart", "patroni")
	s.healLimit = patience
	mustFind(errStuck)
	status, _, _ := s.look()
	if !slices.Contains(status.Board.WarningIDs, "postgresql/replica") {
		t.Errorf("the status does not name the replica: %v", status)
	}
	s.awaitStatus(s.name(replica) + " does not stream.*no pg_hba.conf entry")

	s.exports += `agent() { if [ "$1" = status ]; then cat well.json; else command agent "$@"; fi; }` + "\n"
	s.wellLimit = 10 * time.Second
	mustFind(errHidden)
}
