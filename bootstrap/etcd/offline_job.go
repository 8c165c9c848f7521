package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/adopt"
	"muster/bootstrap/etcd/internal/datafile"
	"muster/bootstrap/etcd/internal/memlimit"
	"muster/bootstrap/etcd/internal/offline"
)

// Subprocess runs offline jobs, which read or change a database that no server has open, in a child process. A damaged
// page can make bbolt panic in a goroutine that nothing recovers, and a cycle of pages exhausts the memory. The caller
// survives both.
type Subprocess struct {
	Argv []string // a command that runs [Serve]
	Log  zerolog.Logger
}

// job is the offline work that a child does instead of running a server.
type job struct {
	Inspect    string            `json:"inspect,omitempty"`    // a database, by path
	Snapshot   string            `json:"snapshot,omitempty"`   // a snapshot file, by path
	Restore    string            `json:"restore,omitempty"`    // a snapshot file, into the configuration's Dir
	Remake     string            `json:"remake,omitempty"`     // into the configuration's Dir: [Subprocess.Remake]
	NoLog      bool              `json:"no_log,omitempty"`     // with Remake: do without a log that is gone or damaged
	HashAt     int64             `json:"hash_at,omitempty"`    // of the keys in the configuration's Dir, at this revision
	Raise      uint64            `json:"raise,omitempty"`      // the generation for the revisions in the Dir
	Least      int64             `json:"least,omitempty"`      // with Raise: see [Remaking]
	Leftovers  offline.Leftovers `json:"leftovers,omitzero"`   // with Raise
	Manifest   []byte            `json:"manifest,omitempty"`   // with Snapshot: written into that file
	Extract    *extraction       `json:"extract,omitempty"`    // with Snapshot: [Subprocess.ExtractKeys]
	Convert    *Stock            `json:"convert,omitempty"`    // into the configuration's Dir: [Subprocess.Convert]
	Defragment bool              `json:"defragment,omitempty"` // the database in the configuration's Dir
	Readdress  map[string]string `json:"readdress,omitempty"`  // of the configuration's Dir, see [Readdress]
}

// jobResult is the child's answer to a job.
type jobResult struct {
	Size    int64    `json:"size,omitempty"`
	Members []Member `json:"members,omitempty"`
	InUse   bool     `json:"in_use,omitempty"`
	Taken   uint64   `json:"taken,omitempty"`
	Version string   `json:"version,omitempty"`
	Why     string   `json:"why,omitempty"`
	Changed int      `json:"changed,omitempty"`
	Err     string   `json:"err,omitempty"`

	Snapshot Snapshot `json:"snapshot,omitzero"`
	Remade   Remade   `json:"remade,omitzero"`
}

// Inspect looks at a stopped member's data directory without changing it and
// without starting etcd. It reads the whole log, as a start does: expect the
// time that the card needs for some ten MB. An error means that the directory
// could not be read and comes with DiskUnknown; damage is not an error.
//
// Files directly in dir whose names are in beside are not etcd's and do not count.
//
// Not found out: a log whose end was overwritten with zeros and had not reached the
// database yet, damage in pages of the database that hold keys, wrong values.
//
// A child reads the database. If ctx ends first, it returns an error and bootstrap.DiskUnknown.
func (a Subprocess) Inspect(ctx context.Context, dir string, beside ...string) (Data, error) {
	return inspectWith(dir, beside, func(path string) (databaseInfo, error) {
		f, err := a.runJob(ctx, Config{}, job{Inspect: path})
		switch death, died := errors.AsType[jobExitError](err); {
		case died && diedOfDamage(death.Exit):
			size, err := datafile.FileSize(path)
			return databaseInfo{size: size, damage: "the database cannot be read: " + death.LastWords}, err
		case died:
			return databaseInfo{}, fmt.Errorf("cannot read the database: %w", err)
		}
		return databaseInfo{size: f.Size, members: f.Members, inUse: f.InUse, applied: f.Taken, version: f.Version,
			damage: f.Why}, err
	})
}

// diedOfDamage reports whether damaged data ended the child. A corrupt page makes bbolt index past the end of a slice,
// which panics with "runtime error"; running out of memory prints another message.
func diedOfDamage(e Exit) bool {
	return e.Fault() == bootstrap.FaultDamaged || e.Kind == ExitPanic &&
		strings.Contains(e.LastWords, "runtime error: ")
}

// Readdress runs [Readdress] in a child. If ctx ends first, the child is killed and has changed all URLs or none.
func (a Subprocess) Readdress(ctx context.Context, dir string, urls map[string]string) (changed int, err error) {
	f, err := a.runJob(ctx, Config{Dir: dir}, job{Readdress: urls})
	if err != nil && f.Err == "" { // the child's own error names the directory
		err = fmt.Errorf("cannot update the member addresses in %s: %w", dir, err)
	}
	return f.Changed, err
}

// jobExitError is the error of a job whose child did not exit cleanly.
type jobExitError struct{ Exit }

func (d jobExitError) Error() string { return d.String() }

// runJob runs a job in a child. After an error the result has nothing but the child's own Err, if any.
func (a Subprocess) runJob(ctx context.Context, c Config, j job) (f jobResult, err error) {
	c.Errand = &j
	// The extra argument distinguishes the child from a server in a process list.
	child, err := Spawn(append(slices.Clip(a.Argv), "database"), c, a.Log)
	if err != nil {
		return jobResult{}, err
	}
	defer context.AfterFunc(ctx, child.Kill)()
	told := false
	for e := range child.Events() {
		if e.found != nil {
			f, told = *e.found, true
		}
	}
	<-child.Done()
	switch exit := child.Exit(); {
	case ctx.Err() != nil:
		return jobResult{}, context.Cause(ctx)
	case exit.Kind != ExitRequested:
		return jobResult{}, jobExitError{exit}
	case !told:
		// An empty result would be mistaken for a missing database.
		return jobResult{}, errors.New("the process that reads the database exited without a result. This is an " +
			"internal error, not a sign of damaged data. Please report it if it repeats")
	case f.Err != "":
		return jobResult{Err: f.Err}, errors.New(f.Err)
	}
	return f, nil
}

// serveJob runs the job inside the child and returns the exit code.
func serveJob(ctx context.Context, c Config, r *reporter, exit func(int)) int {
	path := cmp.Or(c.Errand.Inspect, c.Errand.Snapshot, c.Errand.Restore, DatabasePath(cmp.Or(c.Errand.Remake, c.Dir)))
	if c.Errand.Convert != nil {
		path = c.Errand.Convert.Database()
	}
	if size, err := datafile.FileSize(path); err == nil {
		memlimit.WatchRunaway(ctx, 8*size, func(why string) { exit(r.stopped(CodeStartError, why)) })
	}
	target := offline.Target{Name: c.Name, Dir: c.Dir, PeerURL: c.PeerURL, Token: c.Token}
	var f jobResult
	var snapshot offline.Snapshot
	var err error
	switch {
	case c.Errand.Inspect != "":
		var db databaseInfo
		db, err = readDatabase(path)
		f = jobResult{Size: db.size, Members: db.members, InUse: db.inUse, Taken: db.applied, Version: db.version,
			Why: db.damage}
	case c.Errand.Extract != nil:
		err = c.Errand.Extract.run(path)
	case c.Errand.Snapshot != "":
		if snapshot, err = offline.ReadSnapshot(path, c.Errand.Manifest); errors.Is(err, ErrUnsound) {
			f.Why, err = strings.TrimPrefix(err.Error(), ErrUnsound.Error()+": "), nil
		}
	case c.Errand.Restore != "":
		err = offline.Restore(path, target, false)
	case c.Errand.Remake != "":
		snapshot, f.Why, err = offline.Remake(c.Errand.Remake, target, c.Errand.NoLog)
	case c.Errand.HashAt != 0:
		snapshot, err = offline.HashAt(c.Dir, c.Errand.HashAt)
	case c.Errand.Raise != 0:
		f.Remade.Last, f.Remade.First, err = offline.RaiseRevision(c.Dir, c.Errand.Raise, Leap, c.Errand.Least,
			c.Errand.Leftovers)
	case c.Errand.Convert != nil:
		err = adopt.Convert(adopt.Source(*c.Errand.Convert), c.Dir)
	case c.Errand.Defragment:
		err = offline.Defragment(path)
	default:
		f.Changed, err = Readdress(c.Dir, c.Errand.Readdress)
	}
	f.Snapshot = Snapshot(snapshot)
	if err != nil {
		f.Err = err.Error()
	}
	r.send(message{Event: eventFound, Found: &f})
	return r.stopped(CodeRequested, "")
}

// Defragment rewrites the database of a stopped member without its free pages. If it fails, the database is as before.
func (a Subprocess) Defragment(ctx context.Context, dir string) error {
	if _, err := a.runJob(ctx, Config{Dir: dir}, job{Defragment: true}); err != nil {
		return fmt.Errorf("cannot defragment the database in %s: %w", dir, err)
	}
	return nil
}
