package wording

import (
	"cmp"
	"slices"
	"strings"

	"muster/internal/problem"
)

// known looks a board up by its ID or its name.
func (r Reader) known(board string) Board {
	if i := slices.IndexFunc(r.Boards, func(b Board) bool { return b.ID == board || b.Name == board }); i >= 0 && board != "" {
		return r.Boards[i]
	}
	return Board{}
}

// place returns the name of the board on which a step is taken, or "" if any will do.
func (r Reader) place(step problem.Step) string {
	switch {
	case step.Has(problem.Anywhere):
		return ""
	case step.Board != "", step.Has(problem.There, problem.Chosen):
		return cmp.Or(r.known(step.Board).Name, someBoard)
	}
	return r.Speaker
}

// command returns the command of a step as the reader has to type it.
func (r Reader) command(step problem.Step) string {
	c, board := problem.ParseCommand(step.Command), r.place(step)
	switch {
	case r.Profile == "":
	case step.Login:
		return r.ssh() + cmp.Or(r.known(step.Board).Address, r.known(board).Address, board, someBoard) + " sudo " + step.Command
	case !c.Remote(), c.Has("--help", "--profile"):
	case c.Signed():
		return r.Remote(step.Command, r.distinct(cmp.Or(board, someBoard)))
	case c.Bound(), step.Has(problem.Here, problem.There, problem.Chosen) && !problem.RemoteVerbs[c.Verb].Changes && c.Verb != "etcdctl":
		return r.Remote(step.Command, board)
	default:
		return r.Remote(step.Command, "")
	}
	return step.Command
}

// ssh begins a login to a board. Without the jump host, the board's address would mean one on the reader's own network.
// Without a terminal, sudo could not ask for a password, nor the command for confirmation.
func (r Reader) ssh() string {
	if r.Via == "" {
		return "ssh -t "
	}
	return "ssh -t -J " + r.Via + " "
}

// Remote adds the flags that lead a command to the fleet, and to the named board unless that is "".
func (r Reader) Remote(command, board string) string {
	if r.Profile == "" {
		return command
	}
	c, flags := problem.ParseCommand(command), " --profile "+r.Profile
	if r.Default {
		flags = ""
	}
	if r.ViaFlag != "" {
		flags += " --via " + r.ViaFlag
	}
	if board != "" {
		flags += " --board " + board
	}
	if endsSecret := c.Verb == "expel" || c.Has("--finish") && !r.NewSecret; endsSecret && !r.Default && !c.Has("--out") {
		command += " --out FILE"
	}
	return strings.Replace(command, " "+c.Verb, " "+c.Verb+flags, 1)
}

// loginNote says on which boards the steps need a login, or returns "". It offers a substitute only for the first such
// step, because one for a later step would be of no use.
func (r Reader) loginNote(steps []problem.Step) string {
	steps = slices.DeleteFunc(slices.Clone(steps), func(s problem.Step) bool { return !s.Login })
	if len(steps) == 0 || r.Profile == "" {
		return ""
	}
	var boards []string
	for _, step := range steps {
		if name := cmp.Or(r.place(step), someBoard); !slices.Contains(boards, name) {
			boards = append(boards, name)
		}
	}
	if len(boards) > mostBoards {
		boards = []string{"each of these boards"}
	}
	note := "needs a login on " + strings.Join(boards, " and ")
	if way := r.withoutLogin(steps[0]); way.Cause != "" {
		note += ". If you cannot log in, " + r.Hearing("").Remedy(way.At(boards...))
	}
	return note
}

// withoutLogin returns what does the job of a step, if anything does so safely. "service restart --now" is for a board
// that the cluster cannot spare.
func (r Reader) withoutLogin(step problem.Step) problem.Remedy {
	switch c := problem.ParseCommand(step.Command); {
	case step.Has(problem.Console):
	case step.Command == "agent service restart":
		return problem.SignReboot.Remedy()
	case step.Command == "agent service start":
		return problem.PowerCycle.Remedy()
	case c.Verb == "yield", c.Has("--instead"), c.Program == "du", step.Has(problem.Rejoin),
		c.Verb == "upgrade": // steps only downgrade, which a signed upgrade does not do on every board
		return problem.NewCard.Remedy()
	case c.Verb == "join":
		return problem.ProfileOnCard.Remedy()
	case (c.Verb == "recover" || c.Verb == "profile apply") && c.File() != "":
		return problem.CopyOfFile.Remedy(strings.Replace(step.Command, c.File(), "FILE", 1))
	}
	return problem.Remedy{}
}

// distinct returns a board's name, or its address if a twin has the same name. The board that reports is listed first.
func (r Reader) distinct(name string) string {
	same := slices.DeleteFunc(slices.Clone(r.Boards), func(b Board) bool { return b.Name != name })
	if len(same) > 1 {
		return cmp.Or(same[0].Address, name)
	}
	return name
}
