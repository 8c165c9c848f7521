package upgrade

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"muster/cmd/agent/internal/poll"
	"muster/internal/debfile"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// `dpkg --install` ends an `apt-mark hold`. So the guard looks for one before each installation, and sets it again
// before it lets apt in. A file marks the time between, for the guard that starts after a power cut.

// holdPatience is how long a guard that has nothing else to do waits for apt, to set the hold.
const holdPatience = 10 * time.Minute

func (d Dir) holdMarker() string { return d.path("hold") }

// installKeepingHold installs root's copy of a version, and releases dpkg's lock.
func (r *Runner) installKeepingHold(ctx context.Context, version string) error {
	if err := r.dpkg.lock(); err != nil {
		return err
	}
	defer r.dpkg.unlock()
	// Errors are only logged, because going back must work on a full disk too.
	want, err := output(ctx, "dpkg-query", "--show", "--showformat=${db:Status-Want}", debfile.Name)
	if want == "hold" {
		r.owed, err = true, wholefile.Write(r.Dir.holdMarker(), nil, 0o600)
	}
	r.logHold(err)
	err = install(ctx, r.Dir.Package(version), r.Log)
	r.logHold(r.restoreHold(ctx))
	return err
}

// recoverHold sets the hold that the guard before has not set. If apt is at work, that is done later.
func (r *Runner) recoverHold(ctx context.Context) {
	r.owed = wholefile.Exists(r.Dir.holdMarker())
	r.logHold(r.restoreHold(ctx))
	r.dpkg.unlock()
}

// settleHold makes the last attempt. The marker goes in any case: the next upgrade may come after `apt-mark unhold`.
func (r *Runner) settleHold(ctx context.Context) {
	defer r.dpkg.unlock()
	began := time.Now()
	for range poll.Every(ctx, time.Second) {
		err := r.restoreHold(ctx)
		if errors.Is(err, errDpkgBusy) && time.Since(began) < holdPatience {
			continue
		}
		if err != nil {
			fmt.Fprintf(r.Log, "cannot restore the apt hold on the muster package: %v. Run `apt-mark hold muster` on "+
				"this board, or apt may upgrade the package\n", err)
			r.logHold(durable.Remove(r.Dir.holdMarker()))
		}
		return
	}
}

// restoreHold takes dpkg's lock if the hold is owed, and keeps it.
func (r *Runner) restoreHold(ctx context.Context) error {
	if !r.owed {
		return nil
	}
	if err := r.dpkg.lock(); err != nil {
		return err
	}
	cmd := lockedDpkg(ctx, "--set-selections")
	cmd.Stdin = strings.NewReader(debfile.Name + " hold\n")
	if said, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("dpkg failed: %s", dpkgCause(string(said), err))
	}
	r.owed = false
	return durable.Remove(r.Dir.holdMarker())
}

func (r *Runner) logHold(err error) {
	if err != nil {
		fmt.Fprintf(r.Log, "cannot preserve the apt hold on the muster package: %v. This does not stop the upgrade. "+
			"If you had put the package on hold, run `apt-mark hold muster` afterwards\n", err)
	}
}
