package upgrade

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"muster/agent/wholefile"
)

// Unit is the guard's unit. It exists only during an upgrade, and belongs to no package.
const Unit = "muster-upgrade-guard.service"

const (
	unitDir  = "/etc/systemd/system"
	unitFile = unitDir + "/" + Unit
	unitLink = unitDir + "/multi-user.target.wants/" + Unit
	// self is the running program, also after its file was replaced.
	self = "/proc/self/exe"
)

// unitText takes the directory. The unit is not ordered after the agent, which may never start.
const unitText = `# Written by "agent upgrade", and removed when the upgrade has passed or gone back.
[Unit]
Description=Guard of an upgrade of Muster
Documentation=man:agent-upgrade(8)
RequiresMountsFor=%[1]s
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart=%[1]s/guard upgrade --guard
EnvironmentFile=-/etc/default/muster
Restart=on-failure
RestartSec=5s
SyslogIdentifier=muster-upgrade
PrivateNetwork=yes
LimitCORE=0
# A new version that exhausts the memory must not take the guard along.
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
	if err = d.installGuard(ctx); err == nil {
		err = d.writeNote(n)
	}
	if err == nil {
		_, err = output(ctx, "systemctl", "restart", Unit)
	}
	if err != nil {
		return errors.Join(err, remove(d.path("note.json")), d.removeGuard(context.WithoutCancel(ctx)))
	}
	return nil
}

// Resume starts the guard of an upgrade in progress, in case somebody has stopped it.
func Resume(ctx context.Context) error {
	_, err := output(ctx, "systemctl", "start", Unit)
	return err
}

func (d Dir) installGuard(ctx context.Context) error {
	if err := d.copyIn(self, d.path("guard"), 0o700, func(copied string) error {
		if _, err := output(ctx, copied, "version"); err != nil {
			return refuse("mount it without noexec, or upgrade with apt", "no program can run in %s: %v", d, err)
		}
		return nil
	}); err != nil {
		return err
	}
	if err := wholefile.Write(unitFile, fmt.Appendf(nil, unitText, d), 0o644); err != nil {
		return err
	}
	if _, err := output(ctx, "systemctl", "enable", Unit); err != nil {
		return err
	}
	return wholefile.SyncDir(filepath.Dir(unitLink))
}

// removeGuard removes the link first, so that no boot starts half a guard.
func (d Dir) removeGuard(ctx context.Context) error {
	err := errors.Join(remove(unitLink), remove(unitFile), remove(d.path("guard")))
	_, reloaded := output(ctx, "systemctl", "daemon-reload")
	return errors.Join(err, reloaded)
}

func remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
