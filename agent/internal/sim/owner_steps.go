package sim

import (
	"slices"

	"muster/internal/problem"
)

// deed is something that a step tells the owner to do.
type deed string

const (
	switchOn   deed = "switch on"
	mendLink   deed = "mend the network"
	freeDisk   deed = "free the disk"
	startAgent deed = "start the agent"
	giveFile   deed = "give a profile"
	askDoctor  deed = "ask doctor"
	askThere   deed = "ask another board"
	lookFirst  deed = "do something else that is harmless"
	claimData  deed = "claim"
	recoverNow deed = "recover"
	yieldData  deed = "yield"
	deleteKeys deed = "delete keys"
)

func (d deed) destroys() bool { return d == recoverNow || d == yieldData || d == deleteKeys }

var (
	deedOfTag = []struct {
		tag  problem.Tag
		deed deed
	}{{problem.Power, switchOn}, {problem.Network, mendLink}, {problem.Space, freeDisk}, {problem.Agent, startAgent},
		{problem.Repair, lookFirst}}
	deedOfVerb = map[string]deed{"service": startAgent, "join": giveFile, "doctor": askDoctor, "status": askThere,
		"explain": askThere, "profile apply": lookFirst, "claim": claimData, "recover": recoverNow, "yield": yieldData,
		"delete": deleteKeys}
)

// deedsOf returns what a step asks for: first by hand, then by its command.
func deedsOf(s problem.Step) (deeds []deed) {
	for _, x := range deedOfTag {
		if s.Has(x.tag) {
			deeds = append(deeds, x.deed)
		}
	}
	if c := problem.ParseCommand(s.Command); deedOfVerb[c.Verb] != "" && !c.Has("--cancel", "status") {
		deeds = append(deeds, deedOfVerb[c.Verb])
	}
	return deeds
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
