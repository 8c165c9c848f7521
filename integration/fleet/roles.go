package fleet

import (
	"context"
	"fmt"
	"slices"

	"muster/integration/atonce"
	"muster/integration/boards"
	"muster/integration/outside"
)

// Roles says which board of a fleet is what.
type Roles struct {
	Voters, Standbys []*boards.Board
	Leader           *boards.Board
	Followers        []*boards.Board // the voters without the leader
}

// RolesOf reads them from what the boards say.
func RolesOf(on []*boards.Board, views []outside.Status) Roles {
	var c Roles
	for i, s := range views {
		switch s.Board.Role {
		case "voter":
			c.Voters = append(c.Voters, on[i])
			if s.Board.Name == s.Leader() {
				c.Leader = on[i]
			} else {
				c.Followers = append(c.Followers, on[i])
			}
		case "standby":
			c.Standbys = append(c.Standbys, on[i])
		}
	}
	return c
}

// Found founds a fleet on all boards, or on those given, and says what came of it. A secret and seeds are made up if
// the profile has none.
func (f *Fleet) Found(p Profile, on ...*boards.Board) (Profile, Roles) {
	f.T.Helper()
	if len(on) == 0 {
		on = f.Boards()
	}
	if p.Secret == "" {
		p.Secret = f.NewSecret()
	}
	if p.Seeds == nil {
		p.Seeds = []string{on[0].Address()}
	}
	f.Join(p.YAML(), on...)
	c := f.AwaitRoles("founded", on, outside.Settled(p.Voters, len(on)-p.Voters))
	f.Eventually("and the command line says so", func(ctx context.Context) error {
		said, err := atonce.Ask(on, func(b *boards.Board) (outside.Status, error) { return Printed(ctx, b) })
		if err != nil {
			return err
		}
		return outside.Settled(p.Voters, len(on)-p.Voters)(said)
	})
	return p, c
}

// AwaitRoles waits for the conditions and for a leader that every board knows, and says who is who.
func (f *Fleet) AwaitRoles(what string, on []*boards.Board, want ...outside.Condition) Roles {
	f.T.Helper()
	return RolesOf(on, f.Await(what, on, outside.All(want...), func(views []outside.Status) error {
		for _, s := range views {
			if s.Leader() == "" || s.Leader() != views[0].Leader() {
				return fmt.Errorf("leader %q on %s, %q on %s", s.Leader(), s.Board.Name, views[0].Leader(),
					views[0].Board.Name)
			}
		}
		return nil
	}))
}

// MoveLeader moves etcd's leadership to the member of a board, from whichever of these boards has it.
func (f *Fleet) MoveLeader(b *boards.Board, on ...*boards.Board) {
	f.T.Helper()
	f.Eventually(fmt.Sprintf("board %d leads", b.Index), func(ctx context.Context) error {
		seen, err := Views(ctx, on)
		if err != nil {
			return err
		}
		if err = outside.LeaderIs(b.Hostname)(seen); err == nil {
			return nil
		}
		from := RolesOf(on, seen).Leader
		if from == nil || from == b {
			return err
		}
		list, err := ReadMembers(ctx, from)
		if err != nil {
			return err
		}
		_, stderr, code := from.Run(ctx, "etcdctl", "move-leader", fmt.Sprintf("%x", list.IDOf(b)))
		return fmt.Errorf("board %d was asked to hand over: exit %d: %s", from.Index, code, stderr)
	})
}

// Without returns the boards but those.
func Without(on []*boards.Board, not ...*boards.Board) []*boards.Board {
	var rest []*boards.Board
	for _, b := range on {
		if !slices.Contains(not, b) {
			rest = append(rest, b)
		}
	}
	return rest
}
