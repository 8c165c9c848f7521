// Package card prepares the boot partition of an SD card, so that its board installs Muster at the next boot, and
// reads what the board has left there.
//
// A Card is read once. What to refuse, to write and to report is then worked out from it without I/O, so that nothing
// is written before every check has passed.
package card

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"muster/internal/regular"
)

const (
	packageFile     = "muster.deb"
	profileFile     = "muster.yaml"
	applicationFile = "muster.application"
	logFile         = "muster.log"
	vendorData      = "vendor-data"
	userData        = "user-data"
	metaData        = "meta-data"
	issueFile       = "issue.txt"
	configFile      = "config.txt"
	cmdlineFile     = "cmdline.txt"

	// maxText is far more than any of the text files on a boot partition needs.
	maxText = 4 << 20
)

var ownFiles = []string{packageFile, profileFile, applicationFile, nameFile, vendorData, logFile}

// Card is what a boot partition held when it was read.
type Card struct {
	Dir   string
	files map[string]file // by the name that the folder lists, and the kernel's command line by its path
}

type file struct {
	size int64
	text string // only of the files that are interpreted
	hash string // only of packages
}

// Read reads the boot partition at dir.
func Read(dir string) (Card, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return Card{}, err
	}
	c := Card{Dir: dir, files: map[string]file{}}
	for _, entry := range entries {
		if err := c.read(usualName(dir, entry.Name(), entries)); err != nil {
			return Card{}, err
		}
	}
	for _, name := range cmdlinePaths(c.text(configFile)) {
		if err := c.read(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return Card{}, err
		}
	}
	return c, nil
}

// usualName returns the name that Muster gave to a file. Some FAT drivers list a short name in capitals, such as
// MUSTER.DEB, and that must not pass for a second copy.
func usualName(dir, listed string, entries []os.DirEntry) string {
	name := strings.ToLower(listed)
	isListed := slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == name })
	if isListed || !slices.Contains(ownFiles, name) {
		return listed
	}
	if _, err := os.Lstat(filepath.Join(dir, name)); err != nil {
		return listed
	}
	return name
}

func (c Card) read(name string) error {
	texts := append([]string{logFile, applicationFile, nameFile, usedNameFile, vendorData, userData, metaData, issueFile,
		configFile}, cmdlinePaths(c.text(configFile))...)
	isText := slices.Contains(texts, strings.ToLower(name)) || slices.Contains(texts, name) ||
		isProfile(name) || isImportedProfile(name)
	if !isText && !isPackage(name) {
		c.files[name] = file{}
		return nil
	}
	f, err := regular.Open(filepath.Join(c.Dir, name))
	if err != nil {
		return err
	}
	defer f.Close()
	if !isText {
		hash, size, err := digest(f)
		c.files[name] = file{size: size, hash: hash}
		return err
	}
	text, err := io.ReadAll(io.LimitReader(f, maxText+1))
	if len(text) > maxText {
		return fmt.Errorf("%s is too large for a file of that name", f.Name())
	}
	c.files[name] = file{size: int64(len(text)), text: string(text)}
	return err
}

// named returns the name under which the card lists a file, or "". FAT ignores the case of letters.
func (c Card) named(name string) string {
	if _, ok := c.files[name]; ok {
		return name
	}
	for _, listed := range c.matching(func(listed string) bool { return strings.EqualFold(listed, name) }) {
		return listed
	}
	return ""
}

func (c Card) has(name string) bool    { return c.named(name) != "" }
func (c Card) text(name string) string { return c.files[c.named(name)].text }

func (c Card) hasAny(names ...string) bool { return slices.ContainsFunc(names, c.has) }

func (c Card) matching(wanted func(name string) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.files)), func(name string) bool { return !wanted(name) })
}

func matches(pattern, name string) bool {
	ok, _ := path.Match(pattern, strings.ToLower(name)) // the patterns are constants
	return ok
}

// isPackage matches the names that vendor-data looks at.
func isPackage(name string) bool { return matches("muster*.deb", name) }
