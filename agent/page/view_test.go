package page

import (
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/internal/problem"
)

// withoutQuorum is the fleet of four after two voters have lost their power.
func withoutQuorum() control.Status {
	s := four()
	s.Cluster.Quorum, s.Members = new(false), nil
	s.Margin = control.Margin{Text: "writes have stopped: 1 of these must return: pi-2, pi-3", MayFail: new(0),
		Stopped: true}
	s.Outage = &control.Outage{Cause: control.OutageVoters, Need: 1, Boards: []string{"pi-2", "pi-3"},
		Text: "No quorum: writes have stopped until pi-2 or pi-3 is back", Hint: "if not, run `agent recover`"}
	s.Board.State, s.Board.Why, s.Board.WaitsFor = "lost-quorum", "etcd has had no leader", s.Outage.Boards
	s.Boards[0].Standing, s.Boards[0].State = "wrong", &s.Board.State
	s.Boards[1].Standing, s.Boards[2].Standing = "gone", "gone"
	return s
}

// afterALeave is the fleet of four after its standby has left on request.
func afterALeave() control.Status {
	s := four()
	b := &s.Boards[3]
	b.Left, b.Alive, b.Standing, b.State = true, false, "left", new("leave")
	return s
}

func TestPageSaysEachThingOnce(t *testing.T) {
	standby, noLeader, full, unknown := withoutQuorum(), withoutQuorum(), four(), four()
	standby.Board = control.Board{ID: "d", Name: "pi-4", State: "join/standby"}
	warn(&standby, "quorum", "the cluster answers nobody", problem.Remedy{})
	warn(&standby, "disk/slow", "the disk is slow", problem.Remedy{})
	noLeader.Outage = &control.Outage{Cause: control.OutageLeader, Text: "No quorum: the voters find no leader"}
	full.Boards[1].Standing, full.Boards[1].State = "wrong", new("disk/full")
	own := four()
	own.Boards[0].Standing, own.Boards[0].State = "wrong", new("disk/hangs")
	own.Board.State, own.Board.Why = "disk/hangs", "the disk hangs"
	unknown.Cluster.Quorum, unknown.Boards[1].Role, unknown.Boards[1].Version = nil, nil, nil
	waiting, zoned, zonedOutage := withoutQuorum(), four(), withoutQuorum()
	waiting.Board = control.Board{ID: "d", Name: "pi-4", Role: "standby", State: "found/plan-knows-me-not",
		Why: "no quorum answers", WaitsFor: waiting.Outage.Boards}
	for i, zone := range []*string{new(""), new("left"), nil, new("left")} {
		zoned.Boards[i].Zone, zonedOutage.Boards[i].Zone = zone, zone
	}
	for name, tt := range map[string]struct {
		status         control.Status
		inOrder, never []string
	}{
		"healthy": {four(), []string{"<title>lab<", `"well"><span>working`, "1 more voter may fail"},
			[]string{"outage", "Problems", "restart", "<h3>"}},
		"no quorum": {withoutQuorum(), []string{"<title>Writes stopped on pi-1 (lab)<", `class="outage"`,
			"until pi-2 or pi-3 is back", "If not, run <code>agent recover</code>.", "Problems (1)",
			"pi-2 and pi-3 are offline", "<span>no quorum"}, []string{"must return", "no leader", "lost-quorum"}},
		"seen by a standby": {standby, []string{`class="outage"`, "Problems (2)", "the disk is slow"},
			[]string{"answers nobody", "needs attention:"}},
		"the board knows more than the headline": {noLeader,
			[]string{"find no leader", "etcd has had no leader", "pi-2 and pi-3 are offline"}, nil},
		"seen by a standby that waits": {waiting, []string{"Problems (1)", "pi-2 and pi-3 are offline"}, []string{"pi-4: "}},
		"zones": {zoned, []string{"<h3>No zone", "board-pi-1", "<h3>Zone left", "board-pi-2", "board-pi-4",
			"<h3>Zone unknown", "board-pi-3"}, nil},
		"zones without a quorum": {zonedOutage,
			[]string{"Zone left: offline", "board-pi-2", "board-pi-3", "Zone left<", "board-pi-4"}, nil},
		"a board's trouble": {full, []string{"pi-2 needs attention: disk full"},
			[]string{"disk/full"}},
		"this board's trouble": {own,
			[]string{"Problems (1)", "pi-1: the disk hangs"}, nil},
		"unknown values": {unknown, []string{">unknown<"}, []string{">?", ">-<", "outage"}},
		"a board has left": {afterALeave(), []string{"1 left the fleet", `id="board-pi-4" class="left"`, "<span>left"},
			[]string{"Problems", "gone", "offline"}},
	} {
		page := read(open(&board{status: tt.status}), "/").Body.String()
		rest := page
		for _, want := range tt.inOrder {
			var found bool
			if _, rest, found = strings.Cut(rest, want); !found {
				t.Fatalf("%s: %q is missing or stands too early:\n%s", name, want, page)
			}
		}
		for _, unwanted := range tt.never {
			if strings.Contains(page, unwanted) {
				t.Errorf("%s: the page has %q", name, unwanted)
			}
		}
	}
}

func TestABoardThatLeftRaisesNoAlert(t *testing.T) {
	s := afterALeave()
	server := New(Config{Listen: netip.MustParseAddrPort("0.0.0.0:7980"), Token: "secret",
		Files: func() (Files, error) { return Files{}, nil }}, &board{status: s})
	withToken := func(r *http.Request) { r.Header.Set("Authorization", "Bearer secret") }
	targets := read(server, "/sd", withToken).Body.String()
	if !strings.Contains(targets, "pi-3") || strings.Contains(targets, "pi-4") {
		t.Errorf("the targets are %s", targets)
	}
	others := read(open(&board{status: s}), "/metrics").Body.String()
	for _, want := range []string{`muster_boards{standing="left"} 1`, `muster_boards{standing="gone"} 0`,
		"muster_left 0"} {
		if !strings.Contains(others, "\n"+want) {
			t.Errorf("no %s in\n%s", want, others)
		}
	}
	s.Board.ID, s.Board.Holding, s.Cluster.Quorum = "d", true, new(false)
	own := read(open(&board{status: s}), "/metrics").Body.String()
	if !strings.Contains(own, "\nmuster_left 1") || strings.Contains(own, "muster_holding") ||
		strings.Contains(own, "muster_quorum") {
		t.Errorf("the board itself reports\n%s", own)
	}
}

func TestThePageGradesAWarningByItsFields(t *testing.T) {
	s := four()
	s.Board.WarningDetails = []problem.Problem{
		{ID: "fan", Grade: problem.Broken, Fault: "the fan has stopped", Remedy: problem.Note("change it")},
		{ID: "heat", Grade: problem.Weak, Fault: "the case is warm", Remedy: problem.Note("open it")}}
	page := read(open(&board{status: s}), "/").Body.String()
	for _, want := range []string{`<li class="gone">the fan has stopped <small>change it<`,
		`<li class="wrong">the case is warm <small>open it<`} {
		if !strings.Contains(page, want) {
			t.Errorf("no %s in\n%s", want, page)
		}
	}
}

func TestCommandsInMessagesStayText(t *testing.T) {
	s := four()
	warn(&s, "disk/slow", "run `<b>this</b>` now", problem.Remedy{})
	warn(&s, "power", "a lone ` stays", problem.Remedy{})
	page := read(open(&board{status: s}), "/").Body.String()
	if !strings.Contains(page, "run <code>&lt;b&gt;this&lt;/b&gt;</code> now") ||
		!strings.Contains(page, "a lone ` stays") {
		t.Error(page)
	}
}

func TestNoBackquoteIsShown(t *testing.T) {
	const text = "see `this`"
	s := four()
	s.BackupAge, s.Next, s.Margin.Text = &control.BackupAge{}, []control.Step{{What: text}}, text
	s.Board.WarningDetails = []problem.Problem{{ID: "fan", Grade: problem.Weak, Fault: text}}
	outage := withoutQuorum()
	outage.Outage.Text, outage.BackupAge = text, &control.BackupAge{OneCard: true}
	for _, b := range []*board{{status: s}, {status: outage}, {err: errors.New(text)}} {
		if page := read(open(b), "/").Body.String(); strings.Contains(page, "`") || !strings.Contains(page, "<code>this<") {
			t.Error(page)
		}
	}
}

// Gossip still has the last reports of voters that have just lost power.
func TestNoVoterIsHealthyWithoutAQuorum(t *testing.T) {
	for cause, want := range map[string]int{control.OutageUnanswered: 1, control.OutageLeader: 1, control.OutageAlarm: 4} {
		s := four()
		s.Outage = &control.Outage{Cause: cause, Text: "Writes have stopped"}
		page := read(open(&board{status: s}), "/").Body.String()
		if strings.Count(page, `" class="well">`) != want || !strings.Contains(page, fmt.Sprintf("4 boards: %d healthy", want)) {
			t.Errorf("%s: want %d healthy boards in\n%s", cause, want, page)
		}
	}
}

func TestTheLegendHasEachColour(t *testing.T) {
	_, legend, _ := strings.Cut(read(open(&board{status: four(), events: eventfulDay()}), "/").Body.String(), `class="legend"`)
	for class, want := range map[string]bool{"well": true, "wrong": true, "gone": true, "mark": true, gap: false} {
		if strings.Contains(legend, `<rect class="`+class+`"`) != want {
			t.Errorf("has %s: %t\n%s", class, !want, legend)
		}
	}
}
