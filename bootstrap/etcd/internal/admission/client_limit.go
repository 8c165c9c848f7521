package admission

import "sync"

// clientLimit counts what clients hold. Beyond its limit it has a reserve of a third for modest clients.
type clientLimit struct {
	limit   int64
	modest  int64 // the most that a modest client holds
	assured int64 // what each client gets in any case; the limit on connections bounds the sum

	mu   sync.Mutex
	used int64
	held map[client]int64
}

// take reports whether the client may hold n more. If so, it must give them back.
func (q *clientLimit) take(c client, n int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	used, held := q.used+n, q.held[c]+n
	if used > q.limit && held > q.assured && (held > q.modest || used > q.limit+q.limit/3) {
		return false
	}
	if q.held == nil {
		q.held = map[client]int64{}
	}
	q.used, q.held[c] = used, held
	return true
}

func (q *clientLimit) give(c client, n int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.used -= n
	if q.held[c] == n {
		delete(q.held, c)
	} else {
		q.held[c] -= n
	}
}

func (q *clientLimit) inUse() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.used
}
