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
		"UTF-8":                             []byte(plain),
		"a byte order mark and CRLF":        []byte("\ufeff" + crlf),
		"zeros at the end":                  []byte(plain + "\x00\x00\x00"),
		"PowerShell":                        wideText(binary.LittleEndian, "\ufeff"+crlf),
		"UTF-16, the high byte first":       wideText(binary.BigEndian, "\ufeff"+plain),
		"UTF-16 without a mark":             wideText(binary.LittleEndian, plain),
		"the same, the high byte first":     wideText(binary.BigEndian, plain),
		"UTF-16 with half a character more": append(wideText(binary.LittleEndian, "\ufeff"+plain), '\n'),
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
