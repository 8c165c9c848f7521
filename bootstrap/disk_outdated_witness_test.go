package bootstrap

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
)

func TestRemember(t *testing.T) {
	a, b := MemberHost{Member: "1", Board: "a", Life: "a1", Log: LogPosition{2, 3}},
		MemberHost{Member: "2", Board: "b", Life: "b1"}
	c, older := MemberHost{Member: "4", Board: "c", Life: "c1"}, MemberHost{Member: "3", Board: "a", Life: "a0"}
	got := Remember([]MemberHost{a, b, c, older}, []string{"2", "3"}, "a")
	if got.Others != 2 || !slices.Equal(got.MemberHosts, []MemberHost{a, older}) || !slices.Equal(got.Saw, []string{"3"}) {
		t.Errorf("got %+v", got)
	}
}

func TestRunning(t *testing.T) {
	run := func(role string, alive bool) Peer {
		return with(peer("b", 2), func(p *Peer) { p.Member, p.Role, p.Alive = role, role, alive })
	}
	got := runningMembers([]Peer{run("voter", true), run("learner", true), run("none", true), run("standby", true),
		run("voter", false)})
	if !slices.Equal(got, []string{"voter", "learner"}) {
		t.Errorf("got %v: only what runs on a living board has been seen", got)
	}
}

// TestWitnessAnswerOfTheVersionBefore: in an upgrade boards with 0.6.0 and with this version ask each other how far a
// member's log was. A name that only one of them knows would read as "nobody remembers more", and an old disk would be
// started.
func TestWitnessAnswerOfTheVersionBefore(t *testing.T) {
	const sent = `{"Board":"b","Owners":[{"Member":"77","Board":"a","Life":"a1","Log":{"term":3,"index":900}}],` +
		`"Saw":["77"],"Others":2}`
	want := WitnessAnswer{Board: "b",
		MemberHosts: []MemberHost{{Member: "77", Board: "a", Life: "a1", Log: LogPosition{Term: 3, Index: 900}}},
		Saw:         []string{"77"}, Others: 2}
	var got WitnessAnswer
	if err := json.Unmarshal([]byte(sent), &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("read %+v, %v, want %+v", got, err, want)
	}
	if text, err := json.Marshal(want); err != nil || string(text) != sent {
		t.Errorf("written %s, %v, want %s", text, err, sent)
	}
}
