package decision

import (
	"encoding/json"
	"testing"
)

func TestChoose(t *testing.T) {
	waiting := func(id string, end uint64) change {
		return reports(id, Report{State: Idle, Database: "1", Position: Position{1, end}, Time: "Friday"})
	}
	lost := all(offline("b"), noLeader, waiting("a", 500), waiting("c", 400), key(statusKey, `{"optime":700}`))
	const unknown = `"behind":null`
	for name, c := range map[string]struct {
		facts           change
		word            string
		choice, refusal string // parts of each
	}{
		"the best board":             {lost, "me", `{"board":"me","time":"Friday","behind":200,"newer":[],"offline":["boss"]}`, ""},
		"another, by its ID":         {lost, "C", `{"board":"you","time":"Friday","behind":300,"newer":["me"],"offline":["boss"]}`, ""},
		"it is ahead of the record":  {all(lost, waiting("a", 900)), "me", `"behind":0`, ""},
		"the record is a snapshot's": {all(lost, brokenSeal), "me", unknown, ""},
		"there is no record":         {all(lost, key(statusKey, "")), "me", unknown, ""},
		"it has missed a failover":   {all(lost, key(HistoryKey, `[[1,600,"why"]]`)), "me", unknown, ""},
		"its database is not running": {all(lost, noServer, func(f *Facts) { reports("a", after(*f, 0).Report)(f) }), "me",
			unknown + `,"newer":["you"],"offline":["boss"],"checkpoint":true`, ""},
		"it runs 0.6.0": {all(lost, key(ProgressPrefix+"c", "done"), board("c", func(b *Board) { b.Report = nil })), "you",
			unknown + `,"newer":[]`, ""},

		"a primary runs":             {all(), "me", "", "already has a primary, on boss"},
		"in another etcd cluster":    {noLeader, "me", "", "still runs as a primary on boss"},
		"the agent has just started": {all(lost, func(f *Facts) { f.Fleet.Informed = false }), "me", "", "just started"},
		"a misspelt name":            {lost, "bos", "", `named "bos"`},
		"an offline board":           {lost, "boss", "", "boss is offline"},
		"a blank board":              {all(lost, reports("c", Report{State: Idle, Empty: true})), "you", "", "you has no database"},
		"a board without PostgreSQL": {all(lost, board("c", func(b *Board) { b.Report = nil })), "you", "", "you has no database"},
		"another fleet's database":   {all(lost, reports("c", Report{State: Idle, Database: "2"})), "you", "", "not the fleet's"},
		"its service is silent":      {all(lost, reports("c", Report{State: Silent})), "you", "", "not running on you"},
	} {
		f := factsWith(c.facts)
		choice, request, refusal := Choose(*f.Fleet, *f.Keys, c.word)
		text, _ := json.Marshal(choice)
		if !has(refusal.Fault, c.refusal) || c.refusal == "" && !has(string(text), c.choice) || request.Put[promoteKey] != choice.Board {
			t.Errorf("%s: %s, %+v, refused: %q", name, text, request, refusal.Fault)
		}
	}
}

func TestAChosenBoardPromotesItself(t *testing.T) {
	f := factsWith(notStreams, noLeader, offline("b"), board("a", func(b *Board) { b.Name = "shop" }))
	reports("a", after(f, 0).Report)(&f)
	choice, request, refusal := Choose(*f.Fleet, *f.Keys, "shop")
	commit(f.Keys, Plan{Transactions: []Transaction{request}})
	if choice.Time != "Friday" || !after(f, 0).Chosen {
		t.Errorf("%+v is not promoted: %s", choice, refusal.Fault)
	}
}
