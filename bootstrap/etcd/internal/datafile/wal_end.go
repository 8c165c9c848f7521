package datafile

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"

	"muster/bootstrap"
)

// logEnd finds where a log ends while its records go by. The last entry that was
// written counts, not the one with the highest index: etcd appends what overwrites a
// tail, and reads it back so (etcd v3.7.5 server/storage/wal/wal.go, ReadAll).
type logEnd struct {
	term, commit uint64                // of the last state
	entry        bootstrap.LogPosition // the last one
	lastWrite    uint64                // no later entry changes a key; 0: none does
	snapshots    []bootstrap.LogPosition
	runs         []termRun
}

// termRun is a stretch of consecutive entries of one term.
type termRun struct{ term, first, last uint64 }

var errBadRecord = errors.New("cannot parse invalid wire-format data")

func (e *logEnd) sawEntry(record []byte) error {
	// raftpb.Entry: 2 is its term, 3 its index. Its data is most of the log and is not
	// copied: a generated message would.
	term, index, err := varints(record, 2, 3)
	if err == nil {
		entry := bootstrap.LogPosition{Term: term, Index: index}
		e.entry, e.lastWrite = entry, min(e.lastWrite, entry.Index-1)
		if writesKeys(record) {
			e.lastWrite = entry.Index
		}
		e.extend(entry)
	}
	return err
}

// writesKeys reports whether a raftpb.Entry holds a put, a delete or a transaction: fields 4 to 6 of the
// InternalRaftRequest in its field 4.
func writesKeys(entry []byte) bool {
	request := bytesField(entry, 4)
	return bytesField(request, 4) != nil || bytesField(request, 5) != nil || bytesField(request, 6) != nil
}

// bytesField returns a length-delimited field of a message without copying it, or nil.
func bytesField(message []byte, want protowire.Number) []byte {
	for len(message) > 0 {
		field, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return nil
		}
		if field == want && kind == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(message)
			value, _ := protowire.ConsumeBytes(message[tag:])
			return value
		}
		message = message[size:]
	}
	return nil
}

// extend adds an entry to the runs, in place of all from its index on.
func (e *logEnd) extend(entry bootstrap.LogPosition) {
	n := len(e.runs)
	for n > 0 && e.runs[n-1].first >= entry.Index {
		n--
	}
	e.runs = e.runs[:n]
	if n > 0 {
		run := &e.runs[n-1]
		if run.last = min(run.last, entry.Index-1); run.term == entry.Term && run.last == entry.Index-1 {
			run.last++
			return
		}
	}
	e.runs = append(e.runs, termRun{entry.Term, entry.Index, entry.Index})
}

// at is the last entry up to an index whose term the log shows.
func (e *logEnd) at(index uint64) (m bootstrap.LogPosition) {
	for _, run := range e.runs {
		if run.first <= index {
			m = bootstrap.LogPosition{Term: run.term, Index: min(run.last, index)}
		}
	}
	// A snapshot from the leader replaces the entries up to its index.
	for _, s := range e.snapshots {
		if s.Index <= index && s.Index >= m.Index {
			m = s
		}
	}
	return m
}

func (e *logEnd) sawState(record []byte) error {
	// raftpb.HardState: 1 is its term, 3 its commit.
	term, commit, err := varints(record, 1, 3)
	if err == nil {
		e.term, e.commit = term, commit
	}
	return err
}

func (e *logEnd) sawSnapshot(index, term uint64) {
	e.snapshots = append(e.snapshots, bootstrap.LogPosition{Term: term, Index: index})
}

// position is the end of the log, and the last term in it.
func (e *logEnd) position() bootstrap.LogPosition {
	end := e.last()
	end.Term = max(end.Term, e.term)
	return end
}

// last is the last entry. A snapshot that the member never came to commit is passed over by etcd too (wal.go,
// ValidSnapshotEntries).
func (e *logEnd) last() bootstrap.LogPosition {
	end := e.entry
	for _, s := range e.snapshots {
		if s.Index > end.Index && s.Index <= e.commit {
			end = s
		}
	}
	return end
}

// varints returns two fields of a message that are numbers; 0 for one that is missing.
func varints(message []byte, first, second protowire.Number) (a, b uint64, err error) {
	for len(message) > 0 {
		field, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return 0, 0, errBadRecord
		}
		_, _, tag := protowire.ConsumeTag(message)
		switch {
		case kind != protowire.VarintType:
		case field == first:
			a, _ = protowire.ConsumeVarint(message[tag:])
		case field == second:
			b, _ = protowire.ConsumeVarint(message[tag:])
		}
		message = message[size:]
	}
	return a, b, nil
}
