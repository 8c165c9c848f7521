package problem

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Remedy is what helps against a problem. Only the catalogue makes one. The zero value is no remedy.
type Remedy struct {
	cause string
	grade Grade
	steps string // parted by stepEnd; a string keeps Remedy comparable
}

// stepEnd cannot occur in a path or a name, as a line break can.
const stepEnd = "\x00"

// Remedy returns the cause's remedy, whose placeholders take the values.
func (c *Cause) Remedy(values ...string) Remedy {
	return Remedy{cause: c.Code, grade: c.Grade, steps: fill(c.Advice, values)}
}

// Text returns a fault and the cause's remedy as one sentence, for an error or a line that carries no fields.
func (c *Cause) Text(fault string, values ...string) string {
	return Problem{Fault: fault, Remedy: c.Remedy(values...)}.Text()
}

// Relayed returns a remedy that another board or process has taken from its own catalogue, and sent as text.
func Relayed(cause, text string) Remedy { return Remedy{cause: cause, steps: text} }

// Cause returns the code of the cause; "" for a kind's usual remedy.
func (r Remedy) Cause() string { return r.cause }

// Then appends the steps of a further remedy. The first cause stays.
func (r Remedy) Then(next Remedy) Remedy {
	return Remedy{cause: cmp.Or(r.cause, next.cause), grade: cmp.Or(r.grade, next.grade),
		steps: strings.Join(append(r.Steps(), next.Steps()...), stepEnd)}
}

// Or appends an alternative. The first cause stays.
func (r Remedy) Or(other Remedy) Remedy {
	if r.steps != "" && other.steps != "" {
		other.steps = "or " + other.steps
	}
	return r.Then(other)
}

// Steps returns one line for each step.
func (r Remedy) Steps() []string {
	if r.steps == "" {
		return nil
	}
	return strings.Split(r.steps, stepEnd)
}

// String returns the steps as one sentence.
func (r Remedy) String() string { return strings.Join(r.Steps(), "; ") }

// commandMark parts a step's label from a command that takes the rest of the step.
const commandMark = ":  "

// Command splits a step of the form "on BOARD:  COMMAND", whatever the words of its label.
func Command(step string) (label, command string, found bool) { return strings.Cut(step, commandMark) }

var placeholder = regexp.MustCompile(`\{[A-Z_]+\}`)

// fill replaces the placeholders in one pass, so that a value stays text. One without a value shows its name.
func fill(template string, values []string) string {
	if template = strings.ReplaceAll(template, "\n", stepEnd); !strings.Contains(template, "{") {
		return template
	}
	var names []string
	return placeholder.ReplaceAllStringFunc(template, func(name string) string {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		if i := slices.Index(names, name); i < len(values) {
			return values[i]
		}
		return strings.Trim(name, "{}")
	})
}
