package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/dumps"
	"muster/agent/snapshots"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/regular"
)

// backups are what a recovery takes from the source that the owner has named.
type backups struct {
	source string // the snapshot in that folder, or else the source itself
	folder string // "" if the source is no folder

	snapshot   foundSnapshot
	candidates []dumps.File // the dumps that may be the fleet's, newest first
	dump       soundDump    // the first sound one; without a file if there is none

	// needsRows is true if the boards have PostgreSQL, or are about to set it up, and it is not known to have tables.
	needsRows  bool
	hasCluster bool   // and etcd is already there for it
	obstacle   string // why the board that answers cannot load a dump, or ""
	// unconfirmed is true if the command only follows an earlier run, and so has not shown its plan. yes is its --yes.
	unconfirmed, yes bool
}

func (b backups) close() { b.dump.file.Close() }

// findBackups also verifies the dump, so that a damaged one is passed over before anything is changed.
func (g *Group) findBackups(ctx context.Context, how control.Recovery) (b backups, err error) {
	b.source = how.From
	if !cli.IsFile(how.From) {
		return b, nil
	}
	if isDump(how.From) {
		return b, exit.Usage(problem.Hint("name the folder that has both a snapshot and this dump\n"+
			"[if or] if etcd works, load only the rows with `agent postgresql load {FILE}`", quote.Shell(how.From)),
			"%s is a dump of PostgreSQL, and not a snapshot of etcd", quote.Text(how.From))
	}
	if isFolder(how.From) {
		if b.snapshot, err = g.newestSnapshot(ctx, how.From, how.OtherFleet); err != nil {
			return b, err
		}
		b.source, b.folder = b.snapshot.Name, how.From
		if b.candidates, err = g.findDumps(ctx, b.folder, b.snapshot.fleet, recordedOrigin(b.snapshot.Snapshot)); err != nil {
			return b, err
		}
		if b.dump, err = g.firstSound(ctx, b.candidates); err != nil {
			return b, err
		}
	}
	// Only a fleet with PostgreSQL refuses a load, waits for one, or is ready for one.
	state, err := g.Client().Call(ctx, control.GetLoadState, control.Loading{SHA256: "none"})
	cause := problem.Refused(err).Remedy.Cause
	if state.Absent {
		b.obstacle = "does not set up PostgreSQL. First prepare the boards again with --application postgresql"
	} else if cause == problem.RemoteNoChanges.Code {
		b.obstacle = "runs an older version of Muster. First install this version on the boards"
	}
	b.hasCluster = err == nil && !state.Absent
	b.needsRows = b.hasCluster || cause == problem.RecoverFirst.Code || cause == problem.RowsOffline.Code
	return b, nil
}

func isDump(path string) bool {
	file, err := regular.Open(path)
	if err != nil {
		return false // the recovery reports that, or reads a pipe
	}
	defer file.Close()
	_, _, err = dumps.Open(file)
	return err == nil
}

func (g *Group) skipDump(path string) {
	g.Note("skipping " + quote.Text(path) + ", because it is damaged or incomplete")
}

// findDumps reads only the beginning of each file.
func (g *Group) findDumps(ctx context.Context, folder string, fleet, snapshot control.Origin) ([]dumps.File, error) {
	var files []dumps.File
	err := snapshots.WalkFolder(ctx, folder, func(path string, info fs.FileInfo) error {
		switch file, err := dumps.Describe(path, info); {
		case errors.Is(err, dumps.ErrDamaged):
			g.skipDump(path)
		case err == nil:
			files = append(files, file)
		case !errors.Is(err, dumps.ErrNoDump):
			return err
		}
		return nil
	})
	if err != nil {
		return nil, unreadableDump(err)
	}
	candidates := dumpsOf(files, fleet, snapshot)
	if foreign := len(files) - len(candidates); foreign > 0 {
		g.Note("skipping " + plain.Count(foreign, "dump") + " from another or an unknown fleet")
	}
	return candidates, nil
}

// firstSound returns the zero value if all candidates are damaged.
func (g *Group) firstSound(ctx context.Context, candidates []dumps.File) (soundDump, error) {
	for _, candidate := range candidates {
		file, err := regular.Open(candidate.Path)
		if err != nil {
			return soundDump{}, unreadableDump(err)
		}
		dump, err := verifyDump(ctx, file, candidate.Path)
		if errors.Is(err, dumps.ErrDamaged) {
			g.skipDump(candidate.Path)
			continue
		}
		if err != nil {
			return dump, unreadableDump(err)
		}
		dump.Taken = candidate.Taken
		return dump, nil
	}
	return soundDump{}, nil
}

// unreadableDump does not pass over a file that cannot be read, because it may be the newest dump.
func unreadableDump(err error) error {
	return exit.New(exit.Failed, fmt.Errorf("cannot search for dumps of PostgreSQL: %w", err),
		problem.Hint("check the drive. Or name a snapshot file with --from, and then load a dump with `agent postgresql load FILE`"))
}

// dumpsOf returns the dumps that may be the fleet's, newest first. Those of 0.5.0 and 0.6.0 name only their database, so
// they come last, and are compared with etcd's keys once those are back.
func dumpsOf(files []dumps.File, fleet, snapshot control.Origin) []dumps.File {
	if !fleet.Recognizes(snapshot) { // the owner has given --other-fleet
		fleet = snapshot
	}
	var own, unnamed []dumps.File
	for _, f := range files {
		switch {
		case f.Origin != nil && (fleet.Recognizes(*f.Origin) || snapshot.Recognizes(*f.Origin)):
			own = append(own, f)
		case f.Origin == nil && f.Database != "":
			unnamed = append(unnamed, f)
		}
	}
	dumps.NewestFirst(own)
	dumps.NewestFirst(unnamed)
	return slices.Concat(own, unnamed)
}

// backupsText continues the description of a recovery.
func (g *Group) backupsText(b backups) (text string) {
	if b.folder != "" {
		text = "\n" + g.takenText("snapshot", b.snapshot.Taken, b.snapshot.dated)
	}
	switch {
	case b.dump.file != nil:
		text += fmt.Sprintf("\nAfterwards, %s (%s) is loaded into PostgreSQL, unless the boards still have its tables. That "+
			"replaces any databases without tables, and whatever an unfinished load has left.\n%s", quote.Text(b.dump.Path),
			output.Size(&b.dump.Size), g.takenText("dump", b.dump.Taken, b.dump.Origin != nil))
		if b.dump.Origin == nil {
			text += " It does not name its fleet. If the snapshot names another database, the newest dump of that one is " +
				"loaded instead."
		}
		if b.obstacle != "" {
			text += "\nWarning: that load will fail, because the board that answers " + b.obstacle + "."
		}
	case b.needsRows:
		text += "\n" + g.noDumpText(b)
	}
	return text
}

// takenText does not pass a file's time off as that of the backup, because a copy gets a new one.
func (g *Group) takenText(what string, taken time.Time, dated bool) string {
	if dated {
		return "The " + what + " was taken " + g.ageText(taken) + "."
	}
	return "The " + what + "'s file was written " + g.ageText(taken) + ". If that is a copy, its data may be older."
}

// orOnlyRows adds to the failure of etcd's recovery. The command may repeat one that was interrupted in its second half.
func (b backups) orOnlyRows(err error) error {
	if b.dump.file == nil || !b.hasCluster {
		return err
	}
	failure := exit.Of(err)
	return exit.New(failure.Code, failure.Err, problem.Hint("[if] if an earlier run has already recovered etcd, load only "+
		"the rows with `agent postgresql load {FILE}`", quote.Shell(b.dump.Path)).Or(failure.Hint))
}

func (g *Group) noDumpText(b backups) string {
	text := "A snapshot does not contain PostgreSQL's rows"
	if b.folder != "" {
		text = "There is no dump of this fleet's PostgreSQL in " + quote.Text(b.folder)
	}
	return text + ". Unless a board still has the database, load a dump after the recovery with " +
		g.Reader().Quoted("agent postgresql load FILE") + ". If you have none, " + g.Reader().Quoted("agent status") +
		" then shows how to start with an empty database."
}

// restoreRows is the second half of a recovery. It comes after etcd's, because PostgreSQL needs etcd's keys, and a
// snapshot would replace those of a database that was loaded first.
func (g *Group) restoreRows(ctx context.Context, b backups, gone []string) error {
	if b.dump.file == nil {
		if b.needsRows {
			return g.Println(g.noDumpText(b))
		}
		return nil
	}
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	if _, err := g.askDatabaseBoard(ctx); err != nil {
		g.Note(err.Error()) // the load waits for a board that is restarting
	}
	l := g.newLoad(b.dump, setupTime, gone)
	state, err := l.prepare(ctx)
	if err == nil && b.dump.Origin == nil && !state.Started && state.Database != b.dump.Database {
		return g.restoreRowsOf(ctx, state.Database, b, gone)
	}
	if problem.Refused(err).Remedy.Cause == problem.DatabaseInUse.Code && g.runsDatabaseOf(ctx, b.dump) {
		return g.Println("The dump was not loaded, because PostgreSQL is running and still has its tables.")
	}
	if err == nil && b.unconfirmed && !state.Started {
		err = g.Confirm(ctx, b.yes, g.loadPlanText(b.dump, state))
	}
	if err != nil {
		failure := exit.Of(err)
		return exit.New(failure.Code, fmt.Errorf("etcd was recovered, but the dump was not loaded: %w", failure.Err),
			failure.Hint.Then(l.again("do not repeat the recovery. To load the dump")))
	}
	return l.run(ctx, state)
}

// runsDatabaseOf tells the database that has outlived etcd from a new one, in which a client has merely created a table.
func (g *Group) runsDatabaseOf(ctx context.Context, dump soundDump) bool {
	s, err := g.Client().Status(ctx)
	return err == nil && s.PostgreSQL != nil && s.PostgreSQL.Database == dump.Database
}

// restoreRowsOf chooses again among dumps that name only their database.
func (g *Group) restoreRowsOf(ctx context.Context, database string, b backups, gone []string) (err error) {
	b.dump, err = g.firstSound(ctx, slices.DeleteFunc(b.candidates, func(f dumps.File) bool { return f.Database != database }))
	if err != nil {
		return err
	}
	if b.dump.file == nil {
		return exit.Fail("etcd was recovered, but no dump in "+quote.Text(b.folder)+" is known to be of this fleet's database",
			problem.Hint("do not repeat the recovery. If you know which dump is the right one, run `agent postgresql load FILE`"))
	}
	defer b.close()
	g.Note("loading " + quote.Text(b.dump.Path) + " instead, which is of the database that the snapshot names")
	return g.restoreRows(ctx, b, gone)
}
