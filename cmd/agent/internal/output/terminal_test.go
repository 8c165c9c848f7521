package output

import (
	"strings"
	"testing"
)

func TestScreenWrapsAndKeepsTheTop(t *testing.T) {
	out := new(strings.Builder)
	s := NewScreen(out, "")
	s.Size = func() (int, int) { return 30, 5 }
	text := "hint      switch the others on or run `agent yield` here\nboard-1\nboard-2\nboard-3\n"
	s.Paint(text, false)
	want := "\x1b[H\x1b[Jhint      switch the others on\n          or run `agent yield`\n          here\x1b[K\n" +
		"board-1\x1b[K\n"
	if out.String() != want {
		t.Errorf("got  %q\nwant %q", out, want)
	}
	if got := s.Room(func(int) string { return text }); got != 3 {
		t.Errorf("room for %d lines, want 3", got)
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
