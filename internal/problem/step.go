package problem

import (
	"encoding/json"
	"slices"
	"strings"
)

// Step is one thing to do about a problem. A step for several boards is repeated for each of them.
type Step struct {
	Text        string `json:"text"`                  // for a board's console; it contains Command
	Command     string `json:"command,omitempty"`     // for a shell; the user fills in words in capitals
	Board       string `json:"board,omitempty"`       // the ID of the board on which to take the step
	Login       bool   `json:"login"`                 // the command works only on the board itself
	Destructive bool   `json:"destructive"`           // it can do harm, so a person has to decide on it
	Conditional bool   `json:"conditional,omitempty"` // it applies only in a case, or for a purpose, that the text states
	Alternative bool   `json:"alternative,omitempty"` // it is taken instead of the steps before it
	Tags        string `json:"tags,omitempty"`        // separated by spaces
}

// Tag is a property of a step that its command does not show. A template writes it in square brackets.
type Tag string

// Where a step is taken. Without one of these tags, that is the board that reports the problem.
const (
	Here     Tag = "here"     // on that board, although another one would accept the command
	There    Tag = "there"    // on the boards that have the problem, or those given to [Remedy.At]
	Chosen   Tag = "chosen"   // on boards that the user has to choose
	Anywhere Tag = "anywhere" // on any board
)

// What a step without a command asks for.
const (
	Power   Tag = "power"   // switch boards on
	Network Tag = "network" // repair the network
	Space   Tag = "space"   // free disk space
	Agent   Tag = "agent"   // start the agent
	Repair  Tag = "repair"  // something else that loses no data
	Discard Tag = "discard" // delete data, or move it away
)

// Whether a step is taken. Without one of these tags, it is taken after the step before it.
const (
	If         Tag = "if"          // only in the case that the text states, or after another step that is a choice
	Or         Tag = "or"          // instead of the steps before it
	LastResort Tag = "last-resort" // only if boards or their data are lost for good
)

// The remaining tags.
const (
	Risky   Tag = "risky"   // can do harm in a way that its command does not show
	Clue    Tag = "clue"    // says why the other boards may be out of reach
	Console Tag = "console" // needs a login, and nothing else does its job safely
	Rejoin  Tag = "rejoin"  // brings back a board that has left, whose disabled service reads no boot partition
	Mention Tag = "mention" // names a command without asking the user to run it
)

// Has reports whether the step has one of the tags.
func (s Step) Has(tags ...Tag) bool {
	for tag := range strings.FieldsSeq(s.Tags) {
		if slices.Contains(tags, Tag(tag)) {
			return true
		}
	}
	return false
}

// Running returns the step with a command, and with what follows from that command.
func (s Step) Running(command string) Step {
	s.Command = command
	s.Login = s.Has(Console) || ParseCommand(command).needsLogin()
	return s.withCautions()
}

// withCautions sets the fields that tell a script not to take the step blindly. It clears none, because a newer board may
// know more.
func (s Step) withCautions() Step {
	s.Destructive = s.Destructive || s.Has(Discard, Risky) || ParseCommand(s.Command).destroys()
	s.Conditional = s.Conditional || s.Has(If, LastResort)
	s.Alternative = s.Alternative || s.Has(Or)
	return s
}

// tagged returns the step with one more tag.
func (s Step) tagged(tag Tag) Step {
	if !s.Has(tag) {
		s.Tags = strings.TrimSpace(s.Tags + " " + string(tag))
	}
	return s.withCautions()
}

// Steps is a list of steps. Its methods return new lists, because the catalogue shares its own with every problem.
type Steps []Step

// Union appends those of the other steps that the list does not have yet.
func (s Steps) Union(other Steps) Steps {
	return slices.Concat(s, other.Where(func(step Step) bool { return !slices.Contains(s, step) }))
}

// Where returns the steps for which keep is true.
func (s Steps) Where(keep func(Step) bool) (kept Steps) {
	for _, step := range s {
		if keep(step) {
			kept = append(kept, step)
		}
	}
	return kept
}

// WithoutQuorum leaves out the commands that need a quorum, and says so. A step stays if it also asks for something
// that works now.
func (s Steps) WithoutQuorum() Steps {
	now := s.Where(func(step Step) bool {
		return !ParseCommand(step.Command).needsQuorum() || step.Has(Power, Network, Space, Repair)
	})
	if len(now) == len(s) {
		return s
	}
	return now.Union(QuorumFirst.Remedy().Steps)
}

// Lines returns the text of each step, once for all of its boards.
func (s Steps) Lines() (lines []string) {
	for _, step := range s {
		lines = append(lines, step.Text)
	}
	return slices.Compact(lines)
}

// At assigns the steps with the tag [There] to these boards, unless they have a board already.
func (s Steps) At(boards ...string) Steps {
	return s.assign(boards, func(step Step) bool { return step.Has(There) && step.Board == "" })
}

// From assigns the steps that are meant for the reporting board to these boards.
func (s Steps) From(boards ...string) Steps {
	return s.assign(boards, func(step Step) bool {
		return !step.Has(There, Chosen, Anywhere) && (step.Login || step.Has(Here) || ParseCommand(step.Command).Bound())
	})
}

func (s Steps) assign(boards []string, applies func(Step) bool) (out Steps) {
	for _, step := range s {
		if len(boards) == 0 || !applies(step) {
			out = append(out, step)
			continue
		}
		for _, step.Board = range boards {
			out = append(out, step)
		}
	}
	return out
}

// MarshalJSON implements [json.Marshaler]. An empty list is [], and never null.
func (s Steps) MarshalJSON() ([]byte, error) { return json.Marshal(append([]Step{}, s...)) }

// UnmarshalJSON implements [json.Unmarshaler]. It sets the fields that the steps in old stored events lack.
func (s *Steps) UnmarshalJSON(data []byte) error {
	var all []Step
	err := json.Unmarshal(data, &all)
	*s = nil
	for _, step := range all {
		*s = append(*s, step.withCautions())
	}
	return err
}
