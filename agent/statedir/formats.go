package statedir

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"muster/internal/wholefile"
)

// ErrNewer reports a file of a format that only a newer version of the agent reads.
var ErrNewer = wholefile.ErrNewer

// largestFile bounds what CheckFormats reads. The agent's own files are far smaller.
const largestFile = 16 << 20

// CheckFormats returns an error that wraps ErrNewer and names the file if any JSON file of the directory has a newer
// format, even a file that this version never reads. A file that cannot be read is left to its own reader to report.
func (d *Dir) CheckFormats() error {
	for _, pattern := range []string{"*.json", "*.jsonl", "*/*.json", "archive/*/*.json"} {
		names, err := fs.Glob(os.DirFS(d.path), pattern)
		if err != nil {
			return err
		}
		for _, name := range names {
			if err := checkFormat(d.Path(name)); err != nil {
				return fmt.Errorf("%s: %w", d.Path(name), err)
			}
		}
	}
	return nil
}

func checkFormat(file string) error {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > largestFile {
		return nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil
	}
	documents := [][]byte{text}
	if path.Ext(file) == ".jsonl" {
		documents = slices.Collect(bytes.Lines(text))
	}
	for _, document := range documents {
		if err := wholefile.Check(document); err != nil {
			return err
		}
	}
	return nil
}
