package profiles

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"muster/internal/settings"
	"muster/internal/spelling"
)

// Assign returns the profile of a board with the current values, after the typed ones have replaced theirs. Those are
// as on a command line: in any usual spelling, with or without quotes, and empty for the default. If current is nil,
// each typed value is checked only by itself, and there is no profile.
//
// The error is Problems, without a file or lines. As with ParseSettings, the secret is a placeholder.
func Assign(current, typed settings.Values) (*Profile, error) {
	d := newDecoder("", placeholder())
	for _, path := range typed.Keys() {
		if keyAt(path) == nil {
			d.problems = append(d.problems, unknownKey(path))
		}
	}
	// Of two keys that conflict, the one on the later line is blamed.
	const currentLine, typedLine = 1, 2
	for _, path := range paths() {
		line := typedLine
		text, isTyped := typed[path]
		if !isTyped {
			line, text = currentLine, current[path]
		}
		if text = strings.TrimSpace(text); text == "" || !isTyped && text == `""` {
			continue
		}
		if !utf8.ValidString(text) {
			d.reject(line, path, "is not UTF-8 text", keyAt(path).accepted)
			continue
		}
		if what, accepted := lookalike(text); isTyped && what != "" {
			d.reject(line, path, what, accepted)
			continue
		}
		d.lines[path] = line
		before, value := len(d.problems), typedValue(keyAt(path), text)
		d.structure(value, path, 2)
		d.value(line, path, value, keyAt(path))
		for i := before; i < len(d.problems); i++ {
			d.problems[i].What = withShownValue(d.problems[i].What, path, text)
		}
	}
	if current != nil {
		d.crossCheck(currentLine)
	}
	switch {
	case len(d.problems) > 0:
		return nil, d.problems
	case current == nil:
		return nil, nil
	}
	return d.profile, nil
}

// paths returns the dotted names of all keys that have a value.
func paths() (all []string) {
	for _, top := range schema() {
		if top.keys == nil {
			all = append(all, top.name)
		}
		for _, k := range top.keys {
			all = append(all, top.name+"."+k.name)
		}
	}
	return all
}

// keyAt returns the key of a dotted name. It is nil for a section.
func keyAt(path string) *key {
	first, name, nested := strings.Cut(path, ".")
	switch top := find(schema(), first); {
	case top != nil && nested:
		return find(top.keys, name)
	case top != nil && top.keys == nil:
		return top
	}
	return nil
}

// unknownKey suggests the keys that a dotted name resembles.
func unknownKey(path string) Problem {
	p := Problem{Key: join("", path), What: "unknown key", Unknown: true}
	path = strings.ReplaceAll(strings.ToLower(path), "-", "_")
	first, _, nested := strings.Cut(path, ".")
	name := path[strings.LastIndex(path, ".")+1:]

	var closest []string
	distance := 3
	for _, known := range paths() {
		// A key without its section, or in the wrong one, counts as one mistake.
		short := known[strings.LastIndex(known, ".")+1:]
		n := spelling.Distance(path, known, 3)
		if m := spelling.Distance(name, short, 2); m < 2 && len(short) > 2 {
			n = min(n, m+1)
		}
		if n < distance {
			closest, distance = nil, n
		}
		if n == distance && n < 3 {
			closest = append(closest, known)
		}
	}
	section := find(schema(), first)
	switch {
	case first == "zones" && nested:
		p.What, p.Accepted = "one zone cannot be set by itself", "all zones at once, as in zones='{left: [a], right: [b]}'"
	case section != nil && section.keys != nil && (!nested || closest == nil):
		p.Accepted = first + "." + strings.ReplaceAll(names(section.keys), ", ", ", "+first+".")
	case closest != nil:
		p.Meant = closest[0]
		p.What += fmt.Sprintf(` (did you mean "%s"?)`, strings.Join(closest, `" or "`))
	}
	return p
}

// typedValue reads a value as YAML only if it is in quotes or brackets. Anything else is literal text, because a shell
// has removed the quotes that a file needs around *-wifi, [::1]:7980 or a path with a #.
func typedValue(k *key, text string) *yaml.Node {
	openers := `"'`
	if k.list || k.name == "zones" {
		openers += "[{"
	}
	if strings.IndexAny(text, openers) == 0 {
		var doc yaml.Node
		if yaml.Unmarshal([]byte("value: "+text), &doc) == nil && len(doc.Content[0].Content) == 2 {
			return doc.Content[0].Content[1]
		}
	}
	if k.list && strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
		text = text[1 : len(text)-1]
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
}

// withShownValue masks the parts of a typed value that a problem quotes.
func withShownValue(what, path, typed string) string {
	return regexp.MustCompile(`"(\\.|[^"\\])*"`).ReplaceAllStringFunc(what, func(quoted string) string {
		if part, err := strconv.Unquote(quoted); err == nil && strings.Contains(typed, part) {
			return settings.Shown(path, quoted)
		}
		return quoted
	})
}
