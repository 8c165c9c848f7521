package systemd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"muster/internal/problem"
)

// ownDir is where Install writes units, and where kardianos/service v1.3.0 removes them.
const ownDir = "/etc/systemd/system"

func ownPath(name string) string { return filepath.Join(ownDir, fileName(name)) }

// RefusedError says why an installation is left as it is, and what to do about
// it. Nothing was touched.
type RefusedError struct {
	Why, Hint string
	Cause     string // a code that stays when the words change
}

func (e *RefusedError) Error() string { return e.Why }

func refusal(why string, remedy problem.Remedy) error {
	return &RefusedError{Why: why, Hint: remedy.String(), Cause: remedy.Cause}
}

// unitFile is what is on this host under the name of a unit.
type unitFile struct {
	name     string
	load     string // systemd's LoadState
	fragment string // the file that systemd has it from; "" for none
	vendor   string // a package's file; "" for none
	there    bool   // something is in ownDir
	plain    bool   // it is a plain file
	text     string // of that
}

// lookAll tells which units are installed, the agent's first. The error is a
// *RefusedError if one of them is not Install's.
func lookAll(ctx context.Context) (installed []string, err error) {
	for _, name := range slices.Backward(Units) {
		f, err := look(ctx, name)
		if err != nil {
			return nil, fmt.Errorf("cannot look for service %s, so no service was changed: %w", name, err)
		}
		if err := f.refuse(); err != nil {
			return nil, err
		}
		if f.there {
			installed = append(installed, name)
		}
	}
	return installed, nil
}

func look(ctx context.Context, name string) (unitFile, error) {
	f := unitFile{name: name}
	known, err := properties(ctx, name, "LoadState", "FragmentPath")
	if err != nil {
		return f, err
	}
	f.load, f.fragment = known["LoadState"], known["FragmentPath"]
	// systemd tells of one file only, and one in ownDir shadows a package's.
	for _, dir := range []string{"/usr/lib/systemd/system", "/lib/systemd/system"} {
		path := filepath.Join(dir, fileName(name))
		if _, err := os.Lstat(path); err == nil {
			f.vendor = path
			break
		} else if !errors.Is(err, fs.ErrNotExist) {
			return f, err
		}
	}
	info, err := os.Lstat(ownPath(name))
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return f, err
	}
	f.there, f.plain = true, info.Mode().IsRegular()
	if f.plain {
		text, err := os.ReadFile(ownPath(name))
		if err != nil {
			return f, err
		}
		f.text = string(text)
	}
	return f, nil
}

// refuse is a *RefusedError where a unit is not ours to install or to remove.
func (f unitFile) refuse() error {
	own := ownPath(f.name)
	switch {
	case f.load == "masked":
		return refusal(fmt.Sprintf("the service %s is masked", f.name), problem.UnitMasked.Remedy(f.name))
	case f.vendor != "":
		return refusal(f.vendor+" was installed by the package", problem.UnitOfPackage.Remedy())
	case f.fragment != "" && f.fragment != own:
		return refusal(f.fragment+" is in use, and was not created by this program", problem.UnitOfOthers.Remedy())
	case f.there && (!f.plain || !ours(f.text)):
		return refusal(own+" already exists, and was not created by this program", problem.UnitInTheWay.Remedy())
	}
	return nil
}
