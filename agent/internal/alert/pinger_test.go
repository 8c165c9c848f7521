package alert

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

// healthy returns a status that lets a fleet of three voters and a standby ping.
func healthy() control.Status {
	s := control.Status{
		Board:   control.Board{Name: "pi-1", Role: "voter", State: string(bootstrap.Restart)},
		Fleet:   &control.Fleet{Voters: 3, Secret: control.Secret{Phase: control.SecretSettled}},
		Cluster: control.Cluster{Founded: true, Quorum: new(true)},
		Margin:  control.Margin{MayFail: new(1)},
	}
	for _, n := range []string{"1", "2", "3", "4"} {
		id, name := "b"+n, "pi-"+n
		s.Boards = append(s.Boards, control.BoardSeen{ID: id, Name: name, Alive: true, Standing: string(bootstrap.Well)})
		s.Members = append(s.Members, control.Member{Name: name, Board: &id, Started: true, Healthy: new(true)})
	}
	s.Members = s.Members[:3]
	return s
}

const serviceURL = "https://monitor.example.com/ping/TOKEN"

// world is a fleet of pingers and a service, in virtual time.
type world struct {
	mu      sync.Mutex
	pingers map[string]*Pinger
	leader  string
	status  control.Status
	answer  Outcome
	pings   []time.Duration // since the start
	log     strings.Builder
}

func newWorld(t *testing.T) *world {
	w := &world{pingers: map[string]*Pinger{}, leader: "b1", status: healthy()}
	start := time.Now()
	log := zerolog.New(zerolog.SyncWriter(&w.log))
	for _, b := range w.status.Boards {
		p := New(Config{URL: serviceURL, Log: log,
			Leads:  func() bool { return leads(w.statusOf(b.ID)) },
			Status: func(context.Context) (control.Status, error) { return w.statusOf(b.ID), nil },
			Tell:   func(to string, a Attempt) { w.pingers[to].Hear(b.ID, a) }})
		p.request = func(context.Context, string) Outcome {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.pings = append(w.pings, time.Since(start))
			return w.answer
		}
		w.pingers[b.ID] = p
	}
	for _, p := range w.pingers {
		go p.Run(t.Context())
	}
	return w
}

func (w *world) statusOf(board string) control.Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.status
	s.Board.ID = board
	s.Members = slices.Clone(s.Members)
	for i, m := range s.Members {
		s.Members[i].Leader = new(*m.Board == w.leader)
	}
	return s
}

// after makes a change, lets time pass, and returns the pings of that time.
func (w *world) after(d time.Duration, change func()) []time.Duration {
	w.mu.Lock()
	w.pings = nil
	change()
	w.mu.Unlock()
	time.Sleep(d)
	synctest.Wait()
	return w.pings
}

func TestPingsStopAndResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		want := []time.Duration{10 * time.Second, 60 * time.Second, 110 * time.Second}
		if got := w.after(2*time.Minute, func() {}); !slices.Equal(got, want) {
			t.Errorf("a healthy fleet pings at %v, want %v", got, want)
		}
		if got := w.after(time.Hour, func() { w.status.Boards[3].Alive = false }); len(got) != 0 {
			t.Errorf("with a dead standby: %v", got)
		}
		alert := w.pingers["b2"].Describe(w.statusOf("b2"))
		if alert.Stopped != "pi-4 is offline" || *alert.Age != 3610 || strings.Contains(alert.URL, "TOKEN") {
			t.Errorf("another board shows %+v, with the age %d", alert, *alert.Age)
		}
		if got := w.after(retryEvery, func() { w.status = healthy() }); len(got) != 1 {
			t.Errorf("after its return: %v", got)
		}
		if log := w.log.String(); strings.Count(log, "\n") != 3 || strings.Contains(log, "TOKEN") {
			t.Errorf("want a line for each change, without the token:\n%s", log)
		}
	})
}

// Healthchecks limits how often it is pinged.
func TestANewLeaderKeepsTheRhythm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var pings []time.Duration
		for i := range 20 {
			pings = append(pings, w.after(31*time.Second, func() { w.leader = w.status.Boards[i%3].ID })...)
		}
		for i := range len(pings) - 1 {
			if gap := pings[i+1] - pings[i]; gap < pingEvery || gap > time.Minute {
				t.Errorf("%v between two pings", gap)
			}
		}
		if len(pings) < 10 {
			t.Errorf("only %d pings", len(pings))
		}
	})
}

func TestFailingPingsBecomeAWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		standby := w.pingers["b4"]
		warning := func() problem.Problem { return standby.Problem(bootstrap.State{}) }
		w.after(70*time.Second, func() { w.answer = Outcome{badStatus, 404} })
		if alert := standby.Describe(w.status); !strings.Contains(alert.Error, "404") || alert.Age != nil || warning().ID != "" {
			t.Errorf("after two failures: %+v, %+v", alert, warning())
		}
		w.after(pingEvery, func() { w.leader = "b2" })
		if p := warning(); p.Grade != problem.Weak || p.Board != "b2" || strings.Contains(p.Text(), "TOKEN") {
			t.Errorf("after the third, by another leader: %+v", p)
		}
		w.after(pingEvery, func() { w.answer = Outcome{} })
		if alert := standby.Describe(w.status); alert.Error != "" || alert.Age == nil || warning().ID != "" {
			t.Errorf("after a success: %+v, %+v", alert, warning())
		}
	})
}

func TestPingsThatHaveStoppedDoNotKeepFailing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		warns := func() bool { return w.pingers["b2"].Problem(bootstrap.State{}).ID != "" }
		if w.after(10*time.Minute, func() { w.answer = Outcome{badStatus, 404} }); !warns() {
			t.Fatal("no warning of the failing pings")
		}
		if w.after(5*time.Minute, func() { w.status.Boards[3].Alive = false }); warns() {
			t.Error("the warning has outlasted the attempts")
		}
		// A follower may not see why the leader has stopped.
		if alert := w.pingers["b2"].Describe(healthy()); alert.Error != "" {
			t.Errorf("the error has outlasted the attempts: %s", alert.Error)
		}
		if w.after(retryEvery, func() { w.status = healthy() }); !warns() {
			t.Error("the warning has not returned with the next failure")
		}
	})
}

func TestAPingToTheFormerURLDoesNotCount(t *testing.T) {
	former, p := New(Config{URL: serviceURL + "2"}), New(Config{URL: serviceURL})
	p.Hear("b1", former.record("b1", Outcome{}))
	if alert := p.Describe(healthy()); alert.Age != nil {
		t.Errorf("got %+v", alert)
	}
}
