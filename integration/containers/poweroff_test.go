package containers

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/bootstrap/etcd"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestSwitchAllOff follows the manual while a client writes. The baseline is agents that are not told of the power-off.
func TestSwitchAllOff(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	f := New(t, 4, installed(t, suite(t)))
	all := f.Boards()
	f.PowerOn()
	joinAll(t, all, newProfile(t, all[0], "--cluster", "lab", "--boards", "4"))
	founded := awaitPlaces(t, "founded", 3, all...)
	command := sectionCommands(t, "operate/maintenance.md", "Switch all boards off")[0].command
	off := func(b *Board) error {
		b.Exec(t.Context(), "sh", "-c", command) // the shutdown may kill it
		return b.awaitOff()
	}
	timeout := regexp.MustCompile(`.*(timed out waiting for the other voters|timed out\. (Killing|Terminating)|` +
		`etcd did not stop in time and was killed|Failed with result).*`)
	for _, how := range []string{"at once", "one at a time", "baseline"} {
		awaitNoRestartLock(t, all[0])
		w := f.write(all...)
		for _, b := range all {
			must(t, b, "agent", "etcdctl", "put", how, b.Hostname())
			if how == "baseline" {
				b.WriteFile("/run/systemd/system/muster.service.d/untold.conf", []byte("[Service]\nExecStop=\n"), 0o644)
				must(t, b, "systemctl", "daemon-reload")
			}
		}
		begin := time.Now()
		if how == "one at a time" {
			for _, b := range all {
				b.must(off(b))
			}
		} else {
			each(t, all, off)
		}
		t.Logf("%s: all boards are off after %v", how, time.Since(begin).Round(100*time.Millisecond))
		w.Halt()
		f.PowerOn()
		mustBeSame(t, founded, await(t, "the fleet is back", all, outside.Whole(3, 1)))
		var timeouts []string
		for _, b := range all {
			_, stop, found := strings.Cut(must(t, b, "journalctl", "--boot=-1", "--unit=muster", "--output=short-precise"),
				"Stopping ")
			if t.Logf("%s: board %d stops %s", how, b.Index, stop); !found {
				t.Errorf("%s: the journal of board %d shows no stop", how, b.Index)
			}
			timeouts = append(timeouts, timeout.FindAllString(stop, -1)...)
		}
		if (len(timeouts) > 0) != (how == "baseline") {
			t.Errorf("%s: timeouts: %q", how, timeouts)
		}
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		if r, err := w.Check(ctx); err != nil || r.Acked == 0 {
			t.Errorf("%s: after %v: %v", how, r, err)
		}
		cancel()
	}
}

// awaitNoRestartLock waits until the lock of the last power-off is gone. If the quorum ended between the grants of its
// two leases, the lock has no holder to release it, and must expire.
func awaitNoRestartLock(t *testing.T, b *Board) {
	t.Helper()
	outside.Eventually(t, "the restart lock is free", etcd.RestartLockTTL+limit, func(ctx context.Context) error {
		out, err := try(ctx, b, "agent", "etcdctl", "lease", "timetolive", "6d75737465720001")
		if err == nil && !strings.Contains(out, "already expired") {
			return fmt.Errorf("etcdctl says %q", out)
		}
		return err
	})
}
