package decision

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
)

// The primary's configuration has the passwords in force. It publishes them in etcd, and the other boards copy them.
// An expelled board knows them, so the primary then stores new ones, with the names of the expulsions that they answer.
// Each board ends the old sessions once its own database has the change.

// Passwords are those of the roles postgres and replicator.
type Passwords struct {
	Superuser  string
	Replicator string
	Expulsions []string // those after which they were generated, sorted
}

// API returns the password of Patroni's API. It is derived, so that all boards replace it together with the others, and
// so that none keeps the one that earlier releases sent over the network.
func (p Passwords) API() string {
	mac := hmac.New(sha256.New, []byte(p.Superuser))
	mac.Write([]byte("muster: Patroni's API"))
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// Complete reports whether both passwords are known.
func (p Passwords) Complete() bool { return p.Superuser != "" && p.Replicator != "" }

// ExpulsionList returns the expulsions in the form in which they are stored.
func (p Passwords) ExpulsionList() string { return strings.Join(p.Expulsions, " ") }

func (p Passwords) equal(other Passwords) bool {
	return p.Superuser == other.Superuser && p.Replicator == other.Replicator && slices.Equal(p.Expulsions, other.Expulsions)
}

// answers reports whether the passwords were generated after all of these expulsions.
func (p Passwords) answers(expulsions []string) bool {
	return len(union(p.Expulsions, expulsions)) == len(p.Expulsions)
}

func (p Passwords) values() map[string]string {
	return map[string]string{superuserKey: p.Superuser, replicatorKey: p.Replicator, apiKey: p.API(),
		expulsionsKey: p.ExpulsionList()}
}

func union(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

func (k Keys) passwords() Passwords {
	return Passwords{k.Value(superuserKey), k.Value(replicatorKey), union(strings.Fields(k.Value(expulsionsKey)))}
}

// passwordsToUse returns etcd's passwords if those are known to be the database's, and otherwise this board's own.
func (f Facts) passwordsToUse() Passwords {
	own, stored := f.Config.Passwords, f.Keys.passwords()
	switch {
	case !stored.Complete():
		return own
	case f.isFounder() && !f.Data.Exists:
		return stored // this board has just generated them
	case !f.Keys.Sealed():
		return own // they may come from a snapshot
	case f.hasOtherLeader() && (f.ownDatabase() != f.Keys.Value(IdentifierKey) || f.leaderPublishes()):
		return stored
	case stored.answers(own.Expulsions) && !own.answers(stored.Expulsions):
		return stored
	}
	return own
}

// leaderPublishes reports whether the primary runs this service. Without it, etcd may lack passwords that the owner has
// changed by hand.
func (f Facts) leaderPublishes() bool {
	if f.Fleet == nil {
		return false
	}
	leader, _ := f.Fleet.boardOf(f.Keys.Leader())
	return leader.current().State == Primary
}

// publishPasswords is the primary's transaction that brings the passwords and the seal up to date.
func (p *pass) publishPasswords() []Transaction {
	t := Transaction{Unchanged: []string{SealKey, LeaderKey, expulsionsKey}, Put: p.plan.Config.Passwords.values()}
	if !p.Keys.Sealed() {
		mendSeal(&t, *p.Keys, p.Config.Member)
		return []Transaction{t}
	}
	// Until the last board has given up the old secret, the expelled board could read the new passwords.
	if own := p.plan.Config.Passwords; p.Fleet != nil && !p.Fleet.Rotating && !own.answers(p.Fleet.Expulsions) {
		t.Why = "storing passwords that no expelled board knows"
		t.Put = p.freshPasswords().values()
		return []Transaction{t}
	}
	for key, value := range t.Put {
		if p.Keys.Value(key) != value {
			t.Why = "storing the passwords of the running database"
			return []Transaction{t}
		}
	}
	return nil
}

// freshPasswords answer all expulsions so far, except one that is still under way.
func (f Facts) freshPasswords() Passwords {
	fresh := f.Fresh
	fresh.Expulsions = union(f.Config.Passwords.Expulsions, f.Keys.passwords().Expulsions)
	if !f.Fleet.Rotating {
		fresh.Expulsions = union(fresh.Expulsions, f.Fleet.Expulsions)
	}
	return fresh
}

// lockOut changes the roles after an expulsion, and then ends the sessions that began with the old passwords.
func (p *pass) lockOut() {
	if p.Server == nil || p.Config.Passwords.ExpulsionList() == p.LockedOut {
		return
	}
	if p.Server.ReplicatorCurrent {
		p.plan.LockOut = true
		return
	}
	p.plan.SetRoles = p.isPrimary()
	p.plan.LockOut = p.plan.SetRoles
}
