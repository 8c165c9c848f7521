// Package integration checks that every row of the design table has a scenario. The scenarios are in the folder
// scenarios, in one package for each subject. README.md says how to find, run and write one.
//
// In a scenario the built agent runs on boards made of network namespaces (package boards) and is looked at from
// outside, as an owner does: the command line, the JSON of `agent status` (package outside), the stock etcdctl, a
// client.
//
// Each scenario bears the name of the row that it shows, and so does its file. Scenarios need root; without it, or
// where no namespaces can be made, they are skipped with the reason, unless MUSTER_REQUIRE_BOARDS is set.
//
// Through most scenarios of a board's later life a client writes all the time (fleet.Writer); an acknowledged write
// that is missing at the end fails the test, and `member list` by stock etcdctl is what is compared.
package integration
