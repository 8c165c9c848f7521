package agent

import (
	"slices"

	"muster/agent/control"
	"muster/agent/events"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
)

// recordPanic keeps the stack of etcd's crash among the events. The log of a bug report ends with the agent, as it does
// right after a crash in a shutdown.
func recordPanic(log *events.Log, exit etcd.Exit) {
	if hasStack(log.After(0), exit.Stack) {
		return
	}
	// Not the last words: a panic may quote a client's key.
	log.Add(control.Event{Kind: "failure", Name: "panic", Text: "etcd has crashed", Stack: exit.Stack,
		Hint: problem.Bug.Remedy().String(), Steps: problem.Bug.Remedy().Steps})
}

// hasStack reports whether one of the events has this stack. It is then left out, so that a crash loop fills nothing.
func hasStack(all []control.Event, stack string) bool {
	return slices.ContainsFunc(all, func(e control.Event) bool { return e.Stack == stack })
}
