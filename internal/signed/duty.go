package signed

import (
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"muster/internal/debfile"
	"muster/internal/problem"
	"muster/internal/release"
	"muster/internal/rollout"
)

// Arch returns Debian's name for this program's architecture.
func Arch() string {
	if runtime.GOARCH == "arm" {
		return "armhf"
	}
	return runtime.GOARCH
}

// Board is what decides whether a board follows a signed request.
type Board struct {
	Version, Arch string
	Followed      int64 // Record.Serial of the request's kind
}

// Duty is what a signed request asks of one board. The zero value is nothing.
type Duty struct {
	Reboot   bool
	Upgrade  bool
	New, Old Package // Upgrade
	Unable   error   // why the board cannot follow, with the remedy
}

// DutyOf returns what the request asks of a board.
func (o Request) DutyOf(b Board) Duty {
	next, hasNew := o.Find(o.Version, b.Arch)
	old, hasOld := o.Find(b.Version, b.Arch)
	switch {
	case o.Serial <= b.Followed:
		return Duty{}
	case o.Kind == rollout.Reboot:
		return Duty{Reboot: true}
	case b.Version == o.Version:
		return Duty{}
	case o.olderThan(b.Version) && (!hasOld || b.Followed == 0):
		// Without a serial number a board cannot tell the owner's way back from a replay of an old request.
		return Duty{}
	case !hasNew:
		return Duty{Unable: problem.SignedLacksNew.Err("the signed upgrade does not include a package for the " +
			"architecture " + b.Arch)}
	case !hasOld:
		return Duty{Unable: problem.SignedLacksOld.Err(fmt.Sprintf(
			"the signed upgrade does not include the package of the running version %s for %s, which is needed for a "+
				"rollback", b.Version, b.Arch))}
	}
	return Duty{Upgrade: true, New: next, Old: old}
}

// olderThan also holds for a version that cannot be compared.
func (o Request) olderThan(version string) bool {
	order, err := debfile.Compare(o.Version, version)
	return err != nil || order < 0
}

// Wanted returns the packages that a board fetches: its own two, and then the others of its architecture, for boards
// that come late.
func (o Request) Wanted(d Duty) []Package {
	if !d.Upgrade {
		return nil
	}
	return append([]Package{d.New, d.Old}, slices.DeleteFunc(slices.Clone(o.Packages), func(p Package) bool {
		return p.Arch != d.New.Arch || p == d.New || p == d.Old
	})...)
}

// Candidate is a living board before a signed request is started.
type Candidate struct {
	Board
	Name   string
	Keys   string // its owner_keys, as the profile prints them
	Room   *int64 // free bytes; nil: unknown
	Disk   string // why its disk takes no writes, as in "is full"; "": no fault is known
	Starts bool   // the request is started here, so it stores all packages
}

// unpackRoom covers the guard's copy of the program and dpkg's, with a margin.
const unpackRoom = 128 << 20

// room returns the free bytes that a board needs.
func (o Request) room(c Candidate, d Duty) (bytes int64) {
	stored := o.Wanted(d)
	if c.Starts {
		stored = o.Packages
	}
	for _, p := range stored {
		bytes += p.Size
	}
	if d.Upgrade {
		bytes += 2*(d.New.Size+d.Old.Size) + unpackRoom // root verifies one copy, and keeps another
	}
	return bytes
}

// Objections returns why the request must not be started: a problem for each cause, which names its boards. key has
// signed the request.
func (o Request) Objections(key string, boards []Candidate) (all []problem.Problem) {
	names := map[string][]string{}
	for _, c := range boards {
		p := o.objection(key, c)
		if p.Fault != "" && names[p.Fault] == nil {
			all = append(all, p)
		}
		names[p.Fault] = append(names[p.Fault], c.Name)
	}
	for i, p := range all {
		all[i] = p.ReportedBy(names[p.Fault]...)
	}
	return all
}

func (o Request) objection(key string, c Candidate) problem.Problem {
	d := o.DutyOf(c.Board)
	_, named := o.Find(c.Version, c.Arch)
	switch need := o.room(c, d); {
	case release.TooOld(c.Version):
		return problem.UpgradeStopped.Refuses("its version of Muster is older than " + release.Oldest)
	case !strings.Contains(c.Keys, key):
		return problem.OwnerKeyMissing.Refuses("the key that signed this rollout is not in `owner_keys`")
	case o.Serial <= c.Followed:
		return SerialRefusal(o.Serial, c.Followed)
	case d.Unable != nil:
		return problem.Of(d.Unable)
	case named && !d.Upgrade && c.Version != o.Version:
		return problem.DowngradeByHand.Refuses("a board accepts a signed downgrade only after it has completed a " +
			"signed upgrade")
	case c.Room != nil && *c.Room < need:
		return problem.SignedNeedsRoom.Refuses(fmt.Sprintf(
			"not enough disk space: the upgrade needs %d MiB, but only %d MiB is free", need>>20+1, *c.Room>>20))
	case c.Disk != "" && (d != Duty{} || c.Starts):
		return DiskRefusal(c.Disk)
	}
	return problem.Problem{}
}

// DiskRefusal describes a disk that takes no writes. Without root's record, a signed reboot would repeat at every boot.
func DiskRefusal(fault string) problem.Problem {
	return problem.DiskStopsRollout.Refuses("its disk " + fault + ", so it cannot record the rollout")
}

// SerialRefusal describes a serial number that does not rise.
func SerialRefusal(serial, last int64) problem.Problem {
	return problem.SerialTooLow.Refuses(fmt.Sprintf("this rollout's serial number, %d, must be higher than the "+
		"previous rollout's, %d",
		serial, last), strconv.FormatInt(last, 10))
}
