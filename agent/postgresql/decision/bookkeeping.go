package decision

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
)

// ReportPrefixes hold one key for each board, in which it tells the owner how it is doing.
func ReportPrefixes() []string { return []string{ProgressPrefix, DumpsPrefix, notesPrefix} }

// ReportKeys returns the keys of one board below [ReportPrefixes]. A renamed board has its note under its former name, but
// writes it again if it is missing.
func ReportKeys(id, host string) []string {
	return []string{ProgressPrefix + id, DumpsPrefix + host, notesPrefix + host}
}

// IsBookkeeping reports whether a lost write is only one of those that Patroni and the boards make for themselves, and
// repeat as needed. now is the key's value in the cluster, or nil.
func IsBookkeeping(key string, lost, now []byte) bool {
	if key == settingsKey {
		// Owners edit this key. If it is missing, Patroni writes its own copy back, in a spelling of its own.
		return now == nil || sameJSON(lost, now)
	}
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(key, prefix) }
	return slices.ContainsFunc([]string{CardsPrefix, ProgressPrefix, membersPrefix, PatroniPrefix + "optime/"}, hasPrefix) ||
		slices.Contains([]string{LeaderKey, SyncKey, IdentifierKey, SealKey, HistoryKey, failoverKey, statusKey,
			PatroniPrefix + "failsafe"}, key)
}

func sameJSON(a, b []byte) bool {
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}
