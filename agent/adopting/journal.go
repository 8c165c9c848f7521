package adopting

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap/etcd"
	"muster/internal/durable"
	"muster/internal/wholefile"
	"muster/systemd"
)

// Journal holds what it takes to finish or to undo an adoption after the old server is gone. It is written before
// anything is changed. It lies in the configuration directory, which only root can write: root starts the program
// that it names.
type Journal struct {
	Server   Server        `json:"server"`
	Cluster  string        `json:"cluster"`
	Own      string        `json:"own"`
	Members  []etcd.Member `json:"members"`
	Together bool          `json:"together"`
	// HadProfile says that the board had a profile before; otherwise going back removes it.
	HadProfile bool    `json:"had_profile"`
	Enabled    bool    `json:"enabled"`          // the server's unit started at each boot
	Launch     *launch `json:"launch,omitempty"` // of a server that ran without a unit
}

func journalPath(configDir string) string { return filepath.Join(configDir, "adoption.json") }

// ReadJournal returns the journal of the board's last adoption; nil if there is none.
func ReadJournal(configDir string) (*Journal, error) {
	var j Journal
	err := wholefile.ReadSealed(journalPath(configDir), &j)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the file that records the adoption's progress: %w", err)
	}
	return &j, nil
}

// RemoveJournal forgets the board's last adoption.
func RemoveJournal(configDir string) error { return durable.Remove(journalPath(configDir)) }

// NewJournal describes the adoption of a server.
func NewJournal(ctx context.Context, s Server, f Facts, hadProfile bool) (*Journal, error) {
	j := &Journal{Server: s, Cluster: f.Cluster, Own: f.Own, Members: f.Members, HadProfile: hadProfile,
		Together: s.PID != 0 && Together(f)}
	switch {
	case s.Unit != "":
		unit, err := systemd.ReadForeign(ctx, s.Unit)
		if err != nil {
			return nil, err
		}
		j.Enabled = unit.Enabled
	case s.PID != 0:
		l, err := launchOf(procDir(s.PID))
		if err != nil {
			return nil, fmt.Errorf("cannot inspect the etcd server (process %d): %w", s.PID, err)
		}
		j.Launch = &l
	}
	return j, nil
}

// Begin writes the journal, and keeps the agent from running without the member's data. The old server notices
// nothing. resume is the command that finishes the adoption.
func (j *Journal) Begin(configDir string, d *statedir.Dir, resume string) error {
	// The service must be able to read its profile there, whatever the caller's umask.
	if err := durable.MkdirAll(configDir, 0o755); err != nil {
		return err
	}
	if err := wholefile.WriteSealed(wholefile.Private(), journalPath(configDir), j); err != nil {
		return err
	}
	if err := d.Handover().Begin(resume); err != nil {
		return err
	}
	return j.Server.prepareFence()
}

// Fenced reports whether the old server can no longer start.
func (j *Journal) Fenced() bool { return j.Server.fenced() }

// ErrNoWayBack reports that the adopted cluster has gone on, so that the old server must not or cannot rejoin it.
var ErrNoWayBack = errors.New("the adoption cannot be undone")

// CanUndo fails with ErrNoWayBack if the old server is of no use any more. stateDir need not be locked.
func (j *Journal) CanUndo(ctx context.Context, stateDir string) error {
	copied, err := statedir.MemberData(stateDir)
	if err != nil {
		return err
	}
	if copied != "" {
		overtaken, err := j.Server.stock().Overtaken(copied)
		if err != nil {
			return err
		}
		if overtaken {
			return fmt.Errorf("%w: this member has already been active in the adopted cluster, so the old server's "+
				"data is out of date", ErrNoWayBack)
		}
	}
	if !j.Together {
		return nil
	}
	if peers := adoptedPeers(ctx, j.facts()); 2*len(peers) > len(j.Members) && !j.removed(peers) {
		return fmt.Errorf("%w: most members have already been adopted, and the old server cannot rejoin them",
			ErrNoWayBack)
	}
	return nil
}

// removed reports whether the adopted members have all dropped this one from their list.
func (j *Journal) removed(peers []etcd.PeerView) bool {
	return len(peers) > 0 && !slices.ContainsFunc(peers, func(p etcd.PeerView) bool {
		return slices.ContainsFunc(p.List.Members, func(m etcd.Member) bool { return m.ID == j.Own })
	})
}

// Restore takes back all that Begin and [TakeOver] did to the data, and leaves the agent blocked. CanUndo must have
// agreed while d was locked. It can be repeated.
func (j *Journal) Restore(d *statedir.Dir, resume string) error {
	if err := d.Handover().Begin(resume); err != nil {
		return err
	}
	// The copy goes first: at no moment can both start.
	if err := d.Handover().Withdraw(j.HadProfile); err != nil {
		return err
	}
	return j.Server.removeFence()
}

// Abandon takes back Begin, before the fence was raised.
func (j *Journal) Abandon(configDir string, d *statedir.Dir) error {
	if err := errors.Join(j.Server.removeFence(), d.Handover().End()); err != nil {
		return err
	}
	return RemoveJournal(configDir)
}

// startLimit is how long the old server may take to answer again; it reads its whole log first.
const startLimit = 2 * time.Minute

// Restart starts the old server as it was started before, and waits until it answers. It reports whether one runs:
// none is started if none ran before, or if the cluster has removed its member.
func (j *Journal) Restart(ctx context.Context) (runs bool, err error) {
	s := j.Server
	if s.PID == 0 || j.removed(adoptedPeers(ctx, j.facts())) {
		return false, nil
	}
	pid, err := s.runsAs()
	switch {
	case err != nil:
	case s.Unit != "":
		err = systemd.Reinstate(ctx, s.Unit, j.Enabled)
	case pid == 0:
		err = j.Launch.start()
	}
	if err != nil {
		return false, err
	}
	for begun := time.Now(); ; {
		if _, err := viewOf(ctx, j.facts().own()); err == nil {
			return true, nil
		}
		pid, err := s.runsAs()
		if waited := time.Since(begun); waited > startLimit || err == nil && pid == 0 && waited > stopTimeout {
			return false, errors.New("the old etcd server was started, but does not respond. Check its log on this board")
		}
		if err := pause(ctx); err != nil {
			return false, err
		}
	}
}

func (j *Journal) facts() Facts {
	return Facts{Own: j.Own, Cluster: j.Cluster, Members: j.Members, Begun: true}
}
