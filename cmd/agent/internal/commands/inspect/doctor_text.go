package inspect

import (
	"fmt"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/wording"
)

// doctorWidth is how wide its lines are, on any terminal.
const doctorWidth = 80

// diagnosisText shows the headline, the problems with their steps, and a summary. verbose also lists the checks that
// have passed.
func diagnosisText(d diagnosis, verbose bool, r wording.Reader, p output.Palette) string {
	d = output.Escaped(d)
	headline := ""
	if d.Health.Level == control.LevelOK &&
		slices.ContainsFunc(d.Findings, func(f doctor.Finding) bool { return f.Grade == problem.Weak }) {
		d.Health.Text += ". The following are only precautions"
	}
	if d.Health.Text != "" && d.Health.Text != d.Findings[0].Fault {
		headline = healthText(d.Health, r, doctorWidth, p)
	}
	var b strings.Builder
	for _, f := range d.Findings {
		if f.Grade == problem.Fine && !verbose {
			continue
		}
		label, paint := gradeLabel(f.Grade, p)
		r := r.Hearing(f.Speaker)
		text := strings.Join(output.Wrap(fmt.Sprintf("%-6s  %s", label, f.Fault), doctorWidth, "        "),
			"\n")
		b.WriteString(paint(label) + text[len(label):] + "\n")
		for _, help := range r.Lines(f.Remedy) {
			b.WriteString(strings.Join(helpLines(help), "\n") + "\n")
		}
	}
	return paragraphs(headline, b.String(), strings.Join(output.Wrap(d.summary(), doctorWidth, ""), "\n"))
}

func gradeLabel(g problem.Grade, p output.Palette) (label string, paint func(string) string) {
	switch g {
	case problem.Broken:
		return "BROKEN", p.Bad
	case problem.Weak:
		return "WEAK", p.Warn
	case problem.Fine:
		return "ok", p.Good
	}
	return "?", func(s string) string { return s }
}

func (d diagnosis) summary() (text string) {
	n := map[problem.Grade]int{}
	for _, f := range d.Findings {
		n[f.Grade]++
	}
	if d.Boards > 0 {
		text = "Checked " + output.Count(d.Boards, "board")
		if d.Cluster != "" {
			text += " of " + d.Cluster
		}
		text += " from " + d.From + ". "
	}
	text += fmt.Sprintf("Checks: %d broken, %d weak", n[problem.Broken], n[problem.Weak])
	if n[problem.Unknown] > 0 {
		text += fmt.Sprintf(", %d unknown", n[problem.Unknown])
	}
	return text + fmt.Sprintf(", %d passed.", n[problem.Fine])
}

// helpLines lays out a line of help. A command is never broken: if it does not fit behind its label, it gets a line of
// its own, with as much of the indent as there is room for.
func helpLines(help wording.Line) []string {
	const indent = "          "
	if help.Command == "" {
		return output.Wrap(indent+help.Text, doctorWidth, indent)
	}
	if line := indent + help.Text + help.Command; len(line) <= doctorWidth || help.Text == "" {
		return []string{line}
	}
	margin := min(len(indent)+2, max(doctorWidth-len(help.Command), 0))
	return append(output.Wrap(indent+strings.TrimSpace(help.Text), doctorWidth, indent),
		strings.Repeat(" ", margin)+help.Command)
}
