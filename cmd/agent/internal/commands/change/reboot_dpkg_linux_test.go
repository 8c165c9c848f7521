package change

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"muster/cmd/agent/internal/exit"
	"muster/internal/rollout"
)

// aptLock is apt's side of one of dpkg's locks. It belongs to the open file, so it also binds the test's own process.
type aptLock struct{ *os.File }

func (l aptLock) set(kind int16) error {
	raw, err := l.SyscallConn() // unlike Fd, it may run beside Close
	if err != nil {
		return err
	}
	closed := raw.Control(func(fd uintptr) { err = unix.FcntlFlock(fd, unix.F_OFD_SETLK, &unix.Flock_t{Type: kind}) })
	return cmp.Or(closed, err)
}

func forEachDpkgLock(t *testing.T, name string, test func(*testing.T, *rebootRig, aptLock)) {
	for _, file := range []string{"lock-frontend", "lock"} {
		t.Run(name+"/"+file, func(t *testing.T) {
			r := newRebootRig(t)
			dir := filepath.Join(r.Power.Root, "var/lib/dpkg")
			if err := os.MkdirAll(dir, 0o755); err != nil {
				t.Fatal(err)
			}
			f, err := os.Create(filepath.Join(dir, file))
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			test(t, r, aptLock{f})
		})
	}
}

func TestRebootTakesNoLockWhileDpkgWorks(t *testing.T) {
	for _, args := range []string{"", "--poweroff", "--if-required", "-- true"} {
		forEachDpkgLock(t, args, func(t *testing.T, r *rebootRig, apt aptLock) {
			r.requires(t, "{when: required}")
			r.serve(t)
			if err := apt.set(unix.F_WRLCK); err != nil {
				t.Fatal(err)
			}
			code, _, errs := r.Do(t, strings.Fields("reboot --timeout 1ms "+args)...)
			if code != exit.Timeout || r.noted() != "" || !strings.Contains(errs, "apt or dpkg is running") {
				t.Errorf("exit %d after %q: %s", code, r.noted(), errs)
			}
		})
	}
}

// apt starts with the first request of a stage, and ends with its third.
func TestRebootWaitsForDpkgWithTheLock(t *testing.T) {
	for stage, want := range map[rollout.Stage]string{
		rollout.StageWait:  "wait APT-ENDS begin leave REBOOT",
		rollout.StageBegin: "wait begin APT-ENDS leave REBOOT",
		rollout.StageLeave: "wait begin leave APT-ENDS REBOOT",
	} {
		forEachDpkgLock(t, string(stage), func(t *testing.T, r *rebootRig, apt aptLock) {
			var mu sync.Mutex
			requests := map[rollout.Stage]int{}
			r.answer = func(q rollout.Request, _ *rollout.Reply) {
				mu.Lock()
				defer mu.Unlock()
				switch requests[q.Stage]++; requests[stage] {
				case 1:
					_ = apt.set(unix.F_WRLCK) // the steps show a failure
				case 3:
					r.note("APT-ENDS")
					_ = apt.set(unix.F_UNLCK)
				}
			}
			r.serve(t)
			if code, _, errs := r.Do(t, "reboot", "--", "true"); code != exit.Done || r.noted() != want {
				t.Errorf("exit %d after %q, want %q: %s", code, r.noted(), want, errs)
			}
		})
	}
}

func TestRebootKeepsDpkgOut(t *testing.T) {
	forEachDpkgLock(t, "until systemd refuses", func(t *testing.T, r *rebootRig, apt aptLock) {
		var during error
		r.Power.Shutdown = func(context.Context, bool) error {
			during = apt.set(unix.F_WRLCK)
			return errors.New("inhibited")
		}
		r.serve(t)
		r.Do(t, "reboot")
		if after := apt.set(unix.F_WRLCK); during != unix.EAGAIN || after != nil {
			t.Errorf("apt's lock during the request: %v; after it: %v", during, after)
		}
	})
}

func TestRebootWaitsForALockThatCannotBeRead(t *testing.T) {
	forEachDpkgLock(t, "a loop of links", func(t *testing.T, r *rebootRig, apt aptLock) {
		if err := errors.Join(os.Remove(apt.Name()), os.Symlink(apt.Name(), apt.Name())); err != nil {
			t.Fatal(err)
		}
		r.serve(t)
		if code, _, errs := r.Do(t, "reboot", "--timeout", "1ms"); code != exit.Timeout ||
			!strings.Contains(errs, "cannot check") {
			t.Errorf("exit %d: %s", code, errs)
		}
	})
}
