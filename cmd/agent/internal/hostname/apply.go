package hostname

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"muster/agent/placing"
	"muster/internal/durable"
	"muster/internal/quote"
	"muster/internal/wholefile"
	"muster/profiles"
)

// The package's postrm removes this file.
const (
	cloudFile = "cloud/cloud.cfg.d/99-muster-hostname.cfg"
	cloudText = "# Muster has named this board. \"agent hostname NAME\" renames it.\npreserve_hostname: true\n"
)

// Host is the machine that gets a name.
type Host struct {
	Etc       string // /etc
	ConfigDir string
	BoardID   func() (string, error)
	Running   func() (string, error) // the kernel's name
	Rename    func(ctx context.Context, name string) error
}

// Outcome is what Apply has to tell the owner.
type Outcome struct {
	Renamed string // the new name, if it has changed
	Skipped string // a sentence that says why the profile's pattern is not applied, if it is not
}

// Apply sets the chosen name. Without one it replaces a stock name, or one that it gave before, according to the
// earlier choice or the profile.
func (h Host) Apply(ctx context.Context, chosen string) (out Outcome, err error) {
	var r record
	err = wholefile.ReadSealed(h.recordPath(), &r)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && chosen == "" {
		return out, fmt.Errorf("%w. Remove that file to keep the current host name", err)
	}
	r.Chosen = cmp.Or(chosen, r.Chosen)
	pattern, err := h.template()
	if err != nil && r.Chosen == "" { // a chosen name does not depend on the profile
		return out, err
	}
	template := cmp.Or(r.Chosen, pattern)
	if template == "" && len(r.Names) == 0 {
		return out, nil
	}
	running, errRunning := h.Running()
	static, errStatic := h.read("hostname")
	image, errImage := h.readImage()
	if err := errors.Join(errRunning, errStatic, errImage); err != nil {
		return out, err
	}
	present := append(words(static), running)
	if len(r.Names) > 0 && strings.Trim(static, "\x00") == "" && wholefile.Exists(filepath.Join(h.Etc, "hostname")) {
		// A power cut has taken the file's content, so the running name is a fallback and not the owner's choice.
		// When an owner unsets the name, hostnamectl removes the file.
		present = nil
	}
	if owners := r.owners(present, image); chosen == "" && (template == "" || owners != "") {
		out.Skipped = skipped(pattern, owners, "is not a known default of its image")
		if len(r.Names) == 0 {
			return out, nil
		}
		return out, h.resolve(running) // cloud-init lists only its own name
	}
	id, err := h.BoardID()
	if err != nil {
		return out, err
	}
	name, err := profiles.ExpandHostname(template, id)
	if err != nil {
		return out, err
	}
	if name != running {
		out.Renamed = name
	}
	if chosen == "" && template != pattern {
		out.Skipped = skipped(pattern, name, `was set with "agent hostname"`)
	}
	if chosen == "" && slices.Equal(r.Names, []string{name}) {
		return out, h.set(ctx, name, running)
	}
	// After a power cut between these steps, the next boot finds only names that it may replace.
	if err := h.keep(record{append(present, name), r.Chosen}); err != nil {
		return Outcome{}, err
	}
	if err := h.set(ctx, name, running); err != nil {
		return Outcome{}, err
	}
	return out, h.keep(record{[]string{name}, r.Chosen})
}

// skipped says why a board keeps its name, and how to apply the pattern anyway. It returns "" if there is no pattern.
func skipped(pattern, name, why string) string {
	if pattern == "" {
		return ""
	}
	return fmt.Sprintf(`The host name pattern %s is not applied, because this board's name %s %s. To apply it anyway, `+
		`run "sudo agent hostname %s"`, pattern, quote.Text(name), why, quote.Shell(pattern))
}

// template returns the profile's hostname. Faults of a profile without that key are for the agent to report.
func (h Host) template() (string, error) {
	if text, _ := profiles.Read(placing.ProfilePath(h.ConfigDir)); profiles.KeyLines(text)["hostname"] == 0 {
		return "", nil
	}
	p, err := placing.ForRoot(h.ConfigDir, "hostname")
	if err != nil {
		return "", err
	}
	return p.Hostname, nil
}

func (h Host) set(ctx context.Context, name, running string) error {
	if wholefile.Exists(filepath.Join(h.Etc, filepath.Dir(cloudFile))) {
		if err := h.write(cloudFile, cloudText); err != nil {
			return err
		}
	}
	if err := h.resolve(name); err != nil {
		return err
	}
	if name != running {
		if err := h.Rename(ctx, name); err != nil {
			return err
		}
	}
	if err := h.write("hostname", name+"\n"); err != nil {
		return err
	}
	// The write is skipped if hostnamectl has written the same text, but hostnamectl does not sync it.
	return durable.Settle(filepath.Join(h.Etc, "hostname"))
}

func (h Host) resolve(name string) error {
	hosts, err := h.read("hosts")
	if err != nil {
		return err
	}
	return h.write("hosts", withName(hosts, name))
}

func (h Host) recordPath() string { return filepath.Join(h.ConfigDir, "hostname.json") }

func (h Host) keep(r record) error {
	return wholefile.WriteSealed(wholefile.Private(), h.recordPath(), r)
}

// read returns "" for a missing file.
func (h Host) read(name string) (string, error) {
	text, err := os.ReadFile(filepath.Join(h.Etc, name))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}

func (h Host) write(name, text string) error {
	if old, err := h.read(name); err != nil || old == text {
		return err
	}
	path := filepath.Join(h.Etc, name)
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	return wholefile.Write(path, []byte(text), 0o644)
}
