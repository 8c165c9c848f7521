package dumps

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"muster/agent/control"
	"muster/agent/dumps/dumptest"
	"muster/agent/postgresql/decision"
)

func TestVerify(t *testing.T) {
	sql := dumptest.SQL(strings.Repeat("a row\n", 100_000))
	header := Header{Database: "7", Taken: time.Unix(1e9, 0), Origin: &control.Origin{Fleet: "two\nlines"}}
	whole := dumptest.Packed(header.String() + sql)
	flipped := bytes.Clone(whole)
	flipped[len(flipped)/2] ^= 1
	for name, c := range map[string]struct {
		file     []byte
		want     error
		database string
	}{
		"today's":                     {file: whole, database: "7"},
		"of 0.5.0 and 0.6.0":          {file: dumptest.Packed("-- Database system identifier: 8\n" + sql), database: "8"},
		"of 0.2.0 to 0.4.0, or stock": {file: dumptest.Packed(sql)},
		"unpacked by a browser":       {file: []byte(header.String() + sql), database: "7"},
		"saved by an editor":          {file: []byte(sql + "\n")},
		"cut off":                     {file: whole[:len(whole)-100], want: ErrDamaged},
		"cut off in its header":       {file: whole[:30], want: ErrDamaged},
		"without gzip's checksum":     {file: whole[:len(whole)-8], want: ErrDamaged},
		"with one wrong bit":          {file: flipped, want: ErrDamaged},
		"pg_dumpall has failed":       {file: dumptest.Packed(sql[:len(sql)-100]), want: ErrDamaged},
		"of one database":             {file: dumptest.Packed("--\n-- PostgreSQL database dump\n--\n"), want: ErrNoDump},
		"made with --clean":           {file: dumptest.Packed(dumptest.SQL("\n--\n-- Drop roles\n--\n")), want: ErrNoDump},
		"a snapshot":                  {file: dumptest.Packed("\x00\x00\xed\xda\x0c\xed"), want: ErrNoDump},
		"empty":                       {want: ErrNoDump},
	} {
		h, checksum, err := Verify(bytes.NewReader(c.file))
		if !errors.Is(err, c.want) || err == nil && (h.Database != c.database || h.Version != 17 || checksum == "") {
			t.Errorf("%s: %+v, %v", name, h, err)
		}
	}
	if h, _, _ := Verify(bytes.NewReader(whole)); !h.Taken.Equal(header.Taken) || h.Origin.Fleet != header.Origin.Fleet {
		t.Errorf("the header is read as %+v", h)
	}
	for _, saved := range []string{"\uFEFF" + sql, "\xff\xfe-\x00-\x00", strings.ReplaceAll(sql, "\n", "\r\n")} {
		if _, _, err := Verify(strings.NewReader(saved)); !errors.Is(err, ErrNoDump) || !strings.Contains(err.Error(), "Windows") {
			t.Errorf("%.20q gives %v", saved, err)
		}
	}
	for _, readable := range []int{0, 1, 20, len(whole) / 2} {
		_, _, err := Verify(io.MultiReader(bytes.NewReader(whole[:readable]), iotest.ErrReader(fs.ErrPermission)))
		if !errors.Is(err, fs.ErrPermission) || errors.Is(err, ErrDamaged) {
			t.Errorf("a file that cannot be read after %d bytes gives %v", readable, err)
		}
	}
}

func TestNewestFirst(t *testing.T) {
	file := func(path, database string, hour int64, timeline uint32, end uint64) File {
		return File{Path: path, Database: database, Taken: time.Unix(hour*3600, 0), Position: decision.Position{Timeline: timeline, End: end}}
	}
	files := []File{file("earlier database", "1", 3, 9, 900), file("abandoned timeline", "2", 8, 1, 700),
		file("lagging replica", "2", 9, 2, 400), file("slow clock", "2", 5, 2, 500), file("0.6.0", "1", 1, 0, 0)}
	NewestFirst(files)
	var got []string
	for _, f := range files {
		got = append(got, f.Path)
	}
	if !slices.Equal(got, []string{"slow clock", "lagging replica", "abandoned timeline", "earlier database", "0.6.0"}) {
		t.Errorf("the order is %q", got)
	}
}
