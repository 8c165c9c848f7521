package api

import (
	"muster/agent/control"
	"muster/bootstrap"
)

// capacity returns nil while the memory of no member is known.
func (v *View) capacity() *control.Capacity {
	s := v.State
	c := bootstrap.CapacityOf(s)
	if c.Memory == 0 {
		return nil
	}
	out := &control.Capacity{Board: c.Board, Memory: c.Memory, Keys: c.Keys(), Database: c.Database(),
		Quota: s.Want.Quota, Unknown: orEmpty(c.Unknown)}
	if load, limit := s.Etcd.Load, c.Limit(s.Self.Memory); load != (bootstrap.Load{}) && s.Self.Memory > 0 {
		out.Load = []control.Load{
			{Kind: "keys", Count: load.Keys, Limit: limit.Keys},
			{Kind: "revisions", Count: load.Revisions, Limit: limit.Revisions},
			{Kind: "leases", Count: load.Leases, Limit: limit.Leases},
			{Kind: "connections", Count: load.Connections, Limit: limit.Connections},
			{Kind: "streams", Count: load.Streams, Limit: limit.Streams},
			{Kind: "watches", Count: load.Watches, Limit: limit.Watches},
		}
	}
	return out
}
