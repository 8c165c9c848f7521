package fleet

import (
	"encoding/json"
	"errors"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"muster/integration/boards"
)

// StateDir is where an agent keeps all it has.
const StateDir = "/var/lib/muster/"

// What etcd makes at a first start, in this order; the log appears whole, by a rename.
const (
	Database = "etcd/member/snap/db"
	WAL      = "etcd/member/wal"
)

// FirstStart is the part of board.json which says how far a first start got.
type FirstStart struct {
	Born   bool `json:"born"`
	Intent struct {
		Do   string
		Plan string
	} `json:"intent"`
}

// UnderWay reports whether a first start was begun and was not seen to its end.
func (b FirstStart) UnderWay() bool { return b.Intent.Do != "" && !b.Born }

// ReadFirstStart reads it from a board or a copy of its card.
func ReadFirstStart(b Reader) (FirstStart, error) {
	var file FirstStart
	data, err := b.ReadFile(StateDir + "board.json")
	if err == nil {
		err = json.Unmarshal(data, &file)
	}
	return file, err
}

// FirstStart must succeed.
func (f *Fleet) FirstStart(b *boards.Board) FirstStart {
	f.T.Helper()
	file, err := ReadFirstStart(b)
	if err != nil {
		f.T.Fatal(err)
	}
	return file
}

// Reader is a board, or a copy of its card.
type Reader interface {
	ReadFile(name string) ([]byte, error)
}

// Exists says whether a file or directory is in the board's state directory.
func Exists(b Reader, name string) bool {
	_, err := b.ReadFile(StateDir + name)
	return !errors.Is(err, fs.ErrNotExist) // a directory is there and cannot be read like a file
}

// Archived are the names of a board's archive entries.
func Archived(b *boards.Board) []string { return b.List(StateDir + "archive") }

// overtakenJoin matches etcd's refusal to join a cluster whose members changed after the agent had listed them. That
// can happen whenever two boards are replaced at once. The agent archives the empty directory and tries again.
var overtakenJoin = regexp.MustCompile(`bootstrap failed.*member count is unequal`)

// withoutOvertakenJoins removes one unfinished start from an archive's names for each such refusal in a board's log.
// An unfinished start that has any other cause stays.
func withoutOvertakenJoins(names []string, log string) []string {
	for range overtakenJoin.FindAllString(log, -1) {
		if i := slices.IndexFunc(names, func(name string) bool { return strings.Contains(name, "-unborn-") }); i >= 0 {
			names = slices.Delete(names, i, i+1)
		}
	}
	return names
}

// ArchivedData is Archived without what overtaken joins have left. MustHaveArchived and MustKeep count these.
func ArchivedData(b *boards.Board) []string { return withoutOvertakenJoins(Archived(b), b.Log()) }

// MustHaveArchived wants one data directory more in the archive than before, under the row that was the reason.
func (f *Fleet) MustHaveArchived(b *boards.Board, before int, row string) {
	f.T.Helper()
	names := ArchivedData(b)
	row = strings.ReplaceAll(row, "/", "-")
	if len(names) != before+1 || !strings.Contains(strings.Join(names, " "), row) {
		f.T.Errorf("board %d has archived %q, had %d before; want one more for %s", b.Index, names, before, row)
	}
}

// MustKeep wants nothing more to be archived.
func (f *Fleet) MustKeep(before int, on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		if names := ArchivedData(b); len(names) != before {
			f.T.Errorf("board %d has archived %q, want %d", b.Index, names, before)
		}
	}
}
