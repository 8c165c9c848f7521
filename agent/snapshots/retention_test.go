package snapshots

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
)

// entry is a snapshot of cluster c, verified and of 10 bytes. Words change that: "other" belongs to another cluster,
// "lone" is not verified, "big" has 100 bytes, "old" is of an older etcd, and "extra" is outside the schedule.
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
		"few stay":                    {"4,3,2,1", 0, ""},
		"the fifth":                   {"6,5,4,3,2,1", 0, "2"},
		"of the older each fourth":    {"10,9,8,7,6,5,4", 0, "6,4"},
		"too much for the disk":       {"4,3 big,2,1", 50, "3"},
		"the newest alone is too big": {"2 big,1", 50, "1"},
		"an extra one is too big":     {"3 extra big,2,1", 50, "1"},
		"the newest proven one":       {"8 lone,7 lone,6 lone,5 lone,4 lone,3", 0, "4"},
		"what differs proves nothing": {"2 lone big,1 big", 50, ""},
		"the last of the older etcd":  {"9,8,7,6,4 old,3 old", 0, "3"},
		"of another cluster":          {"9,8 other,7,6 other,4,3 other,2,0", 0, "0"},
		"nothing of the own":          {"9 other,8 other,7 other,6 other,5 other", 20, ""},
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

// However many extra snapshots come between the scheduled ones, the same scheduled ones stay, and only the last extra one.
func TestExtraSnapshotsDoNotShortenTheHistory(t *testing.T) {
	revisionsKept := func(extras int) (revisions []int64) {
		store := NewStore(t.TempDir())
		add := func(revision int64, extra bool) {
			known, path := entry("0"), filepath.Join(store.dir, "plain"+part)
			known.Revision, known.Extra = revision, extra
			if err := os.WriteFile(path, nil, 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := store.keepPlain(path, known, quickly); err != nil {
				t.Fatal(err)
			}
			if err := store.prune(known.Cluster); err != nil {
				t.Fatal(err)
			}
		}
		for revision := range int64(10) {
			add(revision+1, false)
			for range extras {
				add(0, true)
			}
		}
		list, err := store.List()
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range list {
			revisions = append(revisions, s.Revision)
		}
		return revisions
	}
	if got, want := revisionsKept(2), append([]int64{0}, revisionsKept(0)...); !slices.Equal(got, want) {
		t.Errorf("the revisions %v stay, want %v", got, want)
	}
}
