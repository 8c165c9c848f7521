package etcd

import (
	"encoding/binary"
	"fmt"
	"os"
)

// UsedSize returns the size that etcd compares with its quota; the file is up to 16 MiB larger. It takes no lock, so it
// also works beside a server that waits for a quorum and answers nothing. It may be one transaction behind.
func UsedSize(dir string) (int64, error) {
	f, err := os.Open(DatabasePath(dir))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	// The first page (bbolt, internal/common/meta.go).
	var meta struct {
		_        [24]byte // page header, magic, version
		PageSize uint32
		_        [28]byte // flags, root, free list
		Pages    int64
	}
	if err := binary.Read(f, binary.NativeEndian, &meta); err != nil {
		return 0, fmt.Errorf("read %s: %w", f.Name(), err)
	}
	return meta.Pages * int64(meta.PageSize), nil
}
