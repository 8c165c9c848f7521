package api

import (
	"context"
	"net"
	"slices"

	"muster/agent/control"
	"muster/profiles"
)

// Visitors returns what serves machines that are no boards, on the connections that gossip hands over.
func (s *Server) Visitors() func(net.Conn, func()) {
	return control.NewRemoteServer(control.RemoteHandler(s, s.directory), func() (string, *profiles.Authority) {
		v, err := s.awaitView()
		if err != nil {
			return "", nil
		}
		return v.State.Self.ID, v.Authority
	}).Visit
}

func (s *Server) directory(ctx context.Context) (control.Directory, error) {
	access, err := s.Access(ctx)
	if err != nil {
		return control.Directory{}, err
	}
	d := s.Current().directory()
	d.Manifest = access.Manifest
	return d, nil
}

func (v *View) directory() control.Directory {
	self := v.State.Self
	d := control.Directory{Endpoints: slices.Clone(v.Target.Endpoints),
		Boards: []control.Whereabouts{{ID: self.ID, Name: self.Name, Address: self.Address, Alive: true}}}
	for _, p := range v.State.Peers {
		d.Boards = append(d.Boards, control.Whereabouts{ID: p.ID, Name: p.Name, Address: p.Address, Alive: p.Alive})
		// Without a quorum no peer counts as serving, but its member still answers serializable reads.
		if p.Alive && !p.Healthy && p.Role == "voter" && p.ClientURL != "" && p.Cluster == v.Target.Cluster &&
			!slices.ContainsFunc(v.Target.Endpoints, func(url string) bool { return url != v.Target.Local }) {
			d.Endpoints = append(d.Endpoints, p.ClientURL)
		}
	}
	return d
}
