package agent

import (
	"context"
	"errors"
	"slices"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// diskRecheck is how often a board that holds for what is on its disk looks
// whether somebody has mended it.
const diskRecheck = 10 * time.Second

// slowestRead is what the slowest of cards reads in a second.
const slowestRead = 1 << 20

// errReading is what is said of a database that is not read to its end within readingTime.
var errReading = errors.New("reading the database took too long; the disk hangs, or the database is damaged")

// recheckDisk reads the disk again where that may change a decision: etcd does
// not run, and the disk is what keeps it from running.
func (s *board) recheckDisk(now time.Time, runs bool) {
	if s.disk.Signature == bootstrap.MatchUnknown && s.disk.State == bootstrap.DiskMember {
		s.disk.Signature = s.dir.SignatureMatch(s.record)
	}
	if runs {
		return
	}
	held := s.state.Row == bootstrap.Clone || s.state.Row == bootstrap.Damaged ||
		s.state.Row == bootstrap.DiskReadOnly || s.state.Row == bootstrap.EtcdVersion
	if s.disk.State == bootstrap.DiskUnknown || held && now.Sub(s.inspected) >= diskRecheck {
		s.inspect()
	}
}

// inspect reads the data directory of a stopped member.
func (s *board) inspect() {
	s.inspected = time.Now()
	s.disk = bootstrap.Disk{Hardware: s.hardware.Matches(s.record.Fingerprints),
		Signature: s.dir.SignatureMatch(s.record)}
	d, err := s.inspectOffline()
	if err != nil {
		s.disk.Why = err.Error()
		return
	}
	s.disk.Why, s.disk.Cluster, s.disk.Member, s.disk.Unlogged = d.Why, d.ClusterID, d.MemberID, d.Unlogged
	s.disk.State, s.disk.Log, s.disk.Etcd = d.State, d.Log, d.Version
	s.disk.History = d.History
	s.listed(d.Members)
}

func (s *board) inspectOffline() (etcd.Data, error) {
	limit, err := readingTime(s.dir.Path("etcd"))
	if err != nil {
		return etcd.Data{}, err
	}
	ctx, cancel := context.WithTimeoutCause(context.Background(), limit, errReading)
	defer cancel()
	again := s.notify.Slow(limit)
	defer func() { _ = again() }() // without systemd there is nobody to tell
	return s.offline().Inspect(ctx, s.dir.Path("etcd"), statedir.BesideData()...)
}

// offline reads stopped databases in a process of its own.
func (s *board) offline() etcd.Apart { return etcd.Apart{Argv: s.config.Child, Log: s.log} }

// listed takes the member list in the database of this board's member.
func (s *board) listed(list []etcd.Member) {
	s.disk.Members = members(list)
	for _, m := range s.disk.Members {
		if m.ID == s.disk.Member && m.PeerURL != "" {
			s.disk.PeerURL = m.PeerURL
		}
	}
}

// doubtAddresses writes down that the addresses in the database and in the log may
// differ: the next start holds those in the database, and the quorum must be told
// this board's own.
func (s *board) doubtAddresses() error {
	if s.record.Readdressed {
		return nil
	}
	next := s.record
	next.Readdressed = true
	return s.dir.Keep(&s.record, next)
}

// readdress corrects the addresses in the database of a stopped member.
func (s *board) readdress(_ context.Context, act bootstrap.Action) error {
	if err := s.doubtAddresses(); err != nil {
		return err
	}
	// The whole database is read before anything in it is changed.
	limit, err := readingTime(s.dir.Path("etcd"))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(context.Background(), limit, errReading)
	defer cancel()
	again := s.notify.Slow(limit)
	n, err := s.offline().Readdress(ctx, s.dir.Path("etcd"), act.URLs)
	if err := errors.Join(err, again()); err != nil {
		return err
	}
	s.log.Info().Str("state", string(act.Row)).Int("members", n).
		Msg("addresses of members were corrected in the stopped database")
	s.inspect()
	return nil
}

// confirmAddress notes that the quorum lists this board where it is, once a list that was read afterwards says so.
func (s *board) confirmAddress(act bootstrap.Action, list []etcd.Member) error {
	twice := func(m etcd.Member) bool { return m.ID == act.Target && len(m.PeerURLs) > 1 }
	if !s.record.Readdressed || act.Target != s.disk.Member || slices.ContainsFunc(list, twice) {
		return nil
	}
	next := s.record
	if next.Record = next.Confirmed(members(list), act.Target, act.PeerURL); next.Readdressed {
		return nil
	}
	return s.dir.Keep(&s.record, next)
}

// readingTime is how long the stopped database may take to be read twice, a minute
// for what else is done included.
func readingTime(data string) (time.Duration, error) {
	size, err := etcd.DatabaseSize(data)
	return time.Minute + 2*time.Duration(size/slowestRead)*time.Second, err
}

// members are the rows of a list, as the decision takes them; nil for nil, which is not known.
func members(list []etcd.Member) []bootstrap.Member {
	if list == nil {
		return nil
	}
	out := make([]bootstrap.Member, len(list))
	for i, m := range list {
		out[i] = m.Member
	}
	return out
}
