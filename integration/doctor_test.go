package integration

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// awaitDoctor waits until the doctor says all of these words on every one of the boards.
func awaitDoctor(f *fleet.Fleet, what string, on []*boards.Board, words ...string) {
	f.T.Helper()
	f.Within(untilTold).Eventually("the doctor says "+what, diagnosed(on, words...))
}

// diagnosed is met when the doctor says all of these words on every one of the boards. Its exit code is 1 while
// anything is broken.
func diagnosed(on []*boards.Board, words ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, b := range on {
			out, stderr, code := b.Run(ctx, "doctor")
			if broken := !strings.Contains(out, " 0 broken"); broken != (code == 1) || code > 1 {
				return fmt.Errorf("%s: exit %d: %s%s", b.Hostname, code, out, stderr)
			}
			for _, word := range words {
				if !strings.Contains(unwrapped(out), word) {
					return fmt.Errorf("%s does not say %q:\n%s", b.Hostname, word, out)
				}
			}
		}
		return nil
	}
}

// unwrapped is text with single spaces for its line breaks and margins.
func unwrapped(text string) string { return strings.Join(strings.Fields(text), " ") }

// TestDoctor_FromEveryBoard: whichever board its owner asks, the doctor names the one that is at fault, and the remedy.
func TestDoctor_FromEveryBoard(t *testing.T) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	awaitDoctor(f, "that all is well", f.Boards(), "lab: 4 boards answered", " 0 broken")
	shut := c.Followers[0]
	shut.BlockPorts("tcp", 2380)
	awaitDoctor(f, "which port is closed", f.Boards(), "TCP port 2380 of "+shut.Hostname,
		"on "+shut.Hostname+": nft insert rule inet filter input ip saddr 10.77.0.0/24 tcp dport 2380 accept")
	shut.UnblockPorts()
	awaitDoctor(f, "that it is open again", f.Boards(), " 0 broken")
	boards.Vanish(shut)
	on := fleet.Without(f.Boards(), shut)
	awaitDoctor(f, "which voter is dead", on, shut.Hostname+" is gone, with a seat")
	events := f.Must(c.Leader, "agent", "events", "--fleet")
	for _, b := range on {
		if !strings.Contains(events, " "+b.Hostname+" ") {
			t.Errorf("no events of %s:\n%s", b.Hostname, events)
		}
	}
	f.Await("nothing was changed by asking", on, outside.HasQuorum)
}

func TestDoctor_LoopbackIsDown(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	for _, b := range []*boards.Board{c.Standbys[0], c.Followers[0]} {
		f.Must(b, "ip", "link", "set", "lo", "down")
		awaitDoctor(f, "whose endpoint is out of reach", []*boards.Board{b, c.Leader}, " 1 broken",
			"programs on "+b.Hostname+" cannot connect", "on "+b.Hostname+": ip link set lo up")
		f.Must(b, "ip", "link", "set", "lo", "up")
		awaitDoctor(f, "that the hint has worked", []*boards.Board{b}, " 0 broken")
	}
}

// TestDoctor_OnAQuietMachine has two scenarios that a loaded machine fails by itself. Both mostly wait, so they run
// beside each other and beside nothing else.
func TestDoctor_OnAQuietMachine(t *testing.T) {
	fleet.Long(t)
	t.Run("NothingToSay", doctorHasNothingToSay)
	t.Run("NamesEachFault", doctorNamesEachFault)
}

// doctorHasNothingToSay: a large fleet that is well warns of nothing, on no board. An owner who is warned without a
// cause does not look the next time.
func doctorHasNothingToSay(t *testing.T) {
	const many = 24
	f := fleet.New(t, many)
	// Asked seldom: to answer for so many boards is more work than all that they do by themselves.
	f.Within(6 * time.Minute).Found(fleet.Profile{Cluster: "lab", Boards: many, Voters: 3})
	tick := time.NewTicker(20 * time.Second)
	defer tick.Stop()
	for range 30 {
		<-tick.C
		seen, err := fleet.Views(t.Context(), f.Boards())
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range seen {
			if len(s.Board.Warnings) > 0 || s.Board.Holding {
				t.Errorf("%s warns of %q", s.Board.Name, s.Board.Warnings)
			}
		}
	}
	awaitDoctor(f, "the same", f.Boards(), fmt.Sprintf("lab: %d boards answered", many), " 0 broken, 0 weak")
}

// TestDoctor_TwoFaultsAtOnce: one fault does not hide another, whichever board is asked.
func TestDoctor_TwoFaultsAtOnce(t *testing.T) {
	type plant func(f *fleet.Fleet, c fleet.Roles) (words []string, off []*boards.Board)
	shut := func(network string, port int, follower int) plant {
		return func(_ *fleet.Fleet, c fleet.Roles) ([]string, []*boards.Board) {
			b := c.Followers[follower]
			b.BlockPorts(network, port)
			return []string{fmt.Sprintf("%s port %d of %s", strings.ToUpper(network), port, b.Hostname)}, nil
		}
	}
	dead := func(of func(fleet.Roles) *boards.Board) plant {
		return func(_ *fleet.Fleet, c fleet.Roles) ([]string, []*boards.Board) {
			b := of(c)
			boards.Vanish(b)
			return []string{b.Hostname + " is gone"}, []*boards.Board{b}
		}
	}
	standby := func(c fleet.Roles) *boards.Board { return c.Standbys[0] }
	leader := func(c fleet.Roles) *boards.Board { return c.Leader }
	narrow := func(f *fleet.Fleet, c fleet.Roles) ([]string, []*boards.Board) {
		f.DropLarge(c.Leader.Index, c.Followers[0].Index, 1400)
		return []string{"large packets get lost between ", c.Leader.Hostname, c.Followers[0].Hostname}, nil
	}
	hung := func(f *fleet.Fleet, c fleet.Roles) ([]string, []*boards.Board) {
		for _, pid := range fleet.Etcds(c.Followers[0]) {
			fleet.Signal(f.T, pid, syscall.SIGSTOP)
		}
		return []string{"etcd hangs on " + c.Followers[0].Hostname}, nil
	}
	for name, pair := range map[string][2]plant{
		"a closed port, and a dead standby":         {shut("tcp", 2380, 0), dead(standby)},
		"two closed ports on two boards":            {shut("tcp", 2380, 0), shut("tcp", 2379, 1)},
		"gossip dropped, and the leader dead":       {shut("udp", 7946, 0), dead(leader)},
		"large packets lost, and a closed port":     {narrow, shut("tcp", 2380, 1)},
		"a voter that hangs, and a dead standby":    {hung, dead(standby)},
		"a voter that hangs, and gossip is dropped": {hung, shut("udp", 7946, 1)},
	} {
		t.Run(name, func(t *testing.T) {
			fleet.Long(t)
			f := fleet.New(t, 4)
			_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
			on, all := f.Boards(), []string(nil)
			for _, plant := range pair {
				words, off := plant(f, c)
				all, on = append(all, words...), fleet.Without(on, off...)
			}
			awaitDoctor(f, "both", on, all...)
		})
	}
}
