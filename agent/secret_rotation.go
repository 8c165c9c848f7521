package agent

import (
	"context"

	"muster/agent/internal/api"
	"muster/agent/internal/rotation"
	"muster/agent/internal/supervisor"
	"muster/bootstrap"
	"muster/discovery"
	"muster/profiles"
)

// rotationHost applies a rotation to the certificates, the page and gossip.
type rotationHost struct {
	fleet *fleet
	board *board
}

func (h rotationHost) Recertify(authority *profiles.Authority, save func() error) error {
	c := &h.fleet.certificates
	before := c.authority
	c.authority = authority
	err := h.fleet.certify(h.board)
	if err == nil {
		err = save()
	}
	if err != nil {
		c.authority = before
	}
	return err
}

func (h rotationHost) Use(p *profiles.Profile, keys discovery.Secrets) error {
	f := h.fleet
	f.profile, f.file = p, f.file.With(p.Secret)
	if f.page != nil {
		f.page.SetToken(api.PageToken(p))
	}
	if f.peers.gossip == nil {
		return nil
	}
	return f.peers.gossip.SetSecrets(keys)
}

// forRotation describes this board for the rotator.
func (b *board) forRotation() rotation.Board {
	return rotation.Board{ID: b.gossipID(), Life: b.record.Life, State: &b.state}
}

// secretFacts describes the secrets for the decision.
func (f *fleet) secretFacts(child *supervisor.Etcd) bootstrap.Secrets {
	s := f.rotator.Facts(f.peers.beacons())
	if child.Alive() {
		s.Runs = f.etcdTrusts
	}
	s.Looks = f.peers.gossip != nil && f.peers.gossip.Looks()
	return s
}

// advance enters the next phase of a rotation, or catches up with a rotation that proceeded without this board.
func (a *Agent) advance(_ context.Context, act bootstrap.Action) error {
	if act.Row != bootstrap.Late {
		return a.fleet.rotator.Advance()
	}
	return a.fleet.rotator.CatchUp(a.fleet.peers.beacons(), func() { a.etcd.Stop(true) })
}
