package control

// AccessChoice is the owner's last `agent access on`, `etcdctl auth enable` or `agent access off`. A running cluster has
// that choice in its data. The boards also keep it themselves, because a recovery may use data from before it. The zero
// value means that the owner has never chosen.
type AccessChoice struct {
	Count int  `json:"count"` // of the choices so far
	Off   bool `json:"off"`
}

// Next returns the choice that follows c.
func (c AccessChoice) Next(off bool) AccessChoice { return AccessChoice{Count: c.Count + 1, Off: off} }

// Merge returns the later choice. If two were made without knowledge of each other, access control stays on.
func (c AccessChoice) Merge(other AccessChoice) AccessChoice {
	if other.Count > c.Count || other.Count == c.Count && !other.Off {
		return other
	}
	return c
}

// Users is what `agent access list -o json` prints. Its JSON keys must stay compatible, like those of [Status].
type Users struct {
	On bool `json:"on"` // whether etcd's access control is on
	// Pending is true if access control is off only until all members run this version with TLS.
	Pending bool         `json:"pending,omitempty"`
	Users   []User       `json:"users"`
	Choice  AccessChoice `json:"choice,omitzero"`
}

// User is an etcd user.
type User struct {
	Name         string        `json:"name"`
	Admin        bool          `json:"admin"` // the user has full access
	Grants       []Grant       `json:"grants"`
	Certificates []Certificate `json:"certificates"` // the user's certificates that are neither revoked nor ended
}

// Grant lets a user read or write a range of keys.
type Grant struct {
	Prefix string `json:"prefix"` // the prefix of the keys, or "" for all keys
	// End is "" if Prefix is a prefix. Otherwise the grant covers the keys from Prefix up to, but not including, End.
	End   string `json:"end,omitempty"`
	Read  bool   `json:"read"`
	Write bool   `json:"write"`
}

// Switched is the response to turning access control on or off.
type Switched struct {
	// AllKeys names the applications that had worked without a role, and were given one for all keys.
	AllKeys []string `json:"all_keys,omitempty"`
}

// AccessAudit names the applications whose certificates work, but whose etcd users are not what `agent cert issue` made.
type AccessAudit struct {
	Admins  []string `json:"admins,omitempty"`  // their users have the role root
	Missing []string `json:"missing,omitempty"` // access control is on, and they have no user
}
