package statedir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/agent/hardware"
	"muster/bootstrap"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// Reason is reason.json inside an archived data directory: the row of the design's table, what an owner reads, when by
// the board's own clock, and whose data it is. Cluster and Log are only ever what the data itself says, "" and zero if
// that cannot be read: a guess would let the last copy of something be removed. What a stored reason.json lacks is not
// known.
type Reason struct {
	Row    string    `json:"why"`
	Why    string    `json:"say"`
	At     time.Time `json:"at,omitzero"`
	Board  string    `json:"board,omitempty"`
	Life   string    `json:"life,omitempty"`
	Member string    `json:"member,omitempty"`
	Copied bool      `json:"copied,omitempty"` // another living board had its ID
	// Copy is what the rule of the archive goes by. Its Cause is "" where that is Row.
	bootstrap.Copy
}

// ReasonFor is why an action archives the data of a state.
func ReasonFor(s bootstrap.State, act bootstrap.Action) Reason {
	r := Reason{Row: string(act.Row), Why: act.Why, At: s.Now, Board: s.Self.ID, Life: s.Self.Life,
		Member: s.Disk.Member, Copied: s.Copied, Copy: bootstrap.CopyOf(s, act)}
	if r.Cause == act.Row {
		r.Cause = ""
	}
	return r
}

// copy is what the rule of the archive goes by, with its cause.
func (r Reason) copy() bootstrap.Copy {
	r.Cause = cmp.Or(r.Cause, bootstrap.Row(r.Row))
	return r.Copy
}

// Entry is an entry of the archive, before there is one as an intent: it is on disk before anything moves.
type Entry struct {
	Name   string `json:"name"`
	Reason Reason `json:"reason"`
}

// Archive is the data that a board gave up, in archive/ of its state directory.
type Archive struct{ dir *Dir }

// Archive returns the archive of this state directory, which may be empty.
func (d *Dir) Archive() Archive { return Archive{d} }

// Add moves the data directory into the archive as e.Name. Called again it finishes what an earlier call began; nothing
// to move is no error. Data beside an entry of that name is one: the entry is what the intent was about, and nobody
// decided on this data.
func (a Archive) Add(e Entry) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("cannot archive the data directory as %q: %w", e.Name, err)
		}
	}()
	if e.Name == "" || e.Name[0] == '.' || strings.Contains(e.Name, "/") {
		return errors.New("internal error: invalid name for an archive entry")
	}
	from, to := a.dir.Path("etcd"), a.dir.Path("archive", e.Name)
	data, err := holdsData(from)
	if err != nil {
		return err
	}
	entry, err := os.Lstat(to)
	switch there := !errors.Is(err, fs.ErrNotExist); {
	case there && (data || err != nil || !entry.IsDir()):
		return errors.New("the archive already has a different entry with that name. Compare it with the data " +
			"directory, and rename the entry")
	case there:
		// Renamed before, but that may not outlast a power cut yet.
		if !wholefile.Exists(filepath.Join(to, "reason.json")) {
			err = a.dir.write(filepath.Join("archive", e.Name, "reason.json"), e.Reason)
		}
	case !data:
		return nil
	default:
		// Synced, or a power cut could take away the archive with the data in it. A
		// reason that is there is of the time before an owner took the data back.
		err = errors.Join(durable.MkdirAll(a.dir.Path("archive"), 0o700),
			a.dir.write(filepath.Join("etcd", "reason.json"), e.Reason))
		if err == nil {
			err = os.Rename(from, to)
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(wholefile.SyncDir(a.dir.Path("archive")), wholefile.SyncDir(a.dir.path))
}

// preservingDir holds a copy of the data directory until the copy is whole.
const preservingDir = "preserving"

// Preserve copies the data directory of a stopped member into the archive, and returns the entry's name. It makes no
// second copy of the same unsure writes.
func (a Archive) Preserve(r Reason) (name string, err error) {
	entries, err := a.Entries()
	if err != nil {
		return "", err
	}
	for _, e := range entries {
		if e.Cluster == r.Cluster && e.Unsure == r.Unsure {
			return e.Name, nil
		}
	}
	if name, err = a.NextName("in-flight", r.Life); err != nil {
		return "", err
	}
	part := a.dir.Path(preservingDir)
	defer os.RemoveAll(part)
	for _, step := range []func() error{
		func() error { return errors.Join(os.RemoveAll(part), durable.MkdirAll(a.dir.Path("archive"), 0o700)) },
		func() error { return copyPrivate(part, a.dir.Path("etcd")) },
		func() error { return a.dir.write(filepath.Join(preservingDir, "reason.json"), r) },
		func() error { return durable.Rename(part, a.dir.Path("archive", name)) },
	} {
		if err := step(); err != nil {
			return "", fmt.Errorf("cannot copy the data directory into the archive: %w", err)
		}
	}
	return name, nil
}

// NextName is a free name like 0007-removed-1a2b3c4d. It counts on from the
// newest entry, because a board without a clock may begin in 1970 each time.
func (a Archive) NextName(row, life string) (string, error) {
	list, err := a.list()
	if err != nil {
		return "", err
	}
	last := uint64(0)
	for _, e := range list {
		last = max(last, number(strings.TrimPrefix(e.Name(), deletingPrefix)))
	}
	return fmt.Sprintf("%04d-%s-%.8s", last+1, strings.ReplaceAll(row, "/", "-"), life), nil
}

// number is what the name of an entry begins with; without one it is 0, older
// than all others.
func number(name string) uint64 {
	digits, _, _ := strings.Cut(name, "-")
	n, err := strconv.ParseUint(digits, 10, 32)
	if err != nil {
		return 0
	}
	return n
}

// Archived is one entry of the archive, with the bytes that it takes on the
// disk. Nothing else is known of it if it has no reason that can be read.
type Archived struct {
	Name string    `json:"Name"`
	At   time.Time `json:"At"` // when it was archived, by the board's clock
	bootstrap.Copy
}

// list is what lies in the archive, whatever it is.
func (a Archive) list() ([]fs.DirEntry, error) {
	list, err := os.ReadDir(a.dir.Path("archive"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read the archive: %w", err)
	}
	return list, nil
}

// Entries are those of the archive, newest first. Files and links in it
// are somebody else's.
func (a Archive) Entries() ([]Archived, error) {
	list, err := a.list()
	var entries []Archived
	for _, e := range list {
		if !e.IsDir() || strings.HasPrefix(e.Name(), deletingPrefix) {
			continue
		}
		size, err := allocated(a.dir.Path("archive", e.Name()))
		if err != nil {
			return nil, fmt.Errorf("cannot read the archive: %w", err)
		}
		var r Reason
		if a.dir.read(filepath.Join("archive", e.Name(), "reason.json"), &r) != nil {
			r = Reason{} // half of a damaged file may have been taken in
		}
		entry := Archived{e.Name(), r.At, r.copy()}
		entry.Size = size
		entries = append(entries, entry)
	}
	slices.SortFunc(entries, func(x, y Archived) int {
		return cmp.Or(cmp.Compare(number(y.Name), number(x.Name)), strings.Compare(y.Name, x.Name))
	})
	return entries, err
}

// FormerIDs are the IDs under which this machine started the data in its archive, the oldest first. What cannot be read
// there is only not told to the others.
func (a Archive) FormerIDs(hw hardware.Machine, now string) []string {
	entries, err := a.list()
	if err != nil {
		return nil
	}
	var was []string
	for _, e := range entries {
		var (
			o signature
			r Reason
		)
		err := errors.Join(a.dir.read(filepath.Join("archive", e.Name(), "owner.json"), &o),
			a.dir.read(filepath.Join("archive", e.Name(), "reason.json"), &r))
		if err != nil || r.Copied || o.Board == now || slices.Contains(was, o.Board) {
			continue
		}
		if m := hw.Matches(o.Fingerprints); m == bootstrap.MatchSame || m == bootstrap.MatchLikely {
			was = append(was, o.Board)
		}
	}
	return was
}
