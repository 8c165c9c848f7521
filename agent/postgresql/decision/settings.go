package decision

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// settingsInForce is what the decisions read of Patroni's dynamic configuration.
type settingsInForce struct {
	Pause bool            `json:"pause"`
	Mode  json.RawMessage `json:"synchronous_mode"`
}

func (k Keys) paused() bool { return k.decode[settingsInForce](settingsKey).Pause }

func (k Keys) synchronous() bool { return isSynchronous(k.decode[settingsInForce](settingsKey).Mode) }

func isSynchronous(mode json.RawMessage) bool {
	return slices.Contains([]string{"true", "on", "yes", "1", "quorum"}, strings.ToLower(strings.Trim(string(mode), `"`)))
}

// object is a JSON object whose other keys stay as they are.
type object map[string]json.RawMessage

func (o object) child(key string) object {
	var child object
	if json.Unmarshal(o[key], &child) != nil || child == nil {
		return object{}
	}
	return child
}

func (o object) encode() json.RawMessage {
	text, _ := json.Marshal(o) // all values are valid JSON
	return text
}

func (o object) setDefault(key, value string) {
	if o[key] == nil {
		o[key] = json.RawMessage(value)
	}
}

const (
	// defaultsMarker is a key that Patroni ignores. It says that the settings have been given the defaults of this
	// release, which the owner may change afterwards.
	defaultsMarker = "muster_defaults"
	// anyLag turns Patroni's limit on a candidate's lag off. Patroni applies it to synchronous replicas too, although
	// they have every confirmed commit, so there would be no failover during a bulk load.
	anyLag = "1125899906842624"
)

// applyDefaults is the primary's transaction that gives Patroni's dynamic configuration the defaults.
func (f Facts) applyDefaults() []Transaction {
	var settings object
	if json.Unmarshal([]byte(f.Keys.Value(settingsKey)), &settings) != nil || len(settings) == 0 {
		return nil // Patroni is about to write it
	}
	before := string(settings.encode())
	if settings[defaultsMarker] == nil {
		f.setDefaults(settings)
	}
	const lagLimit = "maximum_lag_on_failover"
	if isSynchronous(settings["synchronous_mode"]) {
		settings.setDefault(lagLimit, anyLag)
	} else if string(settings[lagLimit]) == anyLag {
		delete(settings, lagLimit) // the limit is all that bounds the loss in an asynchronous failover
	}
	if string(settings.encode()) == before {
		return nil
	}
	return []Transaction{{Why: "changing Patroni's settings", Unchanged: []string{settingsKey, LeaderKey},
		Put: map[string]string{settingsKey: string(settings.encode()), defaultedKey: f.Server.Identifier}}}
}

func (f Facts) setDefaults(settings object) {
	settings[defaultsMarker] = json.RawMessage("1")
	postgresql := settings.child("postgresql")
	parameters := postgresql.child("parameters")
	// An owner who has removed the setting since an earlier release added it has turned synchronous commits off.
	if parameters["synchronous_standby_names"] == nil && f.Keys.Value(defaultedKey) != f.Server.Identifier {
		settings.setDefault("synchronous_mode", "true")
	}
	if string(settings["synchronous_mode"]) == "true" && f.Keys.allHaveQuorumMode() {
		settings["synchronous_mode"] = json.RawMessage(`"quorum"`)
	}
	// pg_rewind needs the WAL since the last common checkpoint, which is at most a little more than max_wal_size.
	kept := f.Disk.keptWAL() >> 20
	parameters.setDefault("wal_keep_size", fmt.Sprintf(`"%dMB"`, kept))
	parameters.setDefault("max_wal_size", fmt.Sprintf(`"%dMB"`, kept*3/4))
	// A new primary confirms no commit until a replica follows it, and PostgreSQL's default is to try every 5 s.
	parameters.setDefault("wal_retrieve_retry_interval", `"1s"`)
	// After a board's address has changed, a replica waits on its old connection, which also holds its slot.
	parameters.setDefault("wal_receiver_timeout", `"20s"`)
	parameters.setDefault("wal_sender_timeout", `"20s"`)
	postgresql["parameters"] = parameters.encode()
	settings["postgresql"] = postgresql.encode()
}

// allHaveQuorumMode reports whether all running members have Patroni 4, with which any replica can confirm a commit.
func (k Keys) allHaveQuorumMode() bool {
	for _, name := range k.members() {
		major, _, _ := strings.Cut(k.Member(name).Version, ".")
		if n, _ := strconv.Atoi(major); n < 4 {
			return false
		}
	}
	return len(k.members()) > 0
}

// dropLostReplica keeps commits from waiting for ever, if the last replica has left before Patroni recorded it as
// synchronous. Patroni 3.0.2 changes PostgreSQL's setting only if its choice differs from its record, and both are then
// empty. So this records a name that no board has, which makes no board a candidate for a failover.
func (f Facts) dropLostReplica() []Transaction {
	if string(f.Keys.decode[settingsInForce](settingsKey).Mode) != "true" {
		return nil
	}
	if !f.Server.AwaitsReplica || len(f.Keys.candidates()) > 0 {
		return nil
	}
	return []Transaction{{Why: "asking Patroni to stop waiting for a replica that has left",
		Unchanged: []string{SyncKey, LeaderKey},
		Put:       map[string]string{SyncKey: syncState{Leader: f.Config.Member, Replicas: new(nobody)}.String()}}}
}
