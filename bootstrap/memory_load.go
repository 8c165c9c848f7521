package bootstrap

import (
	"slices"
	"time"
)

const (
	// nearPercent is the part of a capacity or a limit from which boards warn.
	nearPercent = 80
	// clearPercent is the part of a capacity below which the warnings of keys and data end at once.
	clearPercent = 70
	// strainHold is how long the gossip metadata keeps a load that has fallen. Each change of the metadata wakes all
	// boards.
	strainHold = 30 * time.Second
)

// LoadSigns is what a board's gossip metadata says about its member's load.
type LoadSigns int

// The signs, as bits. Those named Near have passed nearPercent.
const (
	NearKeys LoadSigns = 1 << iota
	NearData
	NearRevisions
	NearLeases
	NearConnections
	NearStreams
	NearWatches
	HalfData // the data has passed half of the capacity, so that the quota begins to matter
)

// Strain is a member's load as its gossip metadata shows it: it rises at once, and falls after strainHold.
type Strain struct {
	Signs  LoadSigns `json:"Signs"`
	FanOut int64     `json:"FanOut"`
	Eased  time.Time `json:"Eased"` // since when the load has been lower
}

func (s State) watchStrain() State {
	if s.Disk.State == DiskEmpty {
		s.Strain = Strain{} // the signs were measured against a member that the cluster no longer has
		return s
	}
	now, old := Strain{Signs: loadSigns(s, nearPercent), FanOut: s.Etcd.Load.FanOut}, s.Strain
	if deletable := old.Signs & (NearKeys | NearData); deletable != 0 && s.Etcd.Load != (Load{}) {
		// Their remedy is to delete keys, so it must not stand before an owner who has deleted enough.
		old.Signs &^= deletable &^ loadSigns(s, clearPercent)
	}
	held := Strain{Signs: now.Signs | old.Signs, FanOut: max(now.FanOut, old.FanOut)}
	held.Eased = since(old.Eased, s.Now, held != now)
	if s.Strain = held; lasts(held.Eased, s.Now, strainHold) {
		s.Strain = now
	}
	return s
}

// loadSigns returns the signs of a load from near percent of each limit on.
func loadSigns(s State, near int64) (signs LoadSigns) {
	load := s.Etcd.Load
	if load == (Load{}) && s.Etcd.InUse == 0 {
		return 0
	}
	show := func(sign LoadSigns, have, percent, of int64) {
		if of > 0 && have*100 >= of*percent {
			signs |= sign
		}
	}
	c := CapacityOf(s)
	limit := c.Limit(s.Self.Memory)
	show(NearKeys, load.Keys, near, c.Keys())
	show(NearData, s.Etcd.InUse, near, c.Database())
	show(HalfData, s.Etcd.InUse, 50, c.Database())
	show(NearRevisions, load.Revisions, near, limit.Revisions)
	show(NearLeases, load.Leases, near, limit.Leases)
	show(NearConnections, load.Connections, near, limit.Connections)
	show(NearStreams, load.Streams, near, limit.Streams)
	show(NearWatches, load.Watches, near, limit.Watches)
	return signs
}

// strained names the boards of this cluster that show any of the signs, and returns all that they show.
func strained(s State, signs LoadSigns) (names []string, shown LoadSigns) {
	if s.Strain.Signs&signs != 0 {
		names, shown = append(names, s.Self.Name), s.Strain.Signs
	}
	for _, p := range s.Peers {
		if p.Load&signs != 0 && p.Alive && p.Cluster != "" && p.Cluster == ownCluster(s) {
			names, shown = append(names, peerName(s, p)), shown|p.Load
		}
	}
	slices.Sort(names)
	return names, shown
}
