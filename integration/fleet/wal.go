package fleet

import (
	"encoding/binary"
	"slices"

	"muster/integration/boards"
)

// Record is where a record lies in a file of etcd's write-ahead log.
type Record struct{ Begin, End int }

// walRecords finds the records in a file of etcd's write-ahead log, which is longer than what was written: etcd
// v3.7.5 server/storage/wal/encoder.go, encodeFrameSize: 8 bytes, little endian, of which the lower 56 bits are the
// length of what follows and, if the highest is set, the last 3 bits of the upper byte the padding behind it.
func walRecords(data []byte) []Record {
	var records []Record
	for at := 0; at+8 <= len(data); {
		field := binary.LittleEndian.Uint64(data[at:])
		if field == 0 {
			break
		}
		length, padding := int(field&(1<<56-1)), 0
		if field>>63 == 1 {
			padding = int(field >> 56 & 7)
		}
		end := at + 8 + length + padding
		if end > len(data) {
			break
		}
		records = append(records, Record{at, end})
		at = end
	}
	return records
}

// EditLog changes the file of the board's log that was written last, given its records.
func (f *Fleet) EditLog(b *boards.Board, change func(data []byte, records []Record) []byte) {
	f.T.Helper()
	names := b.List(StateDir + WAL)
	for _, name := range slices.Backward(names) {
		data, err := b.ReadFile(StateDir + WAL + "/" + name)
		if err != nil {
			f.T.Fatal(err)
		}
		// The newest file begins with its metadata and may hold nothing else yet; one for later holds nothing.
		if records := walRecords(data); len(records) > 4 {
			b.Edit(StateDir+WAL+"/"+name, func(data []byte) []byte { return change(data, records) })
			return
		}
	}
	f.T.Fatalf("board %d: no log with records in %q", b.Index, names)
}

// FlipBit changes one bit in the middle of what was written.
func FlipBit(data []byte, records []Record) []byte {
	middle := records[len(records)/2]
	data[(middle.Begin+8+middle.End)/2] ^= 4
	return data
}

// TearLog cuts the file in the middle of its last record, as a power cut does that comes in the middle of a write.
func TearLog(data []byte, records []Record) []byte {
	last := records[len(records)-1]
	return data[:(last.Begin+last.End)/2]
}

// CutLog takes the last record away as if it had never been written.
func CutLog(data []byte, records []Record) []byte {
	clear(data[records[len(records)-1].Begin:])
	return data
}
