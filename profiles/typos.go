package profiles

import (
	"regexp"
	"strings"

	"gopkg.in/yaml.v3"
)

// typos knows the common slips on one line, for which package yaml names only what it expected.
type typos struct {
	keys                map[string]key // by name, without the section
	keyed, star, square *regexp.Regexp
}

func newTypos() typos {
	t := typos{keys: map[string]key{},
		keyed:  regexp.MustCompile(`^\s*([a-z_]+)(:\s|:$|:|\s*[=：]|\s+[^\s:])`),
		star:   regexp.MustCompile(`(?:^\s*|^\s*-\s+|[\[,]\s*|:\s+)(\*[^\s,\]]*)`),
		square: regexp.MustCompile(`(?:^|[\s\[,])(\[[0-9a-fA-F:]+\]:[0-9]+)`)}
	for _, top := range schema() {
		t.keys[top.name] = top
		for _, k := range top.keys {
			t.keys[k.name] = k
		}
	}
	return t
}

const noSpace = "a space is missing after the colon"

// find returns the slip on a line, or "".
func (t typos) find(text string) (what, accepted string) {
	l := lineOf(text, "")
	line := l.code
	if line == "" {
		return "", ""
	}
	if strings.Contains(l.indent, "\t") {
		return "is indented with a tab", "spaces"
	}
	if strings.HasPrefix(line, "```") {
		return "is a Markdown code fence", "only the lines between the fences"
	}
	inList := true
	if m := t.keyed.FindStringSubmatch(line); m != nil {
		k, known := t.keys[m[1]]
		inList = k.list
		switch form := `"` + m[1] + `: …"`; {
		case !known || m[2] != ":" && m[2][0] == ':' || strings.HasSuffix(line, m[1]+":"):
		case m[2] == ":":
			return noSpace, form
		default:
			return "the key must be followed by an ASCII colon", form
		}
	}
	if m := t.star.FindStringSubmatch(line); m != nil && inList {
		return "a pattern that begins with * needs quotes", shown(m[1])
	}
	if m := t.square.FindStringSubmatch(line); m != nil {
		return "an IPv6 address in brackets needs quotes", shown(m[1])
	}
	return "", ""
}

// rejectTypos reports the slips on all lines, if the first is at or before the line at which package yaml gave up.
// Otherwise that has another cause.
func (d *decoder) rejectTypos(gaveUp int) (found bool) {
	t := newTypos()
	for i, line := range strings.Split(string(d.text), "\n") {
		if i >= gaveUp && !found {
			break
		}
		if what, accepted := t.find(line); what != "" {
			d.reject(i+1, "", what, accepted)
			found = true
		}
	}
	return found
}

// rejectTypoIn reports the slip that has turned keys into the single value v, as in "quota:2GiB".
func (d *decoder) rejectTypoIn(v *yaml.Node, path string) bool {
	what, accepted := newTypos().find(v.Value)
	if what != "" {
		d.reject(v.Line, path, what, accepted)
	}
	return what != ""
}
