package dumps

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"muster/internal/durable"
	"muster/internal/linux"
)

const (
	suffix = ".sql.gz"
	// unfinished is the name of a copy until it has been verified.
	unfinished = "unfinished"
	// piece is how much is written between two syncs. With one sync at the end, slow storage could not be told from
	// storage that hangs.
	piece = 1 << 20
)

// Storage is the folder on the backup storage in which one board keeps its dumps.
type Storage struct {
	Dir string
	// Room returns how many bytes the dumps may still take. It is negative if they have to give some back.
	Room func() (int64, error)
	// Progress is called after each step that the storage has completed.
	Progress func() error
}

// Keep makes sure that the storage has a verified copy of the dump that was made at that time, and removes old ones.
// It calls open only if it needs that dump.
func (s Storage) Keep(made time.Time, open func() (io.ReadCloser, error)) (path string, copied bool, err error) {
	part := filepath.Join(s.Dir, unfinished)
	if err := errors.Join(durable.MkdirAll(s.Dir, 0o700), durable.Remove(part)); err != nil {
		return "", false, err
	}
	copies, err := s.list()
	if err != nil {
		return "", false, err
	}
	name := made.UTC().Format("-20060102T150405Z") + suffix
	if i := slices.IndexFunc(copies, func(c copyOf) bool { return strings.HasSuffix(c.Path, name) }); i >= 0 {
		return copies[i].Path, false, s.prune()
	}
	number := 1
	if len(copies) > 0 {
		number = copies[0].number + 1
	}
	path = filepath.Join(s.Dir, fmt.Sprintf("%04d%s", number, name))
	if err := s.copy(open, part); err != nil {
		return "", false, errors.Join(err, durable.Remove(part))
	}
	if err := durable.Place(part, path); err != nil {
		return "", false, err
	}
	return path, true, s.prune()
}

// list returns the copies, newest first. It leaves out the owner's files, and damaged copies count as one more database.
func (s Storage) list() (copies []copyOf, err error) {
	entries, err := os.ReadDir(s.Dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		var c copyOf
		if _, err := fmt.Sscanf(entry.Name(), "%d-", &c.number); err != nil || !strings.HasSuffix(entry.Name(), "Z"+suffix) {
			continue
		}
		info, err := entry.Info()
		if err != nil {
			return nil, err
		}
		c.File, err = Describe(filepath.Join(s.Dir, entry.Name()), info)
		if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
			return nil, err
		}
		copies = append(copies, c)
	}
	slices.SortFunc(copies, func(a, b copyOf) int { return cmp.Compare(b.number, a.number) })
	return copies, s.Progress()
}

func (s Storage) prune() error {
	_, err := s.makeRoom(0)
	return err
}

// makeRoom removes the outdated copies, and as many others as it takes to write so many bytes.
func (s Storage) makeRoom(size int64) (fits bool, err error) {
	copies, err := s.list()
	if err != nil {
		return false, err
	}
	outdated, expendable := retention(copies)
	for i, c := range slices.Concat(outdated, expendable) {
		if room, err := s.Room(); err != nil || i >= len(outdated) && room >= size {
			return err == nil, err
		}
		if err := errors.Join(durable.Remove(c.Path), s.Progress()); err != nil {
			return false, err
		}
	}
	room, err := s.Room()
	return room >= size, err
}

var errNoRoom = errors.New("the storage has no room for another dump beside the snapshots of etcd")

// copy writes a dump to a new file, and then reads it from the storage again.
func (s Storage) copy(open func() (io.ReadCloser, error), path string) error {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	dump, err := open()
	if err != nil {
		return err
	}
	defer dump.Close()
	sum := sha256.New()
	for ended := false; !ended; {
		if err := s.checkRoom(); err != nil {
			return err
		}
		_, err := io.CopyN(file, io.TeeReader(dump, sum), piece)
		if ended = err == io.EOF; err != nil && !ended {
			return err
		}
		if err := errors.Join(file.Sync(), s.Progress()); err != nil {
			return err
		}
	}
	linux.DropCache(file)
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	_, checksum, err := Verify(progressReader{file, s.Progress})
	if err == nil && checksum != hex.EncodeToString(sum.Sum(nil)) {
		return errors.New("the storage has returned other data than was written to it")
	}
	return err
}

// checkRoom is called for each piece, because the size of a dump that goes straight to the storage is not known.
func (s Storage) checkRoom() error {
	if room, err := s.Room(); err != nil || room >= piece {
		return err
	}
	if fits, err := s.makeRoom(piece); err != nil || fits {
		return err
	}
	return errNoRoom
}

type progressReader struct {
	io.Reader
	progress func() error
}

func (r progressReader) Read(p []byte) (int, error) {
	if err := r.progress(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}

// Daily describes a board's newest daily dump. It is zero if there is none.
type Daily struct {
	Made time.Time `json:"made"`
	// TooLarge is true if the card had no room for it. It is then taken again for the storage.
	TooLarge bool `json:"too_large"`
	// Empty is true if a later attempt has found no rows.
	Empty bool `json:"empty"`
}
