package decision

import (
	"testing"
	"time"
)

var blankBoards = all(noLeader, key(membersPrefix+"me", ""), alone, reports("a", Report{State: Idle, Empty: true}))

func TestPlanLoad(t *testing.T) {
	unheard := func(id string) change { return board(id, func(b *Board) { b.Report = nil }) }
	holder := reports("c", Report{State: Idle, Database: "1", Position: Position{1, 9}})
	for name, c := range map[string]struct {
		facts  change
		lasted time.Duration
		gone   []string
		want   string // ready, creates, starts over, or a part of the refusal or of what is waited for
	}{
		"a primary":                        {facts: all(), want: "ready"},
		"and a replica is off":             {facts: offline("c"), want: "ready"},
		"and another database is off":      {facts: all(reports("c", Report{Database: "2"}), offline("c")), want: "agent forget you"},
		"and an unknown board is off":      {facts: all(unheard("c"), offline("c")), want: "agent forget you"},
		"and a silent one is off":          {facts: all(reports("c", Report{State: Silent}), offline("c")), want: "agent forget you"},
		"and a blank one is off":           {facts: all(reports("c", Report{State: Idle, Empty: true}), offline("c")), want: "ready"},
		"all cards are new":                {facts: blankBoards, want: "starts over"},
		"and still install":                {facts: all(blankBoards, reports("c", Report{State: Installing})), want: "starts over"},
		"and etcd is new too":              {facts: all(blankBoards, noKeys), want: "creates"},
		"the snapshot names a primary":     {facts: all(blankBoards, key(LeaderKey, "boss")), want: "to expire"},
		"the agent has just started":       {facts: all(blankBoards, func(f *Facts) { f.Fleet.Informed = false }), want: "reports"},
		"the board with the rows is off":   {facts: all(blankBoards, holder, offline("c")), want: "newer rows may be on you"},
		"an unknown board is off":          {facts: all(blankBoards, unheard("c"), offline("c")), want: "newer rows may be on you"},
		"it is off, and the keys are lost": {facts: all(blankBoards, noKeys, holder, offline("c")), want: "newer rows may be on you"},
		"and is declared lost":             {facts: all(blankBoards, holder, offline("c")), gone: []string{"you"}, want: "starts over"},
		"a blank board is off":             {facts: all(blankBoards, offline("c")), want: "starts over"},
		"a failover":                       {facts: all(blankBoards, holder), want: "waiting for PostgreSQL's primary"},
		"no failover":                      {facts: all(blankBoards, holder), lasted: time.Minute, want: "no primary, and you may have"},
		"a service does not answer":        {facts: all(blankBoards, reports("c", Report{State: Silent})), want: "you may have"},
		"a board of 0.6.0":                 {facts: all(blankBoards, unheard("c"), key(ProgressPrefix+"c", "finished")), want: "you may have"},
		"a board without PostgreSQL":       {facts: all(blankBoards, unheard("c")), want: "starts over"},
	} {
		f := factsWith(c.facts)
		_, timers := Judge(Timers{}, *f.Fleet, f.Keys, f.Now)
		verdict, _ := Judge(timers, *f.Fleet, f.Keys, f.Now.Add(c.lasted))
		step := PlanLoad(*f.Fleet, *f.Keys, verdict, c.gone)
		got := step.Waiting + step.Refusal.Text()
		switch {
		case step.StartOver != nil:
			got += "starts over"
		case step.Creates:
			got += "creates"
		case got == "":
			got = "ready"
		}
		if !has(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestABoardCreatesTheDatabaseForALoad(t *testing.T) {
	f := factsWith(blankBoards, brokenSeal, inSetup, noData, atGate)
	settings := f.Keys.Value(settingsKey)
	if after(f, time.Minute); f.Keys.has(FounderKey) {
		t.Fatal("a board creates a database although the keys name one")
	}
	commit(f.Keys, Plan{Transactions: []Transaction{*PlanLoad(*f.Fleet, *f.Keys, Verdict{}, nil).StartOver}})
	if verdict, _ := Judge(Timers{}, *f.Fleet, f.Keys, f.Now); verdict.Summary.Exists {
		t.Error("the status still expects the old database")
	}
	if after(f, 0); f.Keys.Value(FounderKey) != "me" || f.Keys.Value(settingsKey) != settings {
		t.Errorf("the keys are %v", f.Keys.Entries)
	}
	asPrimary(&f)
	if plan := after(f, 0); !plan.AwaitLoad || after(f, 0).AwaitLoad {
		t.Error("the new primary does not mark its database exactly once")
	}
}

func TestWhatALoadMayReplace(t *testing.T) {
	for name, c := range map[string]struct {
		contents Contents
		version  int
		want     string
	}{
		"nothing":                 {Contents{Version: 17}, 15, ""},
		"databases without table": {Contents{Version: 17, Databases: []string{"shop"}}, 0, ""},
		"a table":                 {Contents{Version: 17, Table: "sales"}, 17, "has tables, such as sales"},
		"an interrupted load":     {Contents{Version: 17, Table: "sales", Loading: true}, 17, ""},
		"a running load":          {Contents{Version: 17, Loading: true, Loader: true}, 17, "another dump"},
		"an older server":         {Contents{Version: 15}, 17, "comes from PostgreSQL 17"},
	} {
		if got := c.contents.Refusal(c.version).Fault; !has(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
