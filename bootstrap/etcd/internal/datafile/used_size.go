package datafile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
)

// UsedSize returns the bytes of a database's pages, including the free ones. It takes no lock.
func UsedSize(path string) (int64, error) {
	f, meta, err := openPages(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return meta.Pages * int64(meta.PageSize), nil
}

// PageSize returns the bytes of one page of a database. It takes no lock.
func PageSize(path string) (int64, error) {
	f, meta, err := openPages(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	if !meta.plausible() {
		return 0, fmt.Errorf("the first page of %s is damaged", path)
	}
	return int64(meta.PageSize), nil
}

func (m metaPage) plausible() bool { return m.PageSize >= 512 && m.PageSize <= 1<<20 }

// metaPage is the first page of a database (bbolt v1.5.1 internal/common/meta.go).
type metaPage struct {
	_        [24]byte // page header, magic, version
	PageSize uint32
	_        uint32 // flags
	Root     int64
	_        [16]byte // sequence, free list
	Pages    int64
}

func openPages(path string) (f *os.File, meta metaPage, err error) {
	if f, err = os.Open(path); err != nil {
		return nil, meta, err
	}
	if err := binary.Read(f, binary.NativeEndian, &meta); err != nil {
		return nil, meta, errors.Join(fmt.Errorf("cannot read %s: %w", path, err), f.Close())
	}
	return f, meta, nil
}

// SizeInUse adds up the pages of all buckets (bbolt, internal/common/page.go). bbolt itself would wait for the lock.
func SizeInUse(path string) (int64, error) {
	f, meta, err := openPages(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	const header, element, branchPage, leafPage, bucketElement = 16, 16, 1, 2, 1
	order, size, used := binary.NativeEndian, int64(meta.PageSize), int64(2) // the meta pages
	damaged := fmt.Errorf("the pages of %s are damaged, or were changed while they were read", path)
	if !meta.plausible() {
		return 0, damaged
	}
	page, root := make([]byte, size), make([]byte, 8)
	for todo := []int64{meta.Root}; len(todo) > 0; {
		at := todo[len(todo)-1] * size
		todo = todo[:len(todo)-1]
		if _, err := f.ReadAt(page, at); err != nil {
			return 0, fmt.Errorf("cannot read %s: %w", path, err)
		}
		kind, end := order.Uint16(page[8:]), header+element*int64(order.Uint16(page[10:]))
		used += 1 + int64(order.Uint32(page[12:]))
		if kind != branchPage && kind != leafPage || end > size || used+int64(len(todo)) > meta.Pages {
			return 0, damaged
		}
		for i := int64(header); i < end; i += element {
			if e := page[i:]; kind == branchPage {
				todo = append(todo, int64(order.Uint64(e[8:])))
			} else if order.Uint32(e)&bucketElement != 0 {
				if _, err := f.ReadAt(root, at+i+int64(order.Uint32(e[4:]))+int64(order.Uint32(e[8:]))); err != nil {
					return 0, fmt.Errorf("cannot read %s: %w", path, err)
				}
				if id := int64(order.Uint64(root)); id != 0 { // a small bucket lies in its parent's page
					todo = append(todo, id)
				}
			}
		}
	}
	return used * size, nil
}
