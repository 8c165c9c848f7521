package postgresql

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/rs/zerolog"

	"muster/agent/postgresql/decision"
	"muster/internal/durable"
)

// The suffixes of the directories beside the data directory.
const (
	oldSuffix        = ".stale"
	keptSuffix       = ".kept"
	divergedSuffix   = ".diverged"
	unfinishedSuffix = ".unfinished"
	trashSuffix      = ".replaced"
)

// inspect describes a data directory. Only a directory that is certainly missing or empty does not exist.
func inspect(path string) (decision.Directory, error) {
	d := decision.Directory{Path: path}
	entries, err := os.ReadDir(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(entries) == 0 {
		return d, nil
	}
	if err != nil {
		return d, err
	}
	d.Exists = true
	has := func(name string) bool {
		return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name })
	}
	control, err := os.Stat(filepath.Join(path, "global/pg_control"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return d, err
	}
	hasControl := err == nil && control.Size() > 0
	// pg_basebackup names its manifest only when all else is on the disk. PostgreSQL renames backup_label when it starts.
	// pg_rewind writes a backup_label too, but into a database that was complete.
	label, err := os.ReadFile(filepath.Join(path, "backup_label"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return d, err
	}
	d.Unstarted = err == nil && !strings.Contains(string(label), "BACKUP METHOD: pg_rewind")
	d.Partial = !hasControl || d.Unstarted && !has("backup_manifest")
	if d.Partial {
		return d, nil
	}
	d.History, err = newestHistory(path)
	return d, err
}

// readControl adds what pg_control says. It leaves the identifier empty if that file is damaged.
func readControl(ctx context.Context, c *config, d *decision.Directory) error {
	if !d.Exists {
		return nil
	}
	cmd := exec.CommandContext(ctx, c.program("pg_controldata"), d.Path)
	cmd.Env = []string{"LC_ALL=C"}
	out, err := cmd.Output()
	if exit, ran := errors.AsType[*exec.ExitError](err); err != nil && (!ran || !exit.Exited()) {
		return fmt.Errorf("cannot run pg_controldata: %w", err)
	}
	parseControl(string(out), d)
	d.Immovable = isImmovable(d.Path)
	return nil
}

func parseControl(text string, d *decision.Directory) {
	for line := range strings.Lines(text) {
		label, value, _ := strings.Cut(line, ":")
		value = strings.TrimSpace(value)
		switch label {
		case "Database system identifier":
			d.Identifier = value
		case "Time of latest checkpoint":
			d.Time = value
		case "Latest checkpoint's TimeLineID", "Min recovery ending loc's timeline":
			timeline, _ := strconv.ParseUint(value, 10, 32)
			d.Position.Timeline = max(d.Position.Timeline, uint32(timeline))
		case "Latest checkpoint location", "Minimum recovery ending location":
			var high, low uint64
			_, _ = fmt.Sscanf(value, "%X/%X", &high, &low) // stays 0 if it is not a position
			d.Position.End = max(d.Position.End, high<<32|low)
		}
	}
}

// isImmovable reports whether a part of the database would stay behind if its directory were renamed.
func isImmovable(path string) bool {
	parent, _ := os.Stat(filepath.Dir(path))
	tablespaces, _ := filepath.Glob(filepath.Join(path, "pg_tblspc/*"))
	return slices.ContainsFunc(append(tablespaces, path, filepath.Join(path, "pg_wal")), func(part string) bool {
		info, err := os.Lstat(part)
		if err != nil || parent == nil {
			return false
		}
		return info.Mode()&fs.ModeSymlink != 0 || info.Sys().(*syscall.Stat_t).Dev != parent.Sys().(*syscall.Stat_t).Dev
	})
}

// move carries out a move in the directories beside data.
func move(m decision.Move, data string) error {
	old := data + oldSuffix
	switch m {
	case decision.SetAside:
		return replaceEmpty(data, old)
	case decision.BringBack:
		return replaceEmpty(old, data)
	case decision.DiscardCopy:
		return renameNumbered(data, data+trashSuffix)
	case decision.KeepUnfinished:
		return renameNumbered(data, data+unfinishedSuffix)
	case decision.DiscardOld:
		return discard(old, data)
	case decision.KeepOld:
		return renameNumbered(old, data+keptSuffix)
	case decision.KeepDiverged:
		return errors.Join(discard(data+divergedSuffix, data), durable.Rename(old, data+divergedSuffix))
	case decision.DiscardDiverged:
		return discard(data+divergedSuffix, data)
	}
	return nil
}

// replaceEmpty renames a directory. It fails if there is one at the new path that is not empty.
func replaceEmpty(from, to string) error {
	if err := durable.Remove(to); err != nil {
		return err
	}
	return durable.Rename(from, to)
}

// discard only renames a directory, so that a power cut cannot leave half a database that looks usable.
func discard(path, data string) error {
	if !exists(path) {
		return nil
	}
	return renameNumbered(path, data+trashSuffix)
}

func renameNumbered(from, to string) error {
	free := to
	for n := 1; exists(free); n++ {
		free = fmt.Sprintf("%s.~%d~", to, n)
	}
	return durable.Rename(from, free)
}

// siblings returns the directories beside data that have a suffix.
func siblings(data, suffix string) []string {
	paths, _ := filepath.Glob(data + suffix + "*") // the pattern is valid
	return paths
}

// trash deletes what has been discarded. It works in the background, because a slow card can take minutes.
type trash struct{ busy atomic.Bool }

// empty tries again in a later pass if something cannot be deleted now.
func (t *trash) empty(data string, log zerolog.Logger) {
	paths := siblings(data, trashSuffix)
	if len(paths) == 0 || t.busy.Swap(true) {
		return
	}
	go func() {
		defer t.busy.Store(false)
		for _, path := range paths {
			if err := os.RemoveAll(path); err != nil {
				log.Debug().Err(err).Msg("cannot delete a discarded database")
			}
		}
	}()
}
