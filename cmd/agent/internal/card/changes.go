package card

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/internal/signed"
	"muster/packaging"
	"muster/profiles"
)

// Contents is what a card is to give its board.
type Contents struct {
	Package     signed.Package
	PackageFile string
	Profile     *profiles.Profile
	ProfileText []byte
	Bootstrap   bool   // the owner has asked for a new cluster with --bootstrap
	Application string // "" for none
	Name        string // the board's host name; "": the card does not choose one
	// MayBeOutdated says that the fleet may have newer settings than Profile.
	MayBeOutdated bool
}

// Changes turn a card into one that installs the contents.
type Changes struct {
	Warnings []string

	card   Card
	steps  []string // what will be done, for the owner
	notes  []string
	remove []string
	write  []newFile // in this order
}

type newFile struct {
	name   string
	text   string
	source string // a file to copy, instead of text
	size   int64
	hash   string
}

// Changes works out what to write, or refuses. A file that is already right is left alone.
func (c Card) Changes(want Contents) (*Changes, error) {
	if err := cmp.Or(c.CheckImage(), c.checkCluster(want.Profile.Cluster), c.checkUserData(), c.checkHookRuns(),
		c.checkPasswords(), c.checkApplication(want.Application)); err != nil {
		return nil, err
	}
	ch := &Changes{card: c, notes: c.snapshotNotes(want), Warnings: c.warnings(want)}
	ch.removeStale(want)
	ch.putPackage(want)
	if err := ch.putMetaData(); err != nil {
		return nil, err
	}
	if err := ch.editCmdline(); err != nil {
		return nil, err
	}
	if !c.has(userData) {
		ch.put(userData, cloudConfig+"\n", "add user-data, which cloud-init needs")
	}
	ch.putApplication(want.Application)
	ch.putName(want.Name)
	ch.putProfile(want)
	ch.put(vendorData, packaging.VendorData(want.Package.SHA256),
		"write vendor-data, which installs Muster at the next boot")
	ch.put(logFile, notRunYet, "write muster.log, where the board reports problems")
	return ch, nil
}

func (ch *Changes) put(name, text, step string) {
	if old, ok := ch.card.files[name]; ok && old.text == text {
		return
	}
	hash, size, _ := digest(strings.NewReader(text)) // reading a string cannot fail
	ch.write = append(ch.write, newFile{name: name, text: text, size: size, hash: hash})
	ch.steps = append(ch.steps, step)
}

// removeStale removes the packages and profiles that the board might take instead of the new ones, or after them.
func (ch *Changes) removeStale(want Contents) {
	for _, name := range ch.card.matching(func(name string) bool {
		if isProfile(name) && ch.card.keepsProfile(want) {
			return false
		}
		spelledOtherwise := slices.Contains(ownFiles, strings.ToLower(name))
		return !slices.Contains(ownFiles, name) && (spelledOtherwise || isPackage(name) || isProfile(name))
	}) {
		ch.remove = append(ch.remove, name)
		ch.steps = append(ch.steps, "remove "+name+", which an earlier preparation has left")
	}
}

func (ch *Changes) putPackage(want Contents) {
	old, exists := ch.card.files[packageFile]
	if old.hash == want.Package.SHA256 {
		return
	}
	if exists { // the partition may have no room for both
		ch.remove = append(ch.remove, packageFile)
	}
	ch.write = append(ch.write, newFile{name: packageFile, source: want.PackageFile, size: want.Package.Size,
		hash: want.Package.SHA256})
	ch.steps = append(ch.steps, fmt.Sprintf("write muster.deb, Muster %s for %s", want.Package.Version,
		want.Package.Arch))
}

func (ch *Changes) editCmdline() error {
	c := ch.card
	name := c.cmdlinePath()
	if name == "" {
		return nil
	}
	text := c.text(name)
	var edits []string
	if without := withoutInstanceID(text); without != text && !c.neverBooted() {
		text = without
		edits = append(edits, "remove the Imager's ;i=… (with it, a card that has booted before ignores new files)")
	}
	if c.isPiOS() {
		with, err := withMemoryCgroup(text)
		if err != nil {
			return exit.Refuse(fmt.Sprintf("cannot add %s to %s at %s: %v", memoryCgroup, name, c.Dir, err),
				problem.CardHasBadCmdline.Remedy())
		}
		if with != text {
			text = with
			edits = append(edits, "add "+memoryCgroup)
		}
	}
	ch.put(name, text, "edit "+name+": "+strings.Join(edits, ", and "))
	return nil
}

// spaceNeeded counts a file that is replaced twice, because the old one goes only when the new one is complete.
func (ch *Changes) spaceNeeded() (bytes int64) {
	const cluster = 32 << 10 // FAT rounds each file up to at most this
	for _, f := range ch.write {
		bytes += f.size + cluster
	}
	for _, name := range ch.remove {
		bytes -= ch.card.files[name].size
	}
	return bytes
}
