package recovery

import (
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// lagging is a fleet of four boards whose voter survivor was off during 40 of 50 writes. The standby has a snapshot
// with all of them. The survivor is still off, and the other two voters have just been lost.
type lagging struct {
	*fleet.Fleet
	profile           fleet.Profile
	survivor, standby *boards.Board
	lost              []*boards.Board
	older, newest     string // the standby's snapshots, with 10 and with 50 keys
}

func newLagging(f *fleet.Fleet, p fleet.Profile) lagging {
	p.Cluster, p.Boards, p.Voters = "lab", 4, 3
	profile, c := f.Found(p, f.Pick(1, 2, 3, 4)...)
	l := lagging{Fleet: f, profile: profile, survivor: c.Followers[0], standby: c.Standbys[0],
		lost: []*boards.Board{c.Leader, c.Followers[1]}}
	put := func(first, last int) {
		f.Must(c.Leader, "sh", "-ec", fmt.Sprintf("for i in $(seq %d %d); do agent etcdctl put key/$i value; done",
			first, last))
	}
	put(1, 10)
	l.older, _, _ = strings.Cut(f.Must(l.standby, "agent", "snapshot", "save"), ":")
	f.SameData(c.Leader)
	f.StopAgent(l.survivor)
	put(11, 50)
	l.newest, _, _ = strings.Cut(f.Must(l.standby, "agent", "snapshot", "save"), ":")
	return l
}

// loseVoters takes the two voters away for good, and starts the survivor.
func (l lagging) loseVoters() {
	boards.Vanish(l.lost...)
	l.Start(l.survivor)
}

// recover returns the arguments of a recovery without the lost voters.
func (l lagging) recover(flags string) string {
	return "recover --gone " + l.lost[0].Hostname + " --gone " + l.lost[1].Hostname + " " + flags
}

// await repeats a command until the lost voters have been off for long enough.
func (l lagging) await(b *boards.Board, command string, code int, words ...string) string {
	l.T.Helper()
	return fleet.Unwrapped(l.Within(3*fleet.Patience).AwaitAnswer(b, command, code, words...))
}

func (l lagging) mustHaveKeys(want int) {
	l.T.Helper()
	both := []*boards.Board{l.survivor, l.standby}
	l.Within(2*fleet.Patience).Await("both boards are in the new cluster", both, outside.HasQuorum,
		outside.SeesAlive(2))
	for _, b := range both {
		if got := len(strings.Fields(l.Etcdctl(b, "get", "--prefix", "--keys-only", "key/"))); got != want {
			l.T.Errorf("%s reads %d keys, want %d", b.Hostname, got, want)
		}
	}
}

func TestRecover_ASnapshotIsNewerThanTheSurvivor(t *testing.T) {
	f := fleet.New(t, 5)
	l := newLagging(f, fleet.Profile{})
	laptop := terminal.NewLaptop(f, f.Board(5), l.profile)
	l.loseVoters()

	plan := l.standby.Hostname + " will create a new cluster from snapshot " + l.newest
	said := l.await(l.survivor, l.recover("--check"), 0)
	if !strings.Contains(said, plan) || strings.Contains(said, "newer data exists") {
		t.Errorf("want %q without a warning: %s", plan, said)
	}
	for _, b := range []*boards.Board{l.survivor, l.standby} {
		l.await(b, l.recover("--check --from "+l.newest), 0, plan)
		l.await(b, l.recover("--check --from "+l.survivor.Hostname), 0, "gives up", "40 writes", l.newest)
	}
	l.await(l.standby, l.recover("--check --from "+l.older), 0, "gives up 40 writes", l.newest)
	laptop.Says("agent "+l.recover("--check --profile lab.yaml --board "+l.survivor.Address()), 0, plan)

	t.Log(f.Must(l.survivor, "sh", "-c", "agent "+l.recover("--yes")))
	l.mustHaveKeys(50)
	f.MustHaveArchived(l.survivor, 0, "stale-data")
	f.Await("no write is reported as lost", []*boards.Board{l.survivor, l.standby}, diagnosis.Lacks("lost-writes"))
}

// The snapshot has rotted since it was announced, so the survivor has the newest data after all.
func TestRecover_TheNewestSnapshotHasRotted(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	l := newLagging(f, fleet.Profile{})
	f.Must(l.standby, "sh", "-ec", `for file in /var/lib/muster/snapshots/$0*.gz; do truncate -s -100 "$file"; done`,
		l.newest)
	l.loseVoters()
	l.await(l.survivor, l.recover("--check"), 5, "cannot read snapshot "+l.newest)
	l.await(l.survivor, l.recover("--yes"), 0)
	l.mustHaveKeys(10)
}

// The owner prefers a snapshot to the survivor's newer data. The writes in between can be brought back.
func TestRecover_FromAnOlderSnapshotBesideASurvivor(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	l := newLagging(f, fleet.Profile{})
	f.Start(l.survivor)
	f.Await("the voter has caught up", f.Boards(), outside.Settled(3, 1))
	f.SameData(l.survivor)
	boards.Vanish(l.lost...)
	l.await(l.standby, l.recover("--check"), 0, l.survivor.Hostname+" will create a new cluster from its own data")
	l.await(l.standby, l.recover("--yes --from "+l.older), 0, "the data on "+l.survivor.Hostname, "40 writes")
	l.mustHaveKeys(10)
	_, restore, _ := f.MustReportLoss(l.survivor, "40 keys")
	f.Must(l.survivor, "sh", "-c", restore+" --yes")
	l.mustHaveKeys(50)
}

func TestRecover_ByItselfFromTheNewestSnapshot(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	l := newLagging(f, fleet.Profile{RecoverProven: true, ReplaceAfter: fleet.ReplaceAfter})
	l.loseVoters()
	for _, b := range l.lost {
		b.Wipe()
	}
	f.Return(l.lost...)
	f.Within(2*fleet.UntilReplaced).Await("the fleet has a cluster again", f.Boards(), outside.Settled(3, 1))
	if keys := strings.Fields(f.Etcdctl(l.survivor, "get", "--prefix", "--keys-only", "key/")); len(keys) != 50 {
		t.Errorf("%d of 50 keys are left", len(keys))
	}
}
