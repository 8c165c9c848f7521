package snapshots

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/internal/regular"
	"muster/internal/wholefile"
)

// systemFolders are kept on a drive by the operating system. Other users often cannot read them, and they hold no backups.
var systemFolders = []string{"lost+found", ".Spotlight-V100", ".fseventsd", ".Trashes", ".TemporaryItems",
	".DocumentRevisions-V100", "System Volume Information", "$RECYCLE.BIN"}

// WalkFolder visits the regular files in or below a folder. Anything that cannot be read is an error, because it may be
// the newest backup.
func WalkFolder(ctx context.Context, folder string, visit func(path string, info fs.FileInfo) error) error {
	// The slash makes the walk follow a link to the folder itself.
	return filepath.WalkDir(strings.TrimSuffix(folder, "/")+"/", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains(systemFolders, d.Name()):
			return fs.SkipDir
		}
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) || err == nil && !info.Mode().IsRegular() {
			return nil
		}
		if err != nil {
			return err
		}
		return errors.Join(visit(path, info), ctx.Err())
	})
}

// FindFiles lists the files in or below a folder that may be snapshots, whatever they are called. Each is named after
// its path. If a board has stored a description beside a file, the result has that, and otherwise only the file's time.
func FindFiles(ctx context.Context, folder string) (found []control.Snapshot, err error) {
	err = WalkFolder(ctx, folder, func(path string, info fs.FileInfo) error {
		var known control.Snapshot
		name, stored := strings.CutSuffix(path, data)
		if !stored || wholefile.ReadSealed(name+fact, &known) != nil || known.Packed != info.Size() {
			known = control.Snapshot{Taken: info.ModTime()}
		}
		known.Name = path
		begins, err := beginsLikeSnapshot(path)
		if begins || stored { // a board's copy with a damaged header is reported, not overlooked
			found = append(found, known)
		}
		return err
	})
	return found, err
}

// beginsLikeSnapshot reports whether a file has the header of a database, after decompression if it is compressed.
func beginsLikeSnapshot(path string) (bool, error) {
	f, err := regular.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	buffered := bufio.NewReader(f)
	if _, err := buffered.Peek(1); err != nil && !errors.Is(err, io.EOF) {
		return false, err
	}
	var in io.Reader = buffered
	if isPacked(buffered) {
		if in, err = gzip.NewReader(buffered); err != nil {
			return false, nil
		}
	}
	head := make([]byte, boltMagicAt+4)
	_, err = io.ReadFull(in, head)
	return err == nil && hasBoltMagic(head), nil
}

// DescribeFound reads all of a file from [FindFiles], and describes it by its content. A compressed file is unpacked into
// the directory scratch. The error wraps etcd.ErrUnsound if the file is damaged.
func DescribeFound(ctx context.Context, found control.Snapshot, scratch string, reader etcd.Subprocess) (control.Snapshot,
	error) {
	path, err := plain(ctx, found.Name, scratch)
	if err != nil {
		return found, err
	}
	if path != found.Name {
		defer os.Remove(path)
	}
	// The board's comparison with the voters is not in the file.
	known, err := describe(ctx, path, nil, control.Snapshot{Name: found.Name}, reader)
	if err != nil {
		return found, copyError{err: err, copy: path, original: found.Name}
	}
	known.Taken, known.Same, known.Differ = found.Taken, found.Same, found.Differ
	return known, nil
}
