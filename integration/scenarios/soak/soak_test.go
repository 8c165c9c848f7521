package soak

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/fill"
	"muster/integration/workload"
	"muster/internal/testtier"
)

var (
	soakFor  = flag.Duration("soak", 0, "how long TestSoak deals faults; 0: the short form, with each kind of fault once")
	soakSeed = flag.Uint64("soak-seed", 1, "chooses TestSoak's faults, their victims and their lengths")
)

const (
	soakQuota = 32 << 20
	// soakDisk is the size of a card in MiB. In an hour the archive collects the data of many corrupted members, and even
	// the short form brings a card of fleet.DiskSize down to the warning disk/low.
	soakDisk = 1024
	// soakPatience is how long the fleet gets to heal after a fault has ended. Beyond that an owner would step in.
	soakPatience = 5 * time.Minute
	// soakAim is the least share of seconds with an acknowledged write. Only the long form on an idle machine is held
	// to it: in the short one a single election is more than a hundredth of the time.
	soakAim = 0.99
)

// soak is a fleet of small boards under writers, which nobody looks after.
type soak struct {
	*fleet.Fleet
	roles  fleet.Roles
	small  *workload.Writer
	large  *workload.Overwriter
	burst  *workload.Overwriter
	stop   func()          // ends the writers
	cuts   []workload.Span // during which a majority was off
	dealt  []dealtFault
	moves  int
	needed []string // what an owner would have had to repair
}

// dealtFault is a fault from its beginning until the fleet was whole again.
type dealtFault struct {
	kind, victim string
	workload.Span
}

// TestSoak deals faults by seed and types no command until it expels a voter at the end. `make soak` runs it for an hour.
func TestSoak(t *testing.T) {
	if *soakFor == 0 {
		testtier.Long(t)
	}
	*soakSeed = fleet.Seed(t, *soakSeed)
	s, r := newSoak(t), rand.New(rand.NewPCG(*soakSeed, 0))
	begun := time.Now()
	for i, kinds := 0, []soakFault(nil); len(s.needed) == 0; i++ {
		if *soakFor == 0 && i == len(soakFaults) || *soakFor > 0 && time.Since(begun) >= *soakFor {
			break
		}
		if i%len(soakFaults) == 0 {
			kinds = slices.Clone(soakFaults)
			r.Shuffle(len(kinds), func(a, b int) { kinds[a], kinds[b] = kinds[b], kinds[a] })
		}
		lasts, next := 3*time.Second, time.Now()
		if *soakFor > 0 {
			// Some faults outlast heal.replace_after. The next one comes after a minute, or once this one has healed.
			lasts, next = time.Duration(5+r.IntN(75))*time.Second, next.Add(time.Minute)
		}
		s.deal(kinds[i%len(kinds)], s.victim(r), lasts)
		time.Sleep(time.Until(next))
	}
	s.report(workload.Span{From: begun, To: time.Now()})
	if len(s.needed) == 0 {
		outside.MustLeakNoGoroutine(t, s.Must(s.roles.Leader, "agent", "report", "-"), len(s.Boards()))
		s.expelVoter()
	}
}

func newSoak(t *testing.T) *soak {
	s := &soak{Fleet: fleet.New(t, 5, boards.Cards())}
	for _, b := range s.Boards() {
		b.PowerCut()
		b.GiveDisk(soakDisk)
		b.LimitMemory(fleet.SmallBoard)
		b.PowerOn()
	}
	_, s.roles = s.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3, ReplaceAfter: time.Minute,
		Quota: fmt.Sprint(soakQuota>>20, "MiB")})
	s.Etcdctl(s.roles.Leader, "put", canaryKey, canary)

	// Puts overlap, so that one that hangs on a dead board does not hide that the others take writes.
	s.small = workload.Start(t, s.client(s.Boards()...),
		workload.Terms{Workers: 1, Pause: 125 * time.Millisecond, Limit: fleet.PutLimit, Overlap: true})
	client := s.client(s.Boards()...)
	s.large = &workload.Overwriter{Client: client, Key: "large", Size: fill.LargeValue, Limit: 5 * time.Second}
	s.burst = &workload.Overwriter{Client: client, Key: "burst", Size: fill.LargeValue, Limit: 5 * time.Second}
	ctx, cancel := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	writing.Go(func() {
		for tick := time.Tick(3 * time.Second); ctx.Err() == nil; <-tick {
			_ = s.large.Put(ctx) // a put may fail; only acknowledged ones are checked
		}
	})
	s.stop = func() { cancel(); s.small.Halt(); writing.Wait() }
	t.Cleanup(s.stop)
	s.Eventually("writes flow", (&fleet.Writer{Writer: s.small}).Reaches(fleet.Flow))
	return s
}

func (s *soak) client(of ...*boards.Board) *clientv3.Client {
	s.T.Helper()
	client, err := workload.Client(s.T.Context(), s.Dial, s.TLSOf(of[0]), fleet.PutLimit, fleet.ClientURLs(of))
	if err != nil {
		s.T.Fatal(err)
	}
	s.T.Cleanup(func() { _ = client.Close() })
	return client
}

// victim is the leader, a follower or a standby, in the ratio 2:3:1.
func (s *soak) victim(r *rand.Rand) *boards.Board {
	switch n, which := r.IntN(6), r.IntN(2); {
	case n < 2:
		return s.roles.Leader
	case n < 5:
		return s.roles.Followers[which]
	default:
		return s.roles.Standbys[which]
	}
}

// deal inflicts one fault, ends it, and waits until the fleet is whole.
func (s *soak) deal(fault soakFault, victim *boards.Board, lasts time.Duration) {
	role := "a standby"
	if victim == s.roles.Leader {
		role = "the leader"
	} else if slices.Contains(s.roles.Voters, victim) {
		role = "a follower"
	}
	from := time.Now()
	s.T.Logf("%s  %s: %s, %s, for %v", from.Format(time.TimeOnly), fault.kind, victim.Hostname, role, lasts)
	fault.inflict(s, victim, lasts)
	ended := time.Now()
	if err := s.awaitWhole(); err != nil {
		s.needed = append(s.needed, fmt.Sprintf("%v after %s: %v", soakPatience, fault.kind, err))
	}
	span := workload.Span{From: from, To: time.Now()}
	s.dealt = append(s.dealt, dealtFault{fault.kind, victim.Hostname + ", " + role, span})
	s.T.Logf("          whole %v after its end; %d s without a write", time.Since(ended).Round(time.Second),
		len(s.small.Availability(span, s.cuts...).Dark))
}

// awaitWhole waits for three voters with the right data and two standbys, of which none holds, and for writes.
func (s *soak) awaitWhole() error {
	deadline, before := time.Now().Add(soakPatience), s.small.Acknowledged()
	for tick := time.Tick(500 * time.Millisecond); ; <-tick {
		err := s.whole(before)
		if err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

func (s *soak) whole(ackedBefore int) error {
	views, err := fleet.Views(s.T.Context(), s.Boards())
	if err != nil {
		return err
	}
	for _, v := range views {
		if v.Board.Holding {
			return fmt.Errorf("%s holds: %s", v.Board.Name, v.Words())
		}
	}
	if err := outside.All(outside.Settled(3, 2), diagnosis.Lacks("alarm/space", "alarm/corrupt"))(views); err != nil {
		return err
	}
	roles := fleet.RolesOf(s.Boards(), views)
	if roles.Leader == nil || s.small.Acknowledged() < ackedBefore+fleet.Flow {
		return errors.New("writes do not flow")
	}
	s.roles = roles
	return s.canaryIsIntact()
}

// faultAt describes the last fault that had begun within the second from a time on.
func (s *soak) faultAt(at time.Time) string {
	for _, d := range slices.Backward(s.dealt) {
		if d.From.Before(at.Add(time.Second)) {
			state := "under way"
			if at.After(d.To) {
				state = "healed"
			}
			return fmt.Sprintf("%v after %s (%s), %s", at.Sub(d.From).Round(time.Second), d.kind, d.victim, state)
		}
	}
	return "before the first fault"
}

// noSpaceAlarms counts the alarms that the boards have cleared. The fleet is not whole while one stands.
func (s *soak) noSpaceAlarms() (n int) {
	for _, b := range s.Boards() {
		n += strings.Count(b.Log(), "Clearing the NOSPACE alarm")
	}
	return n
}

// report prints the figures and each gap, and fails the test where one misses its aim.
func (s *soak) report(over workload.Span) {
	s.stop()
	out, _, _ := s.roles.Leader.Run(s.T.Context(), "doctor")
	if len(s.needed) == 0 {
		s.needed = regexp.MustCompile(`(?m)^\s*BROKEN.*`).FindAllString(out, -1)
	}
	ctx, cancel := context.WithTimeout(s.T.Context(), fleet.Patience)
	defer cancel()
	result, err := s.small.Check(ctx)
	if err = errors.Join(err, s.large.Check(ctx), s.burst.Check(ctx)); err != nil {
		s.T.Error(err)
	}
	lost, a, kills := result.Lost+s.large.Lost+s.burst.Lost, s.small.Availability(over, s.cuts...), 0
	for _, b := range s.Boards() {
		kills += b.OOMKills()
	}

	var text strings.Builder
	fmt.Fprintf(&text, "seed %d, %v\n%-12s %6s %24s\n", *soakSeed, over.To.Sub(over.From).Round(time.Second), "fault",
		"times", "seconds without a write")
	for _, fault := range soakFaults {
		times, dark := 0, 0
		for _, d := range s.dealt {
			if d.kind == fault.kind {
				times, dark = times+1, dark+len(s.small.Availability(d.Span, s.cuts...).Dark)
			}
		}
		fmt.Fprintf(&text, "%-12s %6d %24d\n", fault.kind, times, dark)
	}
	for _, gap := range a.Gaps() {
		fmt.Fprintf(&text, "no write for %v from %s: %s\n", gap.To.Sub(gap.From), gap.From.Format(time.TimeOnly),
			s.faultAt(gap.From))
	}
	alarms := s.noSpaceAlarms()
	fmt.Fprintf(&text, "NOSPACE alarms               %d\n", alarms)
	fmt.Fprintf(&text, "processes killed for memory  %d\ncommands needed              %d\n", kills, len(s.needed))
	fmt.Fprintf(&text, "acknowledged writes lost     %d of %d small and %d large\n", lost, result.Acked,
		s.large.Acked+s.burst.Acked)
	fmt.Fprintf(&text, "seconds with a write         %.2f %% (%d of %d, outside cuts of a majority)\n", 100*a.Share(),
		a.Seconds-len(a.Dark), a.Seconds)
	s.T.Logf("%s\nagent doctor:\n%s", text.String(), out)

	for _, why := range s.needed {
		s.T.Errorf("an owner would have to step in: %s", why)
	}
	if lost > 0 || kills > 0 || alarms > 0 || s.large.Acked == 0 {
		s.T.Errorf("%d writes lost, %d kills for memory, %d alarms, %d large writes", lost, kills, alarms, s.large.Acked)
	}
	if *soakFor > 0 && testtier.Measuring() && a.Share() < soakAim {
		s.T.Errorf("a write succeeded in %.2f %% of the seconds, want %.0f %%", 100*a.Share(), 100*soakAim)
	}
}
