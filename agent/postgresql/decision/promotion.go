package decision

import (
	"cmp"
	"encoding/json"
	"errors"
)

// HistoryKey is where the primary lists the timelines that have ended. Each promotion begins a new timeline.
const HistoryKey = PatroniPrefix + "history"

// supersededSeal is the seal's value after a board that has missed a failover has taken the primary's lock.
const supersededSeal = "broken by a former primary"

var (
	errUnsealed  = errors.New("not promoting this board, because Patroni's keys cannot be trusted, and another board may have newer commits")
	errNoHistory = errors.New("not promoting this board, because the list of failovers in " + HistoryKey + " cannot be read")
	errBehind    = errors.New("not promoting this board, because it has missed a failover, and another board may have newer commits")
)

// CheckPromotion returns an error if Patroni must not promote a board whose newest WAL is on this timeline, and the
// transactions that are needed in that case.
//
// A primary that was cut off still sees the keys from before the failover for a moment after it returns. Patroni 3.0
// then overwrites the new primary's lock, and later versions take the lock if it happens to be free. By the time that
// it asks, Patroni has also made this board the only candidate in etcd, so the boards have to compare their data.
func CheckPromotion(k Keys, timeline uint32) ([]Transaction, error) {
	if !k.Sealed() {
		return nil, errUnsealed
	}
	election := []Transaction{{Unchanged: []string{SealKey}, Put: map[string]string{SealKey: supersededSeal}}}
	switch ended, err := k.lastEndedTimeline(); {
	case err != nil:
		return election, errNoHistory
	case timeline <= ended:
		return election, errBehind
	}
	return nil, nil
}

// lastEndedTimeline returns 0 before the first failover.
func (k Keys) lastEndedTimeline() (timeline uint32, err error) {
	var lines [][1]uint32 // the timeline is the first of several columns
	err = json.Unmarshal([]byte(cmp.Or(k.Value(HistoryKey), "[]")), &lines)
	for _, line := range lines {
		timeline = max(timeline, line[0])
	}
	return timeline, err
}
