package datafile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
)

// The layout of bbolt's pages that SizeInUse reads too. TestStoredRevision compares it with bbolt's own files.
const (
	pageHeaderSize   = 16
	elementSize      = 16
	bucketHeaderSize = 16
	branchPageFlag   = 1
	leafPageFlag     = 2
	maxTreeDepth     = 16
)

var errUnexpectedPage = errors.New("a page is damaged, or was changed while it was read")

// StoredRevision returns the revision of the last change in a database, or 0 if it has none. It takes no lock, for
// which bbolt itself would wait, and fails if the database is written meanwhile.
func StoredRevision(path string) (int64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	before, err := currentTree(f)
	if err != nil {
		return 0, fmt.Errorf("cannot read %s: %w", path, err)
	}
	revision, err := before.lastRevision()
	if after, _ := currentTree(f); err == nil && after != before {
		err = errUnexpectedPage
	}
	if err != nil {
		return 0, fmt.Errorf("cannot read the revision in %s: %w", path, err)
	}
	return revision, nil
}

// tree is a database as of one transaction.
type tree struct {
	file        io.ReaderAt
	pageSize    int64
	root        int64
	transaction uint64
}

// currentTree reads both meta pages, and returns the tree of the later one.
func currentTree(f io.ReaderAt) (current tree, err error) {
	for page := range int64(2) {
		var meta struct {
			Page        metaPage
			Transaction uint64
		}
		if err := readAt(f, page*current.pageSize, &meta); err != nil {
			return tree{}, err
		}
		if page == 0 || meta.Transaction > current.transaction {
			current = tree{f, int64(meta.Page.PageSize), meta.Page.Root, meta.Transaction}
		}
	}
	return current, nil
}

func readAt[T any](f io.ReaderAt, offset int64, into *T) error {
	return binary.Read(io.NewSectionReader(f, offset, int64(binary.Size(into))), binary.NativeEndian, into)
}

type pageHeader struct {
	_            uint64 // ID
	Flags, Count uint16
	_            uint32 // overflow pages
}

// lastRevision returns the last key of etcd's bucket "key", which begins with a revision in big-endian order.
func (t tree) lastRevision() (int64, error) {
	page, err := t.findBucket(t.root*t.pageSize, "key", maxTreeDepth)
	if err != nil {
		return 0, err
	}
	for range maxTreeDepth {
		var header pageHeader
		if err := readAt(t.file, page, &header); err != nil || header.Count == 0 {
			return 0, err
		}
		last := page + pageHeaderSize + elementSize*int64(header.Count-1)
		if header.Flags == branchPageFlag {
			if page, err = t.child(last); err != nil {
				return 0, err
			}
			continue
		}
		key, _, err := t.leafKey(last)
		if err != nil || header.Flags != leafPageFlag || len(key) < 8 {
			return 0, errors.Join(errUnexpectedPage, err)
		}
		return int64(binary.BigEndian.Uint64(key)), nil
	}
	return 0, errUnexpectedPage
}

// findBucket searches the tree below a page for a bucket, and returns the offset of the bucket's root page.
func (t tree) findBucket(page int64, name string, depth int) (int64, error) {
	var header pageHeader
	if err := readAt(t.file, page, &header); err != nil || depth == 0 {
		return 0, errors.Join(errUnexpectedPage, err)
	}
	for i := range int64(header.Count) {
		element := page + pageHeaderSize + elementSize*i
		if header.Flags == branchPageFlag {
			child, err := t.child(element)
			if err != nil {
				return 0, err
			}
			if found, err := t.findBucket(child, name, depth-1); !errors.Is(err, os.ErrNotExist) {
				return found, err
			}
			continue
		}
		key, value, err := t.leafKey(element)
		if err != nil {
			return 0, err
		}
		if string(key) != name {
			continue
		}
		var root int64
		if err := readAt(t.file, value, &root); err != nil || root != 0 {
			return root * t.pageSize, err
		}
		return value + bucketHeaderSize, nil // a small bucket lies in its parent's page
	}
	return 0, os.ErrNotExist
}

// child returns the offset of the page that an element of a branch page refers to.
func (t tree) child(element int64) (int64, error) {
	var id int64
	err := readAt(t.file, element+8, &id)
	return id * t.pageSize, err
}

// leafKey returns the key of an element of a leaf page, and the offset of its value.
func (t tree) leafKey(element int64) (key []byte, value int64, err error) {
	var e struct{ _, Position, KeySize, _ uint32 }
	const longestKey = 64 // bucket names and revisions are shorter
	if err := readAt(t.file, element, &e); err != nil || e.KeySize > longestKey {
		return nil, 0, errors.Join(errUnexpectedPage, err)
	}
	key = make([]byte, e.KeySize)
	start := element + int64(e.Position)
	_, err = t.file.ReadAt(key, start)
	return key, start + int64(e.KeySize), err
}
