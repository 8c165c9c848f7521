package problem

import (
	"cmp"
	"encoding/json"
	"strings"
)

// The JSON of problems and remedies has each remedy twice: as a sentence for people, and as steps for programs. Muster
// itself reads the steps.

// problemJSON is an entry of warning_details in docs/reference/status.md.
type problemJSON struct {
	ID     string `json:"id"`
	Text   string `json:"text"`
	Grade  Grade  `json:"grade,omitempty"`
	Scope  Scope  `json:"scope,omitempty"`
	Board  string `json:"board,omitempty"`
	Cause  string `json:"cause,omitempty"`
	Fault  string `json:"fault,omitempty"`
	Brief  string `json:"brief,omitempty"`
	Remedy string `json:"remedy,omitempty"`
	Keys   string `json:"keys,omitempty"`
	Steps  Steps  `json:"steps"`
}

// MarshalJSON implements [json.Marshaler].
func (p Problem) MarshalJSON() ([]byte, error) {
	return json.Marshal(problemJSON{ID: p.ID, Text: p.Text(), Grade: p.Grade, Scope: p.Scope, Board: p.Board,
		Cause: p.Remedy.Cause, Fault: p.Fault, Brief: p.Brief, Remedy: p.Remedy.String(), Keys: p.Keys,
		Steps: p.Remedy.Steps})
}

// UnmarshalJSON implements [json.Unmarshaler].
func (p *Problem) UnmarshalJSON(data []byte) error {
	var j problemJSON
	err := json.Unmarshal(data, &j)
	*p = Problem{ID: j.ID, Grade: j.Grade, Scope: j.Scope, Brief: j.Brief, Board: j.Board,
		Fault: cmp.Or(j.Fault, j.Text), Keys: j.Keys, Remedy: Advice{j.Remedy, j.Cause, j.Steps}.Remedy()}
	return err
}

// Advice is a remedy as three keys of a JSON object. A struct that has a hint embeds it.
type Advice struct {
	Hint  string `json:"hint,omitempty"`  // what the operator can do
	Cause string `json:"cause,omitempty"` // the code of the cause that Hint addresses
	Steps Steps  `json:"steps,omitempty"`
}

// Advice returns the remedy's keys.
func (r Remedy) Advice() Advice { return Advice{r.String(), r.Cause, r.Steps} }

// Remedy returns the remedy. A hint that was stored without steps reads the same everywhere.
func (a Advice) Remedy() Remedy {
	if len(a.Steps) == 0 {
		a.Steps = Note(a.Hint).Steps
	}
	return Remedy{Cause: a.Cause, Steps: a.Steps}
}

// Split undoes [Problem.Text] for a sentence that has arrived beside its remedy.
func Split(text string, remedy Remedy) Problem {
	fault, found := strings.CutSuffix(text, "; "+remedy.String())
	if !found {
		return Problem{Fault: text}
	}
	return Problem{Fault: fault, Remedy: remedy}
}

// Fields is what travels beside the sentence of a refusal.
type Fields struct {
	ID    string `json:"id"`
	Grade Grade  `json:"grade"`
	Board string `json:"board,omitempty"`
	Remedy
}

// Fields returns the part of the problem that its sentence does not tell; nil for no problem.
func (p Problem) Fields() *Fields {
	if p.ID == "" {
		return nil
	}
	return &Fields{p.ID, p.Grade, p.Board, p.Remedy}
}

// Refusal puts a refusal together again from its sentence and its fields. A refusal without a remedy may have none.
func (f *Fields) Refusal(text string) Problem {
	if f == nil || f.ID == "" || text == "" {
		return RequestRefused.Found(text)
	}
	return Problem{ID: f.ID, Grade: f.Grade, Scope: OfBoard, Board: f.Board, Fault: Split(text, f.Remedy).Fault,
		Remedy: f.Remedy}
}
