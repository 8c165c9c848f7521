package statedir

import (
	"path/filepath"

	"muster/internal/durable"
	"muster/internal/wholefile"
)

const joinFile = "join.json"

// Join is the note by which `agent join` asks the next agent to put values of the profile file in force. The command
// cannot change rollout.json, which a running agent would overwrite.
type Join struct {
	Edition int64    `json:"edition"` // the number of the edition in force; a later one wins again
	Keys    []string `json:"keys"`
}

// JoinOf reads the note in that state directory; zero if there is none. It needs no lock.
func JoinOf(path string) (j Join, err error) {
	return readOptional[Join](path, joinFile)
}

// BringJoin writes the note. It needs no lock.
func BringJoin(path string, j Join, reader wholefile.Reader) error {
	return wholefile.WriteSealed(reader, filepath.Join(path, joinFile), j)
}

// ForgetJoin removes the note.
func (d *Dir) ForgetJoin() error {
	return d.guarded(func() error { return durable.Remove(d.Path(joinFile)) })
}
