package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"syscall"

	"muster/agent/snapshots"
	"muster/cmd/agent/internal/rollouts/trial"
	"muster/internal/debfile"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// Refusal says why an upgrade does not begin. Nothing has been installed.
type Refusal struct {
	Why    string
	Remedy problem.Remedy
}

func (r *Refusal) Error() string { return r.Why }

func refuse(remedy problem.Remedy, format string, args ...any) error {
	return &Refusal{Why: fmt.Sprintf(format, args...), Remedy: remedy}
}

func interrupted(pkg string) error {
	return refuse(problem.UpgradeInterrupted.Remedy(),
		"dpkg has not finished installing %s", pkg)
}

// Board is what a board has installed.
type Board struct {
	Version      string // of the package; "" without one
	architecture string
	unfinished   string // see database
	masked       bool   // the agent's unit
	unattended   string // the pattern that lets unattended-upgrades take Muster's packages; else ""
}

// ReadBoard asks dpkg and apt.
func ReadBoard(ctx context.Context) (Board, error) {
	busy := dpkgBusy()
	db, err := readDatabase(ctx)
	if err != nil {
		return Board{}, err
	}
	b := Board{Version: db.version, architecture: db.architecture}
	// While apt works, packages are half installed for a moment. The guard looks again.
	if !busy && !dpkgBusy() {
		b.unfinished = db.unfinished
	}
	target, _ := os.Readlink(unitDir + "/muster.service")
	b.masked = target == os.DevNull
	b.unattended, err = unattendedPattern(ctx)
	return b, err
}

// Takes refuses a package that dpkg could not install on this board.
func (b Board) Takes(p debfile.Package) error {
	switch {
	case b.Version == "":
		return refuse(problem.UpgradeNoPackage.Remedy(),
			"Muster was not installed from a package on this board")
	case p.Architecture != b.architecture:
		return refuse(problem.UpgradeArchitecture.Remedy(p.Version, b.architecture),
			"the package of version %s is built for %s, but this board's architecture is %s", p.Version, p.Architecture,
			b.architecture)
	case b.unfinished != "":
		return interrupted(b.unfinished)
	}
	return nil
}

// Check refuses a change that could not be taken back. running is the agent's version.
func (b Board) Check(old, new debfile.Package, running string) error {
	if err := cmp.Or(b.Takes(new), b.Takes(old)); err != nil {
		return err
	}
	switch from, to := old.EtcdMinor(), new.EtcdMinor(); {
	case old.Version != b.Version:
		return refuse(b.fromHint(), "the rollback package is version %s, but it must match the installed version, %s",
			old.Version,
			b.Version)
	case running != b.Version:
		return refuse(problem.UpgradeRestartFirst.Remedy(),
			"version %s is installed, but the agent is still running %s", b.Version, running)
	case to > from+1:
		return refuse(problem.UpgradeSkips.Remedy(strconv.Itoa(from+1)),
			"version %s has etcd 3.%d and this board has 3.%d: etcd cannot skip a minor version", new.Version, to, from)
	case to < from:
		return refuse(problem.UpgradeGoesBack.Remedy(),
			"version %s has etcd 3.%d and this board has 3.%d: etcd cannot read the data of a newer minor version",
			new.Version, to, from)
	case b.masked:
		return refuse(problem.UpgradeMasked.Remedy(), "muster.service is masked, so the agent would not start again")
	case b.unattended != "":
		return refuse(problem.UpgradeUnattended.Remedy(),
			"unattended-upgrades is allowed to install Muster's packages (%s), so it could reinstall a failed "+
				"version after a rollback", b.unattended)
	}
	return nil
}

func (b Board) fromHint() problem.Remedy {
	return problem.UpgradeNoWayBack.Remedy(b.Version, b.architecture)
}

// Open reads a package that the owner named.
func Open(file string) (debfile.Package, error) {
	p, err := debfile.Open(file)
	if hint := debfile.Hint(err); hint.Cause != "" {
		return p, refuse(hint, "%v", err)
	}
	return p, err
}

// WayBack returns the package of the installed version: from, or else the one that was kept.
func (d Dir) WayBack(b Board, from string) (file string, p debfile.Package, err error) {
	if from != "" {
		p, err = Open(from)
		return from, p, err
	}
	file = d.Package(b.Version)
	if p, err = debfile.Open(file); errors.Is(err, fs.ErrNotExist) {
		return "", p, refuse(b.fromHint(), "this board does not have the package of its current version, %s, which "+
			"is needed for a rollback", b.Version)
	} else if err != nil {
		return "", p, refuse(b.fromHint(), "%v", err)
	}
	return file, p, nil
}

// Room refuses unless the disks can take copies bytes of packages, the guard, and both versions' files: an agent that
// runs keeps its replaced program on the disk.
func (d Dir) Room(old, new debfile.Package, copies int64) error {
	const usr = "/usr/bin"
	inDir, inUsr := copies+old.InstalledSize, old.InstalledSize+new.InstalledSize
	var a, b syscall.Stat_t
	if syscall.Stat(string(d), &a) == nil && syscall.Stat(usr, &b) == nil && a.Dev == b.Dev {
		inDir, inUsr = inDir+inUsr, 0
	}
	if err := cmp.Or(snapshots.Room(string(d), inDir), snapshots.Room(usr, inUsr)); err != nil {
		return refuse(problem.UpgradeNoRoom.Remedy(), "%v", err)
	}
	return nil
}

// NoteOfInstalled returns a note as if the installed version had come from old, so that a guard can go back.
func (d Dir) NoteOfInstalled(b Board, old debfile.Package) Note {
	// Without the installed package its etcd counts as newer, so the guard looks at the data first.
	c := rollout.Change{ID: "package-" + b.Version, Kind: rollout.Package, From: old.Version, To: b.Version,
		Etcd: old.EtcdMinor() + 1}
	if _, installed, err := d.WayBack(b, ""); err == nil {
		c.Etcd = installed.EtcdMinor()
	}
	return Note{Attempt: trial.New(c), OldEtcd: old.EtcdMinor()}
}
