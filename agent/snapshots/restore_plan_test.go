package snapshots

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"muster/bootstrap/etcd"
)

// gob matches fields by their Go names, and silently drops those that it cannot match. If Delete were renamed, a
// restore that resumes after an upgrade would write empty values instead of deleting keys.
func TestStoredPlansKeepTheirFields(t *testing.T) {
	for _, c := range []struct {
		file string
		sum  uint32
		want []etcd.Write
	}{
		{"0.5.0.plan", 0x79aeff51, []etcd.Write{
			{Key: []byte("app/old"), Delete: true, Seen: 7},
			{Key: []byte("app/greeting"), Value: []byte("hello"), Lease: 42, Seen: 9},
		}},
		{"0.6.0.plan", 0x311515ed, []etcd.Write{{Key: []byte("app/new"), Value: []byte("hello"), Gap: 3}}},
	} {
		t.Run(c.file, func(t *testing.T) {
			// A plan is opened for writing.
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS("testdata")); err != nil {
				t.Fatal(err)
			}
			p, err := openPlan(filepath.Join(dir, c.file), len(c.want), c.sum)
			if err != nil {
				t.Fatal(err)
			}
			defer p.close()
			var got []etcd.Write
			for batch, err := range p.batches() {
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, batch...)
			}
			if !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}
