package decision

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Patroni learns from etcd which replicas have all commits. A snapshot names those that had them when it was taken, and
// Patroni cannot tell. So the primary keeps a seal beside Patroni's keys, whose value names the etcd cluster and the
// key's own version. A recovery creates another cluster, and a restore writes BrokenSeal. While the seal is broken, a
// board may be promoted only if the owner or an election has chosen it. A running primary mends the seal.

// BrokenSeal is the seal's value after a restore has changed the database's keys.
const BrokenSeal = "broken by a restore"

// BreaksSeal reports whether a restore that writes this key has to break the seal first.
func BreaksSeal(key string) bool {
	return strings.HasPrefix(key, PatroniPrefix) ||
		slices.Contains([]string{superuserKey, replicatorKey, expulsionsKey}, key)
}

// Sealed reports whether Patroni's keys are as the primary has left them.
func (k Keys) Sealed() bool {
	fields := strings.Fields(k.Value(SealKey)) // 0.6.0 appends more
	return len(fields) >= 2 && fields[0] == k.Cluster && fields[1] == strconv.FormatInt(k.Entries[SealKey].Version, 10)
}

// mendSeal adds a new seal to a transaction of the primary. It also resets the candidates for a failover, which Patroni
// fills in again in its next loop. A restore that is still running then skips that key, as it does any that a client
// has written meanwhile.
func mendSeal(t *Transaction, k Keys, member string) {
	t.Why = "sealing the database's keys"
	t.Put[SealKey] = fmt.Sprintf("%s %d", k.Cluster, k.Entries[SealKey].Version+1)
	t.Put[SyncKey] = syncState{Leader: member}.String()
}

// ownDatabase returns the identifier of the database that this board could run, or "".
func (f Facts) ownDatabase() string {
	if f.Old.Exists && (!f.Data.Exists || f.Data.Partial) {
		return f.Old.Identifier
	}
	if f.Data.Partial || f.isUnfinished() {
		return ""
	}
	return f.Data.Identifier
}

// putBackIdentifier lets a database on a board outrank etcd's copy of its identifier. A restore may have deleted the
// key, and another fleet's snapshot names a database that no board has.
func (p *pass) putBackIdentifier() {
	own := p.ownDatabase()
	stored := p.Keys.Value(IdentifierKey)
	if own == "" || own == stored || p.hasOtherLeader() || p.Keys.has(FounderKey) && !p.SetupDone {
		return
	}
	if stored != "" && !p.isUnclaimed(stored) {
		return
	}
	p.write(Transaction{Why: "storing the identifier of this board's database again",
		Unchanged: []string{IdentifierKey, LeaderKey, SealKey}, Put: map[string]string{IdentifierKey: own}})
}

// isUnclaimed reports whether an identifier has come from a snapshot, and no online board has its database.
func (f Facts) isUnclaimed(identifier string) bool {
	if f.Keys.Sealed() || f.Fleet == nil || !f.Fleet.Informed {
		return false
	}
	return !slices.ContainsFunc(f.Fleet.others(), func(b Board) bool { return b.current().Database == identifier })
}
