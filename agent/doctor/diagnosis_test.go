package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

// status returns what pi-1 knows of the world without asking another agent.
func (w *world) status() *control.Status {
	own := w.Boards[0]
	s := control.Status{Cluster: control.Cluster{Founded: true, Quorum: new(w.Outage == nil)}, Outage: w.Outage,
		Margin: control.Margin{MayFail: new(1)}, Rollout: w.Rollout,
		Fleet: &control.Fleet{Voters: 3, GossipPort: 7946, Strangers: own.Strangers, Secret: control.Secret{Phase: control.SecretSettled}},
		Board: control.Board{ID: own.Board, Name: own.Name, Role: own.Role, State: own.State, Why: own.Why, ReadOnly: own.ReadOnly,
			Warnings: make([]string, len(own.Warnings)), WarningDetails: own.Warnings}}
	for _, l := range w.Listed {
		seen := control.BoardSeen{ID: l.Board, Name: l.Name, Address: &l.Address, Alive: l.Alive, Standing: "gone"}
		if i := slices.IndexFunc(w.Boards, func(r control.Report) bool { return r.Board == l.Board }); i >= 0 {
			seen.Standing, seen.State = w.Boards[i].Standing, &w.Boards[i].State
		}
		if s.Boards = append(s.Boards, seen); l.Voter && w.Outage == nil {
			m := control.Member{ID: "m" + l.Board, Board: &l.Board, Started: true}
			if w.Connectivity[0].Paths[l.Board].Peer == control.Passed {
				m.Healthy = new(true)
			}
			s.Members = append(s.Members, m)
		}
	}
	return &s
}

func (w *world) switchOff(boards ...int) {
	w.stop(control.Dropped, boards...)
	for _, i := range boards {
		w.Listed[i-1].Alive = false
	}
}

func (w *world) warnOf(board int, p problem.Problem) {
	w.report(board).Warnings = append(w.report(board).Warnings, bootstrap.Warn(p)...)
}

func TestStatusAndDoctorAgree(t *testing.T) {
	for want, plant := range map[string]func(*world){
		"ok":                           func(w *world) { w.BackupAge = &control.BackupAge{OneCard: true} },
		"busy":                         func(w *world) { w.report(4).Standing = "busy" },
		"weak gone [4]":                func(w *world) { w.switchOff(4) },
		"broken gone [2]":              func(w *world) { w.switchOff(2) },
		"broken damaged [1]":           func(w *world) { w.needs(1, "damaged") },
		"broken damaged [4]":           func(w *world) { w.needs(4, "damaged") },
		"broken disk/read-only [1]":    func(w *world) { w.report(1).ReadOnly = true },
		"weak secret []":               func(w *world) { w.report(1).Strangers = []string{"new at 10.0.0.9"} },
		"weak power [1]":               func(w *world) { w.warnOf(1, problem.UnderVoltage.Found("low")) },
		"weak application/failing [3]": func(w *world) { w.warnOf(1, problem.ApplicationFailing.Found("fails").On(id(3))) },
		"broken agent [2]": func(w *world) { // it hangs, and its etcd works
			w.switchOff(2)
			w.change(0, 2, func(p *control.Path) { p.Gossip, p.Client, p.Peer = control.Passed, control.Passed, control.Passed })
		},
	} {
		w := healthy(5)
		plant(w)
		w.Status = w.status()
		for name, d := range map[string]Diagnosis{"status": OfStatus(*w.Status), "doctor": Diagnose(Observations{Reports: w.Reports})} {
			got := string(d.Health.Level)
			for _, f := range d.Problems() {
				got += " " + f.ID + " " + strings.ReplaceAll(fmt.Sprint(f.BoardIDs), "0", "")
			}
			if got != want {
				t.Errorf("%s: got %q, want %q: %+v", name, got, want, d)
			}
		}
	}
}

func TestEveryWarningShowsInTheHealthOfAStatus(t *testing.T) {
	for _, kind := range problem.Kinds(problem.Warning) {
		w := healthy(3)
		w.warnOf(1, kind.Found("a fault"))
		if d := OfStatus(*w.status()); string(d.Health.Level) != string(kind.Grade) || len(d.Further()) != 1 {
			t.Errorf("%s is %s: %+v", kind.ID, kind.Grade, d)
		}
	}
}

func TestStepsWithoutAQuorum(t *testing.T) {
	w := healthy(3)
	w.warnOf(1, problem.SnapshotOverdue.Found("overdue"))
	w.warnOf(1, problem.Unmatched.Found("unmatched"))
	commands := func(d Diagnosis) (all []string) {
		for _, f := range d.Findings {
			for _, s := range f.Remedy.Steps {
				if s.Command != "" {
					all = append(all, s.Command+"@"+strings.TrimLeft(s.Board, "0"))
				}
			}
		}
		return all
	}
	if got := commands(Diagnose(Observations{Reports: w.Reports})); !slices.Equal(got, []string{"agent snapshot save@1", "agent profile set KEY=VALUE@"}) {
		t.Errorf("with a quorum: %q", got)
	}
	w.switchOff(2)
	w.stop(control.Rejected, 3)
	w.Connectivity[0].Quorum = new(false)
	w.Outage = &control.Outage{Cause: control.OutageVoters, Text: "No quorum", Steps: problem.RecoverWithout.Remedy().Steps.From(id(1))}
	// No command is for the board that is gone.
	want := []string{"ping -c 3 10.0.0.2@1", "agent recover --check@1", "agent service start@3", "agent status@3"}
	if got := commands(Diagnose(Observations{Reports: w.Reports})); !slices.Equal(got, want) {
		t.Errorf("doctor: %q", got)
	}
	if got := commands(OfStatus(*w.status())); slices.ContainsFunc(got, func(c string) bool {
		return strings.HasPrefix(c, "agent snapshot") || strings.HasPrefix(c, "agent profile")
	}) {
		t.Errorf("status: %q", got)
	}
}

func TestFindingsQuoteTheSystemsError(t *testing.T) {
	w := healthy(4)
	w.switchOff(4)
	w.Connectivity[1].Failed = []control.Attempt{{To: "10.0.0.4:7946", Route: "wg0",
		Error: "connect: required key not available"}}
	if got := findings(w.Reports)[0].Fault; !strings.HasSuffix(got, "pi-2 tried to connect to pi-4 at 10.0.0.4:7946 through "+
		"wg0: connect: required key not available") {
		t.Error(got)
	}
}

// pi-5 is off in each case, so every board has a failed connection that has nothing to do with the closed port.
func TestEvidenceIsOfTheClosedPort(t *testing.T) {
	for name, tt := range map[string]struct {
		plant func(*world)
		want  string
	}{
		"UDP on one board":       {func(w *world) { w.dropUDP(0, 2) }, ""},
		"UDP between two boards": {func(w *world) { w.dropUDP(1, 2) }, ""},
		"TCP between two boards": {func(w *world) {
			w.change(1, 2, peer)
			w.Connectivity[0].Failed = []control.Attempt{{To: "10.0.0.2:22", Error: "other"}, {To: "10.0.0.2:2380", Error: "timeout"}}
		}, "pi-2 at 10.0.0.2:2380: timeout"},
		"TCP from one board": {func(w *world) {
			w.change(2, 0, peer)
			w.Connectivity[1].Failed = []control.Attempt{{To: "10.0.0.3:2380", Error: "timeout"}}
		}, "pi-3 at 10.0.0.3:2380: timeout"},
	} {
		w := healthy(5)
		tt.plant(w)
		w.switchOff(5)
		for i := range w.Connectivity {
			w.Connectivity[i].Failed = slices.Insert(w.Connectivity[i].Failed, 0, control.Attempt{To: "10.0.0.5:7946"})
		}
		found := slices.DeleteFunc(findings(w.Reports), func(f Finding) bool { return f.ID != "port" })
		if len(found) != 1 {
			t.Fatalf("%s: %+v", name, found)
		}
		if _, got, _ := strings.Cut(found[0].Fault, "tried to connect to "); got != tt.want {
			t.Errorf("%s: %q, want the evidence %q", name, found[0].Fault, tt.want)
		}
	}
}

func TestEvidenceIsOfThePathThatTheRemedyTests(t *testing.T) {
	w := healthy(5)
	w.switchOff(4)
	w.switchOff(5)
	w.Connectivity[0].Failed = []control.Attempt{{To: "10.0.0.5:7946"}, {To: "10.0.0.4:7946"}}
	got := findings(w.Reports)[0]
	if !strings.Contains(got.Fault, "pi-1 tried to connect to pi-4") || !slices.Contains(got.Remedy.Steps.Lines(), "on pi-1:  ping -c 3 10.0.0.4") {
		t.Errorf("%+v", got)
	}
}

func TestHealthyVotersWhoseAgentsWereNeverHeard(t *testing.T) {
	s := healthy(3).status()
	s.Boards = s.Boards[:1]
	for i := range s.Members {
		s.Members[i].PeerURLs = []string{fmt.Sprintf("https://10.0.0.%d:2380", i+1)}
	}
	if d := OfStatus(*s); d.Health.Level != control.LevelBroken || d.Findings[0].Remedy.Cause != problem.GossipShut.Code ||
		!slices.Equal(d.Findings[0].BoardIDs, []string{id(2), id(3)}) {
		t.Errorf("%+v", d)
	}
	if s.Rollout = (&control.Rollout{Informed: false}); OfStatus(*s).Health.Level != control.LevelBusy {
		t.Errorf("just after the agent's start: %+v", OfStatus(*s))
	}
}

func TestAnOutageKeepsTheStepsThatWork(t *testing.T) {
	w, replaced := healthy(4), problem.DiskReplaced.Found("it was replaced", "/state")
	w.warnOf(1, replaced)
	w.switchOff(2, 3)
	w.Outage = &control.Outage{Cause: control.OutageVoters, Text: "No quorum"}
	s := w.status() // which knows no roles
	s.Margin.Down = []string{"pi-2", "pi-3"}
	all := OfStatus(*s).Further()
	if len(all) != 2 || all[0].ID != "gone" || !isBroken(all[0]) || !slices.Equal(all[1].Remedy.Steps.Lines(), replaced.Remedy.Steps.Lines()) ||
		slices.ContainsFunc(all[0].Remedy.Steps, func(s problem.Step) bool { return s.Has(problem.LastResort) }) {
		t.Errorf("%+v", all)
	}
}

func TestAVoterThatIsDownNeedsNoKnownBoard(t *testing.T) {
	s := healthy(3).status()
	s.Members, s.Margin.Down = append(s.Members, control.Member{ID: "m4"}), []string{"m4"} // it has never started
	if d := OfStatus(*s); d.Health.Level != control.LevelWeak {
		t.Errorf("%+v", d)
	}
}

func TestEtcdIsCalledHealthyOnlyIfApplicationsAloneFail(t *testing.T) {
	w := healthy(3)
	mustBegin := func(want string) {
		t.Helper()
		if got := OfStatus(*w.status()).Health.Text; !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	mustBegin("All is well (reported by pi-1)")
	w.warnOf(1, problem.ApplicationDown.Found("fails"))
	mustBegin("etcd is healthy, but ")
	w.switchOff(2)
	mustBegin("Writes still work, but ")
}
