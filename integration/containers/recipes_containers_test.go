package containers

import (
	"context"
	"os/exec"
	"testing"

	"muster/integration/boards"
)

const containersRecipe = "containers.md"

// nestedPodman does without what a board lacks because it is a container itself: the kernel's keyring, the filter of
// devices in a cgroup, and the right to raise its limits.
const nestedPodman = `[containers]
cgroups = "disabled"
keyring = false
default_ulimits = []
[engine]
cgroup_manager = "cgroupfs"
runtime = "crun"
`

// nestedStorage copies the layers, because the board's disk is already an overlay.
const nestedStorage = `[storage]
driver = "vfs"
runroot = "/run/containers/storage"
graphroot = "/var/lib/containers/storage"
`

// putImage makes the recipe's image on each board. It has etcdctl, and only sleeps, so that a container lasts through a
// renewal and shows whether it sees the new files.
func putImage(t *testing.T, all []*Board) {
	t.Helper()
	boards.Require(t, map[string]string{"busybox": "busybox-static"})
	busybox, err := exec.LookPath("busybox")
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range all {
		b.WriteFile("/etc/containers/containers.conf", []byte(nestedPodman), 0o644)
		b.WriteFile("/etc/containers/storage.conf", []byte(nestedStorage), 0o644)
		b.CopyFile("/root/image/sleep", busybox, 0o755)
		must(t, b, "sh", "-ec", `cp /usr/local/bin/etcdctl /root/image
tar -C /root/image -c . | podman import --change 'CMD ["/sleep", "1d"]' - localhost/my-app`)
	}
}

// writesFromContainers writes a key from the container of each board, with the user and the variables that it was given.
func writesFromContainers(ctx context.Context, _ *Fleet, up []*Board) error {
	for _, b := range up {
		if _, err := try(ctx, b, "podman", "exec", "my-app", "/etcdctl", "put", "my-app/last", b.Hostname()); err != nil {
			return err
		}
	}
	return nil
}
