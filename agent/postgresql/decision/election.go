package decision

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"
)

// steadyFor is how long all positions must stay the same. A board that has just started may still be replaying its WAL.
const steadyFor = 10 * time.Second

// nobody is a name that no member has.
const nobody = "nobody"

func (p Position) compare(other Position) int {
	return cmp.Or(cmp.Compare(p.Timeline, other.Timeline), cmp.Compare(p.End, other.End))
}

// elect chooses a primary while the seal is broken. Every board compares the same positions, and the winner acts.
func (p *pass) elect() {
	if !p.mayElect() {
		p.memory.positions = since{}
		return
	}
	p.plan.AskPositions = true
	if p.Keys.decode[syncState](SyncKey).Leader != nobody {
		// Otherwise the boards that the snapshot names would keep taking the primary's lock, only to be refused.
		p.write(Transaction{Unchanged: []string{SealKey, LeaderKey},
			Put: map[string]string{SyncKey: syncState{Leader: nobody}.String()}})
	}
	positions := p.allPositions()
	seen := ""
	if positions != nil {
		seen = fmt.Sprint(positions)
	}
	if p.memory.positions.lasted(seen, p.Now) >= steadyFor && winner(positions) == p.Fleet.Self {
		p.promote("asking Patroni to promote this board, because no other has more WAL")
	}
}

func (f Facts) mayElect() bool {
	if f.Keys.Sealed() || f.Keys.Leader() != "" || f.Keys.paused() {
		return false
	}
	if f.Fleet == nil || !f.Fleet.Informed {
		return false
	}
	return f.Server != nil && f.Server.Replica && f.Server.Identifier == f.Keys.Value(IdentifierKey)
}

// allPositions returns the position of every board, or nil if one is unknown. A board without a database has position 0.
func (f Facts) allPositions() map[string]Position {
	all := map[string]Position{}
	for _, b := range f.Fleet.Boards {
		position, answered := f.Positions[b.ID]
		if !answered && !b.current().Empty {
			return nil
		}
		all[b.ID] = position
	}
	return all
}

// winner returns the ID of the board with the most WAL.
func winner(positions map[string]Position) string {
	return slices.MaxFunc(slices.Collect(maps.Keys(positions)), func(a, b string) int {
		return cmp.Or(positions[a].compare(positions[b]), cmp.Compare(a, b))
	})
}

// promote stores what patronictl failover would.
func (p *pass) promote(why string) {
	request, _ := json.Marshal(map[string]string{"member": p.Config.Member}) // encoding strings cannot fail
	p.plan.Chosen = true
	p.write(Transaction{Why: why, Unchanged: []string{SealKey, LeaderKey, promoteKey},
		Put: map[string]string{failoverKey: string(request)}, Delete: []string{promoteKey}})
}

// isOwnersChoice reports whether the owner has asked for this board, by its present name or by its name in Patroni.
func (f Facts) isOwnersChoice() bool {
	chosen := f.Keys.Value(promoteKey)
	if f.Fleet != nil {
		if b, found := f.Fleet.find(func(b Board) bool { return b.Name == chosen }); found {
			return b.ID == f.Fleet.Self
		}
	}
	return chosen != "" && chosen == f.Config.Member
}
