package placing

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"muster/internal/durable"
	"muster/internal/wholefile"
	"muster/profiles"
)

// BootNote is boot-profile.json in the config directory: what is still to be
// said or done about a profile on the boot partition. There is none when all is
// well. It holds no secret.
type BootNote struct {
	File string `json:"file"`
	// Taken is the SHA-256 of the text that was put in place from File, and
	// Masked that of the same text with its secret masked.
	Taken   string `json:"taken,omitempty"`
	Masked  string `json:"masked,omitempty"`
	Refused string `json:"refused,omitempty"` // why it was not taken, in a sentence
	Left    string `json:"left,omitempty"`    // why it is not cleared away, in a sentence
}

const bootNoteName = "boot-profile.json"

// ReadBootNote gives the zero note if there is none.
func ReadBootNote(configDir string) (n BootNote, err error) {
	err = wholefile.ReadSealed(filepath.Join(configDir, bootNoteName), &n)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return n, err
}

// Warning is what an owner should know while another profile is at work.
func (n BootNote) Warning() string { return cmp.Or(n.Refused, n.Left) }

// refuse leaves a note of why the profile was not taken, and returns why.
func (t *bootTaking) refuse(why error) error {
	text := why.Error()
	if problems, ok := errors.AsType[profiles.Problems](why); ok {
		text = problems[0].Error()
		if more := len(problems) - 1; more > 0 {
			text += fmt.Sprintf(" (and %d more)", more)
		}
	}
	return errors.Join(why, t.write(BootNote{File: t.file,
		Refused: "the profile on the boot partition was not imported: " + text}))
}

// remember notes that the profile is in place, and why the file is not cleared
// away, if that is known.
func (t *bootTaking) remember(left error) error {
	n := t.note
	if t.profile != nil {
		masked, _ := profiles.MaskSecrets(t.text)
		n = BootNote{File: t.file, Taken: digest(t.text), Masked: digest(masked)}
	}
	n.Refused, n.Left = "", ""
	if left != nil {
		n.Left = left.Error()
	}
	return t.write(n)
}

// write keeps a note. One that is there already is not written again: this
// happens at each boot.
func (t *bootTaking) write(n BootNote) error {
	service := serviceReader()
	old, err := ReadBootNote(t.configDir)
	if err == nil && old == n {
		return letRead(service, filepath.Join(t.configDir, bootNoteName))
	}
	if err := makeConfigDir(t.configDir); err != nil {
		return fmt.Errorf("cannot record the result of importing the profile from the boot partition: %w", err)
	}
	if err := wholefile.WriteSealed(service, filepath.Join(t.configDir, bootNoteName), n); err != nil {
		return fmt.Errorf("cannot record the result of importing the profile from the boot partition: %w", err)
	}
	return nil
}

// end leaves a note of a stray secret, else none.
func (t *bootTaking) end() error {
	if t.stray != "" {
		return t.write(BootNote{File: t.file, Refused: t.stray})
	}
	path := filepath.Join(t.configDir, bootNoteName)
	if err := durable.Remove(path); err != nil {
		return fmt.Errorf("cannot record the result of importing the profile from the boot partition: %w", err)
	}
	return nil
}
