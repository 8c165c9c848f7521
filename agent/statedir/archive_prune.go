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

	"muster/agent/wholefile"
	"muster/bootstrap"
)

// going begins the name of what was an entry and is being removed.
const deletingPrefix = ".going-"

// allocated counts the blocks below dir, in bytes, and follows no link. Lengths do
// not tell: a log is allocated before it is written, a database may have holes.
func allocated(dir string) (sum int64, err error) {
	err = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		var st unix.Stat_t
		if err = cmp.Or(err, unix.Lstat(path, &st)); err != nil {
			return fmt.Errorf("measure %s: %w", path, err)
		}
		// In units of 512 bytes, whatever the file system's own are: stat(2).
		sum += st.Blocks * 512
		return nil
	})
	return sum, err
}

// Clear removes the surplus beyond keep entries and an eighth of the file
// system, and says what an owner should know of the rest. How often is in agent/tidy.go. To be called only right after
// a linearizable read from the quorum that h is of succeeded, and while no intent to
// set data aside is open.
func (a Archive) Clear(keep int, h bootstrap.Holding, log zerolog.Logger) (warning string, err error) {
	var disk unix.Statfs_t
	if err := unix.Statfs(a.dir.path, &disk); err != nil {
		return "", fmt.Errorf("clear archive: size of the disk: %w", err)
	}
	return a.clear(keep, int64(disk.Blocks)*int64(disk.Bsize)/8, h, log)
}

func (a Archive) clear(keep int, share int64, h bootstrap.Holding, log zerolog.Logger) (warning string, err error) {
	entries, err := a.Entries()
	if err != nil {
		return "", err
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
	return crowded(archive, stay), errors.Join(err, a.removeMarked(log))
}

// removeMarked removes what is not an entry of the archive any more.
func (a Archive) removeMarked(log zerolog.Logger) error {
	archive := a.dir.Path("archive")
	list, err := a.list()
	list = slices.DeleteFunc(list, func(e fs.DirEntry) bool {
		return !e.IsDir() || !strings.HasPrefix(e.Name(), deletingPrefix)
	})
	if err != nil || len(list) == 0 {
		return err
	}
	// Or a power cut could give half a directory the name of a whole copy back.
	if err := wholefile.SyncDir(archive); err != nil {
		return err
	}
	for _, e := range list {
		size, serr := allocated(filepath.Join(archive, e.Name()))
		rerr := os.RemoveAll(filepath.Join(archive, e.Name()))
		if err = errors.Join(err, serr, rerr); rerr == nil {
			log.Info().Str("archive", strings.TrimPrefix(e.Name(), deletingPrefix)).Int64("bytes", size).
				Msg("removed archived data: its cluster's quorum has all of it, and the archive exceeded " +
					"archive_keep or its share of the disk")
		}
	}
	return err
}

// crowdedNames is how many entries a warning names: it has to fit a line.
const crowdedNames = 3

// crowded is the warning about entries, newest first, that take too much and that only
// the owner can remove; "" without any.
func crowded(archive string, stay []Archived) string {
	if len(stay) == 0 {
		return ""
	}
	sum, names, more := int64(0), []string(nil), ""
	for _, e := range stay {
		sum += e.Size
		names = append(names, e.Name)
	}
	if n := len(names) - crowdedNames; n > 0 {
		names, more = names[:crowdedNames], fmt.Sprintf(" and %d more", n)
	}
	return fmt.Sprintf("the archive holds %d MB that no quorum is known to have, more than an eighth of the disk: "+
		"look at %s (%s%s), and remove what you do not need",
		(sum+500_000)/1_000_000, archive, strings.Join(names, ", "), more)
}
