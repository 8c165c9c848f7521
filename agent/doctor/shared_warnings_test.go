package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/rollout"
)

func TestSharedWarnings(t *testing.T) {
	type shared = map[int]control.SharedWarning
	low := control.SharedWarning{ID: "disk/low", Grade: problem.Broken}
	const free, details = "free up disk space on that board, but do not delete etcd's own files; ",
		"run `agent doctor` to see the details"
	upgrading := func(s *control.Status) { s.Rollout = &control.Rollout{State: rollout.Running, Informed: true} }
	for name, c := range map[string]struct {
		own    problem.Problem
		shared shared
		change func(*control.Status)
		want   []string // the level, and then each problem
	}{
		"unknown boards and healthy ones": {shared: shared{2: {Grade: problem.Fine}}, want: []string{"ok"}},
		"two boards": {shared: shared{2: low, 3: low}, want: []string{"broken",
			"disk/low [pi-2 pi-3] pi-2's disk is running out of space (also on pi-3): " + free + details}},
		"this board too": {own: problem.DiskLow.Found("low").Because(problem.DiskNearlyFull.Remedy()), shared: shared{3: low},
			want: []string{"broken", "disk/low [pi-1 pi-3] low (also on pi-3): " + free + details}},
		"this board less so": {own: problem.DiskLow.Found("low"), shared: shared{3: low}, want: []string{"broken",
			"disk/low [pi-3] pi-3's disk is running out of space: " + free + details,
			"disk/low [pi-1] low: " + strings.TrimSuffix(free, "; ")}},
		"another remedy": {shared: shared{2: {ID: "disk/full", Grade: problem.Broken, Specific: true}},
			want: []string{"broken", "disk/full [pi-2] pi-2's disk is full: " + details}},
		"a later kind": {shared: shared{2: {ID: "fan", Grade: problem.Weak}},
			want: []string{"weak", "fan [pi-2] pi-2 has a warning (fan): " + details}},
		"a later grade": {shared: shared{2: {ID: "fan", Grade: "dire"}},
			want: []string{"broken", "fan [pi-2] pi-2 has a warning (fan): " + details}},
		"no room for the ID": {shared: shared{2: {Grade: problem.Broken}},
			want: []string{"broken", "boards [pi-2] pi-2 has a warning: " + details}},
		"already known from its state": {own: problem.DiskOfPeer.Found("full").Because(problem.Remedy{}).On(id(2)),
			shared: shared{2: low}, want: []string{"broken", "disk/peer [pi-2] full: "}},
		"witnesses of the same port": {own: problem.PortClient.Found("shut").Because(problem.Remedy{}),
			shared: shared{2: {ID: "port/peer", Grade: problem.Broken}}, want: []string{"broken", "port/client [pi-1] shut: "}},
		"waiting to be upgraded": {shared: shared{2: {ID: "newer-version", Grade: problem.Broken}},
			change: upgrading, want: []string{"busy"}},
		"a weak warning hides no fault": {own: problem.UnderVoltage.Found("low").Because(problem.Remedy{}),
			change: func(s *control.Status) { s.Boards[1].Standing, s.Boards[1].Trouble = "wrong", new("is stuck") },
			want: []string{"broken", "boards [pi-2] pi-2 needs attention: is stuck: " + problem.AskDoctor.Advice,
				"power [pi-1] low: "}},
	} {
		w := healthy(3)
		w.warnOf(1, c.own)
		s := w.status()
		for board, warning := range c.shared {
			s.Boards[board-1].Warning = &warning
		}
		if c.change != nil {
			c.change(s)
		}
		d := OfStatus(*s)
		got := []string{string(d.Health.Level)}
		for _, f := range d.Further() {
			got = append(got, fmt.Sprintf("%s %v %s: %s", f.ID, f.Boards, f.Fault, strings.Join(f.Remedy.Steps.Lines(), "; ")))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}

func TestDoctorPrefersAReportToGossip(t *testing.T) {
	w := healthy(3)
	w.warnOf(2, problem.DiskLow.Found("less than 512 MiB"))
	w.report(2).Room = new(int64(500 << 20))
	w.Status = w.status()
	w.Status.Boards[1].Warning = &control.SharedWarning{ID: "disk/low", Grade: problem.Weak}
	w.Status.Boards[2].Warning = &control.SharedWarning{ID: "power", Grade: problem.Weak} // has just cleared
	found := slices.DeleteFunc(findings(w.Reports), func(f Finding) bool { return f.Grade == problem.Fine })
	if len(found) != 1 || found[0].Fault != "pi-2: less than 512 MiB" {
		t.Errorf("%+v", found)
	}
}

// The others may have cleared their warnings since the asking board last heard them.
func TestAnIsolatedBoardDoesNotRepeatOldGossip(t *testing.T) {
	for name, noAddress := range map[string]bool{"address/gone": true, "cut-off": false} {
		w := healthy(3)
		w.Status = w.status()
		w.Status.Boards[1].Warning = &control.SharedWarning{ID: "address/gone", Grade: problem.Broken}
		w.Status.Boards[2].Warning = &control.SharedWarning{ID: "power", Grade: problem.Weak}
		w.stop(control.Dropped, 2, 3)
		for i := range w.Status.Members {
			w.Status.Members[i].Healthy = new(false)
		}
		w.Connectivity[0].NoAddress = noAddress
		found := slices.DeleteFunc(findings(w.Reports), func(f Finding) bool { return f.Grade == problem.Fine })
		if len(found) != 1 || found[0].ID != name || !slices.Equal(found[0].Boards, []string{"pi-1"}) {
			t.Errorf("%s: %+v", name, found)
		}
	}
}

func TestASharedRemedyIsForTheBoardAtFault(t *testing.T) {
	s := healthy(3).status()
	s.Boards[1].Warning = &control.SharedWarning{ID: problem.OtherVersionInstalled.ID, Grade: problem.Weak}
	steps := OfStatus(*s).Problems()[0].Remedy.Steps
	if len(steps) != 2 || steps[0].Command != "agent service restart" || steps[0].Board != id(2) || steps[1].Board != "" {
		t.Errorf("%+v", steps)
	}
}

// "Writes still work" would be taken for a statement about the application.
func TestHeadlineForAnotherBoardsSetup(t *testing.T) {
	for kind, want := range map[*problem.Kind]control.Health{
		problem.SetupStopped: {Level: "weak", Text: "etcd is healthy, but the application's setup has stopped on pi-2"},
		problem.DumpOverdue: {Level: "weak", Text: "etcd is healthy, but pi-2 has not saved a dump of PostgreSQL for more " +
			"than two days"},
	} {
		s := healthy(3).status()
		s.Boards[1].Warning = &control.SharedWarning{ID: kind.ID, Grade: kind.Grade}
		if got := OfStatus(*s).Health; !kind.Shared() || got != want {
			t.Errorf("%s: shared %t, %+v", kind.ID, kind.Shared(), got)
		}
	}
}

func TestHeadlineWhileClientsAreRefused(t *testing.T) {
	want := control.Health{Level: "broken", Text: "Clients are being refused, because " + problem.LimitKeys.Brief}
	own, beside, other := healthy(3), healthy(3), healthy(3).status()
	own.warnOf(1, problem.LimitKeys.Found("refused"))
	beside.warnOf(1, problem.GossipFull.Found("flooded"))
	beside.warnOf(1, problem.LimitKeys.Found("refused"))
	other.Boards[1].Warning = &control.SharedWarning{ID: problem.LimitKeys.ID, Grade: problem.LimitKeys.Grade}
	for name, o := range map[string]Observations{
		"status of that board":   {Reports: control.Reports{Status: own.status()}},
		"beside another problem": {Reports: control.Reports{Status: beside.status()}},
		"status of another":      {Reports: control.Reports{Status: other}},
	} {
		d := Diagnose(o)
		if d.Health != want || !slices.ContainsFunc(d.Problems(), func(f Finding) bool {
			return strings.Contains(strings.Join(f.Remedy.Steps.Lines(), " "), "agent delete --compact")
		}) {
			t.Errorf("%s: %+v", name, d)
		}
	}
}
