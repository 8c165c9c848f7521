// Package outside reads the JSON of `agent status` as an external program would (docs/reference/status.md). It has its
// own types, so that a change to the agent's JSON makes tests fail. It also provides conditions on the status of
// several boards. Each test rig supplies its own way to query a board.
package outside
