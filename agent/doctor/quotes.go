package doctor

import (
	"muster/internal/problem"
	"muster/internal/wording"
)

// Boards call themselves "this board". The reader takes that for the board at which doctor runs, so the words of any
// other board need its name.

// from marks a finding whose words and steps these boards have reported.
func (f Finding) from(boards ...*board) Finding {
	if f.Remedy.Steps, f.relays = f.Remedy.Steps.From(idsOf(boards)...), true; len(boards) == 1 {
		f.Speaker = boards[0].Name
	}
	if len(boards) == 1 && boards[0].asks {
		return f
	}
	name := agree(namesOf(boards), f.Speaker, "the board")
	f.Fault, f.Brief, f.Remedy.Steps = wording.NameBoard(f.Fault, name), wording.NameBoard(f.Brief, name), namedSteps(f.Remedy.Steps, name)
	return f
}

func namedSteps(steps problem.Steps, name string) (named problem.Steps) {
	for _, step := range steps {
		step.Text = wording.NameBoard(step.Text, name, step.Command)
		named = append(named, step)
	}
	return named
}

// attributed returns what boards say, after an introduction that names them. The words of a single board that speaks of
// itself get its name instead.
func attributed(names []string, introduction, words string) string {
	named := wording.NameBoard(words, names[0])
	if len(names) == 1 && named != wording.NameBoard(words, "") {
		return named
	}
	return introduction + words
}
