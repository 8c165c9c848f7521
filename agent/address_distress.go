package agent

import (
	"cmp"
	"context"

	"muster/agent/control"
	"muster/agent/internal/distress"
	"muster/internal/problem"
)

// distressChannel is where this fleet's boards call while they have no usable address. It is zero for a board that has
// never had an address on a network, since no fleet misses that board.
func (f *fleet) distressChannel(b *board) distress.Channel {
	if last := cmp.Or(f.address.ip, b.record.Address.Address); !last.IsValid() || last.IsLoopback() {
		return distress.Channel{}
	}
	secrets := f.rotator.Gossip()
	return distress.Channel{Port: f.profile.Discovery.GossipPort, Keys: [][]byte{secrets.Used.Key, secrets.Also.Key}}
}

// callInDistress broadcasts while this board lacks its address, reaches nobody from the next one, or shares its
// address with another board.
func (f *fleet) callInDistress(ctx context.Context, b *board) {
	self := b.state.Self
	if astray := f.address.cutOff(); astray != nil {
		self.Lacks, self.Remedy = astray.Why, astray.Help.Steps
	}
	if _, shared := b.state.Clashes[self.Address]; !shared && self.Lacks == "" {
		f.distress.Stop()
		return
	}
	help := problem.Remedy{Steps: self.Remedy}.String()
	f.distress.Call(ctx, f.distressChannel(b), control.Distress{Board: self.ID, Why: self.Lacks, Help: help})
}
