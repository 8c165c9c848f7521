package discovery

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// withText returns b with its text, as a board writes it. more adds keys that gossip does not read.
func withText(b Metadata, more ...string) Metadata {
	b.proves = true
	return withPlainText(b, more...)
}

// withPlainText is like withText, but does not set proves. It stands for a version that is too old to answer questions.
func withPlainText(b Metadata, more ...string) Metadata {
	b.text = fmt.Sprintf(`{"b":%q,"l":%q,"n":%q,"q":%d,"5":%t%s}`, b.Board, b.Life, b.Name, b.Seq, b.proves,
		strings.Join(append([]string{""}, more...), ","))
	return b
}

func TestReadMetadata(t *testing.T) {
	b, err := ReadMetadata([]byte(`{"B":3,"N":true,"b":"0000000000000001","l":"a1","n":"pi\u001b[2J",` +
		`"q":18446744073709551615}`))
	if err != nil || b.Board != "0000000000000001" || b.Life != "a1" || b.Name != "pi[2J" || b.Seq != 1<<64-1 ||
		b.proves {
		t.Errorf("%+v, %v", b, err)
	}
	whole := withText(Metadata{Board: boardID(1), Seq: 3}, `"later":[1]`)
	if b, err = ReadMetadata(whole.Text()); err != nil || b != whole {
		t.Errorf("a newer version's metadata: %+v, %v", b, err)
	}
}

func TestReadMetadataRefuses(t *testing.T) {
	for name, in := range map[string]string{
		"nothing": "", "junk": "junk", "no board": `{}`, "short ID": `{"b":"12"}`,
		"capitals": `{"b":"ABCDEFABCDEFABCD"}`, "wrong type": `{"b":"0000000000000001","q":"x"}`,
		"only in another case": `{"B":"0000000000000001"}`,
		"too long":             `{"b":"0000000000000001","n":"` + strings.Repeat("x", 600) + `"}`,
	} {
		if b, err := ReadMetadata([]byte(in)); err == nil {
			t.Errorf("%s: %+v", name, b)
		}
	}
}

// FuzzReadMetadata: what is read is what its text says.
func FuzzReadMetadata(f *testing.F) {
	f.Add(withText(Metadata{Board: boardID(1), Life: boardID(2), Name: "raspberrypi", Seq: 1 << 60}).Text())
	f.Fuzz(func(t *testing.T, text []byte) {
		b, err := ReadMetadata(text)
		if err != nil {
			return
		}
		var said map[string]any
		if err := json.Unmarshal(text, &said); err != nil || said["b"] != b.Board || !isBoardID(b.Board) {
			t.Fatalf("%q became %+v, %v", text, b, err)
		}
	})
}
