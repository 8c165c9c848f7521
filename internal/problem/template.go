package problem

import (
	"regexp"
	"slices"
	"strings"
)

// template is a remedy whose placeholders have no values yet. It is parsed before it gets any, so that a name or a path
// cannot become a tag, a command or another step.
type template struct {
	steps        Steps
	placeholders []string // in the order of their first occurrence
}

var (
	placeholder = regexp.MustCompile(`\{[A-Z_]+\}`)
	tagPattern  = regexp.MustCompile(`\[([a-z -]+)\] `)
	// commandPattern finds what is quoted, or follows a label and two spaces.
	commandPattern = regexp.MustCompile("`([^`]+)`|\"([^\"]+)\"|:  (.+)")
)

func parseTemplate(text string) (t template) {
	for _, name := range placeholder.FindAllString(text, -1) {
		if !slices.Contains(t.placeholders, name) {
			t.placeholders = append(t.placeholders, name)
		}
	}
	for line := range strings.Lines(text) {
		step, command := Step{Text: strings.TrimSuffix(line, "\n")}, ""
		for _, m := range tagPattern.FindAllStringSubmatch(line, -1) {
			step.Text, step.Tags = strings.Replace(step.Text, m[0], "", 1), strings.TrimSpace(step.Tags+" "+m[1])
		}
		if commands := commandsIn(step.Text); len(commands) > 0 && !step.Has(Mention) {
			command = commands[0]
		}
		t.steps = append(t.steps, step.Running(command))
	}
	return t
}

// commandsIn returns the marked parts of a line that begin with a known program, or consist of one placeholder.
func commandsIn(line string) (commands []string) {
	if !strings.ContainsAny(line, "`\":") {
		return nil // every start of the program parses the whole catalogue
	}
	for _, m := range commandPattern.FindAllStringSubmatch(line, -1) {
		if part := m[1] + m[2] + m[3]; slices.Contains(programs, ParseCommand(part).Program) || placeholder.FindString(part) == part {
			commands = append(commands, part)
		}
	}
	return commands
}

// fill replaces the placeholders in one pass, so that a value stays text. One without a value shows its name.
func (t template) fill(values []string) (steps Steps) {
	if len(t.placeholders) == 0 {
		return slices.Clip(t.steps)
	}
	value := func(name string) string {
		if i := slices.Index(t.placeholders, name); i < len(values) {
			return values[i]
		}
		return strings.Trim(name, "{}")
	}
	for _, step := range t.steps {
		step.Text = placeholder.ReplaceAllStringFunc(step.Text, value)
		steps = append(steps, step.Running(placeholder.ReplaceAllStringFunc(step.Command, value)))
	}
	return steps
}
