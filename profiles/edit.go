package profiles

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"gopkg.in/yaml.v3"

	"muster/internal/settings"
)

// Edit returns a profile's file with these values, which are spelt as in [Profile.Settings]. All other lines, the
// comments and the line endings stay, but the result has no byte order mark and is never UTF-16. A default becomes a
// comment, as in a new profile. Edit fails unless the result parses and differs only in these keys.
func Edit(data []byte, values settings.Values) ([]byte, error) {
	before, err := ParseSettings("", data)
	if err != nil {
		return nil, firstProblem("it is not valid", err)
	}
	want := before.Settings()
	changed := values.Differing(want)
	if len(changed) == 0 {
		return data, nil
	}
	maps.Copy(want, values)
	// The defaults of these two depend on each other.
	if _, set := KeyLines(data)["voters"]; !set && slices.Contains(changed, "boards") {
		changed = append(changed, "voters")
	}
	// The fleet keeps its number of boards, so the file's must not fall along with voters.
	voters, _ := strconv.Atoi(want["voters"])
	if _, set := KeyLines(data)["boards"]; !set && slices.Contains(changed, "voters") && voters < before.Boards {
		changed = append(changed, "boards")
	}
	f := newEditor(string(decoded(data)), KeyLines(data)["cluster"])
	for _, path := range paths() {
		if slices.Contains(changed, path) {
			f.set(path, want[path])
		}
	}
	data = []byte(f.String())
	after, err := ParseSettings("", data)
	if problems, ok := errors.AsType[Problems](err); ok && problems[0].Key != "" && problems[0].Accepted != "" {
		return nil, firstProblem("it would not be valid with the new values", err)
	} else if err != nil {
		return nil, errLayout
	}
	if _, set := KeyLines(data)["boards"]; !set {
		delete(want, "boards") // it follows voters
	}
	if len(want.Differing(after.Settings())) > 0 {
		return nil, errLayout
	}
	return data, nil
}

var errLayout = errors.New("its layout cannot be edited automatically")

// firstProblem does not wrap Problems, which a command would print as the mistakes of a file.
func firstProblem(what string, err error) error {
	if problems, ok := errors.AsType[Problems](err); ok {
		return fmt.Errorf("%s (%s)", what, strings.TrimPrefix(problems[0].Key+": "+problems[0].What, ": "))
	}
	return err
}

// line is a line of a profile in four parts, which together are its text.
type line struct{ indent, code, comment, end string }

// quotedOrComment finds strings in quotes, and each # that could begin a comment. A quote begins a string only at the
// start of a value, and a # begins a comment only after a space.
var quotedOrComment = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(^|[ \t\[{,])("(\\.|[^"\\])*"|'([^']|'')*')|(^|[ \t])#`)
})

// lineOf takes a line apart. The comment includes the spaces before it.
func lineOf(text, end string) line {
	rest := strings.TrimLeft(text, " \t")
	code := strings.TrimRight(rest[:commentStart(rest)], " \t")
	return line{text[:len(text)-len(rest)], code, rest[len(code):], end}
}

// commentStart returns where the comment of a line without indentation begins, or its length if it has none.
func commentStart(text string) int {
	// Most of a profile is comments, and searching them would take most of the time to parse it.
	if strings.HasPrefix(text, "#") {
		return 0
	}
	for _, at := range quotedOrComment().FindAllStringIndex(text, -1) {
		if text[at[1]-1] == '#' {
			return at[0]
		}
	}
	return len(text)
}

// entry returns the key that a line sets, and the beginning of its value.
func (l line) entry() (name, value string) {
	name, value, found := strings.Cut(l.code, ":")
	if !found {
		return "", ""
	}
	return strings.Trim(name, `"' `), strings.TrimSpace(value)
}

// withValue keeps the spelling of the key and the spaces after its colon.
func (l line) withValue(value string) line {
	_, old := l.entry()
	if l.code = strings.TrimSuffix(l.code, old); old == "" {
		l.code += " "
	}
	l.code = strings.TrimSpace(l.code + value)
	return l
}

// uncommented returns the line that a comment would be without its #.
func (l line) uncommented() line {
	if l.code != "" {
		return line{}
	}
	return lineOf(l.indent+strings.TrimLeft(l.comment, "#"), l.end)
}

func (l line) commented() line {
	return line{indent: l.indent, comment: "#" + l.code + l.comment, end: l.end}
}

// isMarker reports whether a line begins or ends a YAML document.
func (l line) isMarker() bool { return l.code == "---" || l.code == "..." }

// editor changes a profile line by line. Encoding the parsed YAML again would lose blank lines and move comments.
type editor struct {
	lines  []line
	indent string // of the top-level keys
	end    string // of a new line
}

// newEditor takes the indentation from the line of some top-level key, counted from 1.
func newEditor(text string, keyLine int) *editor {
	f := &editor{end: "\n"}
	for _, m := range regexp.MustCompile(`([^\r\n]*)(\r\n|\r|\n|$)`).FindAllStringSubmatch(text, -1) {
		if m[0] != "" {
			f.lines = append(f.lines, lineOf(m[1], m[2]))
		}
	}
	if l := f.lines[min(keyLine, len(f.lines))-1]; l.end != "" {
		f.end = l.end
	}
	f.indent = f.lines[min(keyLine, len(f.lines))-1].indent
	return f
}

func (f *editor) String() string {
	var b strings.Builder
	for i, l := range f.lines {
		if l.end == "" && i < len(f.lines)-1 {
			l.end = f.end
		}
		b.WriteString(l.indent + l.code + l.comment + l.end)
	}
	return b.String()
}

func (f *editor) set(path, value string) {
	isDefault := value == defaultSettings()[path] && !alwaysWritten(path)
	section, name, nested := strings.Cut(path, ".")
	if !nested {
		at := f.place(path, f.indent, 0, f.documentEnd(), f.documentEnd())
		f.replace(at, value, isDefault)
		return
	}
	head := f.place(section, f.indent, 0, f.documentEnd(), f.documentEnd())
	if _, inline := f.lines[head].entry(); strings.HasPrefix(inline, "{") && inline != "{}" {
		f.lines[head] = f.lines[head].withValue(withEntry(inline, name, value))
		return
	} else if inline != "" { // an empty section
		f.lines[head] = f.lines[head].withValue("")
	}
	indent := ""
	if first := f.nextCode(head); first < f.valueEnd(head) {
		indent = f.lines[first].indent
	}
	f.replace(f.place(path, indent, head+1, f.sectionEnd(head), f.valueEnd(head)), value, isDefault)
	if f.valueEnd(head) == head+1 && !alwaysWritten(section) {
		f.lines[head] = f.lines[head].commented()
	}
}

// place returns the line of a key or a section between from and to. It uncomments that line if necessary, or else
// inserts it at orAt. indent is that of the keys beside it. In a section without keys it is "".
func (f *editor) place(path, indent string, from, to, orAt int) int {
	_, name, nested := strings.Cut(path, ".")
	if !nested {
		name = path
	}
	for i := from; i < to; i++ {
		if key, _ := f.lines[i].entry(); key == name && len(f.lines[i].indent) == len(indent) {
			return i
		}
	}
	firstKey := nested && indent == ""
	if firstKey {
		indent = f.indent + "  "
	}
	for i := from; i < to; i++ {
		// A comment within another key's value cannot become a key.
		l := f.lines[i].uncommented()
		if !isEntryOf(l, path) || f.continues(f.nextCode(i), indent) && keyAt(path) != nil {
			continue
		}
		if own := f.lines[i].indent; firstKey && len(own) > len(f.indent) {
			indent = own // the other comments of the section will then fit too
		}
		l.indent = indent
		f.lines[i] = l
		return i
	}
	f.lines = slices.Insert(f.lines, orAt, line{indent: indent, code: name + ":", end: f.end})
	return orAt
}

// isEntryOf tells a key or a section that was commented out from a sentence that begins with its name.
func isEntryOf(l line, path string) bool {
	name, value := l.entry()
	if name != path[strings.LastIndex(path, ".")+1:] {
		return false
	}
	if keyAt(path) == nil {
		return value == "" || value == "{}"
	}
	_, err := Assign(nil, settings.Values{path: value})
	return err == nil
}

// replace gives a key a value on one line. Of an old value on several lines, only the comments stay.
func (f *editor) replace(at int, value string, asComment bool) {
	for i := f.valueEnd(at) - 1; i > at; i-- {
		switch l := &f.lines[i]; {
		case l.code == "":
		case strings.TrimSpace(l.comment) == "":
			f.lines = slices.Delete(f.lines, i, i+1)
		default:
			l.code, l.comment = "", strings.TrimSpace(l.comment)
		}
	}
	if f.lines[at] = f.lines[at].withValue(value); asComment {
		f.lines[at] = f.lines[at].commented()
	}
}

// nextCode returns the next line that is more than a comment, or the number of lines.
func (f *editor) nextCode(after int) int {
	i := after + 1
	for i < len(f.lines) && f.lines[i].code == "" {
		i++
	}
	return i
}

// continues reports whether a line belongs to the value of an earlier key with this indentation.
func (f *editor) continues(i int, indent string) bool {
	if i >= len(f.lines) || f.lines[i].isMarker() {
		return false
	}
	l := f.lines[i]
	return len(l.indent) > len(indent) || len(l.indent) == len(indent) && strings.ContainsAny(l.code[:1], "-]}")
}

// valueEnd returns the line after the last one of a key's value.
func (f *editor) valueEnd(at int) int {
	last := at
	for f.continues(f.nextCode(last), f.lines[at].indent) {
		last = f.nextCode(last)
	}
	return last + 1
}

// sectionEnd is valueEnd with the comments that follow, up to one that is another section.
func (f *editor) sectionEnd(head int) int {
	end := f.valueEnd(head)
	for ; end < len(f.lines) && f.lines[end].code == ""; end++ {
		if name, value := f.lines[end].uncommented().entry(); value == "" && find(schema(), name) != nil {
			break
		}
	}
	return end
}

// documentEnd returns the line of the first marker that follows a key, or the number of lines.
func (f *editor) documentEnd() int {
	begun := false
	for i, l := range f.lines {
		if l.isMarker() && begun {
			return i
		}
		name, _ := l.entry()
		begun = begun || name != ""
	}
	return len(f.lines)
}

// withEntry sets a key in a section that is written as {key: value, …}. One that spans lines comes back as it is.
func withEntry(section, name, value string) string {
	var old, entry yaml.Node
	if yaml.Unmarshal([]byte(section), &old) != nil || yaml.Unmarshal([]byte(name+": "+value), &entry) != nil {
		return section
	}
	keys, pair := old.Content[0], entry.Content[0].Content
	at := 0
	for at < len(keys.Content) && keys.Content[at].Value != name {
		at += 2
	}
	keys.Content = slices.Replace(keys.Content, at, min(at+2, len(keys.Content)), pair...)
	text, err := yaml.Marshal(keys)
	if err != nil {
		return section
	}
	return strings.TrimSpace(string(text))
}
