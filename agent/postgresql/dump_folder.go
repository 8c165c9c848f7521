package postgresql

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"muster/agent/dumps"
	"muster/internal/durable"
)

// The files in the folder of dumps.
const (
	newestDump     = "newest.sql.gz"
	previousDump   = "previous.sql.gz"
	largestDump    = "largest.sql.gz"
	unfinishedDump = "unfinished"
	triedMark      = "tried"     // its time is that of the last attempt which is not worth repeating that day
	noRowsMark     = "no-rows"   // its time is that of the last attempt which found nothing to save
	tooLargeMark   = "too-large" // exists while the dump does not fit on the card; its time is that of the last attempt
	failedMark     = "failed"    // has the outcome of the last attempt, if that has failed
)

// dumpFolder is the folder with a board's dumps.
type dumpFolder string

func (f dumpFolder) path(name string) string { return filepath.Join(string(f), name) }

func (f dumpFolder) size(name string) int64 {
	info, err := os.Stat(f.path(name))
	if err != nil {
		return 0
	}
	return info.Size()
}

func (f dumpFolder) mark(name, text string) error {
	return durable.Replace(f.path(name), 0o640, durable.Bytes([]byte(text)))
}

// keep makes the unfinished dump the newest one, and says what the folder now has.
func (f dumpFolder) keep(database string) (string, error) {
	if exists(f.path(newestDump)) && f.databaseOf(newestDump) != database {
		if err := f.keepEarlierDatabase(); err != nil {
			return "", err
		}
	}
	// A database that has lost most of its rows must not push out all good dumps.
	if f.size(unfinishedDump) >= f.size(largestDump) {
		if err := f.link(unfinishedDump, largestDump); err != nil {
			return "", err
		}
	}
	if err := f.link(newestDump, previousDump); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if err := durable.Rename(f.path(unfinishedDump), f.path(newestDump)); err != nil {
		return "", err
	}
	return fmt.Sprintf("saved %d bytes; the largest dump has %d", f.size(newestDump), f.size(largestDump)), nil
}

// databaseOf returns the identifier in a dump, or "" if it has none or cannot be read.
func (f dumpFolder) databaseOf(name string) string {
	file, err := os.Open(f.path(name))
	if err != nil {
		return ""
	}
	defer file.Close()
	header, _, _ := dumps.Open(file)
	return header.Database
}

// daily describes the newest dump. hasRows is false until an attempt has found rows or has failed.
func (f dumpFolder) daily() (d dumps.Daily, hasRows bool) {
	if d.Made = modified(f.path(tooLargeMark)); d.Made.IsZero() {
		d.Made = modified(f.path(newestDump))
	} else {
		d.TooLarge = true
	}
	d.Empty = modified(f.path(noRowsMark)).After(d.Made)
	return d, exists(f.path(failedMark)) || !d.Made.IsZero() && !d.Empty
}

// keepEarlierDatabase is for a fleet that has started over. The dumps so far may be all that is left of the old database.
func (f dumpFolder) keepEarlierDatabase() error {
	kept, err := os.MkdirTemp(string(f), "kept.")
	if err != nil {
		return err
	}
	for _, name := range []string{largestDump, previousDump, newestDump} {
		if err := durable.Rename(f.path(name), filepath.Join(kept, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// link gives a file a further name, in place of any file that has it.
func (f dumpFolder) link(name, further string) error {
	temporary := f.path("linking")
	defer os.Remove(temporary) // a rename between two names of one file leaves both
	if err := durable.Remove(temporary); err != nil {
		return err
	}
	if err := os.Link(f.path(name), temporary); err != nil {
		return err
	}
	return durable.Rename(temporary, f.path(further))
}
