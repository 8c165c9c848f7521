package profiles

import (
	"regexp"
	"slices"
	"strings"
)

// Clean returns the text to install for a valid profile. Older versions read it too, so a board can go back to one:
// the text is UTF-8, and each value has its clean spelling. Comments and layout stay, unless a value cannot be replaced
// where it stands. The secret is taken in from a secret_file that is relative, or that older versions cannot read.
func Clean(file string, data []byte) ([]byte, error) {
	d := read(file, data, Secret{})
	switch {
	case len(d.problems) > 0:
		return nil, d.problems.ordered()
	case d.secretStaysBehind:
		return d.profile.Portable(), nil
	case !d.respelt:
		return Text(data), nil
	}
	text := d.edited()
	if again := read(file, text, Secret{}); len(again.problems) > 0 || again.respelt || !again.profile.Equal(d.profile) {
		return d.profile.Portable(), nil
	}
	return text, nil
}

// edit replaces a value in the text of a profile. line and column count characters from 1.
type edit struct {
	line, column int
	old, clean   string
}

// edited applies the edits that fit. Clean checks the result.
func (d *decoder) edited() []byte {
	lines := strings.Split(string(d.text), "\n")
	for _, e := range slices.Backward(d.edits) {
		if e.line > len(lines) {
			continue
		}
		line := []rune(lines[e.line-1])
		at := min(e.column-1, len(line))
		if rest, fits := strings.CutPrefix(string(line[at:]), e.old); fits {
			lines[e.line-1] = string(line[:at]) + e.clean + rest
		}
	}
	text := []byte(strings.Join(lines, "\n"))
	if d.emptyDocuments {
		text = regexp.MustCompile(`(?m)^(---|\.\.\.)`).ReplaceAll(text, []byte("#$1"))
	}
	return text
}
