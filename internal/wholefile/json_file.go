package wholefile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// ReadSealed reads a file of WriteSealed into v. Errors are those of os.ReadFile and of Unseal.
func ReadSealed(path string, v any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := Unseal(text, v); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// WriteSealed writes the JSON form of v, with a checksum and the format version, for a reader. It keeps the keys of the
// present file that the type of v does not know. A file of a newer format stays, and the error wraps ErrNewer.
func WriteSealed(r Reader, path string, v any) error {
	text, err := Reseal(path, v)
	if err != nil {
		return err
	}
	return WriteFor(r, path, text)
}

// Reseal returns what WriteSealed would write.
func Reseal(path string, v any) ([]byte, error) {
	old, err := os.ReadFile(path)
	// A file on a bad sector is damaged, and writing it again repairs it.
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EIO) {
		return nil, fmt.Errorf("cannot write %s: %w", path, err)
	}
	line, err := Seal(v, old)
	if err != nil {
		return nil, fmt.Errorf("cannot write %s: %w", path, err)
	}
	var out bytes.Buffer
	if err := json.Indent(&out, line, "", "  "); err != nil {
		return nil, fmt.Errorf("cannot write %s: %w", path, err)
	}
	return append(out.Bytes(), '\n'), nil
}
