package containers

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/internal/testtier"
)

// TestDisabled is an owner who disabled the service: an upgrade leaves it at that.
func TestDisabled(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f := New(t, 1, installed(t, suite(t)))
	b := f.Board(1)
	b.PowerOn()
	must(t, b, "systemctl", "disable", "--now", "muster")
	install(t, b, secondVersion)
	off := map[string]string{"ActiveState": "inactive", "UnitFileState": "disabled"}
	mustShow(t, b, off)
	b.Reboot()
	mustShow(t, b, off)
	if got := must(t, b, "agent", "version"); !strings.Contains(got, secondVersion) {
		t.Errorf("not upgraded: %s", got)
	}
}

// TestProgramWaitsForTheCluster is a program that needs the cluster, on a board that has none yet: it waits, and the
// boot does not.
func TestProgramWaitsForTheCluster(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	b := New(t, 1, installed(t, suite(t))).Board(1)
	b.WriteFile("/etc/systemd/system/program.service", []byte(`[Unit]
Wants=muster-quorum.target
After=muster-quorum.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/bin/agent etcdctl put program started
[Install]
WantedBy=multi-user.target
`), 0o644)
	becomes := func(state string, units ...string) {
		t.Helper()
		eventually(t, fmt.Sprintf("%s: %s", units, state), func(ctx context.Context) error {
			out, _, _ := b.Exec(ctx, "systemctl", append([]string{"is-active"}, units...)...)
			if want := strings.Repeat(state+"\n", len(units)); out != want {
				return fmt.Errorf("they are %q", out)
			}
			return nil
		})
	}
	b.PowerOn() // returns when all has started that there is to start
	becomes("inactive", "muster-quorum.service", "muster-quorum.target")
	must(t, b, "systemctl", "start", "--no-block", "program")
	becomes("activating", "muster-quorum.service")
	becomes("inactive", "muster-quorum.target", "program")
	b.WriteFile("/root/lab.yaml", newProfile(t, b, "--cluster", "lab", "--boards", "1"), 0o600)
	must(t, b, "agent", "join", "--profile", "/root/lab.yaml")
	becomes("active", "muster-quorum.service", "muster-quorum.target", "program")
	must(t, b, "systemctl", "enable", "program")
	b.Reboot()
	becomes("active", "muster-quorum.service", "muster-quorum.target", "program")
}

// TestFromArchive is a board without the package: the program alone, which makes itself the service.
func TestFromArchive(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	program := filepath.Join(installed(t, suite(t)).layer, "usr/bin/agent")
	for _, s := range slices.Compact([]Suite{suite(t), newest}) {
		t.Run(string(s), func(t *testing.T) { fromArchive(t, s, program) })
	}
}

func fromArchive(t *testing.T, on Suite, program string) {
	b := New(t, 1, on.bare()).Board(1)
	b.PowerOn()
	b.CopyFile("/usr/local/bin/agent", program, 0o755)
	b.WriteFile("/root/lab.yaml", newProfile(t, b, "--cluster", "lab", "--boards", "1"), 0o600)
	fails(t, b, 3, nil, "agent", "service", "status")
	must(t, b, "agent", "join", "--profile", "/root/lab.yaml")
	up := map[string]string{"ActiveState": "active", "UnitFileState": "enabled",
		"FragmentPath": "/etc/systemd/system/muster.service"}
	mustShow(t, b, up)
	if got := must(t, b, "stat", "-c", "%a %U:%G", placeProfile); got != "640 root:_muster" {
		t.Errorf("the profile is %s", got)
	}
	before := shows(t.Context(), b, "MainPID")
	if got := must(t, b, "agent", "service", "install"); !strings.Contains(got, "Nothing was changed") {
		t.Errorf("installed twice: %q", got)
	}
	mustShow(t, b, map[string]string{"MainPID": before})
	mustBeAtHome(t, b)
	b.Reboot()
	mustShow(t, b, up)
	founded := awaitPlaces(t, "after a reboot", 1, b)

	must(t, b, "agent", "service", "uninstall")
	mustShow(t, b, map[string]string{"ActiveState": "inactive", "LoadState": "not-found"})
	must(t, b, "test", "-s", "/var/lib/muster/board.json")
	fails(t, b, 3, nil, "agent", "service", "status")
	if got := must(t, b, "ps", "-e", "-o", "comm="); strings.Contains(got, "agent") {
		t.Errorf("an agent runs on without its service:\n%s", got)
	}
	must(t, b, "agent", "service", "install")
	mustShow(t, b, up)
	mustBeSame(t, founded, awaitPlaces(t, "installed again", 1, b))
}

// TestChroot installs the package as an image builder does, where no systemd runs and /proc is empty: the service is
// enabled, not started, and comes up with the first boot.
func TestChroot(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	boards.Require(t, Needed())
	image := suite(t).bare()
	base, err := image.layers(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	image.layer = filepath.Join(t.TempDir(), "chroot")
	if err := sh(`set -e
mkdir -p "$2" "$2.work" "$2.root"
unshare --mount sh -e -c '
	mount -t overlay overlay -o "lowerdir=$1,upperdir=$2,workdir=$2.work" "$2.root"
	cp "$3" "$2.root/root/muster.deb"
	chroot "$2.root" dpkg -i /root/muster.deb
	test -L "$2.root/etc/systemd/system/multi-user.target.wants/muster.service"
' sh "$1" "$2" "$3"
rm -r "$2.work" "$2.root"
`, base, image.layer, debPath(t, firstVersion)); err != nil {
		t.Fatal(err)
	}
	f := New(t, 1, image)
	b := f.Board(1)
	b.PowerOn()
	mustShow(t, b, map[string]string{"ActiveState": "active", "UnitFileState": "enabled"})
	if got := must(t, b, "stat", "-c", "%U", "/var/lib/muster"); got != "_muster" {
		t.Errorf("the state directory belongs to %s", got)
	}
}
