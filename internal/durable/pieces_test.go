package durable

import (
	"errors"
	"io/fs"
	"slices"
	"syscall"
	"testing"
)

func TestWriteOutPieces(t *testing.T) {
	for name, c := range map[string]struct {
		size         int64
		answer, want error
		offsets      []int64
	}{
		"a small file":      {piece, nil, nil, nil},
		"a large file":      {2*piece + 1, nil, nil, []int64{0, piece}},
		"a signal":          {3 * piece, syscall.EINTR, nil, []int64{0, piece}},
		"no such call":      {3 * piece, syscall.ENOSYS, nil, []int64{0}},
		"a sandbox refuses": {3 * piece, syscall.EPERM, nil, []int64{0}},
		"an invalid call":   {3 * piece, syscall.EINVAL, nil, []int64{0}},
		"the card fails":    {3 * piece, syscall.EIO, syscall.EIO, []int64{0}},
		"the card is full":  {3 * piece, syscall.ENOSPC, syscall.ENOSPC, []int64{0}},
	} {
		var offsets []int64
		err := writeOutPieces(c.size, func(offset int64) error {
			offsets = append(offsets, offset)
			return c.answer
		})
		if !errors.Is(err, c.want) || !slices.Equal(offsets, c.offsets) {
			t.Errorf("%s: offsets %v, %v", name, offsets, err)
		}
	}
}

func TestSyncOrPlain(t *testing.T) {
	noFullSync := &fs.PathError{Op: "sync", Err: syscall.ENOTTY}
	for name, c := range map[string]struct{ full, plain, want error }{
		"a full sync":        {nil, syscall.EIO, nil},
		"the card fails":     {syscall.EIO, nil, syscall.EIO},
		"FAT on macOS":       {noFullSync, nil, nil},
		"a failing FAT card": {noFullSync, syscall.EIO, syscall.EIO},
	} {
		if err := syncOrPlain(func() error { return c.full }, func() error { return c.plain }); err != c.want {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}
