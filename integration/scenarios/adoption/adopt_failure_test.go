package adoption

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	waitsForOthers = "Waiting for you to run the same command"
)

// withSmallDisks gives each board a state directory that can be filled.
func (h *handMade) withSmallDisks() *handMade {
	for _, b := range h.all {
		b.PowerCut()
		b.GiveDisk(96)
	}
	return h
}

// failOn lets the disks of some boards fill up after all checks have passed. The others are adopted and start their
// agents. It returns what each failing board has printed.
func (h *handMade) failOn(victims ...*boards.Board) (said []string) {
	h.T.Helper()
	var failing, passing []typed
	for _, b := range victims {
		failing = append(failing, h.begin(b, adoptCommand).prints(waitsForOthers))
		b.FillDisk()
	}
	for _, b := range fleet.Without(h.all, victims...) {
		passing = append(passing, h.begin(b, adoptCommand))
	}
	for _, c := range passing {
		c.ends(0)
		h.Start(c.b)
	}
	for _, c := range failing {
		said = append(said, c.ends(1, "no space left"))
	}
	return said
}

// followStatus runs the command that the agent on a board prints for its unfinished adoption. With systemd that
// command stops and starts the agent itself.
func (h *handMade) followStatus(b *boards.Board) {
	h.T.Helper()
	h.beginAdvice(b).ends(0)
	h.Start(b)
}

func (h *handMade) beginAdvice(b *boards.Board) typed {
	h.T.Helper()
	status := h.Await("the agent holds", []*boards.Board{b}, awaitsAdoption, outside.NothingFounded)[0]
	h.Show("unfinished", b)
	h.StopAgent(b)
	return h.begin(b, h.printed(status.Board.Why, "agent adopt --"))
}

// TestAdopt_FailsOnOneBoard: the other two go on. The old server can neither be started by its script nor by --undo,
// and the printed command brings the third member in.
func TestAdopt_FailsOnOneBoard(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	for version, victim := range map[string]int{"3.4": 0, "3.5.2": 1} { // the leader, a follower
		t.Run(version, func(t *testing.T) {
			h := newHandMade(t, version).withSmallDisks().found("")
			w := writeByHand(h.Fleet, h.all)
			b := h.leaderFirst()[victim]
			said := h.failOn(b)[0]
			others := fleet.Without(h.all, b)
			h.Await("two members go on", others, outside.HasQuorum, outside.InCluster(h.id))
			b.FreeDisk()
			h.begin(b, "sh -c '. "+home+"/start.sh; ! wait $!'").ends(0)
			h.begin(b, h.printed(said, "agent adopt --undo")).ends(5, "most members have already been adopted")
			h.begin(others[0], h.printed(said, "agent adopt --undo")).ends(5, "out of date")
			h.begin(b, h.printed(said, "agent adopt")).ends(0)
			h.Start(b)
			h.adopted()
			w.Stop()
		})
	}
}

// TestAdopt_FailsOnTwoBoards: --undo brings the old cluster back, also on the board whose agent has run. It can be
// adopted later, into another fleet.
func TestAdopt_FailsOnTwoBoards(t *testing.T) {
	testtier.Extended(t)
	h := newHandMade(t, "3.5.35").withSmallDisks().found("")
	w := writeByHand(h.Fleet, h.all)
	order := h.leaderFirst()
	undo := h.printed(h.failOn(order[1:]...)[0], "agent adopt --undo")
	for _, b := range order[1:] {
		b.FreeDisk()
		h.begin(b, undo).ends(0, "The old server is running again")
	}
	h.ctl(order[1], "put", "between", "1")
	h.Await("the adopted member runs beside the old ones", order[:1], outside.InState("lost-quorum"))
	h.StopAgent(order[0])
	h.begin(order[0], undo).ends(0, "The old server is running again")
	before := h.id
	if h.serves(h.all...); h.id != before {
		t.Fatalf("the cluster is %s, and was %s", h.id, before)
	}
	h.profile.Secret = h.NewSecret()
	for _, b := range h.all {
		b.WriteFile(fleet.ProfilePath, h.profile.YAML(), 0o600)
	}
	h.adoptAll()
	h.adopted()
	h.MustHold(order[0], "between", "1")
	w.Stop()
}

// TestAdopt_DataBeyondRepair: the log of one member is destroyed after the checks. The printed commands replace it.
func TestAdopt_DataBeyondRepair(t *testing.T) {
	testtier.Extended(t)
	h := newHandMade(t, "3.5.35").found("")
	w := writeByHand(h.Fleet, h.all)
	b := h.all[0]
	failing := h.begin(b, adoptCommand).prints(waitsForOthers)
	h.Must(b, "sh", "-c", "cd "+home+"/data.etcd/member/wal && for f in *.wal; do rm $f; echo junk >$f; done")
	for _, c := range []typed{h.begin(h.all[1], adoptCommand), h.begin(h.all[2], adoptCommand)} {
		c.ends(0)
		h.Start(c.b)
	}
	undo := h.printed(failing.ends(1), "agent adopt --undo")
	h.Await("two members go on", h.all[1:], outside.HasQuorum)
	remove := h.printed(h.begin(b, undo).ends(5), "agent etcdctl member remove")
	h.Eventually("the member is removed", func(ctx context.Context) error {
		if _, stderr, code := h.all[1].Exec(ctx, "sh", "-c", remove); code != 0 {
			return fmt.Errorf("exit %d: %s", code, stderr)
		}
		return nil
	})
	h.AwaitMembers("all know it", h.all[2], fleet.VotersAre(2))
	h.begin(b, undo).ends(0, "No server was started")
	h.Start(b)
	h.adopted()
	w.Stop()
}

// TestAdopt_OldServerStartsAgain: one board fails before it has kept its server from starting, and reboots. That
// server's requests must not harm the two adopted members.
func TestAdopt_OldServerStartsAgain(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	for _, version := range []string{"3.4", "3.5.35"} {
		t.Run(version, func(t *testing.T) {
			h := newHandMade(t, version).found("")
			w := writeByHand(h.Fleet, h.all)
			b, others := h.all[0], h.all[1:]
			failing := h.begin(b, adoptCommand).prints(waitsForOthers)
			// A mount point cannot be renamed.
			h.Must(b, "sh", "-c", "cd "+home+"/data.etcd && mount --bind member member")
			for _, c := range []typed{h.begin(others[0], adoptCommand), h.begin(others[1], adoptCommand)} {
				c.ends(0)
				h.Start(c.b)
			}
			failing.ends(1)
			h.Await("two members go on", others, outside.HasQuorum)
			h.powerCycle(b)
			h.Eventually("the old server is turned away", func(context.Context) error {
				if log, _ := b.ReadFile(home + "/etcd.log"); !strings.Contains(string(log), "version is too low") {
					return fmt.Errorf("its log:\n%s", log)
				}
				return nil
			})
			h.Throughout("they take no harm", 3*time.Second, others, outside.HasQuorum)
			h.followStatus(b)
			h.adopted()
			w.Stop()
		})
	}
}

// TestAdopt_PowerCutOnAllBoards cuts the power of all boards when one of them has reached a step. At the next boot
// cron starts what it can. Each board then either goes on by itself or prints the command.
func TestAdopt_PowerCutOnAllBoards(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	for step, path := range map[string]string{
		"the fence": home + "/data.etcd/member.before-muster/wal",
		"the copy":  fleet.StateDir + "etcd.staging/member/snap/db",
		"handover":  fleet.StateDir + "etcd.given",
	} {
		t.Run(step, func(t *testing.T) {
			h := newHandMade(t, "3.5.35").found("")
			w := writeByHand(h.Fleet, h.all)
			for _, b := range h.all {
				h.begin(b, adoptCommand)
			}
			first := h.all[0]
			h.Poll(time.Millisecond, func() bool { return fleet.HasFile(first, path) || handedOver(first) })
			h.powerCycle(h.all...)
			for _, b := range h.all {
				if !handedOver(b) {
					h.followStatus(b)
				}
			}
			h.adopted()
			w.Stop()
		})
	}
}

func handedOver(b *boards.Board) bool {
	return fleet.HasFile(b, fleet.StateDir+"etcd.given") || fleet.HasFile(b, fleet.StateDir+"etcd/member")
}

// TestAdopt_OneByOneFailsOnOneBoard: with etcd 3.6 the next board must not go down while one member is missing.
func TestAdopt_OneByOneFailsOnOneBoard(t *testing.T) {
	testtier.Extended(t)
	h := newHandMade(t, "3.6.16").found("")
	w := writeByHand(h.Fleet, h.all)
	order := h.leaderFirst()
	b := order[0]
	h.begin(b, adoptCommand)
	h.Poll(time.Millisecond, func() bool { return fleet.HasFile(b, home+"/data.etcd/member.before-muster/wal") })
	b.PowerCut()
	h.serves(order[1:]...)
	h.begin(order[1], adoptCommand).ends(5, "does not respond")
	h.powerCycle(b)
	if !handedOver(b) {
		h.followStatus(b)
	}
	for _, next := range order[1:] {
		h.Await("the member is back", []*boards.Board{b}, outside.HasQuorum, outside.Each(fleet.HealthyMembers(3)))
		h.begin(next, adoptCommand).ends(0)
		b = next
		h.Start(b)
	}
	h.adopted()
	w.Stop()
}

// awaitsAdoption is met by a board that waits for an interrupted adoption to be finished.
var awaitsAdoption = outside.All(outside.InState("idle/no-profile"), outside.WhySays("`agent adopt --"))
