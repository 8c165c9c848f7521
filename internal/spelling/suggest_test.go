package spelling

import "testing"

func TestSuggest(t *testing.T) {
	names := []string{"pi-1", "pi-2", "pi-4", "pi-4", "attic", "a", ""}
	for word, meant := range map[string]string{"pi4": "pi-4", "PI-4": "pi-4", "pi_2": "pi-2", "atitc": "attic",
		"pi-4": "", "pi-9": "", "cellar": "", "b": "", "": ""} {
		want := ""
		if meant != "" {
			want = ` (did you mean "` + meant + `"?)`
		}
		if got := Suggest(word, names); got != want {
			t.Errorf("%q: got %q, want %q", word, got, want)
		}
	}
}
