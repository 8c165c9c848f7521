package bootstrap

import (
	"encoding/json"
	"fmt"
	"testing"
)

// reloaded returns a record as the next agent reads it, and its size in a file or a message.
func reloaded[T interface{ Merge(T) T }](t *testing.T, record T) (T, int) {
	t.Helper()
	var empty, read T
	text, err := json.Marshal(record)
	if err == nil {
		err = json.Unmarshal(text, &read)
	}
	if err != nil {
		t.Fatal(err)
	}
	return empty.Merge(read), len(text)
}

// scatteredID returns board IDs whose order has nothing to do with n.
func scatteredID(n int) string { return fmt.Sprintf("%016x", uint64(n+1)*0x9e3779b97f4a7c15) }

func TestOldAgeOfDepartures(t *testing.T) {
	const fleet, batch = 500, 500
	var list Departures
	for n := range fleet {
		list = append(list, Departure{Board: scatteredID(-2 - n), How: Returned, Name: "stays", Address: "10.0.0.1"})
	}
	list = Departures{}.Merge(list).With(Departure{Board: "ejected", How: Ejected, Name: "ejected"})
	var size int
	for n := 0; n < 10*maxDepartures; n += batch {
		before := list
		// One merge for most of a batch keeps the test fast.
		board := Peer{ID: scatteredID(n), Name: "raspberrypi", Life: scatteredID(n), Address: "192.168.100.100"}
		list = list.With(DepartureOf(board, Expelled))
		var more Departures
		for i := 1; i < batch-1; i++ {
			d := list.Of(board.ID)
			d.Board = scatteredID(n + i)
			more = append(more, d)
		}
		board.ID = scatteredID(n + batch - 1)
		how := []Parting{HasLeft, Expelled, Forgotten}[n/batch%3]
		list = list.Merge(more).With(DepartureOf(board, how))
		if !before.Merge(list).Equal(list) || !list.Merge(before).Equal(list) {
			t.Fatalf("after %d boards, a board that was off disagrees", n)
		}
		list, size = reloaded(t, list)
		if d := list.Of(board.ID); d.How != how || d.Name != board.Name {
			t.Fatalf("after %d boards, the latest departure is %+v", n, d)
		}
		// Gossip may still list these as dead.
		for earlier := max(n+batch-maxDepartures, 0); earlier < n; earlier++ {
			if !list.Of(scatteredID(earlier)).out() {
				t.Fatalf("after %d boards, board %d would be reported as offline", n, earlier)
			}
		}
	}
	for n := range fleet {
		if list.Of(scatteredID(-2-n)).Name != "stays" {
			t.Fatalf("board %d would not be missed after a power cut", n)
		}
	}
	if list.Of("ejected").How != Ejected || size > 256<<10 {
		t.Errorf("%d bytes, and the ejected board is %+v", size, list.Of("ejected"))
	}
}

// Each round has a recovery with lost writes on three boards, and a revision that falls further than any before.
func TestOldAgeOfTheLedger(t *testing.T) {
	const rounds = 10 * rewindsKept
	var s State
	s.Disk = Disk{State: DiskMember, Cluster: "c"}
	var size int
	for n := range rounds {
		news := Ledger{Branches: []Branch{{Cluster: scatteredID(n), From: LogPosition{3, 1 << 20}, Revision: 1 << 40}}}
		for board := range 3 {
			id := scatteredID(3*n + board)
			news.Lost = append(news.Lost, LostWrites{Board: id, Name: "raspberrypi", Archive: "0001-stale-data-" + id})
			news.Snapshots = append(news.Snapshots, StoredSnapshot{Board: id, Name: "raspberrypi", Seq: 1,
				Snapshot: "20270101T000000Z", Cluster: scatteredID(n), Revision: 1 << 40})
			news.Rewinds = append(news.Rewinds, RevisionRead{int64(1000 - 3*n - board), "c"}.Then(RevisionRead{1, "c"}))
		}
		s.Ledger, _ = reloaded(t, s.Ledger.Merge(news))
		if len(revisionDecreaseWarning(s)) != 1 || len(s.Ledger.Open()) != 3 {
			t.Fatalf("round %d: lost writes are not reported", n)
		}
		dismissal := s.Ledger.RewindsSettled()
		for _, w := range s.Ledger.Open() {
			dismissal.Lost = append(dismissal.Lost, w.Compared(0))
		}
		other := s.Ledger
		s.Ledger, size = reloaded(t, other.Merge(s.Ledger.Merge(dismissal)).Merge(news))
		if len(revisionDecreaseWarning(s))+len(s.Ledger.Open()) > 0 {
			t.Fatalf("round %d: the reports cannot be dismissed", n)
		}
	}
	if len(s.Ledger.Branches) != rounds || size > 256<<10 {
		t.Errorf("%d branches in %d bytes", len(s.Ledger.Branches), size)
	}
}

func TestManyWitnessesOfOneRewindTakeLittleRoom(t *testing.T) {
	l := Ledger{Rewinds: []Rewind{{RevisionRead: RevisionRead{5, "other"}, To: 1}}}
	for n := range 500 {
		l = l.Merge(Ledger{Rewinds: []Rewind{{RevisionRead: RevisionRead{int64(100 + n), "c"}, To: 1}}})
	}
	if len(l.Rewinds) != rewindsKept+1 || l.Rewinds[0].Revision != 599 {
		t.Errorf("%+v", l.Rewinds)
	}
}
