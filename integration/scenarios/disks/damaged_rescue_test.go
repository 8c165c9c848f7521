package disks

import (
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// rescue is a fleet of two boards and a laptop. The voter has archived its data and rescued the database, which has the
// key "late". The standby has a verified snapshot without that key.
type rescue struct {
	*fleet.Fleet
	voter, standby *boards.Board
	laptop         terminal.Laptop
	older          string // the standby's snapshot
}

func newRescue(t *testing.T) rescue {
	f := fleet.New(t, 3)
	profile, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1}, f.Pick(1, 2)...)
	r := rescue{Fleet: f, voter: c.Leader, standby: c.Standbys[0], laptop: terminal.NewLaptop(f, f.Board(3), profile)}
	f.Eventually("a key is written", f.Accepts(r.standby, "early", "yes"))
	r.older, _, _ = strings.Cut(f.Must(r.standby, "agent", "snapshot", "save"), ":")
	f.Etcdctl(r.voter, "put", "late", "yes")
	f.StopAgent(r.voter)
	f.EditLog(r.voter, fleet.FlipBit)
	f.Start(r.voter)
	f.Await("the hint", []*boards.Board{r.voter}, outside.Advises("agent yield"))
	f.Must(r.voter, "agent", "yield", "--yes")
	f.Await("the data is gone", f.Pick(1, 2), outside.HoldsIn("found/plan-knows-me-not"))
	return r
}

// rescued is the command that recovers from the voter's only snapshot.
const rescued = "agent recover --from 0001-3"

func (r rescue) mustHaveAllKeys() {
	r.T.Helper()
	r.Await("both are back", r.Pick(1, 2), outside.Settled(1, 1))
	r.MustHold(r.standby, "early", "yes")
	r.MustHold(r.standby, "late", "yes")
}

func TestDamaged_StandbyLeadsToTheRescuedData(t *testing.T) {
	testtier.Long(t)
	r := newRescue(t)
	there := rescued + "` on " + r.voter.Hostname
	r.AwaitWords("the standby's hint", []*boards.Board{r.standby}, there)
	r.AwaitDoctor("doctor's hint", r.Pick(1, 2), there)
	if said := r.AwaitAnswer(r.standby, "doctor", 1); strings.Contains(fleet.Unwrapped(said), rescued+"` on this board") {
		t.Errorf("doctor on the standby names the wrong board: %s", said)
	}
	plan := r.voter.Hostname + " will create a new cluster from snapshot 0001-3"
	r.AwaitAnswer(r.voter, "recover --check", 0, plan)
	r.AwaitAnswer(r.standby, "recover --check", 0, plan)
	r.AwaitAnswer(r.standby, "snapshot list", 0, r.voter.Hostname+" saved its database as snapshot 0001-3")
	r.AwaitAnswer(r.standby, "recover --check --from "+r.older, 0, "Warning: newer data exists", there)
	if said := r.AwaitAnswer(r.voter, "recover --check --from 0001-3", 0); strings.Contains(said, "newer data exists") {
		t.Errorf("a false alarm: %s", said)
	}

	// On a laptop, each hint must carry the board that has the snapshot.
	ask := " --profile lab.yaml --board " + r.standby.Address()
	hint := fmt.Sprintf("agent recover --profile lab.yaml --board %s --from 0001-3", r.voter.Hostname)
	r.laptop.Says("agent doctor"+ask, 1, hint)
	r.laptop.Says("agent recover --check"+ask, 0, plan)
	r.laptop.Says("agent recover --check --from "+r.older+ask, 0, hint)
	r.Must(r.laptop.Board, "sh", "-c", terminal.Env+hint+" --yes")
	r.mustHaveAllKeys()
}

// The only voter with a sound log was off during the last write. `heal.recover: proven` must not use its data.
func TestDamaged_RescuedDataIsNewerThanTheSurvivor(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, ReplaceAfter: fleet.ReplaceAfter,
		RecoverProven: true})
	survivor, damaged := c.Followers[0], []*boards.Board{c.Leader, c.Followers[1]}
	f.Eventually("a key is written", f.Accepts(survivor, "early", "yes"))
	survivor.PowerCut()
	f.Etcdctl(c.Leader, "put", "late", "yes")
	for _, b := range damaged {
		f.MustHold(b, "late", "yes")
	}
	// A defragmentation commits what the database has so far.
	f.Etcdctl(c.Leader, "defrag", "--endpoints", strings.Join(fleet.ClientURLs(damaged), ","))
	f.PowerCut()
	for _, b := range damaged {
		f.EditLog(b, fleet.FlipBit)
	}
	f.Return(f.Boards()...)
	f.Await("the hint", damaged, outside.Advises("agent yield"))
	for _, b := range damaged {
		f.Must(b, "agent", "yield", "--yes")
	}
	f.Within(2*fleet.UntilReplaced).Await("all are back", f.Boards(), outside.Settled(3, 0))
	f.MustHold(survivor, "early", "yes")
	f.MustHold(survivor, "late", "yes")
}

// 0.4.0 did not record how much of the log a rescued database holds. Once the cluster has healed, such a snapshot must
// not stand in the way of a recovery from newer data.
func TestDamaged_AnOldRescueByTheVersionBefore(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f, upgrade := fleet.NewFrom(t, testbuild.Release(t, "e424eb2", "0.4.0"), 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	survivor, rescuer, third := c.Leader, c.Followers[0], c.Followers[1]
	f.Eventually("a key is written", f.Accepts(rescuer, "early", "yes"))
	f.StopAgent(rescuer)
	third.PowerCut()
	f.EditLog(rescuer, fleet.FlipBit)
	f.Start(rescuer)
	f.Await("the hint", []*boards.Board{rescuer}, outside.Advises("agent yield"))
	f.Must(rescuer, "agent", "yield", "--yes")
	f.Return(third)
	f.Within(3*fleet.Patience).Await("the cluster has healed", f.Boards(), outside.Settled(3, 0))
	upgrade()
	for _, b := range f.Boards() {
		f.StopAgent(b)
	}
	for _, b := range f.Boards() {
		f.Start(b)
	}
	f.Await("they run the new version", f.Boards(), outside.Settled(3, 0))
	f.AwaitAnswer(rescuer, "snapshot list -o json", 0, `"index"`)
	f.AwaitAnswer(survivor, "snapshot list", 0, rescuer.Hostname+" saved its database")
	f.Eventually("a key is written", f.Accepts(survivor, "late", "yes"))

	boards.Vanish(rescuer, third)
	gone := []string{"--gone", rescuer.Hostname, "--gone", third.Hostname}
	f.Within(2*fleet.Patience).MayRecover(survivor, gone...)
	f.Must(survivor, "agent", append([]string{"recover", "--yes"}, gone...)...)
	f.MustHold(survivor, "late", "yes")
}
