package output

import (
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// IsTerminal reports whether a reader or writer is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// Palette adds colour escapes to text if it is true.
type Palette bool

func (p Palette) paint(code, s string) string {
	if !p {
		return s
	}
	return "\x1b[" + code + "m" + s + "\x1b[0m"
}

func (p Palette) Good(s string) string  { return p.paint("32", s) }
func (p Palette) Bad(s string) string   { return p.paint("31", s) }
func (p Palette) Warn(s string) string  { return p.paint("33", s) }
func (p Palette) Title(s string) string { return p.paint("1", s) }

// Screen repaints a terminal in place, and preserves the input line below the text.
type Screen struct {
	w      io.Writer
	Size   func() (width, height int)
	prompt string
	drawn  int // lines on the screen; 0: nothing yet
}

// NewScreen returns a screen on w. It assumes 80 by 24 if the size is unknown.
func NewScreen(w io.Writer, prompt string) *Screen {
	size := func() (int, int) {
		if f, ok := w.(*os.File); ok {
			if width, height, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
				return width, height
			}
		}
		return 80, 24
	}
	return &Screen{w: w, Size: size, prompt: prompt}
}

// Paint shows the text. afresh clears the screen first, which is needed after a key's echo has moved the cursor.
func (s *Screen) Paint(text string, afresh bool) {
	width, _ := s.Size()
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	var b strings.Builder
	whole := afresh || len(lines) != s.drawn
	if whole {
		b.WriteString("\x1b[H\x1b[J")
	} else {
		b.WriteString("\x1b7\x1b[H")
	}
	for _, line := range lines {
		b.WriteString(clip(line, width))
		b.WriteString("\x1b[K\n")
	}
	if whole {
		b.WriteString(s.prompt)
	} else {
		b.WriteString("\x1b8")
	}
	s.drawn = len(lines)
	io.WriteString(s.w, b.String())
}

// clip truncates a line to the terminal's width, because a wrapped line would shift those below. Escape sequences have
// no width.
func clip(line string, width int) string {
	var b strings.Builder
	column, escape := 0, false
	for _, r := range line {
		switch {
		case r == '\x1b':
			escape = true
		case escape:
			escape = r < '@' || r > '~' || r == '['
		case column == width:
			continue
		default:
			column++
		}
		b.WriteRune(r)
	}
	return b.String()
}
