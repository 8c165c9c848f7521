package bootstrap

import (
	"encoding/json"
	"reflect"
	"testing"
)

// TestRecallOfTheVersionBefore: in an upgrade boards of two versions ask each other how far a member's log was. A name
// that only one of them knows would read as "nobody remembers more", and an old disk would be started.
func TestRecallOfTheVersionBefore(t *testing.T) {
	const sent = `{"Board":"b","Owners":[{"Member":"77","Board":"a","Life":"a1","Log":{"term":3,"index":900}}],` +
		`"Saw":["77"],"Others":2}`
	want := Recall{Board: "b",
		Bearers: []Bearer{{Member: "77", Board: "a", Life: "a1", Log: Mark{Term: 3, Index: 900}}},
		Saw:     []string{"77"}, Others: 2}
	var got Recall
	if err := json.Unmarshal([]byte(sent), &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("read %+v, %v, want %+v", got, err, want)
	}
	if text, err := json.Marshal(want); err != nil || string(text) != sent {
		t.Errorf("written %s, %v, want %s", text, err, sent)
	}
}
