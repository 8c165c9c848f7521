package inspect

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/internal/wording"
)

func situations() map[string]control.Status {
	return map[string]control.Status{"no-profile": agenttest.NoProfile(), "founding": agenttest.Founding(),
		"healthy":    agenttest.Healthy(),
		"voter-gone": agenttest.VoterGone(), "quorum-lost": agenttest.QuorumLost(), "unknowns": agenttest.Unknowns(),
		"quota": agenttest.QuotaReached()}
}

func liveStatus(s control.Status) string {
	return statusLayout{now: agenttest.Now, height: screenLines, live: true}.text(s)
}

func TestStatusOfAHealthyFleetIsShort(t *testing.T) {
	s := agenttest.Healthy()
	s.Capacity = &control.Capacity{Quota: 2 << 30, Database: 4 << 30}
	s.BackupAge = &control.BackupAge{Snapshot: control.Freshness{Revision: new(int64(9)), Age: new(int64(250))}}
	s.Checks = []control.Check{{URL: "http://127.0.0.1:8008/readiness", Passing: 4, Boards: 4}}
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{s}})
	_, out, _ := a.Do(t, "status")
	if n := strings.Count(strings.ReplaceAll(out, "\n\n", "\n"), "\n"); n > 12 ||
		!strings.HasPrefix(out, "All is well") {
		t.Errorf("%d lines:\n%s", n, out)
	}
	clitest.Golden(t, "status-short.txt", out)
}

func TestStatusDoesNotCountAMissingResultAsFailing(t *testing.T) {
	for want, c := range map[string]control.Check{
		"URL passes on 1 of 1 board with a result, and is unknown on 2 more": {Passing: 1, Boards: 3, Unknown: 2},
		"URL has no result yet": {Boards: 3, Unknown: 3},
	} {
		if c.URL = "URL"; checkText(c) != want {
			t.Errorf("%+v: %s", c, checkText(c))
		}
	}
}

// Muster cannot know whether the application is meant to run on a board where its check has never passed.
func TestStatusDoesNotCallAFailingCheckNormal(t *testing.T) {
	s := agenttest.Healthy()
	s.Checks = []control.Check{{URL: "http://127.0.0.1:8008/readiness", Passing: 3, Boards: 4}}
	out := strings.Join(strings.Fields(statusLayout{now: agenttest.Now}.text(s)), " ")
	if strings.Contains(out, "normal") || !strings.Contains(out, "passes on 3 of 4 boards (if it should pass on all, check") {
		t.Error(out)
	}
}

func TestStatusTable(t *testing.T) {
	for name, s := range situations() {
		t.Run(name, func(t *testing.T) {
			a := newTestApp(t)
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{s}})
			code, out, errs := a.Do(t, "status", "-v")
			if code != exit.Done || errs != "" {
				t.Errorf("exit %d, stderr %q", code, errs)
			}
			clitest.Golden(t, "status-"+name+".txt", out)
		})
	}
}

func TestStatusJSONIsOneDocumentWithNulls(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.NoProfile()}})
	code, out, errs := a.Do(t, "status", "-o", "json")
	if code != exit.Done || errs != "" {
		t.Fatalf("exit %d, stderr %q", code, errs)
	}
	var document map[string]any
	if err := json.Unmarshal([]byte(out), &document); err != nil {
		t.Fatalf("not one document: %v\n%s", err, out)
	}
	cluster, _ := document["cluster"].(map[string]any)
	board, _ := document["board"].(map[string]any)
	for key, value := range map[string]any{"members": document["members"], "fleet": document["fleet"],
		"disk": board["disk"], "quorum": cluster["quorum"], "revision": cluster["revision"]} {
		if value != nil {
			t.Errorf("%s is %v, want null", key, value)
		}
	}
}

func TestStatusPointsABlockedBoardToDoctor(t *testing.T) {
	for blocked := range 2 {
		s := agenttest.Healthy()
		s.Boards[blocked].Standing, s.Boards[blocked].Trouble = "wrong", new("TCP 2380 blocked")
		if text := statusText(s, wording.Reader{}, agenttest.Now, false); !strings.Contains(text, "TCP 2380 blocked") ||
			!strings.Contains(text, "`agent doctor`") {
			t.Errorf("board %d is blocked:\n%s", blocked, text)
		}
	}
}

func TestMembers(t *testing.T) {
	for name, s := range situations() {
		t.Run(name, func(t *testing.T) {
			a := newTestApp(t)
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{s}})
			code, out, errs := a.Do(t, "members")
			want := exit.Done
			if s.Members == nil {
				want = exit.Failed
			}
			if code != want {
				t.Errorf("exit %d, want %d", code, want)
			}
			clitest.Golden(t, "members-"+name+".txt", out+errs)
		})
	}
}

func TestMembersJSON(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Healthy()}})
	code, out, errs := a.Do(t, "members", "-o", "json")
	var members []control.Member
	if err := json.Unmarshal([]byte(out), &members); err != nil || code != exit.Done || errs != "" ||
		len(members) != 3 {
		t.Errorf("exit %d, %v, %d members, stderr %q", code, err, len(members), errs)
	}

	// A list that is not known is a document as well, but no success.
	for name, s := range map[string]control.Status{"no profile": agenttest.NoProfile(),
		"founding":    agenttest.Founding(),
		"quorum lost": agenttest.QuorumLost()} {
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{s}})
		code, out, errs := a.Do(t, "members", "-o", "json")
		want := "agent: members: cannot list the members without a response from a quorum: "
		if s.Outage != nil {
			want = "agent: members: no quorum: writes have stopped until machine-2 or machine-3 is back\n"
		}
		if code != exit.Failed || out != "null\n" || !strings.HasPrefix(errs, want) {
			t.Errorf("%s: exit %d, stdout %q, stderr %q", name, code, out, errs)
		}
	}
}

func TestExplain(t *testing.T) {
	for name, e := range map[string]control.Explanation{
		"waiting": {Board: "machine-1", State: "found/waiting",
			Why: "2 boards here, 3 are needed; switch on one more", Advice: problem.Note("switch on another board").Advice(),
			WaitsFor: []string{"one more board"}, Since: agenttest.Now.Add(-75 * time.Second),
			Saw: []string{"the disk is empty", "machine-2 at 10.0.0.212 is alive"}},
		"settled": {Board: "machine-1", State: "restart", Why: "etcd runs", Since: agenttest.Now.Add(time.Hour),
			Margin: agenttest.VoterGone().Margin, Next: agenttest.VoterGone().Next},
		"no-quorum": {Board: "machine-4", State: "join/standby", Margin: agenttest.QuorumLost().Margin,
			Outage: agenttest.QuorumLost().Outage},
		"empty": {},
	} {
		t.Run(name, func(t *testing.T) {
			a := newTestApp(t)
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Explanation: e, Statuses: []control.Status{{}}})
			code, out, errs := a.Do(t, "explain")
			if code != exit.Done || errs != "" {
				t.Errorf("exit %d, stderr %q", code, errs)
			}
			clitest.Golden(t, "explain-"+name+".txt", out)
		})
	}
}

// TestExplainAgreesWithStatus: the agent's own knowledge lags behind a read of the cluster, in both directions.
func TestExplainAgreesWithStatus(t *testing.T) {
	for _, c := range [][2]control.Status{{agenttest.Healthy(), agenttest.QuorumLost()},
		{agenttest.QuorumLost(), agenttest.Healthy()}} {
		a, before, now := newTestApp(t), c[0], c[1]
		before.Board.Why, now.Board.Why = "as it was", "as it is"
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{now}, Explanation: control.Explanation{
			Why: before.Board.Why, Margin: before.Margin, Outage: before.Outage, Saw: []string{"a fact"}}})
		_, out, _ := a.Do(t, "explain")
		out = strings.Join(strings.Fields(out), " ")
		for _, want := range []string{now.Headline(), "as it is", "a fact"} {
			if !strings.Contains(out, want) {
				t.Errorf("%q is missing: %s", want, out)
			}
		}
		if strings.Contains(out, cmp.Or(before.Headline(), before.Margin.Text)) {
			t.Errorf("it says what is out of date: %s", out)
		}
	}
}

// TestExplainDump prints what bootstrap/testdata takes as a case.
func TestExplainDump(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{})
	if code, out, errs := a.Do(t, "explain", "--dump"); code != exit.Done || out != "{\n  \"Row\": \"restart\"\n}\n" {
		t.Errorf("exit %d\n%s%s", code, out, errs)
	}
}

func TestStatusWatchPrintsWhatChanged(t *testing.T) {
	a := newTestApp(t)
	grown := agenttest.Healthy()
	grown.Cluster.Revision, grown.Members[0].DBSize = new(int64(12)), new(int64(999999))
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Founding(), agenttest.Healthy(),
		grown, agenttest.QuorumLost()}})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan int)
	go func() { done <- a.Run(ctx, []string{"status", "--watch"}) }()
	clitest.Eventually(t, "the last situation", func() bool { return strings.Contains(a.Out.String(), "No quorum") })
	cancel()
	if code := <-done; code != exit.Done {
		t.Errorf("exit %d", code)
	}
	if n := strings.Count(a.Out.String(), "Cluster: "); n != 3 {
		t.Errorf("printed %d times, want 3: a revision alone is no news\n%s", n, a.Out)
	}
	if strings.Contains(a.Out.String(), "\x1b") {
		t.Error("escape sequences, but stdout is not a terminal")
	}
}

func TestStatusOpensWithAVerdict(t *testing.T) {
	for want, change := range map[string]func(*control.Status){
		"All is well (reported by machine-1)":                 func(*control.Status) {},
		"This board has not joined a fleet yet":               func(s *control.Status) { *s = agenttest.NoProfile() },
		"The cluster has not been created yet":                func(s *control.Status) { *s = agenttest.Founding() },
		"This board has left the fleet":                       func(s *control.Status) { s.Boards[0].Left = true },
		"This board cannot reach a quorum":                    func(s *control.Status) { s.Cluster.Quorum = new(false) },
		"Cannot determine whether the cluster accepts writes": func(s *control.Status) { s.Cluster.Quorum = nil },
		"Writes still work, but machine-2 is offline":         func(s *control.Status) { *s = agenttest.VoterGone() },
		"Writes still work, but 2 boards need attention": func(s *control.Status) {
			s.Boards[2].Standing, s.Boards[3].Standing = "wrong", "wrong"
			s.Boards[2].State, s.Boards[3].State = new("damaged"), new("damaged")
		},
		"Writes still work, but an application check fails on every board": func(s *control.Status) {
			*s = agenttest.VoterGone()
			s.Board.WarningDetails = []problem.Problem{problem.Lookup(problem.Warning, "application/down").Found("dead")}
		},
		"etcd is healthy, but an application check has started to fail on a board": func(s *control.Status) {
			s.Board.WarningDetails = []problem.Problem{problem.Lookup(problem.Warning, "application/failing").Found("dead")}
		},
		"Writes still work, but machine-1 needs attention": func(s *control.Status) {
			s.Board.WarningDetails = []problem.Problem{{ID: "later", Grade: problem.Weak, Fault: "it is slow"}}
		},
		"Writes still work, but acknowledged writes are missing from the cluster": func(s *control.Status) {
			s.Board.WarningDetails = []problem.Problem{problem.Lookup(problem.Warning, "lost-writes").Found("lost")}
		},
		"Writes still work, but a rollout is halted": func(s *control.Status) {
			s.Board.WarningDetails = []problem.Problem{problem.Lookup(problem.Warning, "rollout/halted").Found("halted")}
		},
		"Writes work, and a rollout is in progress":            func(s *control.Status) { s.Rollout = &control.Rollout{State: "running"} },
		"Writes work, and this board has only just started":    func(s *control.Status) { s.Rollout = &control.Rollout{State: "idle"} },
		"Writes work, and the fleet's secret is being rotated": func(s *control.Status) { s.Fleet.Secret.Phase = control.SecretBoth },
		"Writes work, and the old secret is still accepted until you finish the " +
			"rotation": func(s *control.Status) { s.Fleet.Secret.Phase = control.SecretNext },
		"Writes still work, but machine-2 is down":                        func(s *control.Status) { s.Margin.Down = []string{"machine-2"} },
		"Writes still work, but the cluster's fault tolerance is unknown": func(s *control.Status) { s.Margin.MayFail = nil },
		"Writes still work, but the cluster has only 2 of 3 voters":       func(s *control.Status) { s.Members[0].Learner = true },
		"Writes work, and machine-4 is busy":                              func(s *control.Status) { s.Boards[3].Standing = "busy" },
		"Writes still work, but machine-4 is in an unknown state":         func(s *control.Status) { s.Boards[3].Standing = "newer" },
		"Writes work, and this board is waiting for the leader":           func(s *control.Status) { s.Board.WaitsFor = []string{"leader"} },
	} {
		s := agenttest.Healthy()
		change(&s)
		for _, text := range []string{statusText(s, wording.Reader{}, time.Now(), false), liveStatus(s)} {
			if got, _, _ := strings.Cut(text, "\n"); got != want+"." {
				t.Errorf("opens with %q, want %q", got, want)
			}
		}
	}
}

func TestLeaderIsCalledAsItsBoardIsNow(t *testing.T) {
	s := agenttest.Healthy()
	s.Boards[2].Name = "kitchen"
	if got := leaderName(s); got != "kitchen" {
		t.Errorf("renamed: %q", got)
	}
	s.Boards = nil
	if got := leaderName(s); got != "machine-3" {
		t.Errorf("its board is not seen: %q", got)
	}
}

func TestStatusShowsWarnings(t *testing.T) {
	s := agenttest.Healthy()
	s.Board.WarningDetails = []problem.Problem{{ID: "later", Grade: problem.Unknown, Fault: "muster.yaml was not taken"}}
	if got := statusText(s, wording.Reader{}, agenttest.Now, false); !strings.Contains(got,
		"\n?         muster.yaml was not taken\n") {
		t.Errorf("got\n%s", got)
	}
}

func TestFleetWordsOfAFleetThatHasGrown(t *testing.T) {
	f := &control.Fleet{Cluster: "lab", BoardsExpected: 4, BoardsAlive: 6, FoundingQuorum: 3, Voters: 3}
	if got, want := fleetText(f, true), "lab, 6 boards online, 3 voters configured"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestColourOnATerminalOnly(t *testing.T) {
	for name, c := range map[string]struct {
		environ string
		want    bool
	}{"terminal": {"TERM=xterm", true}, "NO_COLOR": {"NO_COLOR=1", false}, "dumb": {"TERM=dumb", false}} {
		t.Run(name, func(t *testing.T) {
			viewer, terminal := clitest.OpenTerminal(t)
			seen := clitest.WatchTerminal(t, viewer, terminal)
			a := newTestApp(t)
			a.Environ = append(a.Environ, c.environ)
			a.Stdout = terminal
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Healthy()}})
			if code, _, errs := a.Do(t, "status"); code != exit.Done {
				t.Fatalf("exit %d: %s", code, errs)
			}
			clitest.Eventually(t, "the last line", func() bool { return strings.Contains(seen.String(), "machine-4 ") })
			if got := strings.Contains(seen.String(), "\x1b[32m"); got != c.want {
				t.Errorf("colour %v, want %v: %q", got, c.want, seen)
			}
		})
	}
}

func TestStatusDuringTheFirstElection(t *testing.T) {
	const created, noQuorum = "The cluster is being created", "This board cannot reach a quorum"
	for name, test := range map[string]struct {
		change func(*control.Status)
		want   string
	}{
		"an initial member": {func(*control.Status) {}, created},
		"a standby": {func(s *control.Status) {
			s.Board.State, s.Boards[0].State = "join/standby", new("join/standby")
		}, created},
		"a standby that has just started in a working cluster": {func(s *control.Status) {
			s.Board.State, s.Boards[0].State = "join/standby", new("join/standby")
			s.Boards[1].Standing = "well"
		}, noQuorum},
		"etcd crashes":     {func(s *control.Status) { s.Board.Hint = "read the log" }, noQuorum},
		"no leader comes":  {func(s *control.Status) { s.Board.State = "lost-quorum" }, noQuorum},
		"a member is gone": {func(s *control.Status) { s.Boards[1].Standing = "gone" }, noQuorum},
		"a later outage": {func(s *control.Status) {
			s.Outage = &control.Outage{Cause: control.OutageUnanswered, Text: "No quorum responds"}
		}, "No quorum responds"},
	} {
		s := agenttest.Healthy()
		s.Cluster, s.Members, s.Margin = control.Cluster{Founded: true, Quorum: new(false)}, nil, control.Margin{}
		s.Board.State = "found/agreed"
		for i := range s.Boards {
			s.Boards[i].State, s.Boards[i].Standing = new("found/agreed"), "busy"
		}
		test.change(&s)
		if got, _, _ := strings.Cut(liveStatus(s), "\n"); got != test.want+"." {
			t.Errorf("%s: opens with %q, want %q", name, got, test.want)
		}
	}
}
