// Package settings treats a profile as keys with values: it compares the profiles of boards, and lays an edition of the
// fleet's settings over a profile file.
package settings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster/profiles"
)

// Values maps keys such as "etcd.quota" to their YAML values, spelt as a profile is printed. It never holds the secret.
type Values map[string]string

// Scope says for whom a key is set.
type Scope int

// The scopes.
const (
	Rolling  Scope = iota // the same on all boards, and an edition can change it
	Fixed                 // the same on all boards, and set only in the file
	PerBoard              // describes one board
)

// ScopeOf returns a key's scope, and for a key that does not roll, why.
func ScopeOf(key string) (scope Scope, why string) {
	switch key {
	case "cluster":
		return Fixed, "the name of a cluster never changes"
	case "discovery.gossip_port", "etcd.client_port", "etcd.peer_port", "etcd.tls":
		return Fixed, "boards with the old and the new value could not talk to each other"
	case "owner_keys":
		return Fixed, "only root on a board decides whom that board trusts"
	case "founding", "accept_data_loss", "network.cidr", "network.interface":
		return PerBoard, "it describes one board"
	}
	return Rolling, ""
}

// Of returns all values of a profile, in one spelling for each meaning.
func Of(p *profiles.Profile) Values {
	v := Values{"network.cidr": `""`, "network.interface": `""`}
	for _, l := range lines(p.Canonical().YAML(false)) {
		if l.key != "" {
			v[l.key] = l.value
		}
	}
	return v
}

// defaults returns the values of a profile that sets nothing.
func defaults() Values {
	p, err := profiles.ParseSettings("", []byte("cluster: any\n"))
	if err != nil {
		return nil
	}
	return Of(p)
}

// line is a line of a printed profile. key is "" for a section's head and for the secret.
type line struct{ text, key, value string }

func lines(yaml []byte) (all []line) {
	section := ""
	for text := range strings.Lines(string(yaml)) {
		text = strings.TrimSuffix(text, "\n")
		key, value, _ := strings.Cut(strings.TrimSpace(text), ":")
		if strings.HasPrefix(text, " ") {
			key = section + "." + key
		} else {
			section = key
		}
		if value = strings.TrimSpace(value); value == "" || value == "{}" || strings.HasPrefix(key, "secret") {
			key = ""
		}
		all = append(all, line{text, key, value})
	}
	return all
}

// Parse reads the text of String.
func Parse(text string) Values {
	v := Values{}
	for l := range strings.Lines(text) {
		if key, value, ok := strings.Cut(strings.TrimSuffix(l, "\n"), ": "); ok {
			v[key] = value
		}
	}
	return v
}

// String returns one line per key, sorted.
func (v Values) String() string {
	var b strings.Builder
	for _, key := range v.Keys() {
		b.WriteString(key + ": " + v[key] + "\n")
	}
	return b.String()
}

// Keys returns the keys, sorted.
func (v Values) Keys() []string { return slices.Sorted(maps.Keys(v)) }

// Only returns the values of the given scopes.
func (v Values) Only(scopes ...Scope) Values {
	out := maps.Clone(v)
	maps.DeleteFunc(out, func(key, _ string) bool {
		scope, _ := ScopeOf(key)
		return !slices.Contains(scopes, scope)
	})
	return out
}

// Differing returns the keys that both have, with different values. A key that one version lacks is unknown, not
// different.
func (v Values) Differing(o Values) []string {
	return slices.DeleteFunc(v.Keys(), func(key string) bool {
		other, known := o[key]
		return !known || other == v[key]
	})
}

// Ruling returns the values of an edition that apply to a profile file. base is the file's values when the board took
// the edition: a key that was changed in the file since then is left out.
func Ruling(file *profiles.Profile, edition, base Values) Values {
	own, ruling := Of(file), edition.Only(Rolling)
	maps.DeleteFunc(ruling, func(key, _ string) bool {
		now, known := own[key]
		then, had := base[key]
		if !had && known && len(base) > 0 {
			then, had = defaults()[key] // the board took the edition with a version that lacked the key
		}
		return !known || had && now != then
	})
	return ruling
}

// Over returns the profile with these values in place of its own. The values come from other boards, so the result is
// checked like a file, and must agree with the profile in every key that does not roll.
func (v Values) Over(file *profiles.Profile) (*profiles.Profile, error) {
	if len(v) == 0 {
		return file, nil
	}
	var text strings.Builder
	for _, l := range lines(file.YAML(true)) {
		if value, set := v[l.key]; set && l.key != "" {
			l.text = strings.TrimSuffix(l.text, l.value) + value
		}
		text.WriteString(l.text + "\n")
	}
	p, err := profiles.Parse("the settings", []byte(text.String()))
	if problems, ok := err.(profiles.Problems); ok {
		return nil, fmt.Errorf("%s: %s", problems[0].Key, problems[0].What)
	} else if err != nil {
		return nil, err
	}
	if keys := Of(p).Only(Fixed, PerBoard).Differing(Of(file)); len(keys) > 0 || p.Secret != file.Secret {
		return nil, fmt.Errorf("it would change keys that only the file may set: %s", strings.Join(keys, ", "))
	}
	p.SecretFile = file.SecretFile
	return p, nil
}

// Annotated prints a profile with the secret masked, and a comment behind each key that comments has one for.
func Annotated(p *profiles.Profile, comments map[string]string) string {
	var text strings.Builder
	for _, l := range lines(p.YAML(false)) {
		if comment := comments[l.key]; comment != "" {
			l.text += " # " + comment
		}
		text.WriteString(l.text + "\n")
	}
	return text.String()
}
