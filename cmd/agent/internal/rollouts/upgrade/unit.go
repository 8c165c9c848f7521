package upgrade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// helper is a copy of the program with a unit of its own. It belongs to no package, and removes itself.
type helper string

// The helpers. The package's postrm names them too.
const (
	guardHelper     helper = "guard"
	probationHelper helper = "probation"
)

// Unit is the guard's unit.
const Unit = "muster-upgrade-" + string(guardHelper) + ".service"

const (
	unitDir = "/etc/systemd/system"
	// self is the running program, also after its file was replaced.
	self = "/proc/self/exe"
)

func (h helper) unit() string { return "muster-upgrade-" + string(h) + ".service" }
func (h helper) file() string { return filepath.Join(unitDir, h.unit()) }
func (h helper) link() string { return filepath.Join(unitDir, "multi-user.target.wants", h.unit()) }

// unitText takes the directory, the helper and its flag's value. The unit is not ordered after the agent, which may
// never start.
const unitText = `# Written by "agent upgrade". It removes itself when its work is done.
[Unit]
Description=Upgrade of Muster: %[2]s
Documentation=man:agent-upgrade(8)
RequiresMountsFor=%[1]s
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart=%[1]s/%[2]s upgrade --%[2]s=%[3]s
EnvironmentFile=-/etc/default/muster
Restart=on-failure
RestartSec=5s
SyslogIdentifier=muster-upgrade
PrivateNetwork=yes
LimitCORE=0
# A new version that exhausts the memory must not take this unit along.
OOMScoreAdjust=-600

[Install]
WantedBy=multi-user.target
`

// Hand sets the guard up and starts it. From the note on, the upgrade continues across power cuts.
func (d Dir) Hand(ctx context.Context, n Note) error {
	unlock, err := d.lockGuard()
	if err != nil {
		return err
	}
	// The new guard waits for the lock, so a start that fails can still be taken back.
	defer unlock()
	if err = d.hand(ctx, n); err != nil {
		return errors.Join(err, durable.Remove(d.path("note.json")),
			d.uninstall(context.WithoutCancel(ctx), guardHelper))
	}
	return nil
}

func (d Dir) hand(ctx context.Context, n Note) error {
	if err := d.install(ctx, guardHelper, self, "true"); err != nil {
		return err
	}
	units := []string{Unit}
	if n.Step == Ready && n.probation().Left > 0 {
		if err := d.install(ctx, probationHelper, d.path(string(guardHelper)), n.Attempt.ID); err != nil {
			return err
		}
		units = append(units, probationHelper.unit())
	}
	if err := d.writeNote(n); err != nil {
		return err
	}
	return run(ctx, nil, "systemctl", append([]string{"restart"}, units...)...)
}

// TakeBack has the guard go back, in place of whatever it does.
func (d Dir) TakeBack(ctx context.Context, n Note) error {
	_, _ = output(ctx, "systemctl", "stop", Unit) // mostly there is no such unit
	unlock, err := d.lockGuard()
	if err != nil {
		return err
	}
	defer unlock()
	n.Step, n.Unreported = GoingBack, true
	if err = d.hand(ctx, n); err != nil {
		_ = Resume(context.WithoutCancel(ctx)) // whichever note is on the disk needs its guard
	}
	return err
}

// Resume starts the guard of an upgrade in progress, in case somebody has stopped it.
func Resume(ctx context.Context) error {
	return run(ctx, nil, "systemctl", "start", Unit)
}

func (d Dir) install(ctx context.Context, h helper, program, value string) error {
	if err := d.placeProgram(ctx, program, d.path(string(h))); err != nil {
		return err
	}
	if err := wholefile.Write(h.file(), fmt.Appendf(nil, unitText, d, h, value), 0o644); err != nil {
		return err
	}
	if _, err := output(ctx, "systemctl", "enable", h.unit()); err != nil {
		return err
	}
	return durable.Settle(filepath.Dir(h.link()))
}

// placeProgram links the program of another helper, which takes no room and no time, and copies any other.
func (d Dir) placeProgram(ctx context.Context, program, to string) error {
	if file, err := filepath.EvalSymlinks(program); err == nil && filepath.Dir(file) == string(d) {
		part := d.path("link.tmp")
		defer os.Remove(part) // a rename leaves it if both names are one file
		if durable.Remove(part) == nil && os.Link(file, part) == nil && os.Rename(part, to) == nil {
			return wholefile.SyncDir(string(d))
		}
	}
	return d.copyIn(program, to, 0o700, func(copied string) error {
		if _, err := output(ctx, copied, "version"); err != nil {
			return refuse(problem.UpgradeNoExec.Remedy(), "cannot execute programs in %s: %v", d, err)
		}
		return nil
	})
}

// uninstall removes the link first, so that no boot starts half a helper.
func (d Dir) uninstall(ctx context.Context, h helper) error {
	if h == guardHelper {
		stopKeepingLog()
	}
	err := errors.Join(durable.Remove(h.link()), durable.Remove(h.file()), durable.Remove(d.path(string(h))))
	return errors.Join(err, run(ctx, nil, "systemctl", "daemon-reload"))
}
