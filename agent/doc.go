// Package agent is the daemon of one board. Its reconcile loop joins the packages that find other boards, decide, and
// run etcd:
//
//	facts := observe()               bounded reads; what failed stays unknown
//	state  = bootstrap.Fold(state, facts)
//	action := bootstrap.Decide(state)
//	act(action)                      one idempotent effect; the intent goes to disk first
//
// Start with loop.go, observe.go and act.go. Subjects with state and goroutines of their own are packages under
// agent/internal.
//
// Most events only wake the loop. An address change, a peer's message and an owner's order are handled between two
// passes; docs/dev/design.md lists what they may change without Decide.
//
// Slow work runs beside the loop and comes back as a fact, so that status and watchdog wait for no disk or network. The
// exception is the database of a stopped etcd. The loop itself reads, rewrites and copies that, which may take minutes,
// because nothing else may touch the database meanwhile; it extends the watchdog's timeout first.
//
// Three types divide the state. A board is this machine alone: hardware, record and disk. A fleet is all that runs once
// there is a profile. An [Agent] has the loop, and the effects that need both.
package agent
