package profiles

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	encoding "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Text converts a file from the encoding that its byte order mark names to UTF-8, and CRLF to LF.
func Text(raw []byte) []byte {
	return bytes.ReplaceAll(decoded(raw), []byte("\r\n"), []byte("\n"))
}

// decoded is Text with the file's own line endings. Invalid UTF-8 stays, so that an edit keeps a comment in Latin-1.
func decoded(raw []byte) []byte {
	text, _, _ := transform.Bytes(encoding.BOMOverride(transform.Nop), raw) // it replaces what it cannot decode
	return text
}

// yamlText returns a profile as package yaml can read it, which is strict even about the characters of a comment.
// Lines keep their numbers.
func yamlText(raw []byte) []byte {
	// A power cut leaves blocks of zeros, which may have been lines with keys. So they remain an error.
	lostLines := strings.Repeat("\x00", 16)
	lines := strings.Split(strings.ReplaceAll(string(Text(raw)), "\r", "\n"), "\n")
	for i, text := range lines {
		if l := lineOf(text, ""); !strings.Contains(l.comment, lostLines) {
			lines[i] = l.indent + l.code + strings.Map(inComment, l.comment)
		}
	}
	return []byte(strings.Join(lines, "\n"))
}

// inComment replaces a character that package yaml would refuse, or take for the end of the line.
func inComment(r rune) rune {
	if !isText(r) || r == '\u0085' || r == '\u2028' || r == '\u2029' {
		return utf8.RuneError
	}
	return r
}

// isText reports whether YAML allows a character (YAML 1.2, 5.1).
func isText(r rune) bool {
	return r == '\t' || r == '\n' || r == '\r' || r == 0x85 || !unicode.IsControl(r) && r != 0xfffe && r != 0xffff
}

// notText finds the first byte that has no place in YAML text. Package yaml would refuse it as well, but without a
// line.
func notText(data []byte) (line int, what string) {
	line = 1
	for i := 0; i < len(data); {
		r, size := utf8.DecodeRune(data[i:])
		switch {
		case r == utf8.RuneError && size == 1:
			return line, fmt.Sprintf("is not UTF-8 text: byte 0x%02x", data[i])
		case r == '\n':
			line++
		case !isText(r):
			return line, fmt.Sprintf("contains the control character %U", r)
		}
		i += size
	}
	return 0, ""
}

// lookalike finds a character that passes for a quote, a space or nothing, but that YAML takes for part of a key or a
// value. Word processors and web pages put them in. A path in straight quotes may have them, as a directory's name can.
func lookalike(code string) (what, accepted string) {
	if !strings.ContainsFunc(code, func(r rune) bool { return r > unicode.MaxASCII }) {
		return "", ""
	}
	for _, r := range regexp.MustCompile(`"/[^"]*"|'/[^']*'`).ReplaceAllString(code, "") {
		switch {
		case r <= unicode.MaxASCII:
		case unicode.Is(unicode.Quotation_Mark, r):
			return fmt.Sprintf("contains the curly quote %c", r), `straight quotes (" or ')`
		case !unicode.IsPrint(r):
			return fmt.Sprintf("contains the invisible character %U", r), "ordinary spaces"
		}
	}
	return "", ""
}
