// Package integration checks that every row of the decision table has a scenario. The scenarios are in the folder
// scenarios, with one package for each subject. README.md says how to find, run and write one.
//
// A scenario runs the real agent on boards in network namespaces (package boards). It observes them only as an operator
// could: through the command line, the JSON of `agent status` (package outside), the stock etcdctl and a client. In
// most scenarios a client writes throughout (fleet.Writer), and the test fails if an acknowledged write is missing at
// the end.
//
// A scenario and its file are named after the row that they test. Scenarios need root and namespaces. Without those
// they are skipped, unless MUSTER_REQUIRE_BOARDS is set.
package integration
