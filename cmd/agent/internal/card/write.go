package card

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/durable"
	"muster/internal/linux"
	"muster/internal/problem"
	"muster/internal/regular"
)

// CheckWritable refuses a card that is read-only or too full for the changes.
func (ch *Changes) CheckWritable() error {
	dir := ch.card.Dir
	if len(ch.steps) == 0 {
		return nil
	}
	if err := unix.Access(dir, unix.W_OK); err != nil {
		return exit.Refuse(fmt.Sprintf("cannot write to %s: %v", dir, err), problem.CardIsReadOnly.Remedy())
	}
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return fmt.Errorf("cannot find out how much space %s has: %w", dir, err)
	}
	free, needed := int64(stat.Bavail)*int64(stat.Bsize), ch.spaceNeeded()
	if stat.Blocks > 0 && free < needed { // some FUSE file systems report no size
		return exit.Refuse(fmt.Sprintf("%s is too full: it has %s free, and needs %s", dir, output.Size(&free),
			output.Size(&needed)), problem.CardIsFull.Remedy())
	}
	return nil
}

// Apply makes the changes, and reads each file back. Wherever it is interrupted, a repeat finishes the work.
func (ch *Changes) Apply(ctx context.Context) error {
	for _, name := range ch.remove {
		if err := durable.Remove(filepath.Join(ch.card.Dir, name)); err != nil {
			return err
		}
	}
	for _, f := range ch.write {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := f.writeTo(filepath.Join(ch.card.Dir, f.name)); err != nil {
			return err
		}
	}
	return nil
}

// writeTo cannot use durable.Replace, because FAT refuses to change a file's mode.
func (f newFile) writeTo(path string) error {
	mode := os.FileMode(0o644)
	if old, err := os.Stat(path); err == nil {
		mode = old.Mode().Perm()
	}
	if f.name == profileFile {
		mode = 0o600
	}
	part := path + durable.Temporary
	if err := durable.Remove(part); err != nil {
		return err
	}
	if err := durable.Create(part, mode, f.fill); err != nil {
		return err
	}
	if err := durable.Rename(part, path); err != nil {
		return errors.Join(err, durable.Remove(part))
	}
	return f.verify(path)
}

func (f newFile) fill(to *os.File) error {
	if f.source == "" {
		_, err := to.WriteString(f.text)
		return err
	}
	from, err := regular.Open(f.source)
	if err != nil {
		return err
	}
	defer from.Close()
	_, err = io.Copy(to, from)
	return err
}

func (f newFile) verify(path string) error {
	written, err := regular.Open(path)
	if err != nil {
		return err
	}
	defer written.Close()
	linux.DropCache(written)
	hash, _, err := digest(written)
	if err == nil && hash != f.hash {
		return fmt.Errorf("%s differs from what was written to it", path)
	}
	return err
}

func digest(r io.Reader) (hash string, size int64, err error) {
	sum := sha256.New()
	size, err = io.Copy(sum, r)
	return hex.EncodeToString(sum.Sum(nil)), size, err
}
