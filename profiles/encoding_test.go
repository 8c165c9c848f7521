package profiles

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func wideText(order binary.AppendByteOrder, text string) []byte {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return out
}

// TestProfileAsOtherSystemsSaveIt wants one profile in each form to be read the same, and
// its secret to be masked where it lies.
func TestProfileAsOtherSystemsSaveIt(t *testing.T) {
	text, err := New(NewOptions{Cluster: "lab", Boards: 4})
	if err != nil {
		t.Fatal(err)
	}
	plain := "# Küche 🍓\n" + string(text)
	want, err := Parse("plain", []byte(plain))
	if err != nil {
		t.Fatal(err)
	}
	crlf := strings.ReplaceAll(plain, "\n", "\r\n")
	for name, raw := range map[string][]byte{
		"UTF-8":                       []byte(plain),
		"a byte order mark and CRLF":  []byte("\ufeff" + crlf),
		"PowerShell":                  wideText(binary.LittleEndian, "\ufeff"+crlf),
		"UTF-16, the high byte first": wideText(binary.BigEndian, "\ufeff"+plain),
	} {
		t.Run(name, func(t *testing.T) {
			before := bytes.Clone(raw)
			got, err := Parse("p.yaml", raw)
			if err != nil || !got.Equal(want) {
				t.Fatalf("%v, %v", got, err)
			}
			masked, begun := MaskSecrets(raw)
			if begun || len(masked) != len(raw) || !bytes.Equal(raw, before) {
				t.Errorf("begun %v, %d bytes of %d", begun, len(masked), len(raw))
			}
			stars := strings.Replace(plain, want.Secret.Reveal()[5:], strings.Repeat("*", 48), 1)
			if text := string(Text(masked)); text != stars {
				t.Errorf("masked:\n%s", text)
			}
			if _, begun := MaskSecrets(masked); !begun {
				t.Error("it is not seen that the secret was masked")
			}
		})
	}
}

func TestAnyBytesInAComment(t *testing.T) {
	odd := []string{"“a”", "\u0085voters: 1", "\u2028voters: 1", "\ufeff", "\uffff", "\u00a0", `it's "`}
	for b := range 256 {
		if b != '\r' && b != '\n' {
			odd = append(odd, string([]byte{byte(b)}))
		}
	}
	for _, mark := range []string{"", "\ufeff"} {
		for _, s := range odd {
			p, err := ParseSettings("p.yaml", []byte(mark+"#"+s+"\ncluster: 'lab' # "+s+"\nboards: 4\t#"+s))
			if err != nil || p.Cluster != "lab" || p.Boards != 4 || p.Voters != 3 {
				t.Errorf("%q: %v", mark+s, err)
			}
		}
	}
}

// A second profile on the boot partition is not parsed, but its secret must go all the same.
func TestSecretIsMaskedInAFileThatIsRefused(t *testing.T) {
	text, masked := "secret: “mst1-"+strings.Repeat("a", 48)+"”", "secret: “mst1-"+strings.Repeat("*", 48)+"”"
	for _, order := range []binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian} {
		if got, _ := MaskSecrets(wideText(order, text)); !bytes.Equal(got, wideText(order, masked)) {
			t.Errorf("%v without a byte order mark: %q", order, got)
		}
	}
}

// TestNewExplainsEveryKey: a new profile is where owners look for what they can set.
func TestNewExplainsEveryKey(t *testing.T) {
	text, err := New(NewOptions{})
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(string(text), "\n")
	var look func([]key)
	look = func(keys []key) {
		for _, k := range keys {
			look(k.keys)
			explained := len(k.keys) > 0 || slices.ContainsFunc(lines[1:], func(line string) bool {
				before := lines[slices.Index(lines, line)-1]
				return strings.HasPrefix(strings.TrimLeft(line, "# "), k.name+":") &&
					strings.HasPrefix(strings.TrimSpace(before), "#")
			})
			if !explained {
				t.Errorf("%s is not explained", k.name)
			}
		}
	}
	look(schema())
}
