package output

import (
	"fmt"
	"io"
	"strings"
)

// Sentence ends its text with a full stop, unless it ends already.
func Sentence(s string) string {
	s = strings.TrimSpace(s)
	if strings.HasSuffix(s, ".") || strings.HasSuffix(s, "?") || strings.HasSuffix(s, "!") {
		return s
	}
	return s + "."
}

// FieldWriter returns a function that writes a line with a label, unless its text is empty.
func FieldWriter(w io.Writer, p Palette) func(name, text string) {
	return func(name, text string) {
		if text != "" {
			fmt.Fprintf(w, "%s%s\n", p.Title(fmt.Sprintf("%-*s", LabelWidth, name)), text)
		}
	}
}

// Size shows bytes in the largest unit that leaves a whole number.
func Size(bytes *int64) string {
	switch {
	case bytes == nil:
		return "?"
	case *bytes < 1<<10:
		return fmt.Sprintf("%d B", *bytes)
	case *bytes < 1<<20:
		return fmt.Sprintf("%d KiB", *bytes>>10)
	case *bytes >= 1<<30:
		return fmt.Sprintf("%.3g GiB", float64(*bytes)/(1<<30))
	default:
		return fmt.Sprintf("%.1f MiB", float64(*bytes)/(1<<20))
	}
}
