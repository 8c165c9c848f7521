package admission

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"muster/bootstrap"
)

// Space bounds the database's bytes. With the zero value no write waits for a compaction, because none is to come.
type Space struct {
	// Quota is what the live data may take. Limit is the size of the file at which etcd itself raises NOSPACE.
	Quota, Limit int64
}

const (
	// roundShare is the part of the free room that one client may add in a round. However many clients take their
	// share, some room stays free, and a client that has written little finds it.
	roundShare = 16
	// modestShare is the part of its share that a client may add in each idleRound for as long as no round begins.
	modestShare = 8
	// idleRound is how long a round lasts in which no compaction begins.
	idleRound = 2 * time.Second
	// maxOverQuota is how long a database may stay above its quota without any compaction. NOSPACE then calls for help.
	maxOverQuota = time.Minute
)

// databaseState is the state of the database.
type databaseState struct {
	inUse int64
	// The revisions of the last compaction that has begun, and of the last that has ended.
	compacted, finished int64
	// filled: the bytes in use were found to reach the quota without history.
	filled bool
}

// verdict is the answer to a write.
type verdict int

const (
	passes verdict = iota
	waits
	noSpace
	overdue // NOSPACE, unless a snapshot keeps the pages in use
)

// account is a client's writes of one class. The small ones, such as a lock's, do not pay for the large ones.
type account struct {
	client
	small bool
}

// throttle slows the writers down to the rate of the compactions. Once the database is tight, each client may add its
// share of the free room, and then waits until a compaction ends the round.
type throttle struct {
	Space
	inFlight atomic.Int64 // bytes that were admitted, and are not applied yet

	mu        sync.Mutex
	began     time.Time // of the round
	finished  int64     // the last compaction that had ended by then
	spent     map[account]int64
	lastReset time.Time // when the modest accounts were last cleared
	// Since when the database has been above its quota, with this compaction as the last.
	over          time.Time
	overCompacted int64
}

// tight reports whether writes must ask for a verdict.
func (p *throttle) tight(inUse int64) bool {
	return p.Quota > 0 && (inUse+p.inFlight.Load())*100 >= p.Quota*bootstrap.TightPercent
}

// decide answers a write of so many bytes, and charges one that passes.
func (p *throttle) decide(a account, bytes int64, l databaseState, now time.Time) verdict {
	p.mu.Lock()
	defer p.mu.Unlock()
	above := l.inUse >= p.Quota
	if !above {
		p.over = time.Time{}
	} else if p.over.IsZero() || p.overCompacted != l.compacted || l.compacted > l.finished {
		p.over, p.overCompacted = now, l.compacted
	}
	if above && l.filled {
		return noSpace
	}
	if above && now.Sub(p.over) >= maxOverQuota {
		p.over = now
		return overdue
	}
	// Above the quota no round begins, so that the headroom is left to the clients that have written little.
	ended := l.finished > p.finished || l.compacted <= l.finished && now.Sub(p.began) >= idleRound
	if p.spent == nil || ended && !above {
		p.began, p.finished, p.spent = now, l.finished, map[account]int64{}
	}
	// The other half of the headroom is for free pages that fit no record, and for members that lag.
	used, top := l.inUse+p.inFlight.Load(), (p.Quota+p.Limit)/2
	share := (top - used) / roundShare
	if above && now.Sub(p.lastReset) >= idleRound {
		p.lastReset = now
		maps.DeleteFunc(p.spent, func(_ account, spent int64) bool { return spent <= share/modestShare })
	}
	first := p.spent[a] == 0 && used < p.Quota // a single write may exceed any share
	if !first && p.spent[a]+bytes > share {
		return waits
	}
	p.spent[a] += bytes
	return passes
}
