package outside

import (
	"os"
	"reflect"
	"strings"
	"testing"
)

// TestStatusIsTheDocumentedOne wants docs/reference/status.md to name every key that the tests read of the first four
// parts.
func TestStatusIsTheDocumentedOne(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/status.md")
	if err != nil {
		t.Fatal(err)
	}
	for i, part := range []string{"health", "board", "fleet", "cluster"} {
		_, row, _ := strings.Cut(string(text), "\n| `"+part+"` | ")
		row, _, _ = strings.Cut(row, "\n")
		keys := reflect.TypeFor[Status]().Field(i).Type
		if keys.Kind() == reflect.Pointer {
			keys = keys.Elem()
		}
		for field := range keys.Fields() {
			if key := field.Tag.Get("json"); !strings.Contains(row, "`"+key+"`") {
				t.Errorf("%s has no key %q in docs/reference/status.md", part, key)
			}
		}
	}
}

func TestParseStatusRefusesWhatIsNotOneDocument(t *testing.T) {
	for _, text := range []string{"", "state: fine", "{} {}", `{"board": 3}`} {
		if _, err := Parse(text); err == nil {
			t.Errorf("%q is taken for a status", text)
		}
	}
}
