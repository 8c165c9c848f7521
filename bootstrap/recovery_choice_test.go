package bootstrap

import (
	"maps"
	"slices"
	"testing"

	"muster/internal/problem"
)

func TestChooseSource(t *testing.T) {
	a, b := Respondent{ID: "a", Name: "pi-1", Voter: true}, Respondent{ID: "b", Name: "pi-2", Voter: true}
	d := Respondent{ID: "d", Name: "pi-4", Standby: true}
	works := func(s *State) { s.Survivors, s.Cluster = nil, list("a", "b", "c") }
	noSnapshot := func(s *State) { s.Ledger.Snapshots, s.peer("d").Snapshot = nil, 0 }
	keptHere := func(s *State) { s.Kept = []KeptSnapshot{{Name: "0002-51", Cluster: "ff"}} }
	type choice struct {
		board, snapshot string
		chosen, unnamed bool
		refusal         string // its cause
	}
	for name, c := range map[string]struct {
		edits       []edit
		from        string
		respondents []Respondent
		want        choice
	}{
		"another board's snapshot is the newest": {nil, "", []Respondent{a, d},
			choice{board: "d", snapshot: "0002-51", unnamed: true}},
		"this board's data is the newest": {[]edit{noSnapshot}, "", []Respondent{a, d}, choice{board: "a"}},
		"another survivor is the newest": {[]edit{survives("b", LogPosition{3, 111})}, "", []Respondent{a, b, d},
			choice{board: "b"}},
		"the newest snapshot is offline": {[]edit{keeperOff}, "", []Respondent{a},
			choice{board: "a", chosen: true, refusal: problem.NewestOffline.Code}},
		"it is offline, and an older snapshot is here": {[]edit{keeperOff, func(s *State) {
			s.Kept = []KeptSnapshot{{Name: "0001-30", Cluster: planID(), Revision: 30, Verified: true,
				Applied: LogPosition{3, 90}}}
		}}, "", []Respondent{a}, choice{board: "a", snapshot: "0001-30", chosen: true, refusal: problem.NewestOffline.Code}},
		"the newest snapshot is not announced yet": {[]edit{func(s *State) { s.Ledger.Snapshots = nil }}, "",
			[]Respondent{a, d}, choice{board: "a", chosen: true, refusal: problem.NewestUnannounced.Code}},

		"a board is named":                  {[]edit{keeperOff}, "pi-1", []Respondent{a}, choice{board: "a", chosen: true}},
		"a board is named by its ID":        {nil, "b", []Respondent{a, b, d}, choice{board: "b", chosen: true}},
		"another board's snapshot is named": {nil, "0002-51", []Respondent{a, d}, choice{board: "d", snapshot: "0002-51"}},
		"this board has one of that name too": {[]edit{keptHere}, "0002-51", []Respondent{a, d},
			choice{board: "a", snapshot: "0002-51"}},
		"the named snapshot is offline": {[]edit{keeperOff}, "0002-51", []Respondent{a},
			choice{board: "a", snapshot: "0002-51"}},
		"no board has the named snapshot": {nil, "0009-1", []Respondent{a, d}, choice{board: "a", snapshot: "0009-1"}},
		"a working cluster is replaced only from this board": {[]edit{works}, "0002-51", []Respondent{a, d},
			choice{board: "a", snapshot: "0002-51"}},

		"the cluster works, and a voter is asked":   {[]edit{works}, "", []Respondent{b, a, d}, choice{board: "b"}},
		"the cluster works, and a standby is asked": {[]edit{works}, "", []Respondent{d, b}, choice{board: "b"}},
		"no voter answers the standby":              {[]edit{works}, "", []Respondent{d}, choice{board: "d"}},
	} {
		s := laggingVoter()
		s.Gone = []string{"c"}
		for _, e := range c.edits {
			e(&s)
		}
		got := ChooseSource(s, c.from, c.respondents)
		request := got.Succession
		if is := (choice{got.Board, request.From, request.Chosen, request.Unnamed, got.Refusal.Remedy.Cause}); is != c.want {
			t.Errorf("%s: got %+v, want %+v", name, is, c.want)
		}
		if !slices.Equal(request.Gone, s.Gone) || !maps.Equal(request.Survivors, s.Survivors) {
			t.Errorf("%s: the request has lost the gone boards or the survivors: %+v", name, request)
		}
	}
}
