package agent

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/hardware"
	"muster/agent/statedir"
	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/profiles"
	"muster/systemd"
)

// board is this board by itself: its machine, its record, the data on its disk, and what the loop has concluded. Its
// methods reach neither other boards nor the etcd that runs.
type board struct {
	config   Config
	log      zerolog.Logger
	notify   systemd.Notifier
	dir      *statedir.Dir
	hardware hardware.Machine
	host     string
	memory   int64            // bytes that this board has; 0: not known
	storage  statedir.Storage // of the state directory
	wear     wear
	speed    statedir.DiskSpeed // of the disk below StateDir; zero: not known

	record    statedir.Record
	patience  time.Duration // before this board proposes a plan once more
	was       []string      // the IDs that this very machine had before, the last one last
	watched   string        // the life that this agent has drawn, or whose member it or the agent before it has run
	owesSkip  string        // the life whose member must skip to a new era at its next start
	disk      bootstrap.Disk
	inspected time.Time // when the data directory was last read
	state     bootstrap.State
}

// readHost follows the host's name, which an owner may set at any time, unless the agent was started with another one.
// renamed reports whether it has changed.
func (s *board) readHost() (renamed bool, err error) {
	if s.config.Name != "" {
		return false, nil
	}
	host, err := os.Hostname()
	if err != nil {
		return false, fmt.Errorf("host name: %w", err)
	}
	before := s.host
	if s.host = memberNameOf(host); before == "" || before == s.host {
		return false, nil
	}
	s.log.Info().Str("name", s.host).Str("before", before).Msg("this board has another host name")
	return true, nil
}

func (s *board) readHardware() {
	if s.config.Identity != "" {
		s.hardware = hardware.Labelled(s.config.Identity)
		return
	}
	hw, err := hardware.Read("/")
	if err != nil && len(s.hardware.Fingerprints) == 0 {
		// One kind of fingerprint that cannot be read is no reason to stay off.
		s.log.Warn().Err(err).Msg("not all of this board's hardware could be read")
	}
	s.hardware = hw
}

// measure looks at what this board has to work with, and limits this process to its
// share.
func (s *board) measure() {
	s.memory = boardMemory()
	if own, _ := memoryShares(s.memory); own > 0 {
		etcd.LimitMemory(own)
	}
	var err error
	if s.speed, err = s.dir.DiskSpeed(); err != nil {
		s.log.Warn().Err(err).Msg("how fast this board's disk is could not be measured and kept")
	}
}

func (s *board) cluster() string { return bootstrap.ClusterOf(s.state, s.disk, s.state.Plan) }

// remember writes down what this board must not forget, as soon as it is known: which fleet it is of, and
// [bootstrap.Record.Noted]. What could not be written is written the next time.
func (s *board) remember(p *profiles.Profile) error {
	next := s.record
	if next.Aside == nil {
		next.Record = next.Noted(s.state, s.disk)
	}
	known := p != nil && (s.state.Plan != nil || next.Born)
	if next.Born == s.record.Born && next.Doubted == s.record.Doubted && next.Intent == s.record.Intent &&
		next.Origin == s.record.Origin && (s.record.Fleet != nil || !known) {
		return nil
	}
	return s.bind(next, p)
}

// bind writes board.json, with the fleet in it if there is a profile.
func (s *board) bind(next statedir.Record, p *profiles.Profile) error {
	if p != nil {
		fleet := p.Fleet()
		next.Fleet = &fleet
	}
	return s.dir.Keep(&s.record, next)
}

// bindFleet writes down, before the first promise, which fleet this board is of.
func (s *board) bindFleet(p *profiles.Profile) error {
	if s.record.Fleet != nil {
		return nil
	}
	return s.bind(s.record, p)
}

// begin writes down what this board starts for the first time, before it does.
func (s *board) begin(act bootstrap.Action, p *profiles.Profile) error {
	if in := bootstrap.Begins(act); in != s.record.Intent {
		next := s.record
		next.Intent = in
		if err := s.bind(next, p); err != nil {
			return err
		}
	}
	if act.Clear {
		name, err := s.dir.ClearUnfinished(s.record)
		if err != nil {
			return err
		}
		s.log.Warn().Str("archive", name).Msg("an unfinished data directory was set aside")
	}
	return s.dir.SignData(s.record)
}

// newLifeWithoutRecord makes a board whose founding.json is gone a board with a
// new disk: it may have promised, and does not know what. Its ballots carry the
// life, so that none of the forgotten ones can be used again.
func (s *board) newLifeWithoutRecord() error {
	if s.record.Fleet == nil || s.record.Born || s.record.Intent.Do != "" && s.record.Intent.Do != bootstrap.IntentLeft ||
		s.dir.HasFounding() {
		return nil
	}
	next := s.record
	next.Life = statedir.NewLife()
	before := s.record.Life
	if err := s.dir.Keep(&s.record, next); err != nil {
		return err
	}
	s.log.Warn().Str("life_before", before).Str("life", next.Life).
		Msg("founding.json is gone; this board counts as one with a new disk")
	s.watched = next.Life
	return nil
}

// dropDamagedPlan sets a damaged founding.json aside. What this board promised is forgotten then, so that without data
// it begins a new life before it promises again. The plan is learned from the fleet once more.
func (s *board) dropDamagedPlan() error {
	_, damage := s.dir.Founding()
	if !errors.Is(damage, wholefile.ErrDamaged) {
		return nil
	}
	if err := s.dir.SetFoundingAside(); err != nil {
		return err
	}
	s.log.Warn().Err(damage).Msg("the founding plan is learned from the other boards again; look at this board's disk")
	return nil
}

// memberNameOf makes a member name out of a host name: what separates the
// entries of initial-cluster, and what no certificate can carry, becomes '-'.
func memberNameOf(host string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '-', r == '_', r == '.':
			return r
		}
		return '-'
	}, host)
}
