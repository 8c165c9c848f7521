package bootstrap

import (
	"strings"
	"testing"
	"time"
)

// receiving is a report after so many MiB.
func receiving(mib int) CatchUp { return CatchUp{StageReceiving, uint64(mib) << 10} }

// observeEvery folds an edited observation every ten seconds, until the decision is no longer to wait or the span is
// over. It returns the last decision, and when that was made.
func observeEvery(s State, span time.Duration, edit func(s *State, at time.Duration)) (State, Action, time.Duration) {
	begin := s.Now
	for at := time.Duration(0); ; at += 10 * time.Second {
		next := s
		next.Now, next.Cluster.AsOf = begin.Add(at), begin.Add(at)
		edit(&next, at)
		s = Fold(s, next.Observation)
		if a := Decide(s); a.Do != Wait || at >= span {
			return s, a, at
		}
	}
}

func TestALearnerKeepsItsSeatWhileItMakesProgress(t *testing.T) {
	const span = time.Hour
	copies := func(s *State, sends bool, report CatchUp) {
		s.progress("d").Snapshot, s.peer("d").CatchUp = sends, report
	}
	for name, c := range map[string]struct {
		edit func(s *State, at time.Duration)
		do   Verb
		at   time.Duration
		say  string
	}{
		"a copy of an hour": {func(s *State, at time.Duration) { copies(s, true, receiving(int(at/time.Minute))) },
			Wait, span, "learner d is receiving the database (60.0 MiB so far)"},
		"a copy that stops": {
			func(s *State, at time.Duration) { copies(s, true, receiving(min(int(at/time.Minute), 5))) },
			Remove, 5*time.Minute + stallSnapshot, "it did not receive the leader's snapshot"},
		"one that shows no progress gets a minute after its copy": {
			func(s *State, at time.Duration) { copies(s, at < 5*time.Minute, CatchUp{}) },
			Remove, 5*time.Minute + stallLog, "it is not catching up"},
		"it misses heartbeats now and then": {func(s *State, at time.Duration) {
			copies(s, true, CatchUp{})
			s.progress("d").Active = at%(20*time.Second) == 0
		}, Remove, stallSnapshot, "it did not receive the leader's snapshot"},
		"it opens the database, unheard": {func(s *State, at time.Duration) {
			copies(s, false, CatchUp{StageOpening, uint64(at)})
			s.progress("d").Active = false
		}, Wait, span, "is opening the database"},
		"no vote before the database is open": {func(s *State, at time.Duration) {
			s.progress("d").InSync = true
			if copies(s, false, CatchUp{}); at < 3*time.Minute {
				copies(s, false, CatchUp{Stage: StageOpening})
			}
		}, Promote, 3 * time.Minute, "Promoting it to voter"},
		"every copy breaks off": {
			func(s *State, at time.Duration) { copies(s, true, receiving(int(at/time.Minute)%2)) },
			Remove, (2*maxCopies-1)*time.Minute + stallSnapshot, "it did not receive the leader's snapshot"},
		"its board dies in the middle": {func(s *State, at time.Duration) {
			copies(s, true, receiving(1))
			s.progress("d").Active, s.peer("d").Alive = at <= time.Minute, at <= time.Minute
		}, Remove, time.Minute + stallGone, "its board is offline"},
		"its disk hangs in the middle": {func(s *State, at time.Duration) {
			copies(s, false, CatchUp{Stage: StageOpening})
			s.progress("d").Active, s.peer("d").State = false, DiskHangs
		}, Remove, stallStart, "removing learner d"},
	} {
		t.Run(name, func(t *testing.T) {
			s := learning()
			s.Learning = Learning{}
			_, a, at := observeEvery(s, span, c.edit)
			if a.Do != c.do || at != c.at || !strings.Contains(a.Why, c.say) {
				t.Errorf("got %s after %v: %q; want %s after %v: …%q…", a.Do, at, a.Why, c.do, c.at, c.say)
			}
		})
	}
}

func TestAVoterThatCopiesIsNotReplaced(t *testing.T) {
	unheard := func(until time.Duration) func(*State, time.Duration) {
		return func(s *State, at time.Duration) {
			s.progress("b").Active, s.peer("b").CatchUp = false, receiving(int(min(at, until)/time.Minute))
		}
	}
	_, a, _ := observeEvery(voter(), time.Hour, unheard(time.Hour))
	if a.Do != Wait || !strings.Contains(a.Why, "Voter b is receiving the database (60.0 MiB") {
		t.Errorf("while it makes progress: %s %q", a.Do, a.Why)
	}
	if _, a, _ = observeEvery(voter(), time.Hour, unheard(time.Minute)); a.Do != Remove {
		t.Errorf("after it has stopped: %s %q", a.Do, a.Why)
	}
}

func TestAMemberThatCopiesSaysSo(t *testing.T) {
	for _, quorum := range []Quorum{QuorumLost, QuorumUnknown, QuorumHeld} {
		s, a, _ := observeEvery(voter(), time.Hour, func(s *State, at time.Duration) {
			s.Etcd = Etcd{Proc: ProcRunning, Quorum: quorum, CatchUp: receiving(int(at / time.Minute))}
			s.member("a").Learner = quorum != QuorumHeld
		})
		want := "etcd is running as a learner and is receiving the database (60.0 MiB so far)"
		if quorum == QuorumHeld {
			want = strings.Replace(want, "learner", "voter", 1)
		}
		if a.Do != Wait || a.Why != want || Healthy(s) {
			t.Errorf("quorum %d: %s %q, healthy: %v", quorum, a.Do, a.Why, Healthy(s))
		}
	}
	_, a, _ := observeEvery(voter(), 2*time.Minute, func(s *State, _ time.Duration) {
		s.Etcd, s.Cluster.AsOf = Etcd{Proc: ProcRunning, Quorum: QuorumLost, CatchUp: receiving(1)}, t0
	})
	if a.Row != LostQuorum {
		t.Errorf("the copy has stopped and no quorum answers: %s %q", a.Row, a.Why)
	}
}
