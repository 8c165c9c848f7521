package follower

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/agent/placing"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
	"muster/internal/wholefile"
)

// board runs version 1.0, and has the request and the packages of a signed upgrade to 1.1 with the serial number 5.
type board struct {
	Follower
	*signedtest.Owner
	t       *testing.T
	request signed.Request
	did     []string
}

func newBoard(t *testing.T) *board {
	dir := t.TempDir()
	b := &board{t: t, Owner: signedtest.NewOwner(t)}
	b.Follower = Follower{ConfigDir: dir + "/etc", StateDir: dir + "/state", RunDir: dir + "/run", Version: "1.0",
		Boot: "1",
		Upgrade: func(_ context.Context, _, newDeb, oldDeb string) error {
			for i, file := range []string{newDeb, oldDeb} {
				if got, _ := os.ReadFile(file); !bytes.Equal(got, b.Content[b.request.Packages[i]]) ||
					filepath.Dir(file) != signed.RootDir(b.StateDir) {
					t.Errorf("%s is not root's copy", file)
				}
			}
			b.did = append(b.did, "upgrade")
			return nil
		},
		Reboot: func(_ context.Context, _ string, before func() error) error {
			b.did = append(b.did, "reboot")
			return before()
		}}
	b.must(errors.Join(os.Mkdir(b.ConfigDir, 0o755), os.Mkdir(b.RunDir, 0o755), os.MkdirAll(b.store(), 0o700)))
	profile := []byte("cluster: lab\nsecret: mst1-AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh_yG0Rk\nowner_keys: [" +
		b.Public + "]\n")
	b.must(os.WriteFile(placing.ProfilePath(b.ConfigDir), profile, 0o640))
	b.offer(b.Owner.Upgrade(5, "1.1", "1.0"))
	return b
}

func (b *board) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *board) store() string  { return filepath.Join(b.StateDir, signed.PackagesDir) }
func (b *board) newDeb() string { return filepath.Join(b.store(), b.request.Packages[0].StoredName()) }

func (b *board) offer(o signed.Request) {
	b.request = o
	for _, p := range o.Packages {
		b.must(os.WriteFile(filepath.Join(b.store(), p.StoredName()), b.Content[p], 0o600))
	}
	b.ask(b.Sign(o), "first")
}

func (b *board) ask(e signed.Envelope, try string) {
	b.must(wholefile.WriteSealed(wholefile.Private(), filepath.Join(b.RunDir, signed.InboxName),
		signed.Inbox{Envelope: e, Try: try}))
}

func (b *board) record() (r signed.Record) {
	b.must(wholefile.ReadSealed(signed.RecordPath(b.StateDir), &r))
	return r
}

func (b *board) replaceByLink(path string) {
	b.must(errors.Join(os.Rename(path, path+".real"), os.Symlink(filepath.Base(path)+".real", path)))
}

func TestEachRequestIsFollowedOnce(t *testing.T) {
	b := newBoard(t)
	for _, o := range []signed.Request{b.request, b.request, signedtest.Reboot(3), signedtest.Reboot(3),
		b.Owner.Upgrade(6, "1.0", "0.9")} {
		b.offer(o)
		b.must(b.Run(t.Context()))
		b.Boot += "1"
	}
	if !slices.Equal(b.did, []string{"upgrade", "reboot"}) || b.record() != (signed.Record{Package: 6, Reboot: 3}) {
		t.Errorf("%q, %+v", b.did, b.record())
	}
}

func TestRootRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func(*board)
		want  string
	}{
		"another key": {func(b *board) { b.ask(signedtest.NewOwner(t).Sign(b.request), "") }, "not in this board's"},
		"another cluster": {func(b *board) {
			b.request.Cluster = "other"
			b.offer(b.request)
		}, "signed for cluster other"},
		"a replay": {func(b *board) { b.must(b.keep(signed.Record{Package: 6})) },
			"higher than the previous rollout's, 6"},
		"no way back":   {func(b *board) { b.Version = "0.9" }, "running version 0.9"},
		"other bytes":   {func(b *board) { b.must(os.WriteFile(b.newDeb(), []byte("x"), 0o600)) }, "not the package"},
		"a huge file":   {func(b *board) { b.must(os.Truncate(b.newDeb(), 1<<36)) }, "not the package"},
		"a link":        {func(b *board) { b.replaceByLink(b.newDeb()) }, "symbolic links"},
		"a link to dir": {func(b *board) { b.replaceByLink(b.store()) }, "symbolic links"},
		"a pipe": {func(b *board) { b.must(errors.Join(os.Remove(b.newDeb()), syscall.Mkfifo(b.newDeb(), 0o600))) },
			"not a regular file"},
		"another package": {func(b *board) {
			b.request.Packages[0] = b.Package("1.1", signedtest.Deb("sudo", "1.1", signed.Arch()))
			b.offer(b.request)
		}, "not a Muster package"},
		"another version": {func(b *board) {
			b.request.Packages[0] = b.Package("1.1", signedtest.Deb("muster", "0.7", signed.Arch()))
			b.offer(b.request)
		}, `contains version "0.7"`},
		"an open profile": {func(b *board) { b.must(os.Chmod(placing.ProfilePath(b.ConfigDir), 0o660)) },
			"chmod go-w"},
		"an open directory": {func(b *board) { b.must(os.Chmod(b.ConfigDir, 0o777)) }, "chmod go-w"},
		"no profile":        {func(b *board) { b.must(os.Remove(placing.ProfilePath(b.ConfigDir))) }, "agent join"},
	} {
		b := newBoard(t)
		c.spoil(b)
		if err := b.Run(t.Context()); err == nil || !strings.Contains(b.record().Refused.Why, c.want) || b.did != nil {
			t.Errorf("%s: %v; did %q", name, err, b.did)
		}
		if err := b.Run(t.Context()); err != nil || b.did != nil {
			t.Errorf("%s: the request was looked at again: %v", name, err)
		}
	}
}

func TestARefusedRequestIsFollowedOnceItsCauseIsMended(t *testing.T) {
	b := newBoard(t)
	b.must(os.Chmod(b.ConfigDir, 0o777))
	refusal := b.Run(t.Context())
	b.must(os.Chmod(b.ConfigDir, 0o755))
	b.ask(b.Sign(b.request), "second")
	if b.must(b.Run(t.Context())); refusal == nil || len(b.did) != 1 || b.record() != (signed.Record{Package: 5}) {
		t.Errorf("%v, %q, %+v", refusal, b.did, b.record())
	}
}

func TestANewerRequestEndsTheWait(t *testing.T) {
	b := newBoard(t)
	b.Follower.Upgrade = func(ctx context.Context, _, _, _ string) error {
		b.offer(b.Owner.Upgrade(6, "1.2", "1.0"))
		select {
		case <-ctx.Done():
		case <-time.After(time.Minute):
		}
		return ctx.Err()
	}
	if err := b.Run(t.Context()); !errors.Is(err, context.Canceled) || wholefile.Exists(signed.RecordPath(b.StateDir)) {
		t.Errorf("%v, or something was recorded", err)
	}
}

func TestOnlyANewBootProvesAReboot(t *testing.T) {
	for name, c := range map[string]struct {
		systemd error
		boot    string // at the second request
		stored  int64  // after the first: all that a version without boot IDs reads
		reboots int
	}{
		"rebooted":                 {nil, "2", 3, 1},
		"refused":                  {errors.New("inhibited"), "1", 2, 2},
		"accepted, and never done": {nil, "1", 3, 2},
		"the boot is unknown":      {nil, "", 3, 1},
	} {
		b, reboots := newBoard(t), 0
		b.must(b.keep(signed.Record{Reboot: 2}))
		b.Reboot = func(_ context.Context, _ string, before func() error) error {
			reboots++
			return errors.Join(before(), c.systemd)
		}
		b.offer(signedtest.Reboot(3))
		err := b.Run(t.Context())
		if r := b.record(); !errors.Is(err, c.systemd) || r.Reboot != c.stored ||
			(r.Refused.Why != "") != (err != nil) {
			t.Errorf("%s: %v, %+v", name, err, r)
		}
		b.Boot, c.systemd = c.boot, nil
		b.ask(b.Sign(b.request), "resumed")
		if err := b.Run(t.Context()); (err != nil) != (c.boot == "") || reboots != c.reboots {
			t.Errorf("%s: %d reboots, want %d: %v", name, reboots, c.reboots, err)
		}
	}
}

// The agent cannot see this fault if its own directory is on another disk.
func TestNoRebootBeginsThatRootCannotRecord(t *testing.T) {
	b := newBoard(t)
	b.must(os.MkdirAll(filepath.Join(signed.RecordPath(b.StateDir)+".tmp", "in the way"), 0o700))
	b.offer(signedtest.Reboot(3))
	if err := b.Run(t.Context()); err == nil || len(b.did) > 0 {
		t.Errorf("%q, %v", b.did, err)
	}
}
