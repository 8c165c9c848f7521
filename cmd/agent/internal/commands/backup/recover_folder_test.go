package backup

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/exit"
)

// foundFile describes a snapshot of the fleet "lab" by its revision and some words. The text is also its name.
func foundFile(text string) control.Snapshot {
	words := strings.Fields(text)
	o := &control.Origin{Fleet: "lab", Clusters: []string{"first"}, Secrets: []string{"ours"}}
	s := control.Snapshot{Name: text, SHA256: "sum", Origin: o}
	s.Revision, _ = strconv.ParseInt(words[0], 10, 64)
	for _, word := range words[1:] {
		switch word {
		case "recovered":
			s.Revision += etcd.Leap
			o.Clusters = append(o.Clusters, "second")
		case "restarted":
			o.Clusters = []string{"unrelated"}
		case "namesake":
			o.Clusters, o.Secrets = []string{"theirs"}, []string{"theirs"}
		case "barn":
			o.Fleet = "barn"
		case "plain":
			s.Origin = nil
		case "later":
			s.Index++
		case "tomorrow":
			s.Taken = s.Taken.AddDate(0, 0, 1)
		case "sibling":
			o.Clusters = []string{"first", "third"}
		case "outvoted":
			s.Same, s.Differ = []string{"a"}, []string{"b", "c"}
		}
	}
	return s
}

func TestNewestSnapshotInAFolder(t *testing.T) {
	for _, c := range []struct {
		files      string // a board has described those that are "listed"
		otherFleet bool
		want       string
		code       int
	}{
		{files: "3,20,7", want: "20"},
		{files: "900,5 recovered", want: "5 recovered"},
		{files: "7,7 later", want: "7 later"},
		{files: "3,9 damaged", want: "3"},
		{files: "3 listed,9 listed damaged", want: "3 listed"},
		{files: "3 listed unreadable,9 listed", want: "9 listed"},
		{files: "3,9 listed outvoted", want: "3"},
		{files: "3,9 namesake,9 barn,9 plain", want: "3"},
		{files: "3,9 barn", otherFleet: true, want: "3"},
		{files: "3 barn,9 barn", otherFleet: true, want: "9 barn"},
		{files: "3 plain,9 plain", otherFleet: true, want: "9 plain"},
		{files: "9,1 restarted", want: "9"},
		{files: "9 restarted,5 recovered", want: "5 recovered"},
		{files: "900 tomorrow,5 recovered", want: "5 recovered"},
		{files: "9 restarted tomorrow,5 recovered", code: exit.Refused},
		{files: "9 recovered,5 recovered sibling tomorrow", code: exit.Refused},
		{files: "9,5 restarted", code: exit.Refused},
		{files: "3 barn,9 plain", otherFleet: true, code: exit.Refused},
		{files: "9 namesake", code: exit.Refused},
		{files: "9 barn", code: exit.Refused},
		{files: "9 damaged", code: exit.Failed},
		{files: "3,9 unreadable", code: exit.Failed},
	} {
		var files []control.Snapshot
		for text := range strings.SplitSeq(c.files, ",") {
			if strings.Contains(text, "listed") {
				files = append(files, foundFile(text))
			} else {
				files = append(files, control.Snapshot{Name: text})
			}
		}
		var notes []string
		search := folderSearch{fleet: control.Origin{Fleet: "lab", Secrets: []string{"ours"}}, otherFleet: c.otherFleet,
			note: func(text string) { notes = append(notes, text) },
			read: func(s control.Snapshot) (control.Snapshot, error) {
				switch {
				case strings.Contains(s.Name, "damaged"):
					return s, fmt.Errorf("%w: checksum", etcd.ErrUnsound)
				case strings.Contains(s.Name, "unreadable"):
					return s, errors.New("input/output error")
				}
				return foundFile(s.Name), nil
			}}
		got, err := search.newest(files)
		if c.code != exit.Done {
			if err == nil || exit.Of(err).Code != c.code {
				t.Errorf("%s: got %q and %v, want exit code %d", c.files, got.Name, err, c.code)
			}
		} else if err != nil || got.Name != c.want {
			t.Errorf("%s: got %q and %v, want %q", c.files, got.Name, err, c.want)
		}
		told := slices.ContainsFunc(notes, func(note string) bool { return strings.Contains(note, "is damaged") })
		if told != strings.Contains(c.files, "damaged") {
			t.Errorf("%s: notes %q", c.files, notes)
		}
	}
}
