package history

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/atonce"
	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/workload"
	"muster/internal/testtier"
)

// lostKeys is how many puts the two voters acknowledge before one of them gets an old card.
const lostKeys = 300

// fork is a fleet in which one voter alone holds acknowledged writes: the second has an old card, and the third was off.
type fork struct {
	*fleet.Fleet
	profile              fleet.Profile
	holder, old, lagging *boards.Board
	standby              []*boards.Board // was off too, and so knows nothing
	cluster              string
}

// newFork leaves all boards off but the holder. The leader is the one that goes first, so that the other two elect a
// new one: the fork would then reuse that term.
func newFork(t *testing.T, p fleet.Profile) fork {
	t.Helper()
	f := fleet.New(t, p.Boards)
	p, c := f.Found(p)
	k := fork{f, p, c.Followers[0], c.Followers[1], c.Leader, c.Standbys, f.Members(c.Leader).Cluster()}
	k.put(k.lagging, "shared/", 10)
	f.SameData(k.lagging)
	k.old.PowerCut()
	image := k.old.CopyCard()
	f.Start(k.old)
	f.Await("all are back", f.Boards(), outside.Settled(3, len(c.Standbys)))
	for _, b := range append(c.Standbys, k.lagging) {
		b.PowerCut()
	}
	f.Await("two of three go on", []*boards.Board{k.holder, k.old}, outside.HasQuorum)
	k.put(k.holder, "lost/", lostKeys)
	f.Throughout("the holder's database has them", time.Second, []*boards.Board{k.holder}, outside.HasQuorum)
	k.old.PowerCut()
	k.old.InsertCard(image)
	return k
}

// client reaches the etcd of one board, and no other.
func (k fork) client(b *boards.Board) *clientv3.Client {
	k.T.Helper()
	client, err := workload.Client(k.T.Context(), k.Dial, k.TLSOf(k.identity(b)), fleet.PutLimit,
		fleet.ClientURLs([]*boards.Board{b}))
	if err != nil {
		k.T.Fatal(err)
	}
	k.T.Cleanup(func() { client.Close() })
	return client
}

// identity is a running board whose certificate a client can use.
func (k fork) identity(b *boards.Board) *boards.Board {
	if len(k.lagging.Processes()) > 0 {
		return k.lagging
	}
	return b
}

// put gives each 1,000 keys a writer of their own, because a busy machine takes 17 ms for a put.
func (k fork) put(through *boards.Board, prefix string, n int) {
	k.T.Helper()
	type span struct{ next, end int }
	var spans []*span
	for from := 0; from < n; from += 1000 {
		spans = append(spans, &span{from, min(from+1000, n)})
	}
	client := k.client(through)
	k.Within(3*fleet.Patience).Eventually(fmt.Sprintf("%d puts of %s", n, prefix), func(ctx context.Context) error {
		_, err := atonce.Ask(spans, func(s *span) (struct{}, error) {
			for ; s.next < s.end; s.next++ {
				if _, err := client.Put(ctx, fmt.Sprintf("%s%04d", prefix, s.next), "value"); err != nil {
					return struct{}{}, fmt.Errorf("put %d: %w", s.next, err)
				}
			}
			return struct{}{}, nil
		})
		return err
	})
}

// startWithoutHolder starts the others, which go on after their minute, and has them take so many puts.
func (k fork) startWithoutHolder(puts int) {
	k.T.Helper()
	for _, b := range fleet.Without(k.Boards(), k.holder) {
		k.Start(b)
	}
	k.Within(fleet.Vouching+fleet.Patience).Await("they start without the witness",
		[]*boards.Board{k.old, k.lagging}, outside.HasQuorum)
	k.put(k.lagging, "new/", puts)
	// A write after the fork is no lost write, and its deletion is not to be undone.
	k.Etcdctl(k.lagging, "put", "shared/0000", "changed")
	k.Etcdctl(k.lagging, "del", "shared/0001")
}

// neverServesLost reads from the holder's own member until the returned function is called.
func (k fork) neverServesLost(options ...clientv3.OpOption) (stop func()) {
	options = append(options, clientv3.WithPrefix(), clientv3.WithCountOnly())
	client, done := k.client(k.holder), make(chan int64, 1)
	ctx, cancel := context.WithCancel(k.T.Context())
	go func() {
		most := int64(0)
		for tick := time.Tick(10 * time.Millisecond); ctx.Err() == nil; <-tick {
			short, end := context.WithTimeout(ctx, fleet.PutLimit)
			if r, err := client.Get(short, "lost/", options...); err == nil {
				most = max(most, r.Count)
			}
			end()
		}
		done <- most
	}()
	return func() {
		k.T.Helper()
		cancel()
		if most := <-done; most > 0 {
			k.T.Errorf("board %d served %d keys that the quorum does not have", k.holder.Index, most)
		}
	}
}

// heals wants the fleet whole and the loss reported, and follows the hint.
func (k fork) heals(stopReading func()) {
	k.T.Helper()
	k.Within(fleet.UntilReplaced).Await("whole again", k.Boards(), outside.Settled(3, len(k.standby)),
		outside.OneCluster(k.cluster))
	k.SameData(k.lagging)
	list, restore, _ := k.MustReportLoss(k.holder, fmt.Sprint(lostKeys, " keys"))
	stopReading()
	out := k.Must(k.holder, "sh", "-c", list)
	if strings.Count(out, `"lost/`) != lostKeys || strings.Contains(out, "shared/") {
		k.T.Errorf("%s:\n%s", list, out)
	}
	k.T.Log(k.Must(k.holder, "sh", "-c", restore+" --yes"))
	k.Await("the report ends", k.Boards(), diagnosis.Lacks("lost-writes", "forked"))
	k.MustHold(k.lagging, fmt.Sprintf("lost/%04d", lostKeys-1), "value")
	k.MustHold(k.lagging, "new/0000", "value")
	k.MustHold(k.lagging, "shared/0000", "changed")
	k.MustHold(k.lagging, "shared/0001", "")
	k.MustKeep(0, k.old, k.lagging)
}

// TestForked_TheHolderReturnsLate: the new history is shorter than the lost one when the holder returns, and then
// grows past it.
func TestForked_TheHolderReturnsLate(t *testing.T) {
	testtier.Long(t)
	k := newFork(t, fleet.ThreeVoters)
	k.holder.PowerCut()
	k.startWithoutHolder(100)
	stop := k.neverServesLost(clientv3.WithSerializable())
	k.Start(k.holder)
	k.put(k.lagging, "later/", 300)
	k.heals(stop)
	k.MustHaveArchived(k.holder, 0, "forked")
}

// TestForked_AllStartTogether: the power fails again, and no side has a quorum when the holder returns. The holder
// remembers more of the old card's member than that has by now, which must not count against it.
func TestForked_AllStartTogether(t *testing.T) {
	testtier.Extended(t)
	k := newFork(t, fleet.ThreeVoters)
	k.Throughout("the holder notes how far the others were", fleet.Witnessed, []*boards.Board{k.holder})
	k.holder.PowerCut()
	k.startWithoutHolder(20)
	stop := k.neverServesLost(clientv3.WithSerializable())
	k.PowerCut()
	for _, b := range k.Boards() {
		k.Start(b)
	}
	k.heals(stop)
}

// TestForked_TheHolderWasOnlyCutOff: its etcd runs all the time, and meets the new leader before gossip says anything.
// That leader has dropped the beginning of its log, and would replace the holder's database with its own.
func TestForked_TheHolderWasOnlyCutOff(t *testing.T) {
	testtier.Long(t)
	k := newFork(t, fleet.ThreeVoters)
	k.Split(k.holder.Index)
	k.startWithoutHolder(11_000)
	k.Heal()
	k.heals(k.neverServesLost())
}

// TestForked_AStandbyHasTakenTheSeat: the holder's member is removed before it returns. The cluster's log is longer by
// then, which must not let the archive drop the only copy. The report outlasts the holder and a power cut.
func TestForked_AStandbyHasTakenTheSeat(t *testing.T) {
	testtier.Long(t)
	k := newFork(t, fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: 10 * time.Second})
	k.holder.PowerCut()
	k.startWithoutHolder(2 * lostKeys)
	k.Within(fleet.UntilReplaced+fleet.Patience).AwaitMembers("the standby votes", k.lagging, fleet.VotersAre(3),
		fleet.ListsOnly(k.Running()...))
	k.Start(k.holder)
	k.Await("whole again", k.Boards(), outside.Settled(3, 1))
	_, _, dismiss := k.MustReportLoss(k.holder, fmt.Sprint(lostKeys, " keys"))

	k.PowerCut()
	others := fleet.Without(k.Boards(), k.holder)
	for _, b := range others {
		k.Start(b)
	}
	k.Await("the report stays without the holder", others, outside.HasQuorum, outside.Reports("lost-writes"))
	k.Must(k.old, "sh", "-c", dismiss)
	k.Start(k.holder)
	k.Await("it ends on all boards", k.Boards(), outside.Settled(3, 1), diagnosis.Lacks("lost-writes", "forked"))
	k.MustHaveArchived(k.holder, 0, "removed")
}

// TestForked_NotWhereTheWitnessIsRequired: nothing starts until the holder is back, and nothing is lost.
func TestForked_NotWhereTheWitnessIsRequired(t *testing.T) {
	testtier.Long(t)
	p := fleet.ThreeVoters
	p.WitnessRequired = true
	k := newFork(t, p)
	k.holder.PowerCut()
	k.Start(k.old)
	k.Start(k.lagging)
	both := []*boards.Board{k.old, k.lagging}
	waits := outside.All(outside.HoldsIn("restart"), outside.WaitsFor(k.holder.Hostname))
	k.Within(fleet.Vouching+fleet.Patience).Await("they hold after the minute", both, waits)
	k.Throughout("and go on holding", alone, both, waits)
	k.Start(k.holder)
	k.Within(fleet.UntilReplaced).Await("whole again", k.Boards(), outside.Settled(3, 0),
		diagnosis.Lacks("lost-writes", "forked"))
	k.MustHold(k.lagging, fmt.Sprintf("lost/%04d", lostKeys-1), "value")
}

// TestForked_NotWhereNoDiskWasOld: two voters start without the third, which has missed nothing but their writes. It
// returns as the same member. They follow the hint of `heal.witness: required` to start.
func TestForked_NotWhereNoDiskWasOld(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	p := fleet.ThreeVoters
	p.WitnessRequired = true
	p, c := f.Found(p)
	before, early := f.Members(c.Leader), f.Write(c.Voters...)
	// A write in flight would be in the third voter's log alone, and be archived.
	early.Halt()
	f.SameData(c.Leader)
	f.PowerCut()
	for _, b := range c.Followers {
		f.Start(b)
	}
	f.Await("they wait for the witness", c.Followers, outside.Reports("witness/required"))
	p.WitnessRequired = false
	f.Rejoin(p, c.Followers...)
	f.Within(fleet.Vouching+fleet.Patience).Await("they start without it", c.Followers, outside.HasQuorum)
	w := f.Write(c.Followers...)
	f.Start(c.Leader)
	f.Await("whole again", f.Boards(), outside.Settled(3, 0), diagnosis.Lacks("lost-writes", "forked"))
	if now := f.Members(c.Leader); now.IDOf(c.Leader) != before.IDOf(c.Leader) {
		t.Errorf("members are %v, were %v", now, before)
	}
	w.Stop()
	early.Stop()
	f.MustKeep(0, f.Boards()...)
}

// TestForked_WritesInFlightArePreserved: the leader's log ends with a write that is not marked committed. An
// acknowledged write of the last instant looks the same, if the follower that had it comes back with an old card.
func TestForked_WritesInFlightArePreserved(t *testing.T) {
	f := fleet.New(t, 4)
	k, c, before := strandWrite(f)
	f.Start(k.holder)
	k.mustReportWriteInFlight(c, before)
}

// TestForked_WritesInFlightAwaitRoom: the holder's card has room for etcd, but not for a copy of its data.
func TestForked_WritesInFlightAwaitRoom(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	for _, b := range f.Boards() {
		b.PowerCut()
		b.GiveDisk(2 * fleet.DiskSize) // room to count the keys of the copy, too
		b.PowerOn()
	}
	k, c, before := strandWrite(f)
	k.holder.PowerOn()
	k.holder.FillDiskBut(8 << 20)
	f.Start(k.holder)
	f.Await("the holder does not start", []*boards.Board{k.holder},
		outside.Says("etcd cannot start until the data has been copied"), outside.Reports("disk/no-blocks"))
	k.holder.FreeDisk()
	k.mustReportWriteInFlight(c, before)
}

// strandWrite leaves a write in the log of the leader alone, and starts the other boards without the leader.
func strandWrite(f *fleet.Fleet) (fork, fleet.Roles, fleet.MemberList) {
	t := f.T
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	k := fork{Fleet: f, profile: p, holder: c.Leader, lagging: c.Leader}
	k.put(k.holder, "shared/", 10)
	f.SameData(k.holder)
	before, client := f.Members(k.holder), k.client(k.holder)
	var tried atomic.Int64
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	go func() {
		for ctx.Err() == nil {
			short, end := context.WithTimeout(ctx, 50*time.Millisecond)
			_, _ = client.Put(short, "last", fmt.Sprintf("%09d", tried.Add(1))) // those that fail are the point
			end()
		}
	}()
	for _, b := range c.Followers {
		b.PowerCut()
	}
	atCut := tried.Load()
	f.Poll(10*time.Millisecond, func() bool { return tried.Load() > atCut+10 })
	f.PowerCut()
	stop()
	others := fleet.Without(f.Boards(), k.holder)
	for _, b := range others {
		f.Start(b)
	}
	f.Within(fleet.Vouching+fleet.Patience).Await("they start without the holder", others, outside.HasQuorum)
	return k, c, before
}

// mustReportWriteInFlight checks the report on every board, and follows its hints.
func (k fork) mustReportWriteInFlight(c fleet.Roles, before fleet.MemberList) {
	f, t := k.Fleet, k.T
	views := f.Await("every board reports the write", f.Boards(), outside.Settled(3, 1),
		diagnosis.Warns("unsure-writes", k.holder.Hostname, " 1 key"))
	if now := f.Members(k.holder); now.IDOf(k.holder) != before.IDOf(k.holder) {
		t.Errorf("members are %v, were %v", now, before)
	}
	d, err := fleet.Doctor(t.Context(), c.Standbys[0])
	if err != nil || diagnosis.Count("broken", 0)(d) != nil ||
		!slices.ContainsFunc(d.Findings, func(x outside.Finding) bool { return x.Check == "unsure-writes" && x.Grade == "weak" }) {
		t.Errorf("doctor: %+v, %v", d, err)
	}
	warning, _ := diagnosis.Warning(views[0], "unsure-writes")
	kept := strings.TrimSpace(f.Etcdctl(c.Followers[0], "get", "last", "--print-value-only"))
	f.Must(k.holder, "sh", "-c", diagnosis.Command(warning.Steps, "agent restore")+" --yes")
	if last := strings.TrimSpace(f.Etcdctl(c.Followers[0], "get", "last", "--print-value-only")); last <= kept {
		t.Errorf("the key is %q after the restore, and was %q", last, kept)
	}
	f.Await("the report ends", f.Boards(), diagnosis.Lacks("unsure-writes"))
}

// TestForked_TheOldCardListsOtherVoters: the lagging voter was replaced after the image was made. So it and the old card
// are a quorum of the old member list, while the holder and the new voter are one of the new list. Across a partition
// both take writes. When they meet, one history must go on, and the writes of the other must be reported.
func TestForked_TheOldCardListsOtherVoters(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: 10 * time.Second})
	k := fork{f, p, c.Followers[0], c.Followers[1], c.Leader, c.Standbys, f.Members(c.Leader).Cluster()}
	k.put(k.lagging, "shared/", 10)
	k.old.PowerCut()
	image := k.old.CopyCard()
	f.Start(k.old)
	f.Await("all are back", f.Boards(), outside.Settled(3, 1))
	k.lagging.PowerCut()
	f.Within(fleet.UntilReplaced+fleet.Patience).AwaitMembers("the standby votes", k.holder, fleet.VotersAre(3),
		fleet.ListsOnly(f.Running()...))
	k.old.PowerCut()
	k.old.InsertCard(image)
	f.Split(k.old.Index, k.lagging.Index)
	f.Start(k.old)
	f.Start(k.lagging)
	f.Within(fleet.Vouching+fleet.Patience).Await("the old voters start", []*boards.Board{k.old, k.lagging},
		outside.HasQuorum)
	for i := range 20 {
		f.Eventually("the old voters take a write", f.Accepts(k.lagging, fmt.Sprintf("old-voters/%04d", i), "value"))
		f.Eventually("the new voters take a write", f.Accepts(k.holder, fmt.Sprintf("new-voters/%04d", i), "value"))
	}
	f.Heal()

	views := f.Within(fleet.UntilReplaced+2*fleet.Patience).Await("one history goes on", f.Boards(),
		outside.Settled(3, 1), diagnosis.Warns("lost-writes", " 20 keys"))
	f.SameData(k.holder)
	for _, b := range f.Boards() {
		report, _ := diagnosis.Warning(views[0], "lost-writes", b.Hostname)
		if restore := diagnosis.Command(report.Steps, "agent restore"); restore != "" {
			f.Must(b, "sh", "-c", restore+" --yes")
		}
	}
	f.MustHold(k.holder, "old-voters/0019", "value")
	f.MustHold(k.holder, "new-voters/0019", "value")
}
