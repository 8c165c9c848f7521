package api

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/internal/resumable"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// Certificates lists the application certificates issued on any board.
func (s *Server) Certificates(context.Context) ([]control.Certificate, error) {
	v, err := s.awaitView()
	if err != nil || v.Issuer == nil {
		return []control.Certificate{}, err
	}
	return v.issued(), nil
}

// issued lists the applications' certificates. Those of the former secret are marked once this board issues with the
// next one: until then, issuing them again would not help.
func (v *View) issued() []control.Certificate {
	list := v.Issuer.List()
	if v.State.Secret.Epoch.Phase == bootstrap.PhaseSpeaks {
		others := v.Issuer.OfOtherAuthorities()
		for i, c := range list {
			list[i].Former = !c.Ended && others[c.Serial]
		}
	}
	return list
}

// IssueCertificate issues a certificate to an application. It creates the etcd user first: a certificate without a user
// is useless, while a user without a certificate is harmless.
func (s *Server) IssueCertificate(ctx context.Context, app control.Application) (control.Issued, error) {
	if err := control.CheckApplication(app.Name); err != nil {
		return control.Issued{}, err
	}
	if app.Dir == "" {
		if err := onlyLocally(ctx, problem.RemoteKept, "a certificate that is stored on a board can only be issued "+
			"on that board"); err != nil {
			return control.Issued{}, err
		}
	}
	v, c, err := s.adminClient()
	if err != nil {
		return control.Issued{}, err
	}
	defer c.Close()
	if err := v.Issuer.CheckLimit(app); err != nil {
		return control.Issued{}, err
	}
	ctx = context.WithoutCancel(ctx) // a role must not keep half of its grants; each step has a time limit
	password := ""
	if app.Gateway {
		password = v.Issuer.Password(app.Name)
	}
	rights, err := v.setUser(ctx, c, app, password)
	if err != nil {
		return control.Issued{}, err
	}
	var fleet []byte
	if app.Dir != "" {
		if fleet, err = v.fleetFile(ctx, c); err != nil {
			return control.Issued{}, err
		}
	}
	out, err := v.Issuer.Issue(app, password, v.members())
	if err != nil {
		return control.Issued{}, err
	}
	out.Rights = rights
	if fleet != nil {
		out.Files[applications.FleetFile] = fleet
	}
	v.Operations.Fulfilled(resumable.Subject("cert", app.Name)) // a repeated revocation would end this certificate
	// Send the register, so that any board can revoke the certificate. A board that misses it gets it with the next
	// state exchange.
	known, _ := v.Issuer.Known()
	_, _ = s.ask(ctx, PeerQuery{Certificates: known})
	return out, nil
}

// setUser creates or updates an application's etcd user, and says what it may do now.
func (v *View) setUser(ctx context.Context, c *etcd.Client, app control.Application,
	password string) (control.Rights, error) {
	state, err := c.Access(ctx)
	if err != nil {
		return control.Rights{}, err
	}
	before, err := c.User(ctx, app.Name)
	if err != nil {
		return control.Rights{}, err
	}
	grants := make([]etcd.Grant, len(app.Grants))
	for i, g := range app.Grants {
		grants[i] = etcd.Grant(g)
	}
	if err := c.SetUser(ctx, app.Name, password, grants); err != nil {
		return control.Rights{}, err
	}
	after, err := c.User(ctx, app.Name)
	if err != nil {
		return control.Rights{}, err
	}
	rights := control.Rights{Controlled: state == etcd.AccessOn, Pending: state == etcd.AccessPending,
		Removed: controlGrants(after.Lacks(before.Grants))}
	if after.Admin || len(after.Grants) > 0 {
		return rights, nil
	}
	if !rights.Controlled && slices.Contains(etcd.ApplicationNames(v.Issuer.Applications()), app.Name) {
		// Before the migration this renews a certificate of 0.5.0, and that must not cost the application its keys.
		if migrated, err := c.UsersMigrated(ctx); err != nil || !migrated {
			return rights, err
		}
	}
	rights.NoKeys = true
	return rights, c.DenyAllKeys(ctx, app.Name)
}

// fleetFile names the cluster for `agent proxy`, with the seeds and all boards: any of them may get a seat.
func (v *View) fleetFile(ctx context.Context, c *etcd.Client) (_ []byte, err error) {
	var f applications.Fleet
	if err := c.Retry(ctx, func() (err error) {
		f.Cluster, f.Generation, err = c.Generation(ctx)
		return err
	}); err != nil {
		return nil, fmt.Errorf("no certificate was issued, because the cluster's identity could not be read from "+
			"etcd: %w", err)
	}
	add := func(host string) {
		at := net.JoinHostPort(host, strconv.Itoa(v.Profile.Etcd.ClientPort))
		if host != "" && !slices.Contains(f.Addresses, at) {
			f.Addresses = append(f.Addresses, at)
		}
	}
	add(v.State.Self.Address)
	for _, p := range v.Peers {
		add(p.Address)
	}
	for _, seed := range v.Profile.Discovery.Seeds {
		add(seed.Host)
	}
	return wholefile.Seal(f, nil)
}

// issuerView returns the current view, or an error if this board cannot issue certificates.
func (s *Server) issuerView() (*View, error) {
	v, err := s.awaitView()
	switch {
	case err != nil:
		return nil, err
	case v.Issuer == nil:
		return nil, errors.New("this board has no profile, so it is not part of a fleet")
	case !v.Profile.Etcd.TLS:
		return nil, problem.AccessRefused.Found("certificates are not used in this fleet, because the profile sets " +
			"etcd.tls: false").Err()
	}
	return v, nil
}

// adminPatience outlasts a member's restart and an election. Without a quorum, a command fails that much later.
const adminPatience = 20 * time.Second

// adminClient is like issuerView, and also dials a client that may change etcd's users. The caller closes it.
func (s *Server) adminClient() (*View, *etcd.Client, error) {
	v, err := s.issuerView()
	if err != nil {
		return nil, nil, err
	}
	if len(v.Target.Endpoints) == 0 {
		return nil, nil, problem.StatusSaysWhy.Remedy().For(errors.New("cannot reach any etcd member"))
	}
	config := v.Target.Client()
	config.Patience, config.Cluster = adminPatience, v.Target.Cluster
	c, err := etcd.Dial(config)
	return v, c, err
}
