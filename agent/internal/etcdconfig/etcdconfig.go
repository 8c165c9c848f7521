// Package etcdconfig builds etcd's configuration from the profile and the board's certificates. The agent and
// `agent eject` both use it, so that an ejected member keeps its settings under a stock etcd.
package etcdconfig

import (
	"muster/bootstrap/etcd"
	"muster/profiles"
)

// Secured is the configuration of a server with these certificates; zero files mean plain http.
func Secured(f profiles.Files) etcd.Config {
	return etcd.Config{CA: f.CA, Cert: f.Node, Key: f.NodeKey, Revoked: f.Revoked, PeerName: profiles.PeerName}
}

// WithProfile adds what the profile says about etcd. Periods that it leaves to the fleet stay as they are.
func WithProfile(c etcd.Config, e profiles.Etcd) etcd.Config {
	c.Gateway, c.QuotaBytes, c.History = e.Gateway, e.Quota, e.History
	c.MaxRequestBytes, c.MaxTxnOps = e.MaxRequestSize, e.MaxTxnOps
	if e.Heartbeat != 0 {
		c.Heartbeat, c.Election = e.Heartbeat, e.Election
	}
	return c
}
