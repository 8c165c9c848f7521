package decision

import (
	"encoding/json"
	"slices"
	"strings"
)

// The prefixes of Patroni's keys, and of Muster's own keys about the database.
const (
	PatroniPrefix = "/service/main/"
	CardsPrefix   = "/cards/postgresql/"
)

// Patroni's keys, and the seal beside them.
const (
	LeaderKey     = PatroniPrefix + "leader"
	SyncKey       = PatroniPrefix + "sync"
	IdentifierKey = PatroniPrefix + "initialize"
	SealKey       = PatroniPrefix + "muster-seal"
	settingsKey   = PatroniPrefix + "config"
	failoverKey   = PatroniPrefix + "failover"
	statusKey     = PatroniPrefix + "status"
	membersPrefix = PatroniPrefix + "members/"
)

// The keys below /cards/. Owners' scripts rely on their names and values.
const (
	ServiceKey     = CardsPrefix + "service"
	FounderKey     = CardsPrefix + "founder"
	DumpsPrefix    = CardsPrefix + "dumps/"
	ProgressPrefix = "/cards/progress/"
	superuserKey   = CardsPrefix + "superuser"
	replicatorKey  = CardsPrefix + "replicator"
	apiKey         = CardsPrefix + "api"
	expulsionsKey  = CardsPrefix + "expulsions"
	versionKey     = CardsPrefix + "version"
	defaultedKey   = CardsPrefix + "synchronous"
	copyingKey     = CardsPrefix + "copying"
	promoteKey     = CardsPrefix + "promote"
	notesPrefix    = CardsPrefix + "replicas/"
)

// Keys are some of etcd's keys, as they were at one moment.
type Keys struct {
	Cluster string // the ID of the etcd cluster, in decimal
	Entries map[string]Entry
}

// Entry is one key. It is zero for a key that does not exist.
type Entry struct {
	Value    string
	Version  int64 // counts the writes since the key was created
	Revision int64 // of its last change
	Lease    int64
}

// Transaction changes keys, unless one of Unchanged has been written since the keys were read.
type Transaction struct {
	Why       string // for the log; "" for routine work
	Unchanged []string
	Put       map[string]string
	Delete    []string
	// Leased is the key of Put that gets a new lease of FounderLease, or "".
	Leased string
}

// Value returns a key's value, or "" if it does not exist.
func (k Keys) Value(key string) string { return k.Entries[key].Value }

func (k Keys) has(key string) bool { return k.Entries[key].Version > 0 }

// set returns the transaction that gives a key this value, if it has another. An empty value deletes the key.
func (k Keys) set(key, value string) []Transaction {
	switch {
	case k.Value(key) == value:
		return nil
	case value == "":
		return []Transaction{{Unchanged: []string{key}, Delete: []string{key}}}
	}
	return []Transaction{{Unchanged: []string{key}, Put: map[string]string{key: value}}}
}

// Leader returns the Patroni member that holds the primary's lock, or "".
func (k Keys) Leader() string { return k.Value(LeaderKey) }

// decode returns a key's JSON value. Like Patroni, it takes a value that is missing or invalid for an empty one.
func (k Keys) decode[T syncState | Member | settingsInForce](key string) (value T) {
	_ = json.Unmarshal([]byte(k.Value(key)), &value)
	return value
}

// Member is what a running Patroni says about itself.
type Member struct {
	URL     string `json:"conn_url"`
	Version string `json:"version"`
	Role    string `json:"role"`
	// Checkpointed is false while a new primary is not ready to be the source of pg_rewind.
	Checkpointed *bool `json:"checkpoint_after_promote"`
}

func (m Member) host() string {
	_, address, _ := strings.Cut(m.URL, "://")
	host, _, _ := strings.Cut(address, ":")
	return host
}

func (m Member) isPrimary() bool { return m.Role == "primary" || m.Role == "master" }

// Member returns the entry of a Patroni member.
func (k Keys) Member(name string) Member { return k.decode[Member](membersPrefix + name) }

func (k Keys) members() (names []string) {
	for key := range k.Entries {
		if name, found := strings.CutPrefix(key, membersPrefix); found {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// syncState is Patroni's record of the members that it may promote.
type syncState struct {
	Leader   string  `json:"leader"`
	Replicas *string `json:"sync_standby"` // separated by commas
}

func (s syncState) String() string {
	text, _ := json.Marshal(s) // encoding strings cannot fail
	return string(text)
}

// candidates returns the replicas that Patroni may promote.
func (k Keys) candidates() []string {
	state := k.decode[syncState](SyncKey)
	if state.Replicas == nil {
		return nil
	}
	return strings.FieldsFunc(*state.Replicas, func(r rune) bool { return r == ',' })
}

// containsMember ignores case, as Patroni and PostgreSQL do with the names of replicas.
func containsMember(names []string, member string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, member) })
}
