package snapshots

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
)

// entry is a snapshot of cluster c, verified and of 10 bytes. Words change that: "other" belongs to another cluster,
// "lone" is not verified, "big" has 100 bytes, "old" is of an older etcd, and "extra" is outside the schedule.
// "requested" and "safety" are kinds, and "earlier" belongs to a third cluster.
func entry(text string) control.Snapshot {
	fields := strings.Fields(text)
	s := control.Snapshot{Name: fields[0] + "-1", Cluster: "c", Packed: 10, Voters: 3, Same: []string{"a", "b"},
		Etcd: "3.10.1"}
	for _, word := range fields[1:] {
		switch word {
		case "other":
			s.Cluster = "d"
		case "lone":
			s.Same = nil
		case "big":
			s.Packed = 100
		case "extra":
			s.Extra = true
		case "requested", "safety":
			s.Kind = control.SnapshotKind(word)
		case "earlier":
			s.Cluster = "e"
		case "old":
			s.Etcd = "3.9.7"
		}
	}
	return s
}

func TestSurplus(t *testing.T) {
	for name, c := range map[string]struct {
		list  string // newest first
		share int64
		gone  string
	}{
		"few stay":                         {"4,3,2,1", 0, ""},
		"the fifth":                        {"6,5,4,3,2,1", 0, "2"},
		"of the older each fourth":         {"10,9,8,7,6,5,4", 0, "6,4"},
		"too much for the disk":            {"4,3 big,2,1", 50, "3"},
		"the newest alone is too big":      {"2 big,1", 50, "1"},
		"an extra one is too big":          {"3 extra big,2,1", 50, "1"},
		"the newest proven one":            {"8 lone,7 lone,6 lone,5 lone,4 lone,3", 0, "4"},
		"what differs proves nothing":      {"2 lone big,1 big", 50, ""},
		"the last of the older etcd":       {"9,8,7,6,4 old,3 old", 0, "3"},
		"of another cluster":               {"9,8 other,7,6 other,4,3 other,2,0", 0, "0"},
		"requested ones yield first":       {"6 requested,5 requested,4 requested,3,2,1", 50, "4"},
		"an old request yields":            {"4,3,2,1 requested", 30, "1"},
		"the last undo has a share":        {"5,4 safety,3,2,1", 40, "1"},
		"four safety snapshots":            {"7,6 safety,5 safety,4 safety,3 safety,1 safety", 0, "1"},
		"a request replaces an extra one":  {"3 requested,2 extra,1", 0, "2"},
		"clusters before the previous one": {"9,8 other,7 other,6 other,5 earlier lone,4 earlier,3 earlier,2 earlier", 20, "3,2"},
		"those stay while there is room":   {"9,8 other,5 earlier lone,4 earlier,3 earlier,2 earlier", 50, ""},
		"nothing of the own":               {"9 other,8 other,7 other,6 other,5 other", 20, ""},
	} {
		var list []control.Snapshot
		for text := range strings.SplitSeq(c.list, ",") {
			list = append(list, entry(text))
		}
		var gone []string
		for _, i := range surplus(list, "c", c.share) {
			gone = append(gone, strings.TrimSuffix(list[i].Name, "-1"))
		}
		if got := strings.Join(gone, ","); got != c.gone {
			t.Errorf("%s: %s goes, want %s", name, got, c.gone)
		}
		if got := surplus(list, "", c.share); got != nil {
			t.Errorf("%s: %v goes while the cluster is not known", name, got)
		}
	}
}

// TestSurplusOverAYear takes four snapshots a day, and looks at what an owner could go back to.
func TestSurplusOverAYear(t *testing.T) {
	var list []control.Snapshot
	for n := 1; n <= 4*365; n++ {
		list = slices.Insert(list, 0, entry(fmt.Sprintf("%04d", n)))
		for _, i := range slices.Backward(surplus(list, "c", 0)) {
			list = slices.Delete(list, i, i+1)
		}
		if len(list) > 15 {
			t.Fatalf("%d are kept after %d", len(list), n)
		}
	}
	var ages []int
	for _, s := range list {
		ages = append(ages, 4*365-int(number(s.Name)))
	}
	if want := []int{0, 1, 2, 3, 7, 11, 15, 19, 23, 27, 31, 59, 87}; !slices.Equal(ages, want) {
		t.Errorf("ages, in quarters of a day: %v, want %v", ages, want)
	}
}

// addEntry stores an empty snapshot like entry(text), prunes the store, and returns the snapshot.
func addEntry(t *testing.T, store *Store, text string, revision int64) control.Snapshot {
	t.Helper()
	known, path := entry(text), filepath.Join(store.dir, "plain"+part)
	known.Revision, known.Taken = revision, time.Now()
	if strings.HasSuffix(text, "imported") {
		known.Cluster = ""
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	known, err := store.keepPlain(path, known, quickly)
	if err == nil {
		err = store.prune(known.Cluster)
	}
	if err != nil {
		t.Fatal(err)
	}
	return known
}

// revisionsIn returns the revisions of a store's snapshots other than 0, and counts those with 0.
func revisionsIn(t *testing.T, store *Store) (revisions []int64, others int) {
	t.Helper()
	list, err := store.List()
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range list {
		if s.Revision != 0 {
			revisions = append(revisions, s.Revision)
		}
	}
	return revisions, len(list) - len(revisions)
}

// However many other snapshots come between the scheduled ones, the same scheduled ones stay, also on the medium.
func TestOtherSnapshotsDoNotShortenTheHistory(t *testing.T) {
	for kind, wantOthers := range map[string]int{"extra": 1, "requested": 11, "safety": 4, "imported": 42} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			store, medium := NewStore(t.TempDir()), t.TempDir()
			// The board had higher numbers before it was re-flashed, so its copies are renamed.
			onMedium := NewStore(filepath.Join(medium, "pi"))
			if err := errors.Join(onMedium.prepare(),
				os.WriteFile(filepath.Join(onMedium.dir, "0100-0"+data), nil, 0o600)); err != nil {
				t.Fatal(err)
			}
			add := func(text string, revision int64) {
				known := addEntry(t, store, text, revision)
				if _, _, err := store.copyOut(t.Context(), known, medium, "pi", func() error { return nil }); err != nil {
					t.Fatal(err)
				}
			}
			for revision := range int64(14) {
				add("0", revision+1)
				for range 3 {
					add("0 "+kind, 0)
				}
			}
			want := []int64{14, 13, 12, 11, 9, 5, 1}
			if got, others := revisionsIn(t, store); !slices.Equal(got, want) || others != wantOthers {
				t.Errorf("the revisions %v and %d others stay, want %v and %d", got, others, want, wantOthers)
			}
			if got, _ := revisionsIn(t, onMedium); !slices.Equal(got, want) {
				t.Errorf("the revisions %v stay on the medium, want %v", got, want)
			}
		})
	}
}

// The count of the scheduled snapshots goes on from those that have no serial number.
func TestRetentionContinuesWithoutSerials(t *testing.T) {
	store := NewStore(t.TempDir())
	for _, serial := range []int64{1, 5, 6, 7, 8} {
		known, packed := entry(fmt.Sprintf("%04d", serial+2)), filepath.Join(store.dir, "packed"+part)
		known.Revision, known.ExtrasBefore = serial, 2
		if err := errors.Join(os.WriteFile(packed, nil, 0o600), store.keep(packed, known)); err != nil {
			t.Fatal(err)
		}
	}
	for revision := int64(9); revision <= 14; revision++ {
		addEntry(t, store, "0 requested", 0)
		addEntry(t, store, "0", revision)
	}
	if got, _ := revisionsIn(t, store); !slices.Equal(got, []int64{14, 13, 12, 11, 9, 5, 1}) {
		t.Errorf("the revisions %v stay", got)
	}
}

// A board that takes no scheduled snapshots still removes old undo snapshots, but not the source of the restore.
func TestRestore_PrunesUndoSnapshots(t *testing.T) {
	b := smallCluster(t)
	b.do(clientv3.OpPut("k0001", "old"))
	taken, err := b.store.Take(t.Context(), b.to)
	if err != nil {
		t.Fatal(err)
	}
	from, saved := taken.Name, []string{}
	for n := range 7 {
		b.do(clientv3.OpPut("k0001", fmt.Sprint(n)))
		done, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: control.Restoring{From: from}})
		if err != nil {
			t.Fatal(err)
		}
		saved = append(saved, done.Saved)
		from = saved[0]
	}
	want := slices.Concat([]string{taken.Name, saved[0]}, saved[3:])
	for suffix, want := range map[string][]string{data: want, written: want[1:]} {
		got, _ := filepath.Glob(filepath.Join(b.store.dir, "*"+suffix))
		for i := range got {
			got[i] = strings.TrimSuffix(filepath.Base(got[i]), suffix)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%v stay as %s, want %v", got, suffix, want)
		}
	}
}
