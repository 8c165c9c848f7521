package snapshots

import (
	"bufio"
	"encoding/gob"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"

	"muster/bootstrap/etcd"
)

// plan is the list of writes that a restore will make. It is stored in a file, because it can be as large as the data.
type plan struct {
	file    *os.File
	buffer  *bufio.Writer
	encoder *gob.Encoder
	writes  int
	room    int // bytes that may be added before the free space is checked again
}

// newPlan makes an empty plan in a store's directory. Store.clean removes the file's name; the plan works until it
// is closed.
func newPlan(dir string) (*plan, error) {
	f, err := os.CreateTemp(dir, "plan-*"+part)
	if err != nil {
		return nil, err
	}
	buffer := bufio.NewWriterSize(f, fileBuffer)
	return &plan{file: f, buffer: buffer, encoder: gob.NewEncoder(buffer)}, nil
}

func (p *plan) close() error { return p.file.Close() }

func (p *plan) add(w etcd.Write) error {
	if p.room -= len(w.Key) + len(w.Value); p.room < 0 {
		p.room = spare / 4
		if err := Room(filepath.Dir(p.file.Name()), 0); err != nil {
			return err
		}
	}
	p.writes++
	return p.encoder.Encode(w)
}

// The limits of one etcd transaction: see [etcd.Client.Commit].
const (
	mostWrites = 128
	mostBytes  = 1<<20 - 16<<10 // the least etcd.max_request_size, less the encoding of 128 writes
)

// batches returns the writes in groups that fit into one transaction. It ends with the first error.
func (p *plan) batches() iter.Seq2[[]etcd.Write, error] {
	return func(yield func([]etcd.Write, error) bool) {
		err := p.buffer.Flush()
		if err == nil {
			_, err = p.file.Seek(0, io.SeekStart)
		}
		if err != nil {
			yield(nil, err)
			return
		}
		var batch []etcd.Write
		decoder, size := gob.NewDecoder(bufio.NewReaderSize(p.file, fileBuffer)), 0
		for range p.writes {
			var w etcd.Write
			if err := decoder.Decode(&w); err != nil {
				yield(nil, fmt.Errorf("read %s: %w", p.file.Name(), err))
				return
			}
			more := 2*len(w.Key) + len(w.Value) // the key is also in the transaction's condition
			if len(batch) == mostWrites || len(batch) > 0 && size+more > mostBytes {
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
