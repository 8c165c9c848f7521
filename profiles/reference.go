package profiles

// Key describes one key of the profile. docs/reference/profile.md and muster.yaml(5) are generated from these.
type Key struct {
	Section  string // "" at the top level
	Name     string
	Type     string
	Default  string // a YAML value in backquotes, or words
	Accepted string // as in error messages; for a list, what each item may be
	Help     string // sentences, with literal text in backquotes
}

// Keys describes all keys, in the order in which a profile is written.
func Keys() []Key {
	values := defaults().Settings()
	var all []Key
	add := func(section string, k key) {
		if value := values[join(section, k.name)]; k.byDefault == "" && value != "" {
			k.byDefault = "`" + value + "`"
		}
		all = append(all, Key{section, k.name, k.kind, k.byDefault, k.accepted, k.help})
	}
	for _, top := range schema() {
		if top.keys == nil {
			add("", top)
		}
		for _, k := range top.keys {
			add(top.name, k)
		}
	}
	return all
}
