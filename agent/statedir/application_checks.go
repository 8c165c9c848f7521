package statedir

import "muster/internal/rollout"

const checksFileName = "checks.json"

type checksFile struct {
	Answered []rollout.Answered `json:"answered"`
}

// Answered reads the URLs of rollout.checks that have answered on this board. A missing file means none.
func (d *Dir) Answered() ([]rollout.Answered, error) {
	f, err := readOptional[checksFile](d.path, checksFileName)
	return f.Answered, err
}

// KeepAnswered writes them.
func (d *Dir) KeepAnswered(urls []rollout.Answered) error {
	return d.write(checksFileName, checksFile{urls})
}
