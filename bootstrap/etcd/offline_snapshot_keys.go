package etcd

import (
	"bufio"
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"math"
	"os"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/encoding/protowire"

	"muster/bootstrap/etcd/internal/datafile"
	"muster/bootstrap/etcd/internal/offline"
)

// KeyFile is a temporary file with the sorted keys of a snapshot. It replaces a server for those who only read them.
type KeyFile struct {
	file *os.File
	head keyFileHead
}

// keyFileHead is the gob value with which the file begins. Each key follows as its record in the database, with its
// length as a varint before it.
type keyFileHead struct {
	Keys   int
	Leases map[int64]time.Duration
}

// extraction is the job that writes a KeyFile.
type extraction struct {
	To       string `json:"to"`
	Prefix   []byte `json:"prefix"`
	Revision int64  `json:"revision"`
}

const keyFileBuffer = 256 << 10

// ExtractKeys reads the keys with a prefix from a snapshot file, as of a revision; 0: its newest. The result lies in
// the directory scratch, has no name, and takes room until it is closed.
func (a Subprocess) ExtractKeys(ctx context.Context, snapshot, prefix string, revision int64, scratch string) (*KeyFile,
	error) {
	file, err := os.CreateTemp(scratch, "keys-*.part")
	if err != nil {
		return nil, err
	}
	f := &KeyFile{file: file}
	_, err = a.runJob(ctx, Config{}, job{Snapshot: snapshot,
		Extract: &extraction{To: file.Name(), Prefix: []byte(prefix), Revision: revision}})
	if err = errors.Join(err, os.Remove(file.Name())); err == nil {
		_, err = f.open(&f.head)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cannot read the snapshot's keys: %w", err), f.Close())
	}
	return f, nil
}

// Close frees the file's room.
func (f *KeyFile) Close() error { return f.file.Close() }

// LeaseTime returns the time for which a lease was granted; 0 if the snapshot does not have it.
func (f *KeyFile) LeaseTime(id int64) time.Duration { return f.head.Leases[id] }

// Keys reads the keys in the order of their bytes. It ends with the first error.
func (f *KeyFile) Keys(ctx context.Context) iter.Seq2[Key, error] {
	return func(yield func(Key, error) bool) {
		in, err := f.open(new(keyFileHead))
		var kv mvccpb.KeyValue
		for n := 0; err == nil && n < f.head.Keys; n++ {
			if err = cmp.Or(ctx.Err(), anySize.UnmarshalFrom(in, &kv)); err == nil && !yield(keyOf(&kv), nil) {
				return
			}
		}
		if err != nil {
			yield(Key{}, fmt.Errorf("cannot read the snapshot's keys: %w", err))
		}
	}
}

// anySize lifts the limit of 4 MiB on a record.
var anySize = protodelim.UnmarshalOptions{MaxSize: -1}

// open reads the head, and returns a reader for the keys. gob does not read ahead in a buffered reader.
func (f *KeyFile) open(head *keyFileHead) (*bufio.Reader, error) {
	in := bufio.NewReaderSize(io.NewSectionReader(f.file, 0, math.MaxInt64), keyFileBuffer)
	return in, gob.NewDecoder(in).Decode(head)
}

// run is the child's part. It holds the names of the keys in memory, and no values.
func (e extraction) run(snapshot string) error {
	out, err := os.OpenFile(e.To, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	sound := make(chan error, 1)
	go func() { sound <- offline.VerifyChecksum(snapshot) }()
	buffer := bufio.NewWriterSize(out, keyFileBuffer)
	err = datafile.View(snapshot, datafile.LockWait, func(tx *bolt.Tx) error { return e.write(tx, buffer) })
	return cmp.Or(<-sound, err, buffer.Flush(), out.Close())
}

func (e extraction) write(tx *bolt.Tx, to *bufio.Writer) error {
	records, err := offline.LiveRecords(tx, e.Prefix, e.Revision)
	if err != nil {
		return err
	}
	leases, err := offline.LeaseTimes(tx)
	if err != nil {
		return err
	}
	if err := gob.NewEncoder(to).Encode(keyFileHead{Keys: len(records), Leases: leases}); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(records)) {
		if _, err := to.Write(protowire.AppendBytes(to.AvailableBuffer(), records[name])); err != nil {
			return err
		}
	}
	return nil
}
