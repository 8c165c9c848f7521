// Package settings treats a profile as a flat set of keys and values, which makes it easy to find what differs between
// boards and what a rollout would change. It also defines which keys can be rolled out. Package profiles converts
// between the two forms.
package settings

import (
	"maps"
	"slices"
	"strings"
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
		return Fixed, "a cluster cannot be renamed"
	case "discovery.gossip_port", "etcd.client_port", "etcd.peer_port", "etcd.tls":
		return Fixed, "boards with the new value could not communicate with boards that still have the old one"
	case "owner_keys":
		return Fixed, "only root on each board can change which signing keys that board trusts"
	case "hostname":
		return PerBoard, "only root on each board can change its host name"
	case "founding", "accept_data_loss", "network.cidr", "network.interface":
		return PerBoard, "it is set separately on each board"
	}
	return Rolling, ""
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

// Compared reports whether boards that differ in a key get a warning. `backup.to` rolls like other keys, but an owner
// may well set it only on the board that has the stick.
func Compared(key string) bool {
	scope, _ := ScopeOf(key)
	return scope != PerBoard && key != "backup.to"
}
