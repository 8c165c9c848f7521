package etcd

// Muster records facts about access control as roles without permissions. Raft keeps them in step with the switch
// itself, snapshots contain them, and clients see neither a key nor a new revision. An application's name has no colon.
const (
	// migratedRole exists once a user without a role is meant to have no keys. Up to 0.5.0 it had all of them. Nothing
	// removes this role, and a member refuses to delete it.
	migratedRole = "muster:migrated"
	// onRole exists if access control was on with TLS. Nobody needs root's password then, so nobody may know it.
	onRole = "muster:access-on"
	// offRole exists if the owner has turned access control off.
	offRole = "muster:access-off"
	// noKeysRole is granted to an application that is meant to have no keys. It keeps the migration from giving it all
	// of them, and so it does for 0.6.0, which repeats the migration whenever it turns access control on.
	noKeysRole = "muster:no-keys"
)

// accessRecords is what a cluster's data says about access control.
type accessRecords struct {
	enabled   bool // etcd's own switch
	hasRoot   bool // RootUser exists, as it must before access control can be on
	recorded  bool // migratedRole exists
	hasOnRole bool // onRole exists
	ownerOff  bool // offRole exists
}

// migrated reports whether nobody may be given keys any more. 0.6.0 did not record that, so its traces count too: access
// control is on, was on until `etcdctl auth disable`, or was on until `agent access off`.
func (r accessRecords) migrated() bool {
	return r.recorded || r.enabled || r.hasOnRole || r.ownerOff && r.hasRoot
}

// pending reports whether access control is off although the owner has not turned it off.
func (r accessRecords) pending() bool { return !r.enabled && !r.ownerOff }

// lagging reports whether the roles have yet to follow etcd's switch, or to record a migration of 0.6.0.
func (r accessRecords) lagging() bool {
	return r.enabled && (r.ownerOff || !r.hasOnRole) || r.migrated() && !r.recorded
}
