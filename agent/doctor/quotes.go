package doctor

import "muster/internal/problem"

// Boards call themselves "this board", which the reader takes for the board that doctor has asked. So the words of any
// other board must follow its name.

// from marks a finding whose words and steps these boards have reported. A step that must be taken on one of them says
// so, because it might do harm at the reader's console.
func (f Finding) from(boards ...*board) Finding {
	if f.Remedy.Steps, f.relays = f.Remedy.Steps.From(idsOf(boards)...), true; len(boards) == 1 {
		f.Speaker = boards[0].Name
	}
	if len(boards) == 1 && boards[0].asks {
		return f
	}
	for i, step := range f.Remedy.Steps {
		if step.Board != "" && !step.Has(problem.There, problem.Chosen, problem.Anywhere) {
			f.Remedy.Steps[i].Text = "on " + join(namesOf(boards)) + ": " + step.Text
		}
	}
	return f
}
