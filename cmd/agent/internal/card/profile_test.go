package card

import (
	"strings"
	"testing"
)

const (
	testSecret   = "mst1-AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
	importedFile = "muster.yaml.imported"
)

func TestCardOfAnotherCluster(t *testing.T) {
	const other = "cluster: shop\nsecret: " + testSecret + "\n"
	wide := "\xff\xfe" + strings.Join(strings.Split(other, ""), "\x00") + "\x00"
	want := contents(t, "new")
	for name, f := range map[string]files{
		"imported":            ubuntu.with(files{importedFile: other}),
		"under another name":  ubuntu.with(files{"MUSTER.YML.txt.imported": other}),
		"in UTF-16":           ubuntu.with(files{importedFile: wide}),
		"of a newer version":  ubuntu.with(files{importedFile: other + "novelty: 1\n"}),
		"prepared by mistake": ubuntu.with(files{importedFile: other, profileFile: "cluster: lab\n"}),
		"booted":              bootedPiOS.with(files{profileFile: other}),
	} {
		_, err := f.card(t).Changes(want)
		if causeOf(err) != "card/other-cluster" || !strings.Contains(err.Error(), "cluster shop") ||
			!strings.Contains(err.Error(), "cluster lab") {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, f := range map[string]files{
		"never booted": piOS.with(files{"muster.yml": other}),
		"a member":     ubuntu.with(files{importedFile: "cluster: lab\n", profileFile: other}),
	} {
		after, shown := f.prepared(t, want)
		if after[profileFile] != "profile for new" || !strings.Contains(shown, "is for cluster shop") {
			t.Errorf("%s: %s", name, shown)
		}
	}
}
