package agent

import (
	"context"
	"errors"
	"slices"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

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
