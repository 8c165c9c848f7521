package bootstrap

import (
	"strings"
	"testing"

	"muster/internal/problem"
)

func rescueOn(board string, revision int64) StoredSnapshot {
	return StoredSnapshot{Board: board, Name: board, Seq: 1, Snapshot: "0003-" + board, Cluster: planID(), Revision: revision,
		Applied: LogPosition{3, 71}}
}

// besideARescue is an empty board with a verified snapshot of revision 21. Board b has rescued revision 41.
func besideARescue() State {
	s := emptied()
	s.Kept = []KeptSnapshot{{Name: "0002-21", Cluster: planID(), Revision: 21, Verified: true, Readable: true},
		{Name: "0001-9", Cluster: planID(), Revision: 9, Verified: true, Readable: true}}
	s.Ledger.Rescues = []StoredSnapshot{rescueOn("b", 41)}
	return s
}

// givenUpFor is the warning for a snapshot of the cluster whose log position is unknown.
func givenUpFor(s State, revision int64) problem.Problem {
	return RecoveryLossWarning(s, s.Self.ID, &KeptSnapshot{Name: "named", Revision: revision}, []string{planID()})
}

func TestHintsLeadToAnotherBoardsRescue(t *testing.T) {
	const named, powerOn = "`agent recover --from 0003-b` on b", "power on b if it still works"
	for name, c := range map[string]struct {
		edit edit
		want string // "": the hints do not mention b's copy
	}{
		"it is the newest":               {same, named},
		"that board also has a snapshot": {func(s *State) { s.peer("b").Snapshot = 30 }, named},
		"this board rescued less": {func(s *State) {
			s.Kept = []KeptSnapshot{{Name: "0003-30", Cluster: planID(), Revision: 30, Stopped: true}}
		}, named},
		"an offline board rescued as much": {func(s *State) {
			s.Ledger.Rescues = []StoredSnapshot{rescueOn("0", 41), rescueOn("b", 41)}
		}, named},
		"that board is offline":             {func(s *State) { s.peer("b").Alive = false }, powerOn},
		"and not seen since the last start": {func(s *State) { s.Peers = s.Peers[1:] }, powerOn},
		"a verified one is as new":          {func(s *State) { s.Kept[0].Revision = 41 }, ""},
		"a third board has a newer one":     {func(s *State) { s.peer("c").Snapshot = 42 }, ""},
		"it was deleted":                    {func(s *State) { s.Ledger.Rescues[0] = StoredSnapshot{Board: "b", Seq: 2} }, ""},
		"it is of another cluster":          {func(s *State) { s.Ledger.Rescues[0].Cluster = "ff" }, ""},
	} {
		s := besideARescue()
		c.edit(&s)
		for _, hint := range []string{allDataLostRemedy(s).String(), RecoverRefusal(s),
			givenUpFor(s, 21).Text()} {
			mentioned := strings.Contains(hint, named) || strings.Contains(hint, powerOn)
			if !strings.Contains(hint, c.want) || mentioned != (c.want != "") {
				t.Errorf("%s: %q, want %q", name, hint, c.want)
			}
		}
	}
}

func TestSnapshotBesideARescue(t *testing.T) {
	for name, c := range map[string]struct {
		edit             edit
		from             string
		revision         int64
		refusal, warning string
	}{
		"the newest verified one":    {same, "0002-21", 21, "", "snapshot 0003-b on b (revision 41)"},
		"an older one":               {same, "0001-9", 9, "", "--from 0003-b"},
		"older than another board's": {func(s *State) { s.peer("c").Snapshot = 30 }, "0002-21", 21, "", "20 writes"},
		"older, and the rescuer is gone": {func(s *State) { s.peer("b").Alive, s.Gone = false, []string{"b"} },
			"0001-9", 9, "", "power on b"},
		"a file that is as new": {same, "0002-21", 41, "", ""},
		"it replaces a working cluster": {func(s *State) { s.Cluster, s.Replace = list("b", "c"), true },
			"0002-21", 21, "", ""},
	} {
		s := besideARescue()
		s.From = c.from
		c.edit(&s)
		for _, is := range [][2]string{{RequestProblem(s, RequestRecover, s.Kept).Text(), c.refusal},
			{givenUpFor(s, c.revision).Text(), c.warning}} {
			if got, want := is[0], is[1]; !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("%s: %q, want %q", name, got, want)
			}
		}
	}
}

func TestSnapshotNews(t *testing.T) {
	s := emptied()
	kept := []KeptSnapshot{{Name: "0003-41", Cluster: planID(), Revision: 41, Stopped: true, Applied: LogPosition{3, 71}}}
	if news := SnapshotNews(s, Ledger{}, nil); news.Rescues != nil {
		t.Errorf("a board that has rescued nothing reports %+v", news)
	}
	saved := SnapshotNews(s, Ledger{}, kept)
	if len(saved.Rescues) != 1 || saved.Rescues[0].Snapshot != "0003-41" || saved.Rescues[0].Applied != kept[0].Applied {
		t.Fatalf("after the rescue: %+v", saved)
	}
	if news := SnapshotNews(s, saved, kept); news.Rescues != nil {
		t.Errorf("reported twice: %+v", news)
	}
	// The board is started with another card, and then with its own again.
	withdrawn := SnapshotNews(s, saved, nil)
	back := SnapshotNews(s, withdrawn, kept)
	for want, pair := range map[string][2]Ledger{"": {saved, withdrawn}, "0003-41": {withdrawn, back}} {
		merged := pair[0].Merge(pair[1])
		if len(merged.Rescues) != 1 || merged.Rescues[0].Snapshot != want || !merged.Equal(pair[1].Merge(pair[0])) ||
			merged.Equal(pair[0]) {
			t.Errorf("merged %+v, want the snapshot %q", merged, want)
		}
	}
	for name, unsure := range map[string]edit{"no plan yet": func(s *State) { s.Plan = nil },
		"a twin": func(s *State) { s.Shadow = "10.0.0.9" }} {
		s := emptied()
		unsure(&s)
		if news := SnapshotNews(s, saved, nil); news.Rescues != nil {
			t.Errorf("%s: it withdraws its entry: %+v", name, news)
		}
	}
}

func TestSnapshotNewsFollowTheStore(t *testing.T) {
	s, known := emptied(), Ledger{}
	older := KeptSnapshot{Name: "0001-9", Cluster: planID(), Revision: 9, Verified: true}
	newer := KeptSnapshot{Name: "0002-21", Cluster: planID(), Revision: 21, Verified: true}
	damaged, foreign := newer, newer
	damaged.Verified = false
	foreign.Cluster = "ff"
	for i, step := range []struct {
		kept []KeptSnapshot
		want string
	}{{[]KeptSnapshot{older}, "0001-9"}, {[]KeptSnapshot{newer, older}, "0002-21"},
		{[]KeptSnapshot{damaged, older}, "0001-9"}, {[]KeptSnapshot{foreign}, ""}} {
		known = known.Merge(SnapshotNews(s, known, step.kept))
		if len(known.Snapshots) != 1 || known.Snapshots[0].Snapshot != step.want || known.Rescues != nil {
			t.Errorf("step %d: %+v, want the snapshot %q", i, known, step.want)
		}
	}
}

func TestRescuesCannotReachTheTerminal(t *testing.T) {
	s := besideARescue()
	s.Ledger.Rescues = []StoredSnapshot{{Board: "z", Name: "z\x1b", Snapshot: "$(x)\x1b", Cluster: planID(), Revision: 41}}
	hint := givenUpFor(s, 21)
	commands := hint.Remedy.Steps
	if strings.Contains(hint.Text(), "\x1b") || commands[len(commands)-1].Command != "agent recover --from '$(x)'" {
		t.Errorf("%q", hint.Text())
	}
}
