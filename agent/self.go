package agent

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/hardware"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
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
