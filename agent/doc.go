// Package agent is the daemon that runs on every board. It connects the packages that discover other boards, decide
// what to do, and run etcd.
//
// The daemon may be killed at any moment, so it does not follow a script. It runs a reconcile loop, which looks at the
// current situation and takes one step that is safe to repeat:
//
//	facts := observe()               bounded reads; what failed stays unknown
//	state  = bootstrap.Fold(state, facts)
//	action := bootstrap.Decide(state)
//	act(action)                      one idempotent effect; the intent goes to disk first
//
// Start reading at loop.go, observe.go and act.go. Features that have their own state and goroutines are packages under
// agent/internal.
//
// Three types hold the state. A board describes this machine alone: its hardware, its record and its disk. A fleet
// holds everything that runs once there is a profile. An [Agent] runs the loop, and the effects that need both.
//
// # Concurrency
//
// Most events only wake the loop. Address changes, messages from other boards and the operator's commands are handled
// between two passes. agent/DESIGN.md lists what they may change without going through Decide.
//
// Slow work runs in the background and returns its result as a fact, so that the status and the watchdog never wait for
// the disk or the network. The exception is the database of a stopped etcd. The loop reads, rewrites and copies it
// directly, because nothing else may touch it meanwhile. That can take minutes, so the loop first extends the
// watchdog's timeout.
package agent
