package datafile

// Leaves adds up the pages that etcd fills when it writes records in order. A leaf is filled to 90 %, has at least two
// records, and takes whole pages (etcd v3.7.5 server/storage/backend/batch_tx.go, unsafePut; bbolt node.go,
// splitIndex).
type Leaves struct {
	PageSize int64

	full           int64 // bytes of the finished leaves
	records, bytes int64 // of the last leaf
}

const leafHeader, leafElement = 16, 16 // bytes

// Add appends a record whose key and value have so many bytes together.
func (l *Leaves) Add(size int) {
	record := leafElement + int64(size)
	if l.records >= 2 && leafHeader+l.bytes+record > l.PageSize*9/10 {
		l.full, l.records, l.bytes = l.Size(), 0, 0
	}
	l.records++
	l.bytes += record
}

// Size returns the bytes of all leaves.
func (l *Leaves) Size() int64 {
	return l.full + (leafHeader+l.bytes+l.PageSize-1)/l.PageSize*l.PageSize
}
