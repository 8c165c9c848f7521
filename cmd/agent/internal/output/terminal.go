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
	drawn  int // rows on the screen; 0: nothing yet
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

// Paint shows the text, wrapped to the terminal's width. Lines below the last row are left out, because scrolling would
// hide the first ones. afresh clears the screen first, which is needed after a key's echo has moved the cursor.
func (s *Screen) Paint(text string, afresh bool) {
	width, height := s.Size()
	var body strings.Builder
	rows := 0
	for line := range strings.SplitSeq(Fit(strings.TrimRight(text, "\n"), width, LabelWidth), "\n") {
		n := CountTerminalRows(line, width)
		if rows > 0 && rows+n >= height {
			break
		}
		rows += n
		body.WriteString(line)
		// In a full row the cursor stays on the last character, which the erasure would take with it.
		if used := columns(line); used == 0 || used%width != 0 {
			body.WriteString("\x1b[K")
		}
		body.WriteByte('\n')
	}
	if afresh || rows != s.drawn {
		io.WriteString(s.w, "\x1b[H\x1b[J"+body.String()+s.prompt)
	} else {
		io.WriteString(s.w, "\x1b7\x1b[H"+body.String()+"\x1b8")
	}
	s.drawn = rows
}

// Room returns the height to give to a text that fills it, so that the text still fits once its lines are wrapped.
func (s *Screen) Room(text func(height int) string) int {
	width, height := s.Size()
	full := text(height)
	return height - CountTerminalRows(Fit(full, width, LabelWidth), width) + strings.Count(full, "\n")
}
