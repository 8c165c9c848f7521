package fleet

import (
	"strings"
	"testing"

	"muster/integration/boards"
)

const exampleList = `{"header":{"cluster_id":17237436991929493444,"member_id":9372538179322589801,"raft_term":2},
 "members":[
 {"ID":9372538179322589801,"name":"one",
  "peerURLs":["https://10.77.0.11:2380"],"clientURLs":["https://10.77.0.11:2379"]},
 {"ID":10501334649042878790,"name":"two",
  "peerURLs":["https://10.77.0.12:2380"],"clientURLs":["https://10.77.0.12:2379"]}]}`

// These conditions too must be able to say no.
func TestMembershipsCanFail(t *testing.T) {
	list, err := parseList(exampleList)
	if err != nil {
		t.Fatal(err)
	}
	if list.Cluster() != "ef37ad9dc622a7c4" {
		t.Errorf("cluster %s", list.Cluster())
	}
	l := boards.New(t, 3)
	one, two, three := l.Board(1), l.Board(2), l.Board(3)
	if id := list.IDOf(two); id != 10501334649042878790 || list.IDOf(three) != 0 {
		t.Errorf("IDs %d and %d", id, list.IDOf(three))
	}
	changed := func(old, new string) MemberList {
		list, err := parseList(strings.Replace(exampleList, old, new, 1))
		if err != nil {
			t.Fatal(err)
		}
		return list
	}
	learner := changed(`"name":"two"`, `"name":"two","isLearner":true`)
	for _, test := range []struct {
		name string
		want MemberCondition
		list MemberList
		met  bool
	}{
		{"voters", VotersAre(2), list, true},
		{"too few voters", VotersAre(3), list, false},
		{"a learner", VotersAre(2), learner, false},
		{"not started", VotersAre(2), changed(`"name":"two"`, `"name":""`), false},
		{"only", ListsOnly(two, one), list, true},
		{"one more", ListsOnly(one), list, false},
		{"one less", ListsOnly(one, two, three), list, false},
		{"elsewhere", ListsOnly(one, three), list, false},
		{"client URL elsewhere", ListsOnly(one, two), changed("10.77.0.12:2379", "10.77.9.9:2379"), false},
		{"not listed", ListsNot(three), list, true},
		{"listed", ListsNot(three, two), list, false},
		{"same", SameIDs(list), learner, true},
		{"another member", SameIDs(changed("10501334649042878790", "5")), list, false},
		{"another cluster", SameIDs(changed("17237436991929493444", "5")), list, false},
		{"cluster", ClusterIs("ef37ad9dc622a7c4"), list, true},
		{"not that cluster", ClusterIs("ef37"), list, false},
		{"old member", NewMember(two, list), list, false},
		{"new member", NewMember(two, changed("10501334649042878790", "5")), list, true},
		{"no member", NewMember(three, list), list, false},
		{"one learner", Learners(1), learner, true},
		{"no learner", Learners(1), list, false},
	} {
		if err := test.want(test.list); (err == nil) != test.met {
			t.Errorf("%s: %v, want it met: %v", test.name, err, test.met)
		}
	}
	if _, err := parseList("Error: deadline exceeded"); err == nil {
		t.Error("an error is taken for a member list")
	}
}
