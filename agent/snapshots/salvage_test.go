package snapshots

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"muster/agent/control"
)

// TestRestore_FromOutside: the data of a stopped member is compared wherever it lies, and stays as it is. Nothing is
// left of the copy, also of one that a killed agent had made.
func TestRestore_FromOutside(t *testing.T) {
	to, c := cluster(t)
	put(t, c, 1)
	_, old, dir, kill := member(t)
	put(t, old, 3)
	if _, err := OpenOutside(dir); err == nil || !strings.Contains(err.Error(), "a running etcd is using the data in "+dir) {
		t.Errorf("while it runs: %v", err)
	}
	kill()
	before := files(t, dir)
	store := NewStore(filepath.Join(t.TempDir(), "snapshots"))
	for _, given := range []string{dir, filepath.Join(dir, "member")} {
		data, err := OpenOutside(given)
		if err != nil {
			t.Fatal(err)
		}
		packed, w := io.Pipe()
		go func() { w.CloseWithError(data.Pack(w)) }()
		var told []string
		done, err := store.Restore(t.Context(), to, RestoreJob{Request: control.Restoring{From: given, Check: true},
			Packed: packed, Size: data.Size(), Tell: func(d control.Difference) error {
				told = append(told, string(d.Key))
				return nil
			}})
		if err != nil || done.Returned != 2 || done.Saved != "" || !slices.Equal(told, []string{"key1", "key2"}) ||
			contents(t, c) != "key0=value" {
			t.Errorf("%s: %+v, %v, told %q; the cluster has %s", given, done, err, told, contents(t, c))
		}
		if err := data.Close(); err != nil {
			t.Error(err)
		}
	}
	if after := files(t, dir); !slices.Equal(before, after) {
		t.Errorf("the old data was changed: %q, before %q", after, before)
	}
	if left := files(t, store.dir); left != nil {
		t.Errorf("left behind: %q", left)
	}
	if err := os.MkdirAll(filepath.Join(store.dir, "outside"+part, "member"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := store.Tidy(t.Context()); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(store.dir, "outside"+part)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("left by a killed agent: %v", err)
	}
}

// TestOpenOutside_SaysWhatIsAccepted where a directory does not belong to etcd, or leads elsewhere.
func TestOpenOutside_SaysWhatIsAccepted(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func(member string) error
		want  string
	}{
		"nothing is there": {func(m string) error { return os.RemoveAll(filepath.Dir(m)) },
			"specify an etcd data directory"},
		"no data is there":              {os.RemoveAll, "specify an etcd data directory"},
		"the database is missing":       {func(m string) error { return os.Remove(m + "/snap/db") }, `"snap/db" is missing`},
		"the database is a link":        {linked("snap/db"), "snap/db, because it is a symbolic link"},
		"the log's directory is a link": {linked("wal"), "wal, because it is a symbolic link"},
		"the member is a link":          {linked("."), "specify an etcd data directory"},
	} {
		dir := filepath.Join(t.TempDir(), "etcd")
		member := filepath.Join(dir, "member")
		err := errors.Join(os.MkdirAll(member+"/snap", 0o700), os.Mkdir(member+"/wal", 0o700),
			os.WriteFile(member+"/snap/db", nil, 0o600), os.WriteFile(member+"/wal/0.wal", nil, 0o600))
		if err == nil {
			err = c.spoil(member)
		}
		if err != nil {
			t.Fatal(err)
		}
		if _, err := OpenOutside(dir); err == nil || !strings.Contains(err.Error(), dir) ||
			!strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v; want the path and %q", name, err, c.want)
		}
	}
}

func TestOpenOutside_WarnsOfAMissingLog(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.Mkdir(dir+"/snap", 0o700), os.Mkdir(dir+"/wal", 0o700),
		os.WriteFile(dir+"/snap/db", nil, 0o600), os.WriteFile(dir+"/wal/0.wal", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, gone := range []string{"nothing", "wal/0.wal", "wal"} {
		if err := os.RemoveAll(filepath.Join(dir, gone)); err != nil {
			t.Fatal(err)
		}
		data, err := OpenOutside(dir)
		if err != nil {
			t.Fatalf("%s is gone: %v", gone, err)
		}
		if strings.Contains(data.Warning(), "--wal-dir") == (gone == "nothing") {
			t.Errorf("%s is gone: the warning is %q", gone, data.Warning())
		}
		if err := data.Close(); err != nil {
			t.Error(err)
		}
	}
}

// linked puts a link in the place of what has that name.
func linked(name string) func(member string) error {
	return func(member string) error {
		path := filepath.Join(member, name)
		moved := filepath.Join(filepath.Dir(filepath.Dir(member)), "moved")
		return errors.Join(os.Rename(path, moved), os.Symlink(moved, path))
	}
}

// TestUnpack_TakesOnlyFilesBelowMember, whoever sends them, and no more than there is room for.
func TestUnpack_TakesOnlyFilesBelowMember(t *testing.T) {
	var disk unix.Statfs_t
	if err := unix.Statfs(t.TempDir(), &disk); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		header tar.Header
		want   string // "": it is taken
	}{
		"a database":              {tar.Header{Name: "member/snap/db", Size: 3}, ""},
		"a file beside member":    {tar.Header{Name: "board.json"}, "only regular files"},
		"member itself":           {tar.Header{Name: "member"}, "only regular files"},
		"an absolute name":        {tar.Header{Name: "/member/snap/db"}, "only regular files"},
		"a name that leads out":   {tar.Header{Name: "member/../../board.json"}, "only regular files"},
		"a name that leads round": {tar.Header{Name: "member/x/../snap/db"}, "only regular files"},
		"a symbolic link": {tar.Header{Name: "member/snap", Typeflag: tar.TypeSymlink, Linkname: "/etc"},
			"only regular files"},
		"a hard link": {tar.Header{Name: "member/snap/db", Typeflag: tar.TypeLink, Linkname: "/etc/shadow"},
			"only regular files"},
		"a device": {tar.Header{Name: "member/snap/db", Typeflag: tar.TypeBlock}, "only regular files"},
		"more than the disk has room for": {tar.Header{Name: "member/snap/db",
			Size: int64(disk.Blocks) * int64(disk.Bsize)}, "not enough disk space in"},
	} {
		var packed bytes.Buffer
		w := tar.NewWriter(&packed)
		if err := w.WriteHeader(&c.header); err != nil {
			t.Fatal(err)
		}
		if c.want == "" {
			if _, err := w.Write([]byte("abc")); err != nil {
				t.Fatal(err)
			}
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
		}
		dir := t.TempDir()
		err := unpackData(t.Context(), &packed, filepath.Join(dir, "outside"))
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
		if got := files(t, dir); (c.want == "") != (len(got) == 1) {
			t.Errorf("%s: written are %q", name, got)
		}
	}
	if err := unpackData(t.Context(), strings.NewReader("cut off"), t.TempDir()); err == nil {
		t.Error("data that was cut off is taken")
	}
}
