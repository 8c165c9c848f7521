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

	record      statedir.Record
	patience    time.Duration // before this board proposes a plan once more
	was         []string      // the IDs that this very machine had before, the last one last
	watched     string        // the life that this agent has drawn, or whose member it or the agent before it has run
	pendingSkip string        // the life whose member must skip to a new era at its next start
	disk        bootstrap.Disk
	inspected   time.Time // when the data directory was last read
	state       bootstrap.State
}

// readHost follows the host's name, which an owner may set at any time, unless the agent was started with another one.
// renamed reports whether it has changed.
func (b *board) readHost() (renamed bool, err error) {
	if b.config.Name != "" {
		return false, nil
	}
	host, err := os.Hostname()
	if err != nil {
		return false, fmt.Errorf("host name: %w", err)
	}
	before := b.host
	if b.host = memberNameOf(host); before == "" || before == b.host {
		return false, nil
	}
	b.log.Info().Str("name", b.host).Str("before", before).Msg("this board has another host name")
	return true, nil
}

func (b *board) readHardware() {
	if b.config.Identity != "" {
		b.hardware = hardware.Labelled(b.config.Identity)
		return
	}
	hw, err := hardware.Read("/")
	if err != nil && len(b.hardware.Fingerprints) == 0 {
		// One kind of fingerprint that cannot be read is no reason to stay off.
		b.log.Warn().Err(err).Msg("not all of this board's hardware could be read")
	}
	b.hardware = hw
}

// measure looks at what this board has to work with, and limits this process to its
// share.
func (b *board) measure() {
	b.memory = boardMemory()
	if own, _ := memoryShares(b.memory); own > 0 {
		etcd.LimitMemory(own)
	}
	var err error
	if b.speed, err = b.dir.DiskSpeed(); err != nil {
		b.log.Warn().Err(err).Msg("how fast this board's disk is could not be measured and kept")
	}
}

func (b *board) cluster() string { return bootstrap.ClusterOf(b.state, b.disk, b.state.Plan) }

// remember writes down what this board must not forget, as soon as it is known: which fleet it is of, and
// [bootstrap.Record.Noted]. What could not be written is written the next time.
func (b *board) updateRecord(p *profiles.Profile) error {
	next := b.record
	if next.Aside == nil {
		next.Record = next.Noted(b.state, b.disk)
	}
	known := p != nil && (b.state.Plan != nil || next.Born)
	if next.Born == b.record.Born && next.Doubted == b.record.Doubted && next.Intent == b.record.Intent &&
		next.Origin == b.record.Origin && (b.record.Fleet != nil || !known) {
		return nil
	}
	return b.bind(next, p)
}

// bind writes board.json, with the fleet in it if there is a profile.
func (b *board) bind(next statedir.Record, p *profiles.Profile) error {
	if p != nil {
		fleet := p.Fleet()
		next.Fleet = &fleet
	}
	return b.dir.Keep(&b.record, next)
}

// bindFleet writes down, before the first promise, which fleet this board is of.
func (b *board) bindFleet(p *profiles.Profile) error {
	if b.record.Fleet != nil {
		return nil
	}
	return b.bind(b.record, p)
}

// begin writes down what this board starts for the first time, before it does.
func (b *board) prepareFirstStart(act bootstrap.Action, p *profiles.Profile) error {
	if in := bootstrap.Begins(act); in != b.record.Intent {
		next := b.record
		next.Intent = in
		if err := b.bind(next, p); err != nil {
			return err
		}
	}
	if act.Clear {
		name, err := b.dir.ClearUnfinished(b.record)
		if err != nil {
			return err
		}
		b.log.Warn().Str("archive", name).Msg("an unfinished data directory was set aside")
	}
	return b.dir.SignData(b.record)
}

// newLifeWithoutRecord makes a board whose founding.json is gone a board with a
// new disk: it may have promised, and does not know what. Its ballots carry the
// life, so that none of the forgotten ones can be used again.
func (b *board) newLifeWithoutRecord() error {
	if b.record.Fleet == nil || b.record.Born || b.record.Intent.Do != "" && b.record.Intent.Do != bootstrap.IntentLeft ||
		b.dir.HasFounding() {
		return nil
	}
	next := b.record
	next.Life = statedir.NewLife()
	before := b.record.Life
	if err := b.dir.Keep(&b.record, next); err != nil {
		return err
	}
	b.log.Warn().Str("life_before", before).Str("life", next.Life).
		Msg("founding.json is gone; this board counts as one with a new disk")
	b.watched = next.Life
	return nil
}

// dropDamagedPlan sets a damaged founding.json aside. What this board promised is forgotten then, so that without data
// it begins a new life before it promises again. The plan is learned from the fleet once more.
func (b *board) dropDamagedPlan() error {
	_, damage := b.dir.Founding()
	if !errors.Is(damage, wholefile.ErrDamaged) {
		return nil
	}
	if err := b.dir.SetFoundingAside(); err != nil {
		return err
	}
	b.log.Warn().Err(damage).Msg("the founding plan is learned from the other boards again; look at this board's disk")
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
