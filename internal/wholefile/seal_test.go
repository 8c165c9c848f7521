package wholefile

import (
	"errors"
	"strings"
	"testing"
)

type entry struct {
	Serial  string `json:"s"`
	Revoked bool   `json:"r,omitempty"`
}

type intent struct {
	Do string `json:"do,omitempty"`
}

type record struct {
	ID     string           `json:"id"`
	Born   bool             `json:"born,omitempty"`
	Intent intent           `json:"intent,omitzero"`
	List   []entry          `json:"list,omitempty"`
	Met    map[string]entry `json:"met,omitempty"`
}

func TestRewriteKeepsUnknownKeys(t *testing.T) {
	for name, c := range map[string]struct {
		old  string
		next record
		want string
	}{
		"at the top": {`{"later": {"a": [1, null]}, "id": "a"}`, record{ID: "b"}, `"id":"b","later":{"a":[1,null]}}`},
		"a number that no float holds": {`{"id":"a","n":18446744073709551615}`, record{ID: "a"},
			`"id":"a","n":18446744073709551615}`},
		"in an object that changes": {`{"id":"a","intent":{"do":"join","x":1}}`, record{ID: "a", Intent: intent{"leave"}},
			`"id":"a","intent":{"do":"leave","x":1}}`},
		"in an object without known keys": {`{"id":"a","intent":{"x":1}}`, record{ID: "b"},
			`"id":"b","intent":{"x":1}}`},
		"in an object that gets known keys": {`{"id":"a","intent":{"x":1}}`, record{ID: "a", Intent: intent{"join"}},
			`"id":"a","intent":{"do":"join","x":1}}`},
		"a removed object takes its keys along": {`{"id":"a","intent":{"do":"join","x":1}}`, record{ID: "a"},
			`"id":"a"}`},
		"a cleared key stays cleared":     {`{"id":"a","born":true}`, record{ID: "a"}, `"id":"a"}`},
		"also in another case":            {`{"id":"a","Born":true}`, record{ID: "a"}, `"id":"a"}`},
		"a stored zero overrides nothing": {`{"id":"a","Born":false}`, record{ID: "a", Born: true}, `"id":"a","born":true}`},
		"in a list that gains, loses and changes elements": {
			`{"id":"a","list":[{"s":"1","x":1},{"s":"2","x":2},{"s":"3","x":3}]}`,
			record{ID: "a", List: []entry{{"0", false}, {"3", true}, {"2", false}}},
			`"id":"a","list":[{"s":"0"},{"s":"3","r":true,"x":3},{"s":"2","x":2}]}`},
		"in equal elements": {`{"id":"a","list":[{"s":"1","x":1},{"s":"1","x":2}]}`,
			record{ID: "a", List: []entry{{"1", false}, {"1", false}}},
			`"id":"a","list":[{"s":"1","x":1},{"s":"1","x":2}]}`},
		"a new element gets nothing from its sibling": {`{"id":"a","list":[{"s":"1","x":1}]}`,
			record{ID: "a", List: []entry{{"1", true}, {"1", false}}},
			`"id":"a","list":[{"s":"1","r":true},{"s":"1","x":1}]}`},
		"in a map": {`{"id":"a","met":{"b":{"s":"1","x":1},"c":{"s":"2","x":2}}}`,
			record{ID: "a", Met: map[string]entry{"b": {"9", false}}}, `"id":"a","met":{"b":{"s":"9","x":1}}}`},
		"not from a damaged file":  {`{"sum":"0123456789abcdef","id":"a","x":1}`, record{ID: "a"}, `"id":"a"}`},
		"not from half of a file":  {`{"x":1,"id":"`, record{ID: "a"}, `"id":"a"}`},
		"the format is not copied": {`{"format":1,"id":"a"}`, record{ID: "a"}, `"id":"a"}`},
	} {
		t.Run(name, func(t *testing.T) {
			text := []byte(c.old)
			for range 2 { // the second rewrite starts from a sealed file
				var err error
				if text, err = Seal(c.next, text); err != nil {
					t.Fatal(err)
				}
				if _, got, _ := strings.Cut(string(text), `","format":2,`); got != c.want {
					t.Fatalf("got %s, want %s", text, c.want)
				}
				if err := Unseal(text, &record{}); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

func TestNewerFileIsNeitherDamagedNorReplaced(t *testing.T) {
	body := `"format":3,"id":{"of":"another type"}}`
	for name, text := range map[string]string{
		"with this checksum":    sumPrefix + sumOf([]byte(body)) + `",` + body,
		"with another checksum": sumPrefix + `blake3:00",` + body,
		"without a checksum":    `{"id": "a", "format": 99}`,
	} {
		_, rewrite := Seal(record{ID: "a"}, []byte(text))
		for _, err := range []error{Check([]byte(text)), Unseal([]byte(text), &record{}), rewrite} {
			if !errors.Is(err, ErrNewer) || errors.Is(err, ErrDamaged) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestFlippedBitIsNoNewerFormat(t *testing.T) {
	text, err := Seal(record{ID: "a"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for bit := range len(text) * 8 {
		text[bit/8] ^= 1 << (bit % 8)
		if err := Check(text); err != nil {
			t.Errorf("%s: %v", text, err)
		}
		text[bit/8] ^= 1 << (bit % 8)
	}
}

func TestReservedKeysAreRefused(t *testing.T) {
	if text, err := Seal(struct{ Format string }{"gzip"}, nil); err == nil {
		t.Errorf("sealed as %s", text)
	}
}
