package api

import (
	"context"
	"net"
	"slices"

	"muster/agent/control"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/problem"
)

// Visitors returns what serves machines that are no boards, on the connections that gossip hands over.
func (s *Server) Visitors() func(net.Conn, func()) {
	return control.NewRemoteServer(s.routes().RemoteHandler(s), s.identity).Visit
}

// identity admits the next secret as soon as this board has it, so that whoever has requested an expulsion can be told
// from the other holders of the present secret.
func (s *Server) identity(secret string) control.Identity {
	v, err := s.awaitView()
	if err != nil {
		return control.Identity{}
	}
	own := control.Identity{Board: v.State.Self.ID, Secret: v.Next.Facts.Epoch.Secret, Authority: v.Authority}
	if v.Next.Authority != nil && secret == v.Next.Facts.Epoch.Coming() {
		own.Secret, own.Authority = secret, v.Next.Authority
	}
	copy(own.Seed[:], v.Keys.Seed)
	return own
}

// Admit implements [control.Doorkeeper].
func (s *Server) Admit(c control.Caller) error {
	return bootstrap.HolderRefusal(s.Current().Next.Facts, c.Secret).Err()
}

// Note implements [control.Doorkeeper].
func (s *Server) Note(c control.Caller, verb string) {
	s.EventLog.Add(control.Event{Kind: "order", Name: "remote", Text: c.Address.String() + " sent a remote command: " + verb})
}

// onlyLocally refuses a request from another machine, of which the fleet's secret alone gives no right to data or files
// of this board.
func onlyLocally(ctx context.Context, cause *problem.Cause, fault string) error {
	if _, remote := control.CallerOf(ctx); remote {
		return cause.Refuses(fault).Err()
	}
	return nil
}

func (s *Server) directory(ctx context.Context) (control.Directory, error) {
	access, err := s.Access(ctx)
	if err != nil {
		return control.Directory{}, err
	}
	v := s.Current()
	d, epoch := v.directory(), v.Next.Facts.Epoch
	caller, _ := control.CallerOf(ctx)
	d.Manifest, d.Early = access.Manifest, epoch.Open() && caller.Secret == epoch.Coming() && epoch.Used() != caller.Secret
	d.BadDisk = v.hasBadDisk()
	return d, nil
}

// hasBadDisk also asks the kernel, because an idle standby may write nothing for hours.
func (v *View) hasBadDisk() bool {
	if disk := v.State.Disk; disk.Hangs || disk.Unwritable != bootstrap.FaultNone {
		return true
	}
	_, readOnly := fileSystem(v.Dir)
	_, full := statedir.Full(v.Dir)
	return readOnly || full || statedir.HasErrors(v.Dir)
}

func (v *View) directory() control.Directory {
	self, names := v.State.Self, bootstrap.BoardNames(v.State)
	d := control.Directory{Endpoints: slices.Clone(v.Target.Endpoints), Keys: map[string][]byte{},
		Boards: []control.Whereabouts{{ID: self.ID, Name: names[self.ID], Address: self.Address, Alive: true}}}
	d.Cluster, d.Quorum = v.Target.Cluster, bootstrap.QuorumAnswers(v.State)
	d.Left = v.State.Disk.Intent.Do == bootstrap.IntentLeft
	if v.Keys.Seed != nil {
		d.Keys[v.Keys.Board] = v.Keys.Public()
	}
	for _, p := range v.State.Peers {
		if met, ok := v.Keys.Met[p.ID]; ok {
			d.Keys[p.ID] = met.Key
		}
		d.Boards = append(d.Boards, control.Whereabouts{ID: p.ID, Name: names[p.ID], Address: p.Address, Alive: p.Alive})
		// Without a quorum no peer counts as serving, but its member still answers serializable reads.
		if p.Alive && !p.Healthy && p.Role == "voter" && p.ClientURL != "" && p.Cluster == v.Target.Cluster &&
			!slices.ContainsFunc(v.Target.Endpoints, func(url string) bool { return url != v.Target.Local }) {
			d.Endpoints = append(d.Endpoints, p.ClientURL)
		}
	}
	return d
}
