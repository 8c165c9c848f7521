package statedir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"muster/bootstrap"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// deletingPrefix marks a former archive entry whose deletion has begun.
const deletingPrefix = ".going-"

// allocated returns the bytes allocated below dir, without following links. File lengths would mislead: a WAL is
// preallocated, and a database may have holes.
func allocated(dir string) (sum int64, err error) {
	err = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		var st unix.Stat_t
		if err = cmp.Or(err, unix.Lstat(path, &st)); err != nil {
			return fmt.Errorf("cannot measure the size of %s: %w", path, err)
		}
		// st.Blocks is in units of 512 bytes on every file system: stat(2).
		sum += st.Blocks * 512
		return nil
	})
	return sum, err
}

// Prune cuts the archive down to keep entries and an eighth of the file system; [bootstrap.Expendable] chooses the
// entries. It returns a warning if entries that it may not remove take too much space. Call it only right after a
// successful linearizable read from the quorum that h describes, and while no intent to archive data is open.
func (a Archive) Prune(keep int, h bootstrap.Holding, log zerolog.Logger) (problem.Problem, error) {
	var disk unix.Statfs_t
	if err := unix.Statfs(a.dir.path, &disk); err != nil {
		return problem.Problem{}, fmt.Errorf("cannot read the size of the disk, which limits the archive: %w", err)
	}
	return a.clear(keep, int64(disk.Blocks)*int64(disk.Bsize)/8, h, log)
}

// Clear is [Archive.Prune] with the problem as a sentence, or "".
func (a Archive) Clear(keep int, h bootstrap.Holding, log zerolog.Logger) (warning string, err error) {
	p, err := a.Prune(keep, h, log)
	return p.Text(), err
}

func (a Archive) clear(keep int, share int64, h bootstrap.Holding, log zerolog.Logger) (problem.Problem, error) {
	entries, err := a.Entries()
	if err != nil {
		return problem.Problem{}, err
	}
	copies := make([]bootstrap.Copy, len(entries))
	for i, e := range entries {
		copies[i] = e.Copy
	}
	archive := a.dir.Path("archive")
	for _, i := range bootstrap.Expendable(copies, keep, share, h) {
		name := entries[i].Name
		err = errors.Join(err, os.Rename(filepath.Join(archive, name), filepath.Join(archive, deletingPrefix+name)))
	}
	var stay []Archived
	for _, i := range bootstrap.Unproven(copies, share, h) {
		stay = append(stay, entries[i])
	}
	return oversized(archive, stay), errors.Join(err, a.removeMarked(log))
}

// removeMarked deletes the directories that carry deletingPrefix.
func (a Archive) removeMarked(log zerolog.Logger) error {
	archive := a.dir.Path("archive")
	list, err := a.list()
	list = slices.DeleteFunc(list, func(e fs.DirEntry) bool {
		return !e.IsDir() || !strings.HasPrefix(e.Name(), deletingPrefix)
	})
	if err != nil || len(list) == 0 {
		return err
	}
	// Sync the renames first, or a power cut could restore an entry's name to a half-deleted directory.
	if err := wholefile.SyncDir(archive); err != nil {
		return err
	}
	for _, e := range list {
		size, serr := allocated(filepath.Join(archive, e.Name()))
		rerr := os.RemoveAll(filepath.Join(archive, e.Name()))
		if err = errors.Join(err, serr, rerr); rerr == nil {
			log.Info().Str("archive", strings.TrimPrefix(e.Name(), deletingPrefix)).Int64("bytes", size).
				Msg("removed an archive entry (an old etcd data directory), because the archive exceeded " +
					"archive_keep in the profile or an eighth of the disk. The cluster still has all of that data")
		}
	}
	return err
}

// oversizedNames is how many entries a warning names: it has to fit a line.
const oversizedNames = 3

// oversized returns the warning about oversized entries that only the owner may remove. stay is sorted newest first.
func oversized(archive string, stay []Archived) problem.Problem {
	if len(stay) == 0 {
		return problem.Problem{}
	}
	var sum int64
	var names []string
	for _, e := range stay {
		sum += e.Size
		names = append(names, e.Name)
	}
	return problem.ArchiveLarge.Found(fmt.Sprintf("the archive uses more than an eighth of the disk. %d MB of old "+
		"etcd data in it cannot be removed automatically, because the cluster may not have that data",
		(sum+500_000)/1_000_000), archive, plain.List(names, oversizedNames))
}
