package card

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"sort"
	"strings"
	"time"
	"unicode/utf8"

	"gopkg.in/yaml.v3"
)

// Why cloud-init's parser, PyYAML, rejects a text. Each follows "line N". None quotes the text, which may hold passwords.
var (
	errEncoding   = errors.New("is not UTF-8")
	errSyntax     = errors.New("is not valid YAML")
	errTab        = errors.New("has a tab, which is allowed only in quotes, comments and text blocks")
	errTag        = errors.New(`has a value that begins with "!", which needs quotes`)
	errAlias      = errors.New(`has a value that begins with "*", which needs quotes`)
	errBareSign   = errors.New(`has a bare "=" or "<<", which needs quotes`)
	errAnchor     = errors.New(`repeats an anchor, which is a word that begins with "&"`)
	errKey        = errors.New(`has a list or a mapping as a key. A value that begins with "{" or "[" may need quotes`)
	errMerge      = errors.New(`has a "<<" that is not followed by a mapping`)
	errDate       = errors.New("has a date that does not exist")
	errDocuments  = errors.New("begins a second YAML document")
	errNotMapping = errors.New(`does not have the form "key: value"`)
)

// tabPlaceholder stands in for a tab, which Go's parser would take for a space. It is a character for private use.
const tabPlaceholder = "\uf8f0"

var (
	// The parsers also differ in two escapes of a double-quoted text: PyYAML has \/ but not \'.
	likePyYAML = strings.NewReplacer("\\\t", `\t`+tabPlaceholder, "\t", tabPlaceholder, `\/`, `\n/`, `\'`, `\q'`)
	knownTags  = strings.Fields("!!null !!bool !!int !!float !!binary !!timestamp !!omap !!pairs !!set !!str !!seq " +
		"!!map !!merge !!python/unicode")
	bareDate = regexp.MustCompile(`^\d{4}-\d\d-\d\d$`)
)

// parseMapping reads a YAML file as cloud-init does. Its error names the line.
func parseMapping(text string) (mapping, error) {
	root, err := parse(text)
	if err == nil {
		return mapping{root}, nil
	}
	// The parser's own line is often that of the enclosing block. So this finds the shortest text that fails likewise.
	lines := slices.Collect(strings.Lines(text))
	failure := func(count int) error {
		_, err := parse(strings.Join(lines[:count], ""))
		return err
	}
	line := sort.Search(len(lines), func(n int) bool { return fmt.Sprint(failure(n)) == err.Error() })
	// A tab or a missing colon may upset the parser only in the next line.
	if before := failure(max(line-1, 0)); before == errTab || before == errNotMapping {
		return parseMapping(strings.Join(lines[:line-1], ""))
	}
	if errors.Is(err, errSyntax) {
		if err = errSyntax; strings.Contains(lines[line-1], "\t") {
			err = errTab
		}
	}
	return mapping{}, fmt.Errorf("line %d %w", line, err)
}

// parse returns nil for a text without content. Its errors may quote the text.
func parse(text string) (*yaml.Node, error) {
	if !utf8.ValidString(text) {
		return nil, errEncoding
	}
	var document yaml.Node
	decoder := yaml.NewDecoder(strings.NewReader(likePyYAML.Replace(text)))
	switch err := decoder.Decode(&document); {
	case errors.Is(err, io.EOF):
		return nil, nil
	case err != nil && strings.Contains(err.Error(), "unknown anchor"):
		return nil, errAlias
	case err != nil:
		return nil, fmt.Errorf("%w: %w", errSyntax, err)
	}
	root := document.Content[0]
	if err := checkNode(root, false, map[string]bool{}); err != nil {
		return nil, err
	}
	if root.Kind != yaml.MappingNode && root.Tag != "!!null" {
		return nil, errNotMapping
	}
	switch err := decoder.Decode(new(yaml.Node)); {
	case err == nil:
		return nil, errDocuments
	case !errors.Is(err, io.EOF):
		return nil, fmt.Errorf("%w: %w", errSyntax, err)
	}
	return root, nil
}

// checkNode finds what Go's parser accepts, and PyYAML does not.
func checkNode(n *yaml.Node, isKey bool, anchors map[string]bool) error {
	isBare := n.Kind == yaml.ScalarNode && n.Style == 0
	switch {
	case n.Kind == yaml.ScalarNode && n.Style&^yaml.TaggedStyle == 0 && strings.Contains(n.Value, tabPlaceholder):
		return errTab
	case n.Style&yaml.TaggedStyle != 0 && !slices.Contains(knownTags, n.Tag):
		return errTag
	case n.Anchor != "" && anchors[n.Anchor]:
		return errAnchor
	case isKey && resolved(n).Kind != yaml.ScalarNode:
		return errKey
	case isBare && !isKey && (n.Value == "=" || n.Value == "<<"):
		return errBareSign
	case isBare && bareDate.MatchString(n.Value):
		if date, err := time.Parse(time.DateOnly, n.Value); err != nil || date.Year() == 0 {
			return errDate
		}
	}
	anchors[n.Anchor] = true
	for i, child := range n.Content {
		isKey := n.Kind == yaml.MappingNode && i%2 == 0
		if err := checkNode(child, isKey, anchors); err != nil {
			return err
		}
		if isKey && child.Tag == "!!merge" && slices.ContainsFunc(items(n.Content[i+1]), isNoMapping) {
			return errMerge
		}
	}
	return nil
}

func isNoMapping(n *yaml.Node) bool { return resolved(n).Kind != yaml.MappingNode }

func resolved(n *yaml.Node) *yaml.Node {
	if n.Alias != nil {
		return n.Alias
	}
	return n
}

// items returns the items of a list, or else the node itself.
func items(n *yaml.Node) []*yaml.Node {
	switch {
	case n == nil:
		return nil
	case resolved(n).Kind == yaml.SequenceNode:
		return resolved(n).Content
	}
	return []*yaml.Node{n}
}

// mapping looks keys up in a node. It has none if the node is nil, or of another kind.
type mapping struct{ node *yaml.Node }

// get returns the value of a key, or nil. Of repeated keys, the last one wins.
func (m mapping) get(key string) (value *yaml.Node) {
	if m.node == nil || isNoMapping(m.node) {
		return nil
	}
	for pair := range slices.Chunk(resolved(m.node).Content, 2) {
		if pair[0].Value == key {
			value = resolved(pair[1])
		}
	}
	return value
}

func (m mapping) sub(key string) mapping { return mapping{m.get(key)} }

// text returns the value of a key as it is written, or "".
func (m mapping) text(key string) string {
	if value := m.get(key); value != nil && value.Tag != "!!null" {
		return value.Value
	}
	return ""
}

// isOn and isOff follow cloud-init, for which a value can be neither.
func (m mapping) isOn(key string) bool  { return m.isOneOf(key, "true", "1", "on", "yes") }
func (m mapping) isOff(key string) bool { return m.isOneOf(key, "false", "0", "off", "no") }

func (m mapping) isOneOf(key string, words ...string) bool {
	return slices.Contains(words, strings.ToLower(m.text(key)))
}
