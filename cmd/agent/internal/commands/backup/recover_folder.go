package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/quote"
)

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir() && path != cli.StandardStream
}

// foundSnapshot is the one in a folder to recover from.
type foundSnapshot struct {
	control.Snapshot
	dated bool           // Taken comes from a board's description, and not from the file's time
	fleet control.Origin // what the snapshot was compared with
}

func (g *Group) newestSnapshot(ctx context.Context, from string, otherFleet bool) (newest foundSnapshot, err error) {
	files, err := snapshots.FindFiles(ctx, from)
	if errors.Is(err, fs.ErrPermission) {
		return newest, g.unreadableFolder(from, err)
	}
	if err != nil {
		return newest, exit.New(exit.Failed, fmt.Errorf("cannot search %s for snapshots: %w", quote.Text(from), err),
			"check the drive, or name a snapshot file with --from")
	}
	if len(files) == 0 {
		return newest, noUsableSnapshot(from)
	}
	newest.fleet, err = g.knownOrigin(ctx)
	if err != nil {
		return newest, err
	}
	reader, err := host.DatabaseReader(g.App)
	if err != nil {
		return newest, err
	}
	search := folderSearch{folder: from, fleet: newest.fleet, otherFleet: otherFleet, note: g.Note,
		read: func(s control.Snapshot) (control.Snapshot, error) {
			return snapshots.DescribeFound(ctx, s, g.ScratchDir(), reader)
		}}
	newest.Snapshot, err = search.newest(files)
	if err != nil {
		return newest, err
	}
	g.Note(fmt.Sprintf("the newest usable snapshot in %s is %s, from %s", quote.Text(from), quote.Text(newest.Name),
		newest.Taken.Local().Format("2006-01-02 15:04")))
	newest.dated = isDescribed(newest.Name, files)
	return newest, nil
}

func noUsableSnapshot(folder string) error {
	return exit.Fail("there is no usable snapshot in or below "+quote.Text(folder),
		"check that the drive is mounted there, or name another folder or a snapshot file with --from")
}

// unreadableFolder says how to get at snapshots that belong to a board's user, as on a stick with ext4. A copy leaves
// the only backup as it is, and works on a stick that is mounted read-only.
func (g *Group) unreadableFolder(folder string, err error) error {
	err = fmt.Errorf("cannot read all snapshots in %s: %w", quote.Text(folder), err)
	if g.Laptop.Fleet == nil {
		return exit.New(exit.Failed, err, "run the same command with sudo")
	}
	return exit.New(exit.Failed, err, "copy them to a folder of your own with `mkdir -m 700 ~/muster-backup && sudo cp -R "+
		quote.Text(quote.Shell(folder+"/."))+" ~/muster-backup && sudo chown -R $(id -u) ~/muster-backup`, and repeat "+
		"the command with --from ~/muster-backup")
}

// knownOrigin returns the clusters and secrets of this fleet, as far as the board or this computer has seen them.
func (g *Group) knownOrigin(ctx context.Context) (control.Origin, error) {
	access, err := g.Client().Ask(ctx, control.GetAccess)
	if err != nil {
		return control.Origin{}, err
	}
	var now snapshots.History
	if json.Unmarshal(access.Manifest, &now) != nil {
		return control.Origin{}, exit.Fail("cannot tell which snapshots belong to this fleet, because the board is not "+
			"using a profile yet", problem.StatusSaysWhy.Remedy())
	}
	return now.Merge(g.Laptop.Fleet.History()).Origin, nil
}

// folderSearch chooses among the snapshots in a folder.
type folderSearch struct {
	folder     string
	fleet      control.Origin
	otherFleet bool // another fleet's snapshot will do if this fleet has none
	read       func(control.Snapshot) (control.Snapshot, error)
	note       func(string)
}

// newest returns the newest sound snapshot of the fleet.
func (f folderSearch) newest(files []control.Snapshot) (control.Snapshot, error) {
	var own, foreign []control.Snapshot
	for _, s := range files {
		if s.SHA256 == "" {
			var err error
			if s, err = f.readSound(s); err != nil {
				return s, err
			}
		}
		switch {
		case s.Name == "":
		case s.Origin != nil && f.fleet.Recognizes(*s.Origin):
			own = append(own, s)
		default:
			foreign = append(foreign, s)
		}
	}
	newest, err := f.newestOf(own, files)
	if err != nil {
		return newest, err
	}
	if newest.Name != "" {
		if len(foreign) > 0 {
			f.note("skipping " + plain.Count(len(foreign), "snapshot") + " from another or an unknown fleet")
		}
		return newest, nil
	}
	newest, err = f.newestOf(foreign, files)
	switch {
	case err != nil:
		return newest, err
	case newest.Name == "":
		return newest, noUsableSnapshot(f.folder)
	case f.otherFleet:
		return newest, nil
	}
	return newest, exit.Refuse("no usable snapshot in "+quote.Text(f.folder)+" is known to come from this fleet. The "+
		"newest one is "+quote.Text(newest.Name)+", "+fleetText(newest),
		problem.FolderForeign.Remedy(quote.Shell(newest.Name)))
}

// newestOf returns the newest of the candidates that is sound, or the zero value. files says which of them are known
// only by a board's description. A drive holds weeks of those, so only as many are read as necessary.
func (f folderSearch) newestOf(candidates, files []control.Snapshot) (control.Snapshot, error) {
	slices.SortStableFunc(candidates, newerFirst)
	for i, s := range candidates {
		if isDescribed(s.Name, files) {
			var err error
			if s, err = f.readSound(s); err != nil {
				return s, err
			}
		}
		if s.Name == "" {
			continue
		}
		if at := slices.IndexFunc(candidates[i+1:], func(o control.Snapshot) bool { return unordered(s, o) }); at >= 0 {
			other := candidates[i+1+at]
			return s, exit.Refuse(fmt.Sprintf("cannot tell which snapshot in %s is the newest, because these come from "+
				"unrelated clusters: %s, %s, and %s, %s", quote.Text(f.folder), quote.Text(s.Name), fleetText(s),
				quote.Text(other.Name), fleetText(other)), problem.FolderAmbiguous.Remedy())
		}
		return s, nil
	}
	return control.Snapshot{}, nil
}

// isDescribed reports whether a board has stored a description beside that file.
func isDescribed(name string, files []control.Snapshot) bool {
	return slices.ContainsFunc(files, func(file control.Snapshot) bool { return file.Name == name && file.SHA256 != "" })
}

// readSound reads a file. It returns the zero value, and tells the user, if the file must not be used.
func (f folderSearch) readSound(found control.Snapshot) (control.Snapshot, error) {
	s, err := f.read(found)
	switch {
	case errors.Is(err, etcd.ErrUnsound):
		f.note("skipping " + quote.Text(found.Name) + ", because it is damaged or not a snapshot")
		return control.Snapshot{}, nil
	case err != nil:
		return s, exit.New(exit.Failed, fmt.Errorf("cannot check %s: %w", quote.Text(found.Name), err),
			"check the drive and the free space in TMPDIR, or name another snapshot file with --from")
	case len(s.Differ) > len(s.Same):
		f.note("skipping " + quote.Text(found.Name) + ", because most voters had different data when it was taken")
		return control.Snapshot{}, nil
	}
	return s, nil
}

// newerFirst orders snapshots by their content, because the boards' clocks may be wrong. A recovery raises the revision.
// A change of access or settings does not, but it adds entries to the raft log.
func newerFirst(a, b control.Snapshot) int {
	return cmp.Or(cmp.Compare(b.Revision, a.Revision), cmp.Compare(b.Index, a.Index),
		cmp.Compare(recordedOrigin(b).Revoked, recordedOrigin(a).Revoked), b.Taken.Compare(a.Taken))
}

// unordered reports whether the revision of a snapshot fails to show that it is newer than one with a lower revision.
// That is so if they come from different fleets, or if the fleet was started over with an empty cluster between them.
// Unless the higher one descends from the lower one's cluster, it is also so if the clocks contradict the revisions.
func unordered(higher, lower control.Snapshot) bool {
	a, b := recordedOrigin(higher), recordedOrigin(lower)
	switch {
	case a.Fleet != b.Fleet:
		return true
	case len(b.Clusters) == 0 || lower.Revision <= 1 || a.DescendsFrom(b.Clusters[len(b.Clusters)-1]):
		return false
	case lower.Taken.After(higher.Taken):
		return true
	case lower.Revision/etcd.Leap < higher.Revision/etcd.Leap:
		return false
	}
	return !slices.ContainsFunc(slices.Concat(b.Clusters, b.Sources), a.DescendsFrom)
}

func recordedOrigin(s control.Snapshot) control.Origin { return *cmp.Or(s.Origin, &control.Origin{}) }

func fleetText(s control.Snapshot) string {
	if s.Origin == nil {
		return "which does not name its fleet"
	}
	return fmt.Sprintf("of a fleet named %q at revision %d", s.Origin.Fleet, s.Revision)
}
