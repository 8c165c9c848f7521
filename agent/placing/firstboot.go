package placing

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"muster/internal/wholefile"
	"muster/profiles"
)

// BootProfile is what came of looking for a profile on the boot partition.
type BootProfile struct {
	File    string // where one was found; "": there is none
	Cluster string // of the profile; "" if it was taken at an earlier time
	Changed bool   // another profile is in place than before
	// Left says why File is not cleared away, in a sentence; nil: it is. The profile
	// is in place all the same.
	Left error
	// Stray names files that hold a secret and are not taken, in a sentence; "": there are none.
	Stray string
}

// BootPaths are where an owner may leave a profile for the first boot, below
// root, in the order in which they are looked at: the boot partition of present
// images, and that of older ones.
func BootPaths(root string) []string {
	return []string{filepath.Join(root, "boot/firmware/muster.yaml"), filepath.Join(root, "boot/muster.yaml")}
}

// bootFolders are where BootPaths lie.
func bootFolders(root string) []string {
	return []string{filepath.Join(root, "boot/firmware"), filepath.Join(root, "boot")}
}

// ProfileNames are the names under which a profile is imported from the boot partition, whatever their case. The first
// that exists counts. An editor on Windows adds .txt and does not show it.
var ProfileNames = []string{"muster.yaml", "muster.yml", "muster.yaml.txt", "muster.yml.txt"}

// bootFiles are the profiles on the boot partition, in the order in which they count, and
// the files beside them that hold a secret under a name that is not taken. A file that is
// to be found by either must match a condition of muster-profile.service.
func bootFiles(root string) (profile, strays []string, err error) {
	for _, folder := range bootFolders(root) {
		list, err := os.ReadDir(folder)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, nil, err
		}
		for _, name := range ProfileNames {
			for _, e := range list {
				if strings.EqualFold(e.Name(), name) {
					profile = append(profile, filepath.Join(folder, e.Name()))
				}
			}
		}
		for _, e := range list {
			if path := filepath.Join(folder, e.Name()); !slices.Contains(profile, path) && e.Type().IsRegular() &&
				holdsSecret(path) {
				strays = append(strays, path)
			}
		}
	}
	return profile, strays, nil
}

// holdsSecret reports whether a file that may be meant as a profile has a secret in it.
// One that cannot be read is somebody else's.
func holdsSecret(path string) bool {
	name := strings.ToLower(filepath.Base(path))
	switch filepath.Ext(name) {
	case ".yaml", ".yml":
	case ".txt":
		if !strings.HasPrefix(name, "muster") {
			return false
		}
	default:
		return false
	}
	raw, err := profiles.Read(path)
	masked, _ := profiles.MaskSecrets(raw)
	return err == nil && !bytes.Equal(masked, raw)
}

// FromBoot takes a profile that was left on the boot partition below root
// ("/" on a board): it is validated as a whole, put in place, and only then its
// secret is overwritten where it lay and the file renamed to *.imported. After a
// kill or a power cut anywhere the next call finishes. Of two files the second is
// ignored, and cleared away in the same manner. A file under another name that holds a
// secret is left alone, and told of. It returns what
// FromFile returns for a profile that is refused; then nothing was touched,
// and a note in configDir tells the agent, until a call finds a better one or none.
func FromBoot(configDir, stateDir, root string) (BootProfile, error) {
	if _, err := ReadBootNote(configDir); errors.Is(err, wholefile.ErrNewer) {
		return BootProfile{}, err
	}
	t := &bootTaking{configDir: configDir, stateDir: stateDir}
	if err := t.find(root); err != nil {
		return BootProfile{File: t.file}, t.refuse(err)
	}
	if t.file == "" {
		return BootProfile{Stray: t.stray}, t.end()
	}
	b := BootProfile{File: t.file, Stray: t.stray}
	if !t.takenBefore() {
		if err := t.check(); err != nil {
			return b, t.refuse(err)
		}
		if err := t.place(); err != nil {
			return b, t.refuse(err)
		}
		b.Cluster, b.Changed = t.profile.Cluster, t.changed
		if err := t.remember(nil); err != nil {
			return b, err
		}
	}
	// As long as the other file stays, this one must, or the next call would find
	// that one first.
	b.Left = cmp.Or(t.ignoreOthers(), overwrite(t.file, t.raw))
	if b.Left == nil {
		b.Left = rename(t.file, Imported)
	}
	if b.Left != nil {
		return b, t.remember(b.Left)
	}
	return b, t.end()
}

// bootTaking is one look at the boot partition. Each step can be repeated.
type bootTaking struct {
	configDir, stateDir string

	file    string
	others  []string // profiles that count less than file
	stray   string
	raw     []byte // the file as it lies there
	text    []byte // the same as YAML has it
	note    BootNote
	profile *profiles.Profile
	changed bool
}

// find reads the first of the files that is there.
func (t *bootTaking) find(root string) error {
	found, strays, err := bootFiles(root)
	if err != nil {
		return err
	}
	if len(strays) > 0 {
		t.stray = strings.Join(strays, ", ") +
			": contains a fleet's secret on the boot partition, but is not imported because of its file name. Rename " +
			"it to muster.yaml, or remove it"
	}
	if len(found) == 0 {
		return nil
	}
	t.file, t.others = found[0], found[1:]
	info, err := os.Lstat(t.file)
	if err == nil && !info.Mode().IsRegular() {
		err = &fs.PathError{Op: "open", Path: t.file, Err: errors.New("not a regular file")}
	}
	if err == nil {
		t.raw, err = profiles.Read(t.file)
	}
	if err != nil {
		return err
	}
	t.text = profiles.Text(t.raw)
	t.note, err = ReadBootNote(t.configDir)
	if err != nil {
		// It is written again; at worst the same profile is put in place again.
		t.note = BootNote{}
	}
	return nil
}

// takenBefore reports whether this very text was put in place from here: on a boot
// partition that cannot be written, or before a kill. It must not come back over
// a profile that was given since. Once its secret is masked, if only in part, it
// is known by what is around the secret.
func (t *bootTaking) takenBefore() bool {
	if !wholefile.Exists(ProfilePath(t.configDir)) {
		return false
	}
	masked, begun := profiles.MaskSecrets(t.text)
	return t.note.Taken == digest(t.text) || begun && t.note.Masked == digest(masked)
}

// check validates the profile, and that its secret can be removed from here.
func (t *bootTaking) check() error {
	p, err := profiles.Parse(t.file, t.raw)
	if err != nil {
		return err
	}
	problem := func(key, what, accepted string) error {
		line := profiles.KeyLines(t.raw)[key]
		return profiles.Problems{{File: t.file, Line: line, Key: key, What: what, Accepted: accepted}}
	}
	beside := filepath.Dir(t.file) + string(filepath.Separator)
	switch {
	case p.SecretFile != "" && (!filepath.IsAbs(p.SecretFile) || strings.HasPrefix(filepath.Clean(p.SecretFile),
		beside)):
		return problem("secret_file", "points to a file on the boot partition, which is not a safe place for a secret",
			"a file elsewhere on this board, or secret: with the secret itself, which is erased from the boot "+
				"partition after the import")
	case p.SecretFile == "" && !bytes.Contains(t.text, []byte(p.Secret.Reveal())):
		return problem("secret", "is written with escapes or over several lines, so Muster would not be able to "+
			"erase it from the boot partition",
			"the secret on one line, as \"agent profile new\" writes it")
	}
	t.profile = p
	return nil
}

func (t *bootTaking) place() (err error) {
	t.changed, err = placeFile(t.configDir, t.stateDir, t.file, t.raw)
	if err != nil {
		return fmt.Errorf("%s: %w", t.file, err)
	}
	return nil
}

// ignoreOthers clears the other files away, which were not looked at. They may hold a
// secret too, and would be taken at the next start, long after the first one was.
func (t *bootTaking) ignoreOthers() error {
	for _, path := range t.others {
		info, err := os.Lstat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if own, ownErr := os.Lstat(t.file); err == nil && ownErr == nil && os.SameFile(info, own) {
			continue // the partition is mounted at both places
		}
		var raw []byte
		if err == nil && info.Mode().IsRegular() {
			raw, err = profiles.Read(path)
		}
		if err == nil {
			err = overwrite(path, raw)
		}
		if err == nil {
			err = rename(path, ".ignored")
		}
		if err != nil {
			return fmt.Errorf("cannot clean up a second profile on the boot partition, %s: %w", path, err)
		}
	}
	return nil
}

// overwrite writes over the secret in the very blocks in which it lies, and
// waits for the disk. Renaming or rewriting the file would leave them as they are.
func overwrite(path string, raw []byte) error {
	masked, _ := profiles.MaskSecrets(raw)
	if bytes.Equal(masked, raw) {
		return nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err == nil {
		_, err = f.WriteAt(masked, 0)
		err = errors.Join(err, f.Sync(), f.Close())
	}
	if err != nil {
		return fmt.Errorf("the fleet's secret could not be erased from the boot partition: %w", err)
	}
	return nil
}

// rename adds an end to a file's name, by which it is not found any more.
func rename(path, end string) error {
	if err := wholefile.Rename(path, path+end); err != nil {
		return fmt.Errorf("the secret was erased from the profile on the boot partition, but the file could not be "+
			"renamed: %w", err)
	}
	return nil
}

func digest(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}
