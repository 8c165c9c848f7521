package output

import (
	"strings"
	"testing"
)

func TestClip(t *testing.T) {
	for _, c := range []struct {
		line  string
		width int
		want  string
	}{
		{"short", 10, "short"},
		{"too long", 3, "too"},
		{"\x1b[1mbold\x1b[0m and more", 6, "\x1b[1mbold\x1b[0m a"},
		{"Größe", 3, "Grö"},
	} {
		if got := clip(c.line, c.width); got != c.want {
			t.Errorf("%q at %d: %q, want %q", c.line, c.width, got, c.want)
		}
	}
}

func TestScreenKeepsTheTypedLine(t *testing.T) {
	out := new(strings.Builder)
	s := NewScreen(out, "> ")
	s.Paint("one\ntwo\n", false)
	if got, want := out.String(), "\x1b[H\x1b[Jone\x1b[K\ntwo\x1b[K\n> "; got != want {
		t.Errorf("first: %q, want %q", got, want)
	}
	s.Paint("one\nTWO\n", false)
	if got, want := strings.TrimPrefix(out.String(), "\x1b[H\x1b[Jone\x1b[K\ntwo\x1b[K\n> "),
		"\x1b7\x1b[Hone\x1b[K\nTWO\x1b[K\n\x1b8"; got != want {
		t.Errorf("again: %q, want %q", got, want)
	}
}
