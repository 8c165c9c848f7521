package snapshots

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"os"
	"path/filepath"

	"muster/bootstrap/etcd"
	"muster/internal/wholefile"
)

// plan is the list of writes that a restore will make. It is stored in a file, because it can be as large as the data.
// The file begins with the number of writes that were made.
type plan struct {
	file    *os.File
	buffer  *bufio.Writer
	encoder *gob.Encoder
	writes  int
	leases  map[int64]bool // of the keys that it writes
	prefix  []byte         // the longest one that those keys share
	made    int            // writes that were made, or refused because of a client
	stored  bool           // the file records made
	room    int            // bytes that may be added before the free space is checked again
}

// newPlan makes an empty plan in a store's directory. Store.clean removes the file's name; the plan works until it
// is closed.
func newPlan(dir string) (*plan, error) {
	f, err := os.CreateTemp(dir, "plan-*"+part)
	if err != nil {
		return nil, err
	}
	buffer := bufio.NewWriterSize(f, fileBuffer)
	_, _ = buffer.Write(make([]byte, planHeader)) // Flush reports errors
	return &plan{file: f, buffer: buffer, encoder: gob.NewEncoder(buffer), leases: map[int64]bool{}}, nil
}

const (
	planHeader = 8 // bytes
	// syncEvery bounds the writes that a power cut makes a stored plan forget, without a sync for each transaction.
	syncEvery = 1024
)

// store moves a complete plan to a file that outlasts the agent, and returns the checksum of its writes.
func (p *plan) store(path string) (sum uint32, err error) {
	if err := p.buffer.Flush(); err != nil {
		return 0, err
	}
	size, err := p.file.Seek(0, io.SeekEnd)
	if err == nil {
		err = Room(filepath.Dir(path), 3*size) // the undo snapshot and this board's member need as much
	}
	if err == nil {
		err = wholefile.WriteFrom(wholefile.Private(), path, io.NewSectionReader(p.file, 0, size))
	}
	if err != nil {
		return 0, err
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return 0, err
	}
	if sum, err = planSum(p.file); err != nil {
		return 0, errors.Join(err, f.Close())
	}
	_ = p.file.Close() // nobody reads it again
	p.file, p.buffer, p.stored = f, bufio.NewWriter(f), true
	return sum, nil
}

// openPlan opens a stored plan, and verifies its writes.
func openPlan(path string, writes int, sum uint32) (*plan, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	var made uint64
	err = binary.Read(f, binary.BigEndian, &made)
	if found, failed := planSum(f); err != nil || failed != nil || found != sum || made > uint64(writes) {
		return nil, errors.Join(fmt.Errorf("%s is damaged", path), err, failed, f.Close())
	}
	return &plan{file: f, buffer: bufio.NewWriter(f), writes: writes, made: int(made), stored: true}, nil
}

func planSum(f *os.File) (uint32, error) {
	sum := crc32.NewIEEE()
	if _, err := f.Seek(planHeader, io.SeekStart); err != nil {
		return 0, err
	}
	_, err := io.Copy(sum, f)
	return sum.Sum32(), err
}

// advance records that n more writes were made. If that fails, a resumption tries them again and etcd refuses them.
func (p *plan) advance(n int) {
	if p.made += n; !p.stored {
		return
	}
	_, _ = p.file.WriteAt(binary.BigEndian.AppendUint64(nil, uint64(p.made)), 0)
	if p.made/syncEvery != (p.made-n)/syncEvery {
		_ = p.file.Sync()
	}
}

func (p *plan) close() error { return p.file.Close() }

func (p *plan) add(w etcd.Write) error {
	if p.room -= len(w.Key) + len(w.Value); p.room < 0 {
		p.room = spare / 4
		if err := Room(filepath.Dir(p.file.Name()), 0); err != nil {
			return err
		}
	}
	if p.writes == 0 {
		p.prefix = bytes.Clone(w.Key)
	}
	for !bytes.HasPrefix(w.Key, p.prefix) {
		p.prefix = p.prefix[:len(p.prefix)-1]
	}
	if p.writes++; w.Lease != 0 {
		p.leases[w.Lease] = true
	}
	return p.encoder.Encode(w)
}

// deletionsFirst returns a new plan in dir with the same writes, which begins with the deletions.
func (p *plan) deletionsFirst(dir string) (*plan, error) {
	sorted, err := newPlan(dir)
	if err != nil {
		return nil, err
	}
	for _, deletes := range []bool{true, false} {
		for batch, err := range p.batches() {
			for _, w := range batch {
				if err == nil && w.Delete == deletes {
					err = sorted.add(w)
				}
			}
			if err != nil {
				return nil, errors.Join(err, sorted.close())
			}
		}
	}
	return sorted, nil
}

// The limits of one etcd transaction: see [etcd.Client.Commit].
const (
	mostWrites = 128
	mostBytes  = 1<<20 - 16<<10 // the least etcd.max_request_size, less the encoding of 128 writes
)

// batchBytes returns what writes count against mostBytes.
func batchBytes(writes ...etcd.Write) (bytes int) {
	for _, w := range writes {
		bytes += 2*len(w.Key) + len(w.Value) // the key is also in the transaction's condition
	}
	return bytes
}

// batches returns the writes that are yet to be made, in groups that fit into one transaction. It ends with the first
// error.
func (p *plan) batches() iter.Seq2[[]etcd.Write, error] {
	return func(yield func([]etcd.Write, error) bool) {
		err := p.buffer.Flush()
		if err == nil {
			_, err = p.file.Seek(planHeader, io.SeekStart)
		}
		if err != nil {
			yield(nil, err)
			return
		}
		var batch []etcd.Write
		decoder, size := gob.NewDecoder(bufio.NewReaderSize(p.file, fileBuffer)), 0
		made, leading := p.made, true
		for n := range p.writes {
			var w etcd.Write
			if err := decoder.Decode(&w); err != nil {
				yield(nil, fmt.Errorf("cannot read the restore's list of changes from %s: %w", p.file.Name(), err))
				return
			}
			if n < made {
				continue
			}
			more := batchBytes(w)
			// A member refuses the whole transaction if it has no room for one put, so the deletions go alone.
			afterDeletions := leading && len(batch) > 0 && !w.Delete
			leading = leading && w.Delete
			if len(batch) == mostWrites || len(batch) > 0 && size+more > mostBytes || afterDeletions {
				if !yield(batch, nil) {
					return
				}
				batch, size = nil, 0
			}
			batch, size = append(batch, w), size+more
		}
		if len(batch) > 0 {
			yield(batch, nil)
		}
	}
}
