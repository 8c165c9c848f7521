package outside

import (
	"strings"
	"testing"
)

// healthy is a fleet of two as it should be: one voter, one standby.
const healthy = `{
 "board": {"id": "a1", "name": "one", "address": "10.77.0.11", "life": "l1",
  "role": "ROLE", "state": "STATE", "why": "so"},
 "fleet": {"cluster": "lab", "boards_expected": 2, "boards_alive": 2, "founding_quorum": 2},
 "cluster": {"founded": true, "generation": 1, "id": "ID", "token": "t",
  "initial_cluster": "one=https://10.77.0.11:2380", "quorum": QUORUM, "leader": "one"},
 "members": [{"id": "18e5", "name": "one", "peer_urls": ["https://10.77.0.11:2380"],
  "learner": false, "started": true, "healthy": HEALTHY}],
 "boards": [{"id": "a1", "name": "one", "alive": true, "cluster_id": "ID"}]
}`

func example(t *testing.T, changes ...string) Status {
	t.Helper()
	text := strings.NewReplacer(append(changes, "ROLE", "voter", "STATE", "restart", "ID", "c1", "QUORUM", "true",
		"HEALTHY", "true")...).Replace(healthy)
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// The conditions decide whether all the other tests pass, so each must be able to say no.
func TestConditionsCanFail(t *testing.T) {
	voter, standby := example(t), example(t, "ROLE", "standby", "STATE", "join/standby")
	empty := example(t, `"founded": true`, `"founded": false`, `"ID"`, "null", "ROLE", "none", "STATE", "found/waiting",
		"QUORUM", "null")
	for _, test := range []struct {
		name  string
		holds Condition
		views []Status
		want  string // part of the error; "": met
	}{
		{"settled", Settled(1, 1), []Status{voter, standby}, ""},
		{"not founded", Settled(1, 1), []Status{voter, empty}, "no cluster with quorum"},
		{"quorum unknown", Settled(1, 1), []Status{example(t, "QUORUM", "null"), standby}, "no cluster with quorum"},
		{"two IDs", Settled(1, 1), []Status{voter, example(t, "ROLE", "standby", "STATE", "join/standby", "ID", "c2")},
			"two clusters"},
		{"tokens differ", Settled(1, 1), []Status{voter, example(t, `"token": "t"`, `"token": "u"`)}, "tokens differ"},
		{"other initial cluster", Settled(1, 1), []Status{voter, example(t, "one=https", "two=https")},
			"initial cluster"},
		{"two voters", Settled(1, 1), []Status{voter, voter}, "roles"},
		{"standby elsewhere", Settled(1, 1), []Status{voter, example(t, "ROLE", "standby")}, "another state"},
		{"health unknown", Settled(1, 1), []Status{example(t, "HEALTHY", "null"), standby}, "healthy false"},
		{"learner", Settled(1, 1), []Status{example(t, `"learner": false`, `"learner": true`), standby},
			"learner true"},
		{"member missing", Settled(2, 0), []Status{voter, voter}, "1 members, want 2"},
		{"in state", InState("found/waiting"), []Status{empty}, ""},
		{"in another state", InState("found/waiting"), []Status{empty, voter}, "want found/waiting"},
		{"without a why", InState("found/waiting"), []Status{example(t, "STATE", "found/waiting", `"so"`, `""`)},
			"why"},
		{"nothing founded", NothingFounded, []Status{empty}, ""},
		{"something founded", NothingFounded, []Status{empty, voter}, "a cluster on one"},
		{"alive", SeesAlive(2), []Status{voter, standby}, ""},
		{"one too few alive", SeesAlive(3), []Status{voter}, "want 3 boards"},
		{"one cluster", OneCluster("c1"), []Status{voter, empty}, ""},
		{"another cluster", OneCluster("c2"), []Status{empty, voter}, "cluster c1 appeared beside c2"},
		{"another seen in gossip", OneCluster("c1"), []Status{example(t, `"cluster_id": "ID"`, `"cluster_id": "c2"`)},
			"sees cluster c2"},
		{"in a cluster", InCluster("c1"), []Status{voter}, ""},
		{"in no cluster", InCluster("c1"), []Status{voter, empty}, "want cluster c1"},
		{"quorum", HasQuorum, []Status{voter, standby}, ""},
		{"no quorum", HasQuorum, []Status{voter, empty}, "no quorum"},
		{"leader", LeaderIs("one"), []Status{voter}, ""},
		{"another leader", LeaderIs("two"), []Status{voter}, "one leads, want two"},
		{"address", AddressIs("10.77.0.11"), []Status{voter}, ""},
		{"another address", AddressIs("10.77.0.1"), []Status{voter}, "want 10.77.0.1"},
		{"all", All(SeesAlive(2), OneCluster("c1")), []Status{voter}, ""},
		{"not all", All(SeesAlive(2), OneCluster("c2")), []Status{voter}, "beside c2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			err := test.holds(test.views)
			switch {
			case test.want == "" && err != nil:
				t.Errorf("not met: %v", err)
			case test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)):
				t.Errorf("error %v, want %q", err, test.want)
			}
		})
	}
}

func TestWordsCanFail(t *testing.T) {
	s := example(t, `"why": "so"`,
		`"why": "so", "waits_for": ["two"], "hint": "look", "holding": true, "warnings": ["a disk that is slow"]`)
	for _, test := range []struct {
		name string
		want Condition
		met  bool
	}{
		{"all of it", Says("so", "look", "two", "slow"), true},
		{"not all of it", Says("so", "quick"), false},
		{"nothing of it", SaysNothingOf("quick", "three"), true},
		{"some of it", SaysNothingOf("quick", "slow"), false},
		{"why", WhySays("so"), true},
		{"not why", WhySays("look"), false},
		{"waits", WaitsFor("two"), true},
		{"waits for another one", WaitsFor("three"), false},
		{"holds", HoldsIn("restart"), true},
		{"holds elsewhere", HoldsIn("damaged"), false},
	} {
		if err := test.want([]Status{s}); (err == nil) != test.met {
			t.Errorf("%s: %v, want it met: %v", test.name, err, test.met)
		}
	}
	if HoldsIn("restart")([]Status{example(t)}) == nil {
		t.Error("a board that goes on is taken for one that holds")
	}
}
