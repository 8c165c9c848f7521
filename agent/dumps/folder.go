package dumps

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"muster/internal/regular"
)

// File is a dump on a disk.
type File struct {
	Header
	Path string
	Size int64
}

// Describe reads the beginning of a file. A dump that does not say when it was taken gets the file's time. The error is
// ErrNoDump for any other file, unless that has the name of a dump, and so counts as a damaged one.
func Describe(path string, info fs.FileInfo) (File, error) {
	found := File{Path: path, Size: info.Size()}
	file, err := regular.Open(path)
	if err != nil {
		return found, err
	}
	defer file.Close()
	found.Header, _, err = Open(file)
	if found.Taken.IsZero() {
		found.Taken = info.ModTime()
	}
	if named := strings.HasSuffix(path, suffix); named && err == ErrNoDump {
		return found, ErrDamaged
	} else if !named && errors.Is(err, ErrDamaged) {
		return found, ErrNoDump
	}
	return found, err
}

// NewestFirst sorts dumps. Those of one database are ordered by their position in its write-ahead log, because a board's
// clock may be wrong and a replica may lag. Only the clocks can order the others.
func NewestFirst(files []File) {
	slices.SortStableFunc(files, func(a, b File) int { return b.Taken.Compare(a.Taken) })
	places := map[string][]int{}
	for i, f := range files {
		if f.Position.Timeline > 0 {
			places[f.Database] = append(places[f.Database], i)
		}
	}
	for _, indexes := range places {
		var same []File
		for _, i := range indexes {
			same = append(same, files[i])
		}
		slices.SortStableFunc(same, func(a, b File) int {
			return cmp.Or(cmp.Compare(b.Position.Timeline, a.Position.Timeline), cmp.Compare(b.Position.End, a.Position.End))
		})
		for n, i := range indexes {
			files[i] = same[n]
		}
	}
}
