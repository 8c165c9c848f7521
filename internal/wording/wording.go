// Package wording turns the steps of a remedy into text whose commands work where the user reads them. On a board's
// console and on the dashboard, a command appears unchanged. On a laptop, it gets the flags that reach the fleet, or is
// wrapped in ssh to run on its board.
//
// What a board says is quoted, and never reworded. This is the last stage before output, and no code parses its
// results. The package does no I/O.
package wording

import (
	"cmp"
	"strings"

	"muster/internal/problem"
	"muster/internal/quote"
)

// Board is a board that steps may refer to.
type Board struct{ ID, Name, Address string }

// Reader describes where text is read. The zero value is a board's console or the dashboard.
type Reader struct {
	Profile   string // on a laptop: the argument of --profile, quoted for a shell
	NewSecret bool   // Profile is the file that --out has written
	Default   bool   // commands find Profile without the flag
	Via       string // the ssh host through which the fleet is reached, quoted for a shell; "": none
	ViaFlag   string // the argument of --via, if commands need that flag to take the same route
	Speaker   string // the name of the board that reports; "": not known
	Boards    []Board
}

// Placeholders for what the user has to fill in.
const (
	someBoard      = "BOARD"
	presentProfile = "CURRENT-PROFILE"
)

// mostBoards is for how many boards a command is spelled out.
const mostBoards = 4

// Hearing returns the reader for what another board reports.
func (r Reader) Hearing(board string) Reader {
	r.Speaker = board
	return r
}

// About returns the reader for a problem, whose steps are taken on the board at fault.
func (r Reader) About(p problem.Problem) Reader {
	return r.Hearing(cmp.Or(r.known(p.Board).Name, r.Speaker))
}

// Board returns what to call the board that reports.
func (r Reader) Board() string {
	if r.Profile == "" {
		return "this board"
	}
	return cmp.Or(r.Speaker, "the board")
}

// Quoted returns a command in quotes, as the reader has to type it.
func (r Reader) Quoted(command string) string {
	return `"` + r.command(problem.Step{}.Running(command)) + `"`
}

// Remedy returns the steps as one sentence.
func (r Reader) Remedy(remedy problem.Remedy) string { return r.join(remedy, "; ") }

// List returns the steps on a line each. All but the first are indented, to line up behind a label.
func (r Reader) List(remedy problem.Remedy, indent int) string {
	return r.join(remedy, "\n"+strings.Repeat(" ", indent))
}

func (r Reader) join(remedy problem.Remedy, between string) string {
	var texts []string
	for _, line := range r.Lines(remedy) {
		texts = append(texts, line.Text+line.Command)
	}
	return strings.Join(texts, between)
}

// Line is the text of a step. A command that ends it without quotes is kept apart, because it must not be wrapped.
type Line struct{ Text, Command string }

// Lines returns a line for each step. On a laptop, a note follows the first step that needs a login on some board.
func (r Reader) Lines(remedy problem.Remedy) (lines []Line) {
	r, noted := r.forCause(remedy.Cause), map[string]bool{}
	for rest := remedy.Steps; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].Text == rest[0].Text {
			n++
		}
		lines = append(lines, r.lines(rest[:n])...)
		if note, board := r.loginNote(rest[:n]), r.place(rest[0]); note != "" && !noted[board] {
			if noted[board] = true; lines[len(lines)-1].Command == "" {
				lines[len(lines)-1].Text += " (" + note + ")"
			} else {
				lines = append(lines, Line{Text: note})
			}
		}
		rest = rest[n:]
	}
	for i, line := range lines {
		lines[i] = Line{quote.Text(line.Text), quote.Text(line.Command)}
	}
	return lines
}

// lines words one step, which is given once for each of its boards.
func (r Reader) lines(each []problem.Step) (lines []Line) {
	step := each[0]
	label, bare := strings.CutSuffix(step.Text, step.Command)
	if len(each) > 1 {
		step.Board, r.Speaker = "", ""
	} else if !step.Has(problem.There) {
		r.Speaker = cmp.Or(r.known(step.Board).Name, r.Speaker)
	}
	switch {
	case step.Command == "" || !bare:
		return []Line{{Text: r.inline(step)}}
	case r.Profile == "", step.Login && step.Has(problem.There, problem.Chosen):
		return []Line{{label, step.Command}} // the label says where to type it
	case !step.Has(problem.There):
		return []Line{{label, r.command(step)}}
	}
	for _, step := range each[:min(len(each), mostBoards)] {
		lines = append(lines, Line{Command: r.command(step)})
	}
	return lines
}

// Reported quotes a board. A laptop names it first, because its words may refer to "this board".
func (r Reader) Reported(words string) string {
	if r.Profile == "" || words == "" {
		return words
	}
	return r.Board() + " reports: " + words
}

// Problem returns a problem's fault and its remedy as one sentence.
func (r Reader) Problem(p problem.Problem) string {
	if len(p.Remedy.Steps) == 0 {
		return p.Fault
	}
	return p.Fault + "; " + r.Remedy(p.Remedy)
}

// forCause allows for a board that has missed a new secret. Only the former profile reaches it, so the reader's profile
// does not reach the other boards.
func (r Reader) forCause(code string) Reader {
	if code == problem.SecretLost.Code && r.Profile != "" {
		r.Profile, r.Default = presentProfile, false
	}
	return r
}

// inline returns the text of a step with the command that the reader has to type.
func (r Reader) inline(step problem.Step) string {
	at := strings.LastIndex(step.Text, step.Command)
	if at < 0 || step.Command == "" {
		return step.Text
	}
	return step.Text[:at] + r.command(step) + step.Text[at+len(step.Command):]
}
