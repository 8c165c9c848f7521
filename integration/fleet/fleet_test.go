package fleet

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestHolds(t *testing.T) {
	const hold = "09:19:51.871 WRN the data here is of another cluster hint=\"look\" state=stale-data\n"
	quiet := "09:19:51.240 INF this board's own data is on its disk state=restart\n" +
		"09:19:51.255 WRN etcd ended by itself crashes=1 exit=start-error from=etcd\n" +
		"09:19:51.266 WRN data was archived; the board continues as an empty one archive=0001-removed-3666b83f " +
		"state=removed\n"
	if got := holds(quiet); len(got) != 0 {
		t.Errorf("holds in a log without any: %q", got)
	}
	if got := holds(quiet + hold + quiet); len(got) != 1 || got[0] != hold {
		t.Errorf("%q, want the one hold", got)
	}
}

func TestParseWritten(t *testing.T) {
	written, err := parseWritten("rchar: 5\nwchar: 6\nwrite_bytes: 8192\ncancelled_write_bytes: 4096\n")
	if err != nil || written != 4096 {
		t.Errorf("written %d, %v", written, err)
	}
	if _, err := parseWritten("rchar: 5\n"); err == nil {
		t.Error("a process that does not tell counts as one that wrote nothing")
	}
}

func TestSameHashes(t *testing.T) {
	for text, want := range map[string]bool{
		"https://a, 12, 5\nhttps://b, 12, 5\n": true,
		"https://a, 12, 5\nhttps://b, 13, 5\n": false,
		"":                                     false,
	} {
		if err := sameHashes(text); (err == nil) != want {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestWALRecords(t *testing.T) {
	record := func(length, padding int) []byte {
		field := uint64(length)
		if padding > 0 {
			field |= uint64(0x80|padding) << 56
		}
		data := append(binary.LittleEndian.AppendUint64(nil, field), make([]byte, length+padding)...)
		for i := 8; i < len(data); i++ {
			data[i] = 0xff
		}
		return data
	}
	log := append(append(record(16, 0), record(5, 3)...), record(8, 0)...)
	preallocated := append(append([]byte(nil), log...), make([]byte, 100)...)
	want := []Record{{0, 24}, {24, 40}, {40, 56}}
	for name, data := range map[string][]byte{"preallocated": preallocated, "full": log, "cut": log[:50]} {
		expected := want
		if name == "cut" {
			expected = want[:2]
		}
		if got := walRecords(data); fmt.Sprint(got) != fmt.Sprint(expected) {
			t.Errorf("%s: %v, want %v", name, got, expected)
		}
	}
	if torn := TearLog(log, want); len(torn) != 48 || len(walRecords(torn)) != 2 {
		t.Errorf("torn: %d bytes, records %v", len(torn), walRecords(torn))
	}
	if cut := CutLog(append([]byte(nil), preallocated...), want); len(cut) != len(preallocated) ||
		len(walRecords(cut)) != 2 {
		t.Errorf("cut: %d bytes, records %v", len(cut), walRecords(cut))
	}
	if flipped := FlipBit(append([]byte(nil), log...), want); len(walRecords(flipped)) != 3 ||
		string(flipped) == string(log) {
		t.Error("a flipped bit must be in a record, and not in a length")
	}
}

// The writer decides whether the other tests pass, so it must be able to say no.
func TestWriterFindsWhatIsLost(t *testing.T) {
	f := New(t, 1)
	_, cast := f.Found(Profile{Cluster: "alone", Boards: 1, Voters: 1})
	w := f.Write(cast.Voters...)
	f.Board(1).PowerCut()
	f.Eventually("a write that fails", func(context.Context) error {
		if w.Failed() == 0 {
			return errors.New("none yet")
		}
		return nil
	})
	f.Start(f.Board(1))
	more := w.Acknowledged() + 20
	f.Eventually("writes after the power cut", w.Reaches(more))
	w.Halt()
	if result, err := w.Verify(); err != nil || result.Failed() == 0 || result.Acked < more || result.Gap <= 0 {
		t.Errorf("%v, %v; want failed and acknowledged writes, and none lost", result, err)
	}

	w.Record(w.Prefix+"never", "written", nil)
	if result, err := w.Verify(); err == nil ||
		!strings.Contains(err.Error(), "1 acknowledged writes are lost: "+w.Prefix+"never=written") {
		t.Errorf("%v, %v; want the one write that was never done", result, err)
	}
}
