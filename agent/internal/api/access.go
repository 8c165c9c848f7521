package api

import (
	"context"
	"fmt"
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/internal/resumable"
	"muster/bootstrap/etcd"
)

// Users lists etcd's users, each with its valid certificates.
func (s *Server) Users(ctx context.Context) (control.Users, error) {
	v, c, err := s.adminClient()
	if err != nil {
		return control.Users{}, err
	}
	defer c.Close()
	state, err := c.Access(ctx)
	if err != nil {
		return control.Users{}, err
	}
	users, err := c.Users(ctx)
	if err != nil {
		return control.Users{}, err
	}
	issued := v.issued()
	out := control.Users{On: state == etcd.AccessOn, Pending: state == etcd.AccessPending, Users: []control.User{},
		Choice: v.Issuer.Access()}
	for _, u := range users {
		user := control.User{Name: u.Name, Admin: u.Admin, Grants: controlGrants(u.Grants),
			Certificates: []control.Certificate{}}
		for _, certificate := range issued {
			if certificate.Name == u.Name && !certificate.Revoked && !certificate.Ended {
				user.Certificates = append(user.Certificates, certificate)
			}
		}
		out.Users = append(out.Users, user)
	}
	return out, nil
}

func controlGrants(grants []etcd.Grant) []control.Grant {
	out := []control.Grant{}
	for _, g := range grants {
		out = append(out, control.Grant(g))
	}
	return out
}

// auditAccess compares the applications' certificates with etcd's users. It returns nil if those cannot be read.
func (s *Server) auditAccess(ctx context.Context) *control.AccessAudit {
	v, err := s.issuerView()
	if err != nil || len(v.Issuer.Applications()) == 0 {
		return nil
	}
	// The certificates are read first, because one that is issued meanwhile gets its user before it is listed.
	issued := v.issued()
	users, err := s.Users(ctx)
	if err != nil {
		return nil
	}
	return new(applications.Audit(users, issued, time.Now()))
}

// SwitchAccess turns etcd's access control on or off, and has the boards remember that choice.
func (s *Server) SwitchAccess(ctx context.Context, on bool) (control.Switched, error) {
	v, c, err := s.adminClient()
	if err != nil {
		return control.Switched{}, err
	}
	defer c.Close()
	command, do := "access on", s.enableAccess
	if !on {
		command, do = "access off", s.disableAccess
	}
	return runToCompletion(ctx, v.Operations.Begin(command, resumable.Subject("access")),
		func(ctx context.Context) (control.Switched, error) { return do(ctx, v, c) })
}

// enableAccess records the choice first, and disableAccess records it last. If either fails halfway, a later recovery
// thus has access control on.
func (s *Server) enableAccess(ctx context.Context, v *View, c *etcd.Client) (control.Switched, error) {
	state, err := c.Access(ctx)
	if err != nil {
		return control.Switched{}, err
	}
	// A script may run the command at every boot, and that is not a new choice.
	if state == etcd.AccessOff || v.Issuer.Access().Off {
		if err := s.RememberAccess(ctx, v.Issuer, v.Issuer.Access().Next(false)); err != nil {
			return control.Switched{}, err
		}
	}
	granted, err := c.EnableAccess(ctx, v.Issuer.Applications())
	return control.Switched{AllKeys: granted}, err
}

func (s *Server) disableAccess(ctx context.Context, v *View, c *etcd.Client) (control.Switched, error) {
	granted, err := c.DisableAccess(ctx, v.Issuer.Applications())
	if err != nil {
		return control.Switched{}, err
	}
	return control.Switched{AllKeys: granted}, s.RememberAccess(ctx, v.Issuer, v.Issuer.Access().Next(true))
}

// RememberAccess stores the owner's choice, and sends it to the online boards. Any other board gets it with its next
// exchange of state.
func (s *Server) RememberAccess(ctx context.Context, issuer *applications.Issuer, choice control.AccessChoice) error {
	if err := issuer.HearAccess(choice); err != nil {
		return fmt.Errorf("cannot store the choice for a later recovery: %w. Run the command again", err)
	}
	_, _ = s.ask(ctx, PeerQuery{Access: choice})
	return nil
}
