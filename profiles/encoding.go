package profiles

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode/utf16"
)

// Text is a profile as Parse reads it, whatever system it was saved on: UTF-8 without a
// byte order mark, with LF at the ends of lines, and without the zeros and the
// end-of-file mark that some leave at the end. Lines keep their numbers.
func Text(raw []byte) []byte {
	text, _ := decoded(raw)
	return bytes.ReplaceAll([]byte(text), []byte("\r\n"), []byte("\n"))
}

// decoded is Text with the file's own line endings. encode saves another text in the same way as raw was saved.
func decoded(raw []byte) (text string, encode func(string) []byte) {
	whole, order := string(raw), wide(raw)
	if order != nil {
		units := make([]uint16, len(raw)/2) // half a character at the end is dropped
		for i := range units {
			units[i] = order.Uint16(raw[2*i:])
		}
		whole = string(utf16.Decode(units))
	}
	text = strings.TrimPrefix(whole, "\ufeff")
	mark := whole[:len(whole)-len(text)]
	return strings.TrimRight(text, "\x00\x1a"), func(text string) []byte {
		if order == nil {
			return []byte(mark + text)
		}
		units := utf16.Encode([]rune(mark + text))
		saved := make([]byte, 2*len(units))
		for i, unit := range units {
			order.PutUint16(saved[2*i:], unit)
		}
		return saved
	}
}

// wide is the byte order of a text in UTF-16, as PowerShell saves it; nil for any other.
// A text of YAML begins with a byte order mark or an ASCII character (YAML 1.2.2, 5.2).
func wide(raw []byte) binary.ByteOrder {
	switch {
	case len(raw) < 2 || raw[0] == 0 && raw[1] == 0:
		return nil
	case raw[0] == 0xff && raw[1] == 0xfe, raw[1] == 0:
		return binary.LittleEndian
	case raw[0] == 0xfe && raw[1] == 0xff, raw[0] == 0:
		return binary.BigEndian
	}
	return nil
}
