package api

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/internal/longorders"
	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/format"
	"muster/internal/problem"
	"muster/internal/quote"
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
	ctx = context.WithoutCancel(ctx) // a role must not keep half of its grants; each step has a time limit
	password := ""
	if app.Gateway {
		password = v.Issuer.Password(app.Name)
	}
	grants := make([]etcd.Grant, len(app.Grants))
	for i, g := range app.Grants {
		grants[i] = etcd.Grant(g)
	}
	if err := c.SetUser(ctx, app.Name, password, grants); err != nil {
		return control.Issued{}, err
	}
	on, err := c.AccessOn(ctx)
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
	if fleet != nil {
		out.Files[applications.FleetFile] = fleet
	}
	out.Controlled = on
	v.Orders.Fulfilled(longorders.Subject("cert", app.Name)) // a repeated revocation would end this certificate
	// Send the register, so that any board can revoke the certificate. A board that misses it gets it with the next
	// state exchange.
	known, _ := v.Issuer.Known()
	_, _ = s.askAll(ctx, known)
	return out, nil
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
	return format.Seal(f, nil)
}

// RevokeCertificates revokes an application's certificates and removes its user. The boards are notified first, because
// that step needs no quorum.
func (s *Server) RevokeCertificates(ctx context.Context, name string) (control.Revoked, error) {
	v, err := s.issuerView()
	if err != nil {
		return control.Revoked{}, err
	}
	return runToCompletion(ctx, v.Orders.Begin("cert revoke "+quote.Shell(name), longorders.Subject("cert", name)),
		func(ctx context.Context) (control.Revoked, error) { return s.revoke(ctx, v, name) })
}

// runToCompletion finishes an operation of a few steps even if its caller disconnects, so each step needs its own
// timeout. If the operation fails after the caller has gone, it is recorded as unfinished.
func runToCompletion[T any](caller context.Context, run *longorders.Run,
	do func(context.Context) (T, error)) (T, error) {
	out, err := do(context.WithoutCancel(caller))
	switch {
	case err == nil:
		run.Finish()
	case caller.Err() == nil:
		run.Drop()
	default:
		run.Stop()
	}
	return out, err
}

func (s *Server) revoke(ctx context.Context, v *View, name string) (control.Revoked, error) {
	had, err := v.Issuer.Revoke(name)
	if err != nil {
		if errors.Is(err, applications.ErrNone) {
			err = problem.CertificateNames.Remedy().For(err)
		}
		return control.Revoked{}, fmt.Errorf("cannot revoke certificates of %s: %w", name, err)
	}
	known, _ := v.Issuer.Known()
	if _, err := s.askAll(ctx, known); err != nil {
		return control.Revoked{}, err
	}
	_, c, err := s.adminClient()
	if err == nil {
		defer c.Close()
		err = c.RemoveUser(ctx, name)
	}
	if err != nil {
		return control.Revoked{}, fmt.Errorf("the certificates were revoked, but the etcd user may not have been "+
			"removed: %w. Run the command again", err)
	}
	var out control.Revoked
	outlastRestart(ctx, func() bool {
		out, err = s.confirmRevocation(ctx, c, known)
		return err != nil || len(out.Unconfirmed) == len(out.Older) // an older version will never confirm
	})
	if err != nil {
		return control.Revoked{}, fmt.Errorf("the certificates were revoked, but it could not be confirmed that "+
			"every member rejects them: %w. Run the command again", err)
	}
	out.Certificates = had
	return out, nil
}

// confirmRevocation sends the revocations to every living board, and names the boards that may not enforce them.
func (s *Server) confirmRevocation(ctx context.Context, c *etcd.Client,
	known applications.Register) (control.Revoked, error) {
	reports, err := s.askAll(ctx, known)
	if err != nil {
		return control.Revoked{}, err
	}
	members, err := askMembers(ctx, c)
	if err != nil {
		return control.Revoked{}, err
	}
	running, older := s.view.Load().unreachedMembers(members, reports)
	return control.Revoked{Older: append(reports.Older, older...),
		Unconfirmed: append(unconfirmed(reports, known.Refused()), slices.Concat(running, older)...)}, nil
}

// restartPatience outlasts the restart of an agent.
const restartPatience = 10 * time.Second

// outlastRestart repeats a question to the boards until it is settled. It starts no attempt after restartPatience.
func outlastRestart(ctx context.Context, settled func() bool) {
	deadline := time.Now().Add(restartPatience)
	for !settled() {
		if !wake.Sleep(ctx, askAgainAfter) || time.Now().After(deadline) {
			return
		}
	}
}

// Users lists etcd's users, each with its valid certificates.
func (s *Server) Users(ctx context.Context) (control.Users, error) {
	v, c, err := s.adminClient()
	if err != nil {
		return control.Users{}, err
	}
	defer c.Close()
	on, err := c.AccessOn(ctx)
	if err != nil {
		return control.Users{}, err
	}
	users, err := c.Users(ctx)
	if err != nil {
		return control.Users{}, err
	}
	issued := v.issued()
	out := control.Users{On: on, Users: []control.User{}}
	for _, u := range users {
		user := control.User{Name: u.Name, Admin: u.Admin, Grants: []control.Grant{},
			Certificates: []control.Certificate{}}
		for _, g := range u.Grants {
			user.Grants = append(user.Grants, control.Grant(g))
		}
		for _, certificate := range issued {
			if certificate.Name == u.Name && !certificate.Revoked && !certificate.Ended {
				user.Certificates = append(user.Certificates, certificate)
			}
		}
		out.Users = append(out.Users, user)
	}
	return out, nil
}

// SwitchAccess turns etcd's access control on or off. It refuses to turn it on while that could lock out a board whose
// version has no certificate for the user root. Every version that supports application certificates has one.
func (s *Server) SwitchAccess(ctx context.Context, on bool) (control.Switched, error) {
	v, c, err := s.adminClient()
	if err != nil {
		return control.Switched{}, err
	}
	defer c.Close()
	command, do := "access on", func(ctx context.Context) (control.Switched, error) { return s.enableAccess(ctx, v, c) }
	if !on {
		command = "access off"
		do = func(ctx context.Context) (control.Switched, error) { return control.Switched{}, c.DisableAccess(ctx) }
	}
	return runToCompletion(ctx, v.Orders.Begin(command, longorders.Subject("access")), do)
}

func (s *Server) enableAccess(ctx context.Context, v *View, c *etcd.Client) (control.Switched, error) {
	var reports control.Reports
	var err error
	outlastRestart(ctx, func() bool {
		reports, err = s.Reports(ctx)
		return err != nil || len(unconfirmed(reports, 0)) == len(reports.Older)
	})
	if err != nil {
		return control.Switched{}, err
	}
	members, err := askMembers(ctx, c)
	if err != nil {
		return control.Switched{}, err
	}
	if _, off := v.unreachedMembers(members, reports); len(reports.Older)+len(off) > 0 {
		return control.Switched{}, problem.AccessRefused.Found("access control would lock out the boards that run an " +
			"older version of Muster").Because(problem.UpgradeForAccess.Remedy(
			strings.Join(append(reports.Older, off...), ", "))).Err()
	}
	if old := unconfirmed(reports, 0); len(old) > 0 {
		return control.Switched{}, problem.AccessRefused.Found("access control was not turned on, because these " +
			"boards did not respond, or run an older version of Muster that access control would lock out: " +
			strings.Join(old, ", ")).Err()
	}
	password, err := c.EnableAccess(ctx)
	return control.Switched{Password: password}, err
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

// unconfirmed names the living boards that have not confirmed at least refused revocations, including silent boards and
// those whose version has no revocation.
func unconfirmed(reports control.Reports, refused int) []string {
	names := append([]string{}, slices.Concat(reports.Silent, reports.Older)...)
	for _, r := range reports.Boards {
		if r.Refused == nil || *r.Refused < refused {
			names = append(names, r.Name)
		}
	}
	return names
}

// olderBoards names the living boards that run the first release, which answers no questions.
func (v *View) olderBoards() []string {
	older := []string{}
	names := bootstrap.BoardNames(v.State)
	for _, p := range v.State.Peers {
		if p.Alive && p.FirstRelease() {
			older = append(older, names[p.ID])
		}
	}
	slices.Sort(older)
	return older
}

// askMembers reads the member list, and asks each member whether it serves clients.
func askMembers(ctx context.Context, c *etcd.Client) (clusterAnswer, error) {
	var list etcd.MemberList
	err := c.Retry(ctx, func() (err error) {
		list, err = c.Members(ctx)
		return err
	})
	if err != nil {
		return clusterAnswer{}, err
	}
	return clusterAnswer{quorum: true, list: list, each: askEach(ctx, c, list.Members)}, nil
}

// unreachedMembers names the members that may accept a revoked certificate although the reports do not cover their
// boards. Those in running serve clients now: their agent is cut off, or a stock etcd runs them. Those in older are off,
// and would return with the first release. Any other member that is off learns of the revocation when it returns.
//
// It is not enough that the view shows a board as alive, because gossip may have given it up before the question.
func (v *View) unreachedMembers(answer clusterAnswer, reports control.Reports) (running, older []string) {
	names := bootstrap.BoardNames(v.State)
	covered := func(p bootstrap.Peer) bool {
		return slices.Contains(reports.Silent, names[p.ID]) || slices.Contains(reports.Older, names[p.ID]) ||
			slices.ContainsFunc(reports.Boards, func(r control.Report) bool { return r.Board == p.ID })
	}
	for i, m := range answer.list.Members {
		id := v.boardOf(m)
		at := slices.IndexFunc(v.State.Peers, func(p bootstrap.Peer) bool { return id != nil && p.ID == *id })
		var board bootstrap.Peer
		name := m.Name
		if at >= 0 {
			board = v.State.Peers[at]
			name = names[board.ID]
		}
		switch {
		case m.ID == v.State.Disk.Member || at >= 0 && covered(board):
		case !m.Started: // a learner that was just added
		case board.FirstRelease():
			older = append(older, name)
		case answer.each[i] != nil:
			running = append(running, name)
		}
	}
	return running, older
}
