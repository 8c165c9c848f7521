package agent

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/hardware"
	"muster/agent/internal/crashes"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/wholefile"
	"muster/profiles"
	"muster/systemd"
)

// board is the local state: the machine, board.json, the data directory and the folded state. Its methods contact
// neither peers nor the running etcd.
type board struct {
	config   Config
	log      zerolog.Logger
	notify   systemd.Notifier
	dir      *statedir.Dir
	hardware hardware.Machine
	plate    bootstrap.Nameplate
	host     string
	memory   int64            // bytes; 0: unknown
	storage  statedir.Storage // of the state directory
	health   statedir.Health  // of the state directory, as of the last observation
	wear     wear
	run      crashes.Run
	abrupt   bool               // the agent before this one did not stop cleanly
	speed    statedir.DiskSpeed // of the disk that holds StateDir; zero: unknown

	record      statedir.Record
	patience    time.Duration // random delay before the next founding proposal
	was         []string      // former IDs of this machine, oldest first
	watched     string        // a life that this agent created, or whose member it or its predecessor ran
	pendingSkip string        // a life whose member must skip to a new era at its next start
	disk        bootstrap.Disk
	inspected   time.Time // when the data directory was last read
	renamedAt   time.Time // when this agent last saw the board under its listed name, or first saw it renamed
	state       bootstrap.State
}

// readHost rereads the host name, which can change at any time, and reports whether it did. A configured name takes
// precedence.
func (b *board) readHost() (renamed bool, err error) {
	if b.config.Name != "" {
		return false, nil
	}
	host, err := os.Hostname()
	if err != nil {
		return false, fmt.Errorf("cannot read this board's host name: %w", err)
	}
	before := b.host
	if b.host = memberNameOf(host); before == "" || before == b.host {
		return false, nil
	}
	b.log.Info().Str("name", b.host).Str("before", before).Msg("this board's host name has changed")
	return true, nil
}

func (b *board) readHardware() {
	if b.config.Identity != "" {
		b.hardware = hardware.Labelled(b.config.Identity)
		return
	}
	hw, err := hardware.Read("/")
	if err != nil && len(b.hardware.Fingerprints) == 0 {
		// One unreadable kind of fingerprint must not prevent the start.
		b.log.Warn().Err(err).Msg("could not read some of this board's hardware identifiers (serial number, MAC " +
			"address, machine ID). The agent continues if it could read at least one")
	}
	b.hardware, b.plate = hw, hardware.Nameplate("/")
}

// measure determines the board's memory and disk speed, and limits this process to its share of the memory.
func (b *board) measure() {
	b.memory = boardMemory()
	if own, _ := memoryShares(b.memory); own > 0 {
		etcd.LimitMemory(own)
	}
	if !b.health.Writable() {
		return
	}
	var err error
	if b.speed, err = b.dir.DiskSpeed(); err != nil {
		b.log.Warn().Err(err).Msg("the speed of this board's disk could not be measured or saved. The agent " +
			"continues, but may not detect a slow disk")
	}
}

func (b *board) cluster() string { return bootstrap.ClusterOf(b.state, b.disk, b.state.Plan) }

// updateRecord persists the board's fleet and [bootstrap.Record.Noted] as soon as they are known. The next call retries
// a failed write.
func (b *board) updateRecord(p *profiles.Profile) error {
	next := b.record
	if next.Archiving == nil {
		next.Record = next.Noted(b.state, b.disk)
	}
	known := p != nil && (b.state.Plan != nil || next.Born)
	if next.Born == b.record.Born && next.Doubted == b.record.Doubted && next.Intent == b.record.Intent &&
		next.Origin == b.record.Origin && next.Contested == b.record.Contested && (b.record.Fleet != nil || !known) {
		return nil
	}
	return b.bind(next, p)
}

// bind writes board.json, including the fleet if there is a profile.
func (b *board) bind(next statedir.Record, p *profiles.Profile) error {
	if p != nil {
		fleet := p.Fleet()
		next.Fleet = &fleet
	}
	return b.dir.Keep(&b.record, next)
}

// bindFleet persists the board's fleet. It must precede the first founding promise.
func (b *board) bindFleet(p *profiles.Profile) error {
	if b.record.Fleet != nil {
		return nil
	}
	return b.bind(b.record, p)
}

// prepareFirstStart persists the intent and marks ownership of the data directory before a member's first start.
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
		b.log.Warn().Str("archive", name).Msg("an incomplete data directory from an interrupted first start was " +
			"moved to the archive. etcd starts again from an empty directory, so no action is needed")
	}
	return b.dir.SignData(b.record)
}

// newLifeWithoutRecord begins a new life if founding.json is missing, as after a disk replacement: the board may have
// made promises that it no longer knows. Ballots include the life, so no forgotten ballot can be reused.
func (b *board) newLifeWithoutRecord() error {
	if b.record.Fleet == nil || b.record.Born || b.record.Intent.Do != "" &&
		b.record.Intent.Do != bootstrap.IntentLeft ||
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
		Msg("founding.json (this board's saved state of the cluster's creation) is missing, so this board is treated " +
			"as if it had a new disk. The agent continues automatically")
	b.watched = next.Life
	return nil
}

// dropDamagedPlan moves a damaged founding.json out of the way. Its promises are lost, so a board without data begins a
// new life before it promises again. The plan is relearned from the fleet.
func (b *board) dropDamagedPlan() error {
	_, damage := b.dir.Founding()
	if !errors.Is(damage, wholefile.ErrDamaged) {
		return nil
	}
	if err := b.dir.RenameDamagedFounding(); err != nil {
		return err
	}
	b.log.Warn().Err(damage).Msg("the stored bootstrap plan (the list of the cluster's initial members) is damaged, " +
		"and will be fetched from the other boards automatically. Check this board's disk")
	return nil
}

// memberNameOf derives a member name from a host name. Separators of initial-cluster and characters that are invalid in
// a certificate become '-'.
func memberNameOf(host string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '-', r == '_', r == '.':
			return r
		}
		return '-'
	}, host)
}
