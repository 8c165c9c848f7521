package containers

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// lateDisk moves the state directory to a "nofail" mount. A container has no device units, so a service stands for the
// device: it fails as the wait for a device does, unless /srv/plugged exists.
const lateDisk = `set -e
systemctl stop muster
mv /var/lib/muster /srv/disk
mkdir /var/lib/muster
printf '[Unit]\nDefaultDependencies=no\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=test -e /srv/plugged\n' \
	>/etc/systemd/system/device.service
echo '/srv/disk /var/lib/muster none bind,nofail,x-systemd.requires=device.service 0 0' >>/etc/fstab
`

// loneBoardWithAKey founds a cluster of one board, in which the key "before" has the value "kept".
func loneBoardWithAKey(t *testing.T) (*Fleet, *Board) {
	t.Helper()
	f := New(t, 1, installed(t, suite(t)))
	f.PowerOn()
	b := f.Board(1)
	must(t, b, "sh", "-c", "umask 077; agent profile new --cluster lab --boards 1 >"+labProfile)
	must(t, b, "agent", "join", "--profile", labProfile)
	must(t, b, "agent", "etcdctl", "put", "before", "kept")
	return f, b
}

// mustLackMount wants doctor to find the missing mount with this cause, and "agent service status" to repeat its steps.
func mustLackMount(t *testing.T, b *Board, cause, command string) {
	t.Helper()
	const dir = "/var/lib/muster"
	out, errs, code := b.Exec(t.Context(), "agent", "doctor", "-o", "json")
	findings, _ := parseFindings(out)
	i := slices.IndexFunc(findings, func(f outside.Finding) bool {
		return f.Cause == cause && strings.Contains(f.Text, dir) &&
			slices.ContainsFunc(f.Steps, func(s outside.Step) bool { return s.Command == command })
	})
	if code != 1 || i < 0 {
		t.Fatalf("doctor: exit %d, want 1 and %s: %s%s", code, cause, out, errs)
	}
	fails(t, b, 3, []string{`"missing_mount": "` + dir + `"`}, "sh", "-c", "agent service status -o json >&2")
	fails(t, b, 3, []string{dir, findings[i].Steps[0].Text, command}, "bash", "-o", "pipefail", "-c",
		`agent service status | tr -s ' \n' ' ' >&2`)
}

func TestLateDisk(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f, b := loneBoardWithAKey(t)
	must(t, b, "sh", "-c", lateDisk)
	bootWithoutDisk := func() {
		t.Helper()
		must(t, b, "rm", "-f", "/srv/plugged")
		b.Reboot()
		awaitShell(t, b, "systemctl is-failed device")
		eventually(t, "the start is given up, and will be repeated", func(ctx context.Context) error {
			_, err := try(ctx, b, "systemctl", "is-active", "muster-mount")
			return err
		})
		mustLackMount(t, b, "agent/mount-awaited", "")
		must(t, b, "sh", "-c", `test -z "$(ls -A /var/lib/muster)"`)
	}
	hasItsData := func() {
		t.Helper()
		await(t, "the agent runs", f.Boards(), outside.Whole(1, 0))
		if got := must(t, b, "agent", "etcdctl", "get", "before", "--print-value-only"); got != "kept" {
			t.Fatalf("the key has the value %q", got)
		}
	}
	staysOff := func() {
		t.Helper()
		eventually(t, "nothing is left that could start the agent", func(ctx context.Context) error {
			if state, _, _ := b.Exec(ctx, "systemctl", "is-active", "muster-mount"); state != "inactive\n" {
				return fmt.Errorf("muster-mount is %s", state)
			}
			return nil
		})
		fails(t, b, 3, nil, "agent", "service", "status")
		must(t, b, "sh", "-c", "! systemctl list-jobs | grep muster")
	}

	bootWithoutDisk()
	must(t, b, "touch", "/srv/plugged")
	hasItsData()

	for _, command := range []string{"agent service stop", "systemctl disable muster"} {
		t.Log("the owner runs", command)
		bootWithoutDisk()
		must(t, b, "sh", "-c", command)
		mustLackMount(t, b, "agent/mount-missing", "agent service start")
		must(t, b, "sh", "-c", "touch /srv/plugged && mount /var/lib/muster")
		staysOff()
		must(t, b, "agent", "service", "start")
		hasItsData()
	}

	t.Log("a stop that fails starts muster-mount too")
	must(t, b, "sh", "-c", `systemctl enable muster && mkdir /run/systemd/system/muster.service.d &&
		printf '[Service]\nExecStopPost=false\n' >/run/systemd/system/muster.service.d/fails.conf &&
		systemctl daemon-reload && systemctl stop muster && systemctl is-failed muster`)
	staysOff()
}

func TestStateDirectoryIsALink(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f, b := loneBoardWithAKey(t)
	const link = "systemctl stop muster && mv /var/lib/muster /srv/disk && ln -s /srv/disk /var/lib/muster && ! systemctl start muster"
	for _, repair := range []string{
		"rm /var/lib/muster && mv -T /srv/disk /var/lib/muster", // the start is retried without a command
		"agent service stop && rm /var/lib/muster && mkdir /var/lib/muster && mount --bind /srv/disk /var/lib/muster && " +
			"agent service start", // as the hint says
	} {
		must(t, b, "sh", "-c", link)
		t.Log(must(t, b, "sh", "-c", "agent service status; agent doctor; true"))
		awaitShell(t, b, "agent service status | grep -A9 'last log.*STATE_DIRECTORY' | grep -A9 ^hint | grep "+
			"/srv/disk")
		awaitShell(t, b, "agent doctor -o json | grep agent/state-link")
		if restarts := must(t, b, "systemctl", "show", "--property=NRestarts", "--value", "muster"); restarts != "0" {
			t.Errorf("systemd has restarted the agent %s times", restarts)
		}
		must(t, b, "sh", "-c", repair)
		await(t, "the agent runs", f.Boards(), outside.Whole(1, 0))
		if got := must(t, b, "agent", "etcdctl", "get", "before", "--print-value-only"); got != "kept" {
			t.Fatalf("the key has the value %q", got)
		}
	}
}

// TestDocumentedMoveToAnSSD types the manual's commands. A container has no disks, so a bind mount stands for the SSD.
func TestDocumentedMoveToAnSSD(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f := New(t, 1, installed(t, suite(t)))
	f.PowerOn()
	b := f.Board(1)
	must(t, b, "sh", "-ec", "umask 077; agent profile new --cluster lab --boards 1 >"+labProfile+"; agent join --profile "+
		labProfile+"; agent etcdctl put before kept; mkdir -p /srv/ssd/lost+found")
	ssd := strings.NewReplacer("mount /dev/sda1", "mount --bind /srv/ssd", "UUID=$(blkid -o value -s UUID /dev/sda1)",
		"/srv/ssd", "ext4 nofail 0 2", "none bind,nofail 0 0")
	for _, o := range sectionCommands(t, "operate/maintenance.md", "Move to an SSD") {
		must(t, b, "sh", "-c", ssd.Replace(o.command))
	}
	await(t, "the agent runs", f.Boards(), outside.Whole(1, 0))
	must(t, b, "sh", "-ec", "rm -r /var/lib/muster.old; test -s /srv/ssd/disk.json")
	b.Reboot()
	await(t, "after a boot", f.Boards(), outside.Whole(1, 0))
	if got := must(t, b, "agent", "etcdctl", "get", "before", "--print-value-only"); got != "kept" {
		t.Errorf("the key has the value %q", got)
	}
}
