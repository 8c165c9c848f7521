package api

import (
	"cmp"
	"context"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/systemd"
)

const (
	questionTimeout = 3 * time.Second // the wait for all answers
	eventsReported  = 40              // the most events in one report
)

// Reports collects a report from every living board, so that the owner can inspect the whole fleet from any one.
func (s *Server) Reports(ctx context.Context) (control.Reports, error) {
	return s.ask(ctx, PeerQuery{})
}

// Report describes this board. It must not be called before the first Publish.
func (s *Server) Report() control.Report {
	v := s.view.Load()
	r := v.Report()
	r.Clock, r.NoMemoryCgroup, r.ClockUnset = time.Now(), systemd.NoMemoryCgroup(), systemd.ClockUnset()
	r.Room, r.ReadOnly = fileSystem(v.Dir)
	r.Shortage, _ = statedir.Full(v.Dir)
	r.LastEntry, r.Certificate = v.lastEntry(), v.certificate()
	r.RanksSources = true
	if r.LastEntry != nil {
		r.StoredRevision, _ = etcd.StoredRevision(filepath.Join(v.Dir, "etcd")) // 0 is unknown
	}
	if s.Rollouts != nil {
		r.Following = s.Rollouts.Following()
	}
	if v.Issuer != nil {
		certificates, _ := v.Issuer.Known()
		r.Refused = new(certificates.Refused())
	}
	// Omit events about the fleet: the other boards report on themselves.
	events := slices.DeleteFunc(s.EventLog.After(0), func(e control.Event) bool { return e.Subject() != "" })
	r.Events = events[max(len(events)-eventsReported, 0):]
	return r
}

// justCrashedFor outlasts a run of doctor that began before the agent was back.
const justCrashedFor = 10 * time.Second

// Report returns the part of this board's report that needs no I/O.
func (v *View) Report() control.Report {
	b := v.board()
	r := control.Report{Board: b.ID, Name: b.Name, Host: v.State.Self.Name, Role: b.Role, State: b.State, Why: b.Why,
		Advice: b.Advice, Standing: v.own(bootstrap.BoardNames(v.State)).Standing, Version: b.Version, Disk: b.Disk,
		Warnings: b.WarningDetails}
	r.JustCrashed = v.AfterCrash && time.Since(v.Started) < justCrashedFor
	r.Strangers, r.StrangersAt = v.strangers()
	for _, port := range bootstrap.ShutPorts(v.State) {
		loss := map[bootstrap.Loss]string{bootstrap.LossAll: "tcp", bootstrap.LossUDP: "udp",
			bootstrap.LossLarge: "large"}
		r.Blocked = append(r.Blocked, control.Blocked{Board: port.Board, Port: port.Number, Loss: loss[port.Loss]})
	}
	if v.Profile != nil {
		r.Settings = v.Profile.Settings()
	}
	r.Restarting = bootstrap.InPlannedRestart(v.State)
	r.NotVoting, r.NotVotingBoards = bootstrap.NotVoting(v.State), bootstrap.NotVotingBoards(v.State)
	return r
}

// strangers describes the first boards that use this cluster's name with another secret.
func (v *View) strangers() (texts, addresses []string) {
	for _, x := range v.State.Strangers {
		if x.Cluster == v.State.Want.Cluster && len(texts) < maxStrangers {
			texts, addresses = append(texts, describeStranger(x, x.Cluster)), append(addresses, x.Address)
		}
	}
	return texts, addresses
}

// ask is like Reports, and sends the records in q with the question. Each board merges them before it answers.
func (s *Server) ask(ctx context.Context, q PeerQuery) (control.Reports, error) {
	if _, err := s.awaitView(); err != nil {
		return control.Reports{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()
	q.Consult = queryAsk
	q.Number = rand.Uint64()
	reports, silent, err := s.queryAll(ctx, q, s.askReport)
	if err != nil {
		return control.Reports{}, err
	}
	return s.view.Load().reports(reports, silent, s.Report()), nil
}

// reports sorts the answers, and names the boards that are silent or gone.
func (v *View) reports(answers []control.Report, silent []string, own control.Report) control.Reports {
	names := bootstrap.BoardNames(v.State)
	slices.SortFunc(answers, func(a, b control.Report) int { return cmp.Compare(a.Name, b.Name) })
	out := control.Reports{From: own.Name, Boards: append([]control.Report{own}, answers...),
		Certificates: v.externalCertificates(), BackupAge: v.backupAge(nil),
		Capacity: v.capacity(), PostgreSQL: v.PostgreSQL}
	if v.Profile != nil {
		out.Cluster, out.Rollout = v.Profile.Cluster, v.Rollout
	}
	for _, board := range silent {
		out.Silent = append(out.Silent, names[board])
	}
	seats := bootstrap.ReportedMembers(v.State)
	for _, p := range v.State.Peers {
		if p.Alive || p.Left {
			continue
		}
		out.Gone = append(out.Gone, names[p.ID])
		// The board's last metadata may be stale: a standby may have taken the seat.
		if slices.ContainsFunc(seats, func(m bootstrap.Member) bool { return m.ID == p.Member && !m.Learner }) {
			out.GoneVoters = append(out.GoneVoters, names[p.ID])
		}
	}
	return out
}

// externalCertificates returns the valid certificates of applications on other machines, which no board renews.
func (v *View) externalCertificates() []control.Certificate {
	out := []control.Certificate{}
	if v.Issuer == nil {
		return out
	}
	for _, c := range v.issued() {
		if c.Serial = ""; !c.Kept && !c.Revoked && !c.Ended {
			out = append(out, c)
		}
	}
	return out
}

// lastEntry returns the position of the last local log entry. It returns nil if the data is unfit for a recovery or
// unreadable.
func (v *View) lastEntry() *bootstrap.LogPosition {
	if !bootstrap.Survives(v.State) {
		return nil
	}
	last, err := etcd.LastEntry(filepath.Join(v.Dir, "etcd"))
	if err != nil || last == (bootstrap.LogPosition{}) {
		return nil
	}
	return &last
}

// certificate returns the validity of this board's certificates and any renewal error. It returns nil if neither is
// known.
func (v *View) certificate() *control.Validity {
	out := &control.Validity{Trouble: v.CertificateError}
	if out.Trouble == "" && v.Issuer != nil {
		out.Trouble = v.Issuer.Trouble()
	}
	from, until, err := v.Files.Validity()
	if err != nil && out.Trouble == "" {
		return nil
	}
	if out.From = from; !until.IsZero() {
		out.Until = &until
	}
	return out
}

// fileSystem returns the free bytes on a directory's file system, or nil if statfs fails, and whether it is read-only.
func fileSystem(dir string) (free *int64, readOnly bool) {
	v := statedir.VolumeOf(dir)
	if v.Size == 0 {
		return nil, v.ReadOnly
	}
	return &v.Free, v.ReadOnly
}
