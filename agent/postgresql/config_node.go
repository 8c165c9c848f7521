package postgresql

import "gopkg.in/yaml.v3"

// node is a value in a YAML document.
type node struct{ *yaml.Node }

// parseNode is for constant texts.
func parseNode(text string) node {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		panic(err)
	}
	return node{document.Content[0]}
}

func (n node) find(key string) *yaml.Node {
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			return n.Content[i+1]
		}
	}
	return nil
}

func (n node) has(key string) bool { return n.find(key) != nil }

// at returns the value at a path, and adds the mappings that are missing on the way.
func (n node) at(path ...string) node {
	for _, key := range path {
		if n.Kind != yaml.MappingNode { // a section without any entry
			*n.Node = yaml.Node{Kind: yaml.MappingNode}
		}
		if !n.has(key) {
			n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, &yaml.Node{Kind: yaml.MappingNode})
		}
		n = node{n.find(key)}
	}
	return n
}

// setDefault gives a key a value in YAML, unless it has one.
func (n node) setDefault(key, value string) {
	if !n.has(key) {
		*n.at(key).Node = *parseNode(value).Node
	}
}

func (n node) setPlain(value string) { n.set(value, 0) }

func (n node) setQuoted(value string) { n.set(value, yaml.DoubleQuotedStyle) }

func (n node) set(value string, style yaml.Style) {
	if n.Kind == yaml.ScalarNode && n.Value == value {
		return
	}
	n.Kind = yaml.ScalarNode
	n.Tag = "!!str"
	n.Value = value
	n.Style = style
}
