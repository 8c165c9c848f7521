package sim

import (
	"slices"

	"muster/internal/problem"
)

// ownerAction is something that a step tells the owner to do.
type ownerAction string

const (
	switchOn   ownerAction = "switch on"
	fixLink    ownerAction = "mend the network"
	freeDisk   ownerAction = "free the disk"
	startAgent ownerAction = "start the agent"
	giveFile   ownerAction = "give a profile"
	askDoctor  ownerAction = "ask doctor"
	askThere   ownerAction = "ask another board"
	lookFirst  ownerAction = "do something else that is harmless"
	claimData  ownerAction = "claim"
	recoverNow ownerAction = "recover"
	yieldData  ownerAction = "yield"
	deleteKeys ownerAction = "delete keys"
)

func (d ownerAction) destroys() bool { return d == recoverNow || d == yieldData || d == deleteKeys }

var (
	actionOfTag = []struct {
		tag    problem.Tag
		action ownerAction
	}{{problem.Power, switchOn}, {problem.Network, fixLink}, {problem.Space, freeDisk}, {problem.Agent, startAgent},
		{problem.Repair, lookFirst}}
	actionOfVerb = map[string]ownerAction{"service": startAgent, "join": giveFile, "doctor": askDoctor,
		"status": askThere, "explain": askThere, "profile apply": lookFirst, "profile set": lookFirst,
		"claim": claimData, "recover": recoverNow, "yield": yieldData,
		"delete": deleteKeys}
)

// ownerActionsOf returns what a step asks for: first by hand, then by its command.
func ownerActionsOf(s problem.Step) (actions []ownerAction) {
	for _, x := range actionOfTag {
		if s.Has(x.tag) {
			actions = append(actions, x.action)
		}
	}
	if c := problem.ParseCommand(s.Command); actionOfVerb[c.Verb] != "" && !c.Has("--cancel", "status") {
		actions = append(actions, actionOfVerb[c.Verb])
	}
	return actions
}

// withID returns the boards that have one of the IDs.
func (w *World) withID(ids ...string) []*board {
	return slices.DeleteFunc(slices.Clone(w.boards), func(b *board) bool {
		return !slices.Contains(ids, b.disk.id) && (b.agent == nil || !slices.Contains(ids, b.agent.gossipID()))
	})
}

// meantBy returns the board that a step names, or else all: the owner then has to look for the right one.
func (w *World) meantBy(s problem.Step) []*board {
	if s.Board == "" {
		return w.boards
	}
	return w.withID(s.Board)
}
