package problem

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestProblemInJSON(t *testing.T) {
	const steps = `[{"text":"read ` + "`dmesg`" + `","command":"dmesg","login":true,"destructive":false}]`
	const sent = `{"id":"fan","text":"it is slow; it hums; read ` + "`dmesg`" + `","grade":"weak","scope":"board","board":"b",` +
		`"cause":"dust","fault":"it is slow; it hums","brief":"slow","remedy":"read ` + "`dmesg`" + `","keys":"k","steps":` + steps + `}`
	whole := Problem{ID: "fan", Grade: Weak, Scope: OfBoard, Board: "b", Fault: "it is slow; it hums", Brief: "slow", Keys: "k",
		Remedy: Remedy{Cause: "dust", Steps: Hint("read `dmesg`").Steps}}
	if got, err := json.Marshal(whole); err != nil || string(got) != sent {
		t.Errorf("%v\n got %s\nwant %s", err, got, sent)
	}
	for name, c := range map[string]struct {
		text string
		want Problem
	}{
		"a status": {sent, whole},
		"without steps": {`{"id":"fan","fault":"slow","remedy":"clean it"}`,
			Problem{ID: "fan", Fault: "slow", Remedy: Note("clean it")}},
		"with only a text": {`{"id":"fan","text":"slow; clean it"}`, Problem{ID: "fan", Fault: "slow; clean it"}},
	} {
		var got Problem
		if err := json.Unmarshal([]byte(c.text), &got); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}
