package sim

import (
	"fmt"
	"time"

	"muster/bootstrap"
)

// How long the holder's lease lasts, and how much longer the restart lock itself lasts.
const (
	lockOwnerTTL = 75 * time.Second
	lockMargin   = 15 * time.Second
)

// restartLock is the lease that is the lock under which one voter at a time goes down.
// A second lease, which has the member's ID, identifies the holder.
const restartLock = "lock"

// lease is one that a cluster granted. The board is the world's alone.
type lease struct {
	until, ttl time.Duration
	board      int
}

// lease takes what was committed of leases.
func (p *past) lease(e entry, now time.Duration) {
	switch {
	case e.kind == entryRevoke:
		delete(p.leases, e.lease)
	case e.kind == entryGrant && p.left(e.lease, now) == 0:
		p.leases[e.lease] = lease{now + e.ttl, e.ttl, e.board}
	}
}

// left is how long a lease lives yet, where somebody leads: only leaders count.
func (p *past) left(id string, now time.Duration) time.Duration {
	return max(0, p.leases[id].until-now)
}

// extend gives every lease its whole time again that lived when there was a leader
// last, as each new leader does.
func (p *past) extend(now time.Duration) {
	for id, l := range p.leases {
		if p.left(id, p.led) > 0 {
			l.until = now + l.ttl
			p.leases[id] = l
		}
	}
}

// led notes until when clusters had a leader.
func (f *fabric) led() {
	for _, s := range f.servers {
		if s.leader == s {
			f.pastOf(s.dir.cluster).led = f.now()
		}
	}
}

// owns reports whether a member holds the restart lock: its holder's lease has not expired, and was granted with the
// lock.
func (p *past) owns(member string, now time.Duration) bool {
	lock, holderTTL := p.left(restartLock, now), p.left(member, now)
	return holderTTL > 0 && lock >= holderTTL && lock-holderTTL <= 2*lockMargin
}

// takeLock asks the quorum behind s for the restart lock, on behalf of a member and its board.
func (f *fabric) takeLock(s *server, member string, board int) (left time.Duration, err error) {
	l, err := f.leaderOf(s)
	if err != nil {
		return 0, err
	}
	p := f.pastOf(s.dir.cluster)
	switch {
	case p.owns(member, f.now()):
		return p.left(member, f.now()), nil
	case p.left(restartLock, f.now()) > 0:
		return 0, bootstrap.ErrRestartLockTaken
	case l.list.fenced || f.alarmed():
		return 0, bootstrap.ErrNoRestartLock
	}
	for _, e := range []entry{{kind: entryGrant, lease: restartLock, ttl: lockOwnerTTL + lockMargin, board: board},
		{kind: entryRevoke, lease: member},
		{kind: entryGrant, lease: member, ttl: lockOwnerTTL, board: board}} {
		if err := f.propose(s, e); err != nil {
			return 0, err
		}
	}
	return lockOwnerTTL, nil
}

// releaseLock releases the restart lock if the member holds it.
func (f *fabric) releaseLock(s *server, member string, board int) (had bool, err error) {
	if _, err := f.leaderOf(s); err != nil {
		return false, err
	}
	p := f.pastOf(s.dir.cluster)
	if !p.owns(member, f.now()) && !f.blind {
		return false, nil
	}
	// The lock belongs to the member, which may have come back on another board with a copy of its card.
	moved := p.owns(member, f.now()) && s.id == member && s.machine == board
	if by := p.leases[restartLock].board; by != board && !moved && p.left(restartLock, f.now()) > 0 {
		f.broken(fmt.Sprintf("rule 4: board-%d releases the restart lock of board-%d", board+1, by+1))
	}
	for _, id := range []string{member, restartLock} {
		if err := f.propose(s, entry{kind: entryRevoke, lease: id}); err != nil {
			return false, err
		}
	}
	return true, nil
}

// rolloutLock is the lease under which one board at a time changes. Its time to live beyond rolloutTTL names the
// holder.
const (
	rolloutLock = "rollout"
	rolloutTTL  = 4_000_000_000 * time.Second
)

func (p *past) rolloutHolder() uint32 {
	return uint32(max(0, p.leases[rolloutLock].ttl-rolloutTTL) / time.Second)
}

// rolloutHolder asks the leader behind s who holds the rollout lock; 0: nobody.
func (f *fabric) rolloutHolder(s *server) (uint32, error) {
	if _, err := f.leaderOf(s); err != nil {
		return 0, err
	}
	return f.pastOf(s.dir.cluster).rolloutHolder(), nil
}

// takeRolloutLock returns who holds the lock afterwards.
func (f *fabric) takeRolloutLock(s *server, board uint32) (uint32, error) {
	l, err := f.leaderOf(s)
	switch {
	case err != nil:
		return 0, err
	case l.list.fenced || f.alarmed():
		return 0, errFenced
	}
	grant := entry{kind: entryGrant, lease: rolloutLock, ttl: rolloutTTL + time.Duration(board)*time.Second}
	if err := f.propose(s, grant); err != nil {
		return 0, err
	}
	return f.rolloutHolder(s)
}

// releaseRolloutLock frees the lock if that board holds it, and returns who holds it afterwards.
func (f *fabric) releaseRolloutLock(s *server, board uint32) (uint32, error) {
	if holder, err := f.rolloutHolder(s); err != nil || holder != board {
		return holder, err
	}
	return 0, f.propose(s, entry{kind: entryRevoke, lease: rolloutLock})
}
