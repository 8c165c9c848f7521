// Package follower carries out, as root, a signed upgrade or reboot that the unprivileged agent has received.
//
// A compromised agent must not gain root this way, so the follower trusts only its own files and the profile. It copies
// the request and the packages, verifies the copies, and writes only below its own directory. Every step can be
// repeated after a power cut.
package follower

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"muster/agent/placing"
	"muster/cmd/agent/internal/poll"
	"muster/internal/durable"
	"muster/internal/signed"
	"muster/internal/wholefile"
)

const (
	maxRequest = 64 << 10
	watchEvery = time.Second
)

// Follower follows the agent's request.
type Follower struct {
	ConfigDir, StateDir, RunDir string
	Version                     string // that is installed
	Boot                        string // the ID of this boot
	// Upgrade returns when the package has passed, or the board has gone back.
	Upgrade func(ctx context.Context, id, newDeb, oldDeb string) error
	// Reboot calls before just before the board goes down.
	Reboot func(ctx context.Context, id string, before func() error) error
}

// Run handles the request, if there is one. A request that it does not carry out goes into the record, where the agent
// finds the reason, and is not looked at again.
func (f Follower) Run(ctx context.Context) error {
	q, err := f.request()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	path := signed.RecordPath(f.StateDir)
	var record signed.Record
	// Without its record, root could not tell a replay.
	if err := wholefile.ReadSealed(path, &record); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w. This board cannot carry out signed upgrades or reboots until that file is readable. "+
			"As a last resort, remove that file. The board then loses its record of completed signed upgrades and "+
			"reboots, as if freshly flashed", err)
	}
	if record.Refuses(q) {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go f.watch(ctx, q.ID(), cancel)
	if err = f.follow(ctx, q, record); err == nil || ctx.Err() != nil {
		return err
	}
	// This is the record from before, so it takes back the serial number of a reboot that systemd has refused.
	record.Refused = signed.Refusal{ID: q.ID(), Try: q.Try, Why: err.Error()}
	return errors.Join(err, f.keep(record))
}

// watch ends the wait for a signed request when a newer one has replaced it, or its agent was stopped.
func (f Follower) watch(ctx context.Context, id string, cancel func()) {
	defer cancel()
	for range poll.Every(ctx, watchEvery) {
		if q, err := f.request(); errors.Is(err, fs.ErrNotExist) || err == nil && q.ID() != id {
			return
		}
	}
}

func (f Follower) follow(ctx context.Context, q signed.Inbox, record signed.Record) error {
	p, err := placing.ForRoot(f.ConfigDir, "owner_keys")
	if err != nil {
		return err
	}
	v, err := signed.Verify(q.Envelope, p.OwnerKeys, p.Cluster)
	if err != nil {
		return err
	}
	last := record.Proven(f.Boot).Serial(v.Kind)
	switch duty := v.DutyOf(signed.Board{Version: f.Version, Arch: signed.Arch(), Followed: last}); {
	case v.Serial == last && v.Serial == record.Rebooting.Serial:
		return f.keep(record.Proven(f.Boot)) // for an agent that cannot read the boot ID
	case v.Serial == last:
		return nil
	case v.Serial < last:
		return errors.New(signed.SerialRefusal(v.Serial, last).Text())
	case duty.Unable != nil:
		return duty.Unable
	case duty.Reboot && f.Boot == "":
		return errors.New("the reboot was not started: cannot read the kernel's boot ID, which is needed to verify " +
			"the reboot. Make sure that /proc is mounted")
	case duty.Reboot:
		// On a disk that refuses the record, every try would take the lock and hand leadership over for nothing.
		if err := f.keep(record); err != nil {
			return err
		}
		return f.Reboot(ctx, v.ID(), func() error { return f.keep(record.WithReboot(v.Request, f.Boot)) })
	case duty.Upgrade:
		if err := f.upgrade(ctx, v.ID(), duty); err != nil {
			return err
		}
	}
	// After a power cut before this line, the board runs the version already, and the next request ends here.
	return f.keep(record.With(v.Request))
}

func (f Follower) upgrade(ctx context.Context, id string, duty signed.Duty) error {
	if err := f.makeDir(); err != nil {
		return err
	}
	dir := signed.RootDir(f.StateDir)
	newDeb, oldDeb := filepath.Join(dir, "new.deb"), filepath.Join(dir, "old.deb")
	defer os.Remove(newDeb)
	defer os.Remove(oldDeb)
	if err := f.copy(duty.New, newDeb); err != nil {
		return err
	}
	if err := f.copy(duty.Old, oldDeb); err != nil {
		return err
	}
	return f.Upgrade(ctx, id, newDeb, oldDeb)
}

// copy takes a package from the agent's store. The hash is that of the bytes written, so the agent cannot change the
// file between the check and its use.
func (f Follower) copy(p signed.Package, to string) error {
	in, err := openBelow(f.StateDir, signed.PackagesDir, p.StoredName())
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	// Without the sync, the kernel would later flush the whole copy on all voters at once.
	if err = p.Copy(out, in); err == nil {
		err = durable.SyncFile(out)
	}
	if err := errors.Join(err, out.Close()); err != nil {
		return err
	}
	return p.CheckFile(to)
}

func (f Follower) request() (q signed.Inbox, err error) {
	in, err := openBelow(f.RunDir, signed.InboxName)
	if err != nil {
		return q, err
	}
	defer in.Close()
	text, err := io.ReadAll(io.LimitReader(in, maxRequest))
	if err != nil || wholefile.Unseal(text, &q) != nil {
		// The parser's words could quote a file that the agent may not read.
		return q, fmt.Errorf("%s is not a valid upgrade or reboot request from the agent, so it was not carried out. "+
			`Run "agent rollout" to see whether a rollout is waiting for this board`,
			in.Name())
	}
	return q, nil
}

// openBelow opens a regular file below a directory that the agent controls, and follows no link on the way.
func openBelow(dir string, names ...string) (*os.File, error) {
	path := dir
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	for _, name := range names {
		if err != nil {
			break
		}
		parent := fd
		// O_NONBLOCK: a pipe must not make root wait.
		fd, err = unix.Openat(parent, name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		unix.Close(parent)
		path = filepath.Join(path, name)
	}
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	f := os.NewFile(uintptr(fd), path)
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		f.Close()
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	return f, nil
}

// makeDir makes root's directory. The agent may pass through both levels to the record, and can list neither.
func (f Follower) makeDir() error {
	dir := signed.RootDir(f.StateDir)
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	parent := filepath.Dir(dir)
	return errors.Join(os.Chmod(parent, 0o711), os.Chmod(dir, 0o711), durable.Sync(dir), durable.Settle(parent))
}

func (f Follower) keep(r signed.Record) error {
	if err := f.makeDir(); err != nil {
		return err
	}
	return wholefile.WriteSealed(wholefile.Reader{GID: -1, Mode: 0o644}, signed.RecordPath(f.StateDir), r)
}
