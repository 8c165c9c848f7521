package problem

import (
	"cmp"
	"strings"
)

// Remedy is what helps against a problem. Only the catalogue makes one. The zero value is no remedy.
type Remedy struct {
	cause string
	grade Grade
	steps Steps
}

// Remedy returns the cause's remedy, whose placeholders take the values.
func (c *Cause) Remedy(values ...string) Remedy {
	return Remedy{cause: c.Code, grade: c.Grade, steps: c.template.fill(values)}
}

// Text returns a fault and the cause's remedy as one sentence, for a line or a field that can hold only text.
func (c *Cause) Text(fault string, values ...string) string {
	return Problem{Fault: fault, Remedy: c.Remedy(values...)}.Text()
}

// Received returns a remedy that another board or process has taken from its own catalogue. Versions up to 0.3.0 send
// only the text.
func Received(cause, text string, steps Steps) Remedy {
	if steps == (Steps{}) && text != "" {
		steps = steps.With(Step{Text: text, Tags: string(Prose)})
	}
	return Remedy{cause: cause, steps: steps}
}

// Relayed is [Received] for a remedy that travels only as text.
func Relayed(cause, text string) Remedy { return Received(cause, text, Steps{}) }

// Hint returns the remedy for a command's own error, which has no entry in the catalogue. The template must be a constant.
func Hint(template string, values ...string) Remedy {
	return Remedy{steps: parseTemplate(template).fill(values)}
}

// Note returns a remedy that reads the same everywhere. Unlike a template, the text may contain the user's words.
func Note(text string) (r Remedy) {
	for line := range strings.Lines(text) {
		r.steps = r.steps.With(Step{Text: strings.TrimSpace(line)})
	}
	return r
}

// Cause returns the code of the cause; "" for a kind's usual remedy.
func (r Remedy) Cause() string { return r.cause }

// Then appends the steps of a further remedy. The first cause stays.
func (r Remedy) Then(next Remedy) Remedy {
	return Remedy{cause: cmp.Or(r.cause, next.cause), grade: cmp.Or(r.grade, next.grade),
		steps: r.steps.With(next.steps.All()...)}
}

// After puts the steps of another remedy first. The cause stays.
func (r Remedy) After(first Remedy) Remedy {
	r.steps = first.Then(r).steps
	return r
}

// Or appends an alternative, whose later steps apply only if its first one is taken. The first cause stays.
func (r Remedy) Or(other Remedy) Remedy {
	if steps := other.steps.All(); r.steps != (Steps{}) && len(steps) > 0 {
		steps[0].Text = "or " + steps[0].Text
		other.steps = Steps{}.With(steps[0].tagged(Or))
		for _, step := range steps[1:] {
			other.steps = other.steps.With(step.tagged(If))
		}
	}
	return r.Then(other)
}

// At names the boards on which the steps with the tag [There] are taken, by their IDs.
func (r Remedy) At(boards ...string) Remedy {
	r.steps = r.steps.At(boards...)
	return r
}

// Steps returns the steps.
func (r Remedy) Steps() Steps { return r.steps }

// String returns the steps as one sentence, for a board's console.
func (r Remedy) String() string { return strings.Join(r.steps.Lines(), "; ") }
