package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/internal/resumable"
	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/internal/quote"
)

// restartPatience outlasts the restart of an agent.
const restartPatience = 10 * time.Second

// RevokeCertificates revokes an application's certificates and removes its user. The boards are notified first, because
// that step needs no quorum.
func (s *Server) RevokeCertificates(ctx context.Context, name string) (control.Revoked, error) {
	v, err := s.issuerView()
	if err != nil {
		return control.Revoked{}, err
	}
	return runToCompletion(ctx, v.Operations.Begin("cert revoke "+quote.Shell(name), resumable.Subject("cert", name)),
		func(ctx context.Context) (control.Revoked, error) { return s.revoke(ctx, v, name) })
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
	query := PeerQuery{Certificates: known}
	reports, err := s.ask(ctx, query)
	if err != nil {
		return control.Revoked{}, err
	}
	members, err := s.removeUser(ctx, name)
	if err != nil {
		view := s.view.Load()
		fault := "the certificates were revoked, but the etcd user may not have been removed"
		if names := view.unconfirmed(bootstrap.ReportedMembers(view.State), reports, known.Refused()); len(names) > 0 {
			fault = "the certificates were revoked, but " + control.NotConfirmedText(names) +
				". The etcd user may not have been removed either"
		}
		return control.Revoked{}, fmt.Errorf("%s: %w. Run the command again", fault, err)
	}
	for deadline := time.Now().Add(restartPatience); ; {
		names := s.view.Load().unconfirmed(members, reports, known.Refused())
		if len(names) == 0 || time.Now().After(deadline) || !wake.Sleep(ctx, askAgainAfter) {
			return control.Revoked{Certificates: had, Unconfirmed: names}, nil
		}
		if reports, err = s.ask(ctx, query); err != nil {
			return control.Revoked{}, err
		}
	}
}

// removeUser removes an application's etcd user, and returns the members that the quorum lists afterwards.
func (s *Server) removeUser(ctx context.Context, name string) (members []bootstrap.Member, err error) {
	_, c, err := s.adminClient()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if err := c.RemoveUser(ctx, name); err != nil {
		return nil, err
	}
	err = c.Retry(ctx, func() error {
		list, err := c.Members(ctx)
		for _, m := range list.Members {
			members = append(members, m.Member)
		}
		return err
	})
	return members, err
}

// unconfirmed names the boards that may still accept a revoked certificate. An online board has confirmed if it reports
// at least that many revocations. A member must have confirmed even if gossip has given its board up, because it may
// only be cut off, and then still answers the clients on its side.
func (v *View) unconfirmed(members []bootstrap.Member, reports control.Reports, revocations int) []string {
	names := append([]string{}, reports.Silent...)
	for _, r := range reports.Boards {
		if r.Refused == nil || *r.Refused < revocations {
			names = append(names, r.Name)
		}
	}
	boardNames := bootstrap.BoardNames(v.State)
	for _, m := range members {
		if m.ID == v.State.Disk.Member || m.Learner && !m.Started {
			continue
		}
		board := v.boardOf(etcd.Member{Member: m})
		if board == nil {
			names = append(names, m.Name)
			continue
		}
		if !slices.ContainsFunc(reports.Boards, func(r control.Report) bool { return r.Board == *board }) {
			names = append(names, cmp.Or(boardNames[*board], m.Name))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
