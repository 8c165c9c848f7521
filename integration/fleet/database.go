package fleet

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"

	"muster/integration/boards"
)

// FlipValueBit flips one bit inside every stored copy of marker in the board's etcd database, and reports whether it
// found one. It writes in place, so the member may be running. etcd writes a value to the file within 100 ms.
//
// Each board gets another bit. Two boards with the same damage would agree, and outvote a third that is right.
func (f *Fleet) FlipValueBit(b *boards.Board, marker []byte) bool {
	f.T.Helper()
	return f.FlipBitAt(b, marker, b.Index/8%len(marker), 1<<(b.Index%8))
}

// FlipBitAt flips the bits of mask in the byte that lies offset bytes from the start of each stored copy of marker.
func (f *Fleet) FlipBitAt(b *boards.Board, marker []byte, offset int, mask byte) bool {
	f.T.Helper()
	path, err := b.HostPath(StateDir + Database)
	found := false
	if err == nil {
		found, err = flipInFile(path, marker, offset, mask)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.T.Fatal(err)
	}
	return found
}

func flipInFile(path string, marker []byte, offset int, mask byte) (found bool, err error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return false, err
	}
	defer file.Close()
	data, err := io.ReadAll(file)
	if err != nil {
		return false, err
	}
	now := make([]byte, len(marker))
	for at := 0; ; at += len(marker) {
		next := bytes.Index(data[at:], marker)
		if next < 0 {
			return found, nil
		}
		at += next
		// A running member may have reused the page since it was read.
		if _, err := file.ReadAt(now, int64(at)); err != nil || !bytes.Equal(now, marker) {
			continue
		}
		if _, err := file.WriteAt([]byte{data[at+offset] ^ mask}, int64(at+offset)); err != nil {
			return found, err
		}
		found = true
	}
}
