package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/profiles"
)

// TestGoingBackNamesEveryNewKey: a release refuses a profile with a key that it does not know.
func TestGoingBackNamesEveryNewKey(t *testing.T) {
	const page = "docs/operate/upgrading.md"
	text := document(t, page)
	lists, err := filepath.Glob(filepath.Join(root, "releases/*/profile-keys.txt"))
	if err != nil || len(lists) == 0 {
		t.Fatalf("no release has a list of its keys: %v", err)
	}
	for _, list := range lists {
		commit := filepath.Base(filepath.Dir(list))
		version := regexp.MustCompile("\\| (\\S+) \\| `" + commit + "` \\|").FindStringSubmatch(text)
		if version == nil {
			t.Fatalf("%s gives the release %s no name", page, commit)
		}
		known := strings.Fields(document(t, "releases/"+commit+"/profile-keys.txt"))
		added := keysBeyond(known)
		if row := "| " + version[1] + " | " + added + " |"; added != "" && !strings.Contains(text, row) {
			t.Errorf("%s needs a table of the keys to remove under \"Downgrade\", with this row:\n%s", page, row)
		}
	}
}

// keysBeyond lists the schema's keys that are not known. A section that is new as a whole stands for its keys.
func keysBeyond(known []string) string {
	var added []string
	for _, key := range profiles.Keys() {
		name := strings.TrimPrefix(key.Section+"."+key.Name, ".")
		if slices.Contains(known, name) {
			continue
		}
		inSection := func(k string) bool { return strings.HasPrefix(k, key.Section+".") }
		if key.Section != "" && !slices.ContainsFunc(known, inSection) {
			name = key.Section
		}
		added = append(added, "`"+name+"`")
	}
	return strings.Join(slices.Compact(added), ", ")
}
