package dumps

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"muster/agent/dumps/dumptest"
)

// stick is a Storage with room for so many bytes.
type stick struct {
	Storage
	t    *testing.T
	size int64
	day  int64
}

func newStick(t *testing.T, size int64) *stick {
	s := &stick{t: t, size: size, Dir: filepath.Join(t.TempDir(), "board", "postgresql"), Progress: func() error { return nil }}
	s.Room = func() (int64, error) {
		entries, err := os.ReadDir(s.Dir)
		room := s.size
		for _, entry := range entries {
			info, _ := entry.Info()
			room -= info.Size()
		}
		return room, err
	}
	return s
}

func dumpOf(database string, size int) io.Reader {
	return bytes.NewReader(dumptest.Packed(Header{Database: database}.String() + dumptest.SQL(strings.Repeat("x", size))))
}

func (s *stick) nextDay(dump io.Reader) error {
	s.day++
	_, _, err := s.Keep(time.Unix(s.day*86400, 0), func() (io.ReadCloser, error) { return io.NopCloser(dump), nil })
	return err
}

func (s *stick) days(n int, database string, size int) {
	s.t.Helper()
	for range n {
		if err := s.nextDay(dumpOf(database, size)); err != nil {
			s.t.Fatal(err)
		}
	}
}

func (s *stick) mustHave(want string) {
	s.t.Helper()
	entries, _ := os.ReadDir(s.Dir)
	var got []string
	for _, entry := range entries {
		number, _, _ := strings.Cut(entry.Name(), "-")
		got = append(got, strings.TrimLeft(number, "0"))
	}
	if strings.Join(got, " ") != want {
		s.t.Errorf("the storage has %q, want %q", got, want)
	}
}

func TestWhichCopiesAreKept(t *testing.T) {
	s := newStick(t, 1<<30)
	s.days(3, "1", 100)
	s.days(1, "2", 5000)
	s.days(41, "2", 100)
	// The last of the earlier database, the largest, four weekly ones and seven daily ones.
	s.mustHave("3 4 22 29 36 39 40 41 42 43 44 45")

	path, copied, err := s.Keep(time.Unix(s.day*86400, 0), nil)
	if copied || err != nil || filepath.Base(path) != "0045-19700215T000000Z.sql.gz" {
		t.Errorf("the same dump again gives %s, %t, %v", path, copied, err)
	}
}

func TestCopiesGiveWayToSnapshots(t *testing.T) {
	s := newStick(t, 5*piece+piece/2)
	s.days(1, "1", piece+piece/4)
	s.days(5, "1", piece-1000)
	s.mustHave("1 3 4 5 6")

	s.size = 0 // the snapshots have grown
	if _, _, err := s.Keep(time.Unix(s.day*86400, 0), nil); err != nil {
		t.Fatal(err)
	}
	s.mustHave("6")
	if err := s.nextDay(dumpOf("1", 100)); !errors.Is(err, errNoRoom) {
		t.Errorf("a full storage gives %v", err)
	}
	s.mustHave("6")
}

func TestABadCopyIsNotKept(t *testing.T) {
	s := newStick(t, 1<<30)
	s.days(1, "1", 100)
	for name, dump := range map[string]io.Reader{
		"damaged on the card": io.LimitReader(dumpOf("1", 1000), 900),
		"the service fails":   io.MultiReader(dumpOf("1", 1000), iotest.ErrReader(io.ErrClosedPipe)),
	} {
		if s.nextDay(dump) == nil {
			t.Errorf("%s: it counts", name)
		}
	}
	// The storage forgets what it was given, as a counterfeit stick does.
	s.Progress = func() error {
		if info, err := os.Stat(filepath.Join(s.Dir, unfinished)); err == nil && info.Size() > 500 {
			return os.Truncate(filepath.Join(s.Dir, unfinished), 500)
		}
		return nil
	}
	if err := s.nextDay(dumpOf("1", 1000)); !errors.Is(err, ErrDamaged) {
		t.Errorf("a copy that differs gives %v", err)
	}
	s.mustHave("1")
}
