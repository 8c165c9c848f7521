// Package quote escapes untrusted text, such as paths, names and keys, so that a shell, systemd or a terminal cannot
// interpret it as a command or a control sequence. Every package may import it.
package quote

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// shellSafe mean nothing to a shell anywhere in an argument.
const shellSafe = "_-./:,@%+="

// plain reports whether s is not empty and has only ASCII letters, digits and the given punctuation.
func plain(s, punctuation string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9'
		return !letter && !strings.ContainsRune(punctuation, r)
	})
}

// Shell returns s as one word of a POSIX shell, with quotes only where it needs them. Use it for every argument of a
// printed command.
func Shell(s string) string {
	if plain(s, shellSafe) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// Bare reports whether s needs no quotes as the value of a variable. Brackets occur in IPv6 addresses.
func Bare(s string) bool { return plain(s, shellSafe+"[]") }

// envSpecial are the characters that a shell and systemd both want escaped between double quotes.
const envSpecial = "\\\"$`"

// Env returns s as the value in a KEY=VALUE line that systemd (EnvironmentFile=) and a shell (. FILE) read alike. It
// fails on control characters and invalid UTF-8, because systemd drops such a variable.
func Env(s string) (string, error) {
	// Letters of any script stay without quotes, which docker --env-file would take for a part of the value.
	if Bare(strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) {
			return 'x'
		}
		return r
	}, s)) {
		return s, nil
	}
	if Text(s) != s {
		return "", fmt.Errorf("%q contains a character that is not allowed in an environment file", s)
	}
	// Not single quotes: systemd does not understand the shell's '\''.
	var b strings.Builder
	for _, r := range s {
		if strings.ContainsRune(envSpecial, r) {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return `"` + b.String() + `"`, nil
}

// ParseEnv is the reverse of Env. A value without quotes is returned as it is.
func ParseEnv(value string) string {
	if len(value) < 2 || value[0] != '"' || value[len(value)-1] != '"' {
		return value
	}
	return strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\$`, `$`, "\\`", "`").Replace(value[1 : len(value)-1])
}

// Text returns s with every character that a terminal would not show as itself written as an escape, such as \x1b or
// \n. The result is one line without tabs. Applying Text twice changes nothing more.
func Text(s string) string {
	var b strings.Builder
	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		if invalid := r == utf8.RuneError && size == 1; invalid || !strconv.IsGraphic(r) {
			escaped := strconv.Quote(s[:size])
			b.WriteString(escaped[1 : len(escaped)-1])
		} else {
			b.WriteString(s[:size])
		}
		s = s[size:]
	}
	return b.String()
}

// Printable removes control characters and invalid UTF-8. Use it for text from the network, which reaches terminals and
// logs.
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(s, ""))
}

// Cut returns at most n bytes of s, as valid UTF-8.
func Cut(s string, n int) string { return strings.ToValidUTF8(s[:min(len(s), n)], "") }

// Word returns s for a table cell or a list separated by spaces: as it is where that is unambiguous, else in double
// quotes with escapes.
func Word(s string) string {
	if quoted := strconv.Quote(s); s == "" || strings.Contains(s, " ") || quoted != `"`+s+`"` {
		return quoted
	}
	return s
}
