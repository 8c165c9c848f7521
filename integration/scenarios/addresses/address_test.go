package addresses

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// mustNeverHaveMoved reads it from the logs: no move is too short to be found there.
func mustNeverHaveMoved(f *fleet.Fleet) {
	f.T.Helper()
	for _, b := range f.Boards() {
		for line := range strings.Lines(b.Log()) {
			if strings.Contains(line, "selected this board's IP address") && strings.Contains(line, " before=") {
				f.T.Errorf("board %d moved: %s", b.Index, line)
			}
		}
	}
}

// TestAddress_FromSLAACToDHCPv6 has the router end the boards' addresses in its subnet, and lease host prefixes instead.
func TestAddress_FromSLAACToDHCPv6(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	for i, b := range f.Boards() {
		b.SetAddress6(fleet.Prefix(fmt.Sprintf("fd77::%x/64", 11+i)))
	}
	_, c := f.Found(fleet.Profile{Cluster: "six", Boards: 3, Voters: 3, CIDR: "fd77::/64"})
	for i, b := range f.Boards() {
		b.IP(fmt.Sprintf("addr add fd77::1:%x/128 dev eth0 nodad valid_lft 3600 preferred_lft 3600", 11+i),
			fmt.Sprintf("addr del fd77::%x/64 dev eth0", 11+i), "route replace fd77::/64 dev eth0")
	}
	f.Await("the cluster works at the leased addresses", f.Boards(), func(views []outside.Status) error {
		for i, s := range views {
			if want := fmt.Sprintf("fd77::1:%x", 11+i); s.Address() != want {
				return fmt.Errorf("%s says that it is at %q, want %s", s.Board.Name, s.Address(), want)
			}
		}
		return nil
	}, outside.Settled(3, 0))
	f.SameData(c.Leader)
}

// TestAddress_OfADeadBoard starts new boards at the addresses of a standby and of a voter that have just died.
func TestAddress_OfADeadBoard(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 6)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3}, f.Pick(1, 2, 3, 4)...)
	for i, dead := range []*boards.Board{c.Standbys[0], c.Followers[0]} {
		successor, at, votes := f.Board(5+i), dead.Address(), i == 1
		dead.Unplug()
		dead.PowerCut()
		successor.SetAddress(fleet.Prefix(at + "/16"))
		f.Join(p.YAML(), successor)
		gone := diagnosis.Blames(dead, "gone/address-passed-on", successor.Hostname, at)
		// The others may answer the new board at the dead one's MAC address, and then find it by their own next query.
		f.Within(time.Minute+fleet.Patience).Eventually("the doctor says who has the address", func(ctx context.Context) error {
			d, err := fleet.Doctor(ctx, c.Leader)
			if err != nil {
				return err
			}
			conflict := slices.ContainsFunc(d.Findings, func(x outside.Finding) bool {
				return x.Check == "address/shared" && x.Cause != "address/perhaps-passed-on" || x.Grade == "broken" && !votes
			})
			if conflict {
				t.Errorf("the doctor finds a conflict: %+v", d)
			}
			return gone(d)
		})
		if votes {
			diagnosis.Await(f.Within(fleet.UntilTold), "so on the new board too", f.Pick(successor.Index), gone, diagnosis.Count("broken", 1))
		}
	}
}

// TestAddress_OfADeadVoterGoesToAnother has a voter answer at the client URL of a dead one, as after the failover of a
// virtual IP.
func TestAddress_OfADeadVoterGoesToAnother(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	dead, successor := c.Followers[0], c.Followers[1]
	at := dead.Address()
	boards.Vanish(dead)
	successor.SetAddress(fleet.Prefix(at + "/16"))
	c.Leader.IP("neigh flush dev eth0")
	left := []*boards.Board{successor, c.Leader}
	f.Await("the voter has moved", left, fleet.AtTheirAddresses(left))
	f.Eventually("and serves there", f.Accepts(successor, "a", "b"))
	for _, b := range left {
		terminal.At(f, b).Says("agent status -v | tr -s ' '", 0, "State: running",
			"Writes still work, but "+dead.Hostname+" is ", "voter no ? https://"+at+":")
	}
}
