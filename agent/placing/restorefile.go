package placing

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"muster/internal/linux"
	"muster/internal/regular"
	"muster/internal/wholefile"
)

// RestoreNames are the names of a snapshot that a fleet is to start from. The first that is there counts. Each needs
// a condition in muster-profile.service.
var RestoreNames = []string{"restore.db", "restore.db.gz"}

// RestoreFile returns the path of the snapshot beside the profile, or "" if there is none.
func RestoreFile(configDir string) string {
	for _, name := range RestoreNames {
		if path := filepath.Join(configDir, name); wholefile.Exists(path) {
			return path
		}
	}
	return ""
}

// RestoreFromBoot copies a snapshot from the boot partition below root to its place beside the profile, and returns
// where it lay; "" if there is none. The original is renamed to *.imported if the partition can be written, and left to
// [EraseImported]. A snapshot that is beside the profile already is made readable for the agent.
func RestoreFromBoot(configDir, root string) (from string, err error) {
	service := serviceReader()
	if from, err = bootRestoreFile(root); err != nil {
		return "", err
	}
	if from == "" {
		if info, err := os.Lstat(RestoreFile(configDir)); err == nil && info.Mode().IsRegular() {
			return "", letRead(service, RestoreFile(configDir))
		}
		return "", nil
	}
	// Always the first name, so that it counts. The agent tells gzip by the content.
	to := filepath.Join(configDir, RestoreNames[0])
	if !sameContent(from, to) {
		err := errors.Join(makeConfigDir(configDir), keepEarlier(configDir, to))
		if err == nil {
			// An empty file first: if the copy fails, the fleet waits instead of founding an empty cluster.
			err = wholefile.WriteFor(service, to, nil)
		}
		if err == nil {
			err = copyFor(service, from, to)
		}
		if err != nil {
			return from, fmt.Errorf("cannot copy %s to %s: %w", from, to, err)
		}
	}
	// On a read-only partition the file keeps its name, and the next start finds it copied.
	if os.Rename(from, from+Imported) == nil {
		return from, wholefile.SyncDir(filepath.Dir(from))
	}
	return from, nil
}

// bootRestoreFile finds the snapshot on the boot partition, in upper or lower case.
func bootRestoreFile(root string) (string, error) {
	for _, folder := range bootFolders(root) {
		list, err := os.ReadDir(folder)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
		for _, name := range RestoreNames {
			for _, e := range list {
				if strings.EqualFold(e.Name(), name) {
					return filepath.Join(folder, e.Name()), nil
				}
			}
		}
	}
	return "", nil
}

// keepEarlier gives a second name to a snapshot that is about to be replaced. Its original has been erased from the
// boot partition, so it may be the last copy.
func keepEarlier(configDir, path string) error {
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return nil
	}
	sum, err := contentSum(path)
	if err != nil {
		return nil // a file that cannot be read is no copy, and must not keep a sound one out
	}
	if err := os.Link(path, keptPath(configDir, sum)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return wholefile.SyncDir(configDir)
}

// keptPath is the place of a snapshot that is only kept, and never restored.
func keptPath(configDir, sum string) string {
	return filepath.Join(configDir, "snapshot-"+sum[:8]+".db")
}

// sameContent is false if either file cannot be read.
func sameContent(a, b string) bool {
	copied, err := contentSum(b)
	if err != nil {
		return false
	}
	original, err := contentSum(a)
	return err == nil && original == copied
}

// contentSum returns the SHA-256 of a regular file, in hexadecimal.
func contentSum(path string) (string, error) {
	f, err := regular.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	linux.DropCache(f) // what counts is what the disk has stored
	h := sha256.New()
	_, err = io.Copy(h, f)
	return hex.EncodeToString(h.Sum(nil)), err
}

// copyFor copies a regular file, whole or not at all.
func copyFor(r wholefile.Reader, from, to string) error {
	in, err := regular.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	return wholefile.WriteFrom(r, to, in)
}
