// Package outside is a fleet as a program outside of it sees it: the JSON of `agent status` (docs/reference/status.md),
// read with types of its own, and conditions on what several boards say at about one time. It knows no agent and no
// kind of board: each rig brings its own way to ask.
package outside
