package profiles

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"muster/internal/spelling"
)

// decoder walks the nodes of a profile and collects all problems. It decodes by
// hand because yaml.Unmarshal stops at the first error, loses the lines, and
// takes `boards: 010` and doubled keys its own way.
type decoder struct {
	file     string
	profile  *Profile
	problems Problems
	lines    map[string]int  // line of each key that is present
	bad      map[string]bool // keys that have a problem; checks that need them are left out

	text   []byte
	secret Secret // stands in for the profile's; zero: none
	stored bool   // see ParseKnown
}

func newDecoder(file string, secret Secret) *decoder {
	return &decoder{file: file, secret: secret, profile: defaults(), lines: map[string]int{}, bad: map[string]bool{}}
}

func (d *decoder) reject(line int, key, what, accepted string) {
	d.problems = append(d.problems, Problem{File: d.file, Line: line, Key: key, What: what, Accepted: accepted})
	d.bad[key] = true
}

func (d *decoder) unknown(line int, key, typed, meant string, keys []key) {
	p := Problem{File: d.file, Line: line, Key: key, What: "unknown key", Accepted: names(keys), Unknown: true,
		Meant: meant}
	if section, name, nested := strings.Cut(key, "."); nested && find(keys, section) != nil {
		p.Meant = key
		p.What += fmt.Sprintf(". Write %q on an indented line below %q", name+":", section+":")
	} else if name, _, glued := strings.Cut(typed, ":"); glued && find(keys, name) != nil {
		p.Meant, p.What, p.Accepted = name, noSpace, ""
	} else if meant != "" {
		p.What += fmt.Sprintf(" (did you mean %q?)", meant)
	}
	d.problems = append(d.problems, p)
}

// structure refuses what makes YAML surprising: anchors, aliases, merge keys
// and tags. Nothing is expanded, so nothing can grow.
func (d *decoder) structure(n *yaml.Node, path string, depth int) {
	switch {
	case n.Kind == yaml.AliasNode || n.Anchor != "":
		d.reject(n.Line, path, "YAML anchors and aliases are not supported", "a literal value")
	case n.Style&yaml.TaggedStyle != 0:
		d.reject(n.Line, path, "YAML tags are not supported", "a literal value")
	}
	for i, child := range n.Content {
		childPath := path
		// Deeper paths are never valid, and would grow with every level.
		if n.Kind == yaml.MappingNode && i%2 == 1 && depth < 2 {
			childPath = join(path, n.Content[i-1].Value)
		}
		d.structure(child, childPath, depth+1)
	}
}

// mapping decodes one level of keys. path is "" at the top.
func (d *decoder) mapping(n *yaml.Node, path string, keys []key) {
	for i := 0; i+1 < len(n.Content); i += 2 {
		name, value := n.Content[i], n.Content[i+1]
		switch {
		case name.Kind == yaml.AliasNode:
			continue // structure has reported it
		case name.Kind != yaml.ScalarNode:
			d.reject(name.Line, path, "has "+kindOf(name)+" as a key", names(keys))
			continue
		case name.ShortTag() == "!!merge":
			d.reject(name.Line, path, "YAML merge keys (<<) are not supported", "keys that are written out")
			continue
		}
		full := join(path, name.Value)
		k := find(keys, name.Value)
		if k == nil {
			d.unknown(name.Line, full, name.Value, suggestion(path, name.Value, keys), keys)
			continue
		}
		if first, doubled := d.lines[full]; doubled {
			d.reject(name.Line, full, fmt.Sprintf("is set twice, first on line %d", first), "each key once")
			continue
		}
		d.lines[full] = name.Line
		d.value(name.Line, full, value, k)
	}
}

func (d *decoder) value(line int, path string, v *yaml.Node, k *key) {
	switch {
	case v.Kind == yaml.AliasNode:
		d.bad[path] = true // structure has reported it
	case k.name == "secret" && !d.secret.IsZero():
	case path == "zones":
		d.zones(line, v)
	case k.keys != nil:
		switch {
		case isNull(v): // all keys of the section are commented out
		case v.Kind == yaml.MappingNode:
			d.mapping(v, path, k.keys)
		case !d.rejectTypoIn(v, path):
			d.reject(line, path, "is "+kindOf(v)+", not a section", "the keys "+names(k.keys))
		}
	case k.list:
		d.list(line, path, v, k)
	default:
		d.scalar(line, path, v, k)
	}
}

func (d *decoder) list(line int, path string, v *yaml.Node, k *key) {
	accepted := "a list ([] for none) in which each item is " + k.accepted
	switch {
	case v.Kind == yaml.SequenceNode:
		for i, item := range v.Content {
			d.scalar(item.Line, fmt.Sprintf("%s[%d]", path, i), item, k)
		}
	case isNull(v):
	case v.Kind != yaml.ScalarNode:
		d.reject(line, path, "is "+kindOf(v)+", not a list", accepted)
	case strings.HasPrefix(v.Value, "-"):
		d.reject(v.Line, path, "a space is missing after the dash", accepted)
	case spelling.None(v.Value):
		d.reject(line, path, shown(v.Value)+" is ambiguous: it could be a name or mean an empty list", accepted)
	default:
		d.setSpelt(line, path, items(v.Value), k)
	}
}

func (d *decoder) scalar(line int, path string, v *yaml.Node, k *key) {
	switch {
	case v.Kind == yaml.AliasNode:
		d.bad[path] = true // structure has reported it
	case v.Kind != yaml.ScalarNode:
		d.reject(line, path, "is "+kindOf(v)+", not a single value", k.accepted)
	case isNull(v):
		d.reject(line, path, "has no value", k.accepted)
	case !d.stored && strings.ContainsRune(v.Value, utf8.RuneError):
		d.reject(line, path, "is not UTF-8 text", k.accepted) // behind a # that began no comment
	case k.set(d.profile, scalar{text: v.Value, typed: v.Value}) == nil:
	default:
		values := []string{v.Value}
		if several := items(v.Value); k.list && len(several) > 0 {
			values = several
		}
		d.setSpelt(line, path, values, k)
	}
}

// setSpelt sets values in any usual spelling.
func (d *decoder) setSpelt(line int, path string, values []string, k *key) {
	for i, typed := range values {
		text, err := k.respell(typed)
		if err == nil {
			err = k.set(d.profile, scalar{text: text, typed: typed})
		}
		if err != nil && i > 0 && strings.Contains(values[0], "://") && !strings.Contains(typed, "://") {
			// It is probably the rest of the URL before it.
			err = fmt.Errorf(`was split at a comma or semicolon, and item %d %w. To keep a URL in one piece, write `+
				`it as ["URL"]`, i+1, err)
		}
		if err != nil {
			d.reject(line, path, err.Error(), k.accepted)
		}
	}
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

func kindOf(n *yaml.Node) string {
	switch {
	case n.Kind == yaml.MappingNode:
		return "a section of keys"
	case n.Kind == yaml.SequenceNode:
		return "a list"
	case isNull(n):
		return "empty"
	}
	return "a single value"
}

// join makes a dotted path that is safe to show.
func join(path, name string) string {
	if strings.ContainsFunc(name, func(r rune) bool { return !isBase64URL(r) && r != '.' }) {
		name = shown(name)
	}
	if len(name) > shownRunes || strings.HasPrefix(shown(name), `"(masked`) {
		name = shown(name)
	}
	if path == "" {
		return name
	}
	return path + "." + name
}

func find(keys []key, name string) *key {
	for i := range keys {
		if keys[i].name == name {
			return &keys[i]
		}
	}
	return nil
}

func names(keys []key) string {
	all := make([]string, len(keys))
	for i, k := range keys {
		all[i] = k.name
	}
	return strings.Join(all, ", ")
}

// suggestion names the key that was probably meant: one of the same section
// that differs by a typing mistake, or the same key in another section.
func suggestion(path, name string, keys []key) string {
	best, distance := "", 3
	name = strings.ToLower(name)
	for _, k := range keys {
		if n := spelling.Distance(name, k.name, distance); n < distance && n < len(k.name) {
			best, distance = join(path, k.name), n
		}
	}
	for _, k := range schema() {
		if best == "" && (find(k.keys, name) != nil || path != "" && k.name == name) {
			best = k.name
			if k.name != name {
				best = k.name + "." + name
			}
		}
	}
	return best
}
