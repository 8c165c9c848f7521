package problem

import (
	"cmp"
	"slices"
	"strings"
)

// Remedy is what helps against a problem. Its steps come from the catalogue. The zero value is no remedy.
type Remedy struct {
	Cause string `json:"cause,omitempty"` // the code of the cause; "" for a kind's usual remedy
	Steps Steps  `json:"steps,omitempty"`

	grade Grade
}

// Remedy returns the cause's remedy, whose placeholders take the values.
func (c *Cause) Remedy(values ...string) Remedy {
	return Remedy{Cause: c.Code, grade: c.Grade, Steps: c.template.fill(values)}
}

// Hint returns the remedy for a command's own error, which has no entry in the catalogue. The template must be a constant.
func Hint(template string, values ...string) Remedy {
	return Remedy{Steps: parseTemplate(template).fill(values)}
}

// Note returns a remedy that reads the same everywhere. Unlike a template, the text may contain the user's words.
func Note(text string) (r Remedy) {
	for line := range strings.Lines(text) {
		r.Steps = append(r.Steps, Step{Text: strings.TrimSpace(line)})
	}
	return r
}

// IsZero reports whether there is no remedy.
func (r Remedy) IsZero() bool { return r.Cause == "" && len(r.Steps) == 0 }

// Else returns the remedy, or the other one if there is none.
func (r Remedy) Else(other Remedy) Remedy {
	if r.IsZero() {
		return other
	}
	return r
}

// Then appends the steps of a further remedy. The first cause stays.
func (r Remedy) Then(next Remedy) Remedy {
	return Remedy{Cause: cmp.Or(r.Cause, next.Cause), grade: cmp.Or(r.grade, next.grade),
		Steps: slices.Concat(r.Steps, next.Steps)}
}

// After puts the steps of another remedy first. The cause stays.
func (r Remedy) After(first Remedy) Remedy {
	r.Steps = first.Then(r).Steps
	return r
}

// Or appends an alternative, whose later steps apply only if its first one is taken. The first cause stays.
func (r Remedy) Or(other Remedy) Remedy {
	if len(r.Steps) > 0 && len(other.Steps) > 0 {
		first, later := other.Steps[0], other.Steps[1:]
		first.Text = "or " + first.Text
		other.Steps = Steps{first.tagged(Or)}
		for _, step := range later {
			other.Steps = append(other.Steps, step.tagged(If))
		}
	}
	return r.Then(other)
}

// At names the boards on which the steps with the tag [There] are taken, by their IDs.
func (r Remedy) At(boards ...string) Remedy {
	r.Steps = r.Steps.At(boards...)
	return r
}

// String returns the steps as one sentence, for a board's console.
func (r Remedy) String() string { return strings.Join(r.Steps.Lines(), "; ") }

// As returns the remedy under the code of another cause.
func (r Remedy) As(c *Cause) Remedy {
	r.Cause = c.Code
	return r
}

// From assigns the steps that are meant for the reporting board to these boards.
func (r Remedy) From(boards ...string) Remedy {
	r.Steps = r.Steps.From(boards...)
	return r
}
