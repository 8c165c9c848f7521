package output

import (
	"io"
	"os"
	"slices"
	"strings"

	"golang.org/x/term"
)

// LabelWidth is the width of the labels in "agent status" and the texts like it.
const LabelWidth = 10

// Width returns the number of columns of the terminal behind w, or 0 if w is none or its size is unknown.
func Width(w io.Writer) int {
	if f, ok := w.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil {
			return width
		}
	}
	return 0
}

// Print writes text to w, wrapped if w is a terminal. Files and pipes get whole lines, for grep.
func Print(w io.Writer, text string, indent int) error {
	_, err := io.WriteString(w, Fit(text, Width(w), indent))
	return err
}

// Fit wraps each line of text at width, and indents the continuation lines. Width 0 leaves the text as it is.
func Fit(text string, width, indent int) string {
	if width <= 0 {
		return text
	}
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		lines = append(lines, Wrap(line, width, strings.Repeat(" ", min(indent, width/3)))...)
	}
	return strings.Join(lines, "\n")
}

// Wrap breaks a line at spaces and indents the continuation lines. It splits neither a word nor a command. One that is
// too long is left for the terminal to fold, which keeps it one line for copying.
func Wrap(line string, width int, indent string) []string {
	var lines []string
	for columns(line) > width {
		cut := 0
		for _, at := range breaks(line) {
			if cut > 0 && columns(line[:at]) > width {
				break
			}
			if columns(line[:at]) > len(indent) {
				cut = at
			}
		}
		if cut == 0 {
			break
		}
		lines = append(lines, line[:cut])
		line = indent + strings.TrimLeft(line[cut:], " ")
	}
	return append(lines, line)
}

// breaks returns the offsets of the spaces between two words that lie outside of commands.
func breaks(line string) []int {
	line = strings.TrimRight(line, " ")
	var all []int
	for i := 0; i < len(line); i++ {
		before, after := line[:i], line[i+1:]
		switch c := line[i]; {
		case c == '`', c == '"' && isCommand(after):
			i += 1 + strings.IndexByte(after, c) // stays in place if the quote is not closed
		case c == ' ':
			if before != "" && !strings.HasSuffix(before, " ") {
				all = append(all, i)
			}
			// A command without quotes follows a label or an indent, and takes the rest of the line.
			if isCommand(after) && (strings.HasSuffix(before, ":") || strings.TrimSpace(before) == "") {
				return all
			}
		}
	}
	return all
}

// isCommand reports whether text begins with one of the programs that hints name.
func isCommand(text string) bool {
	program, _, _ := strings.Cut(text, " ")
	return slices.Contains([]string{"agent", "sudo", "systemctl", "journalctl", "ssh"}, program)
}

// columns returns the width of a line on a terminal. Escape sequences have none.
func columns(line string) int {
	n, escape := 0, false
	for _, r := range line {
		switch {
		case r == '\x1b':
			escape = true
		case escape:
			escape = r < '@' || r > '~' || r == '['
		default:
			n++
		}
	}
	return n
}

// CountTerminalRows returns how many rows of a terminal the text takes, if the terminal folds the lines that are too long.
func CountTerminalRows(text string, width int) int {
	n := 0
	for line := range strings.SplitSeq(strings.TrimSuffix(text, "\n"), "\n") {
		n += 1 + max(columns(line)-1, 0)/width
	}
	return n
}
