package statedir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestStateInMemory takes mounts as boards show them that keep /var/lib/muster in memory,
// and as boards and containers do that keep it on a disk.
func TestStateInMemory(t *testing.T) {
	real := t.TempDir() // an upper directory that is there
	const disk = "22 1 179:2 / / rw,noatime shared:1 - ext4 /dev/mmcblk0p2 rw\n"
	overlay := func(upper string) string {
		return "22 1 0:23 / / rw,relatime shared:1 - overlay overlayroot rw,lowerdir=/media/root-ro,upperdir=" + upper +
			",workdir=/work\n"
	}
	for _, tt := range []struct {
		name, mounts string
		overlaid     bool
		want         string
	}{
		{"a card", disk, false, ""},
		{"a card of its own", disk + "30 22 8:1 / /var/lib/muster rw - ext4 /dev/sda1 rw\n", false, ""},
		{"tmpfs for /var/lib", disk + "30 22 0:30 / /var/lib rw - tmpfs tmpfs rw,size=1g\n", false,
			"tmpfs at /var/lib"},
		{"tmpfs for its etcd alone", disk + "30 22 0:30 / /var/lib/muster/etcd rw - tmpfs tmpfs rw\n", false,
			"tmpfs at /var/lib/muster/etcd"},
		{"tmpfs elsewhere", disk + "30 22 0:30 / /var/lib/must rw - tmpfs tmpfs rw\n31 22 0:31 / /var/log rw - tmpfs " +
			"log2ram rw\n", false, ""},
		{"zram", disk + "30 22 254:0 / /var/lib rw - ext4 /dev/zram1 rw\n", false, "zram1 at /var/lib"},
		{"a card that was mounted over tmpfs", disk +
			"30 22 0:30 / /var/lib rw - tmpfs tmpfs rw\n31 30 8:1 / /var/lib/muster rw - ext4 /dev/sda1 rw\n", false,
			""},
		{"tmpfs that was mounted over a card", disk +
			"31 22 8:1 / /var/lib/muster rw - ext4 /dev/sda1 rw\n30 22 0:30 / /var/lib rw - tmpfs tmpfs rw\n", false,
			"tmpfs at /var/lib"},
		{"tmpfs in the same place as a card", disk +
			"31 22 8:1 / /var/lib rw - ext4 /dev/sda1 rw\n32 31 0:30 / /var/lib rw - tmpfs tmpfs rw\n", false,
			"tmpfs at /var/lib"},
		{"a system that runs from its initramfs", "1 1 0:2 / / rw - rootfs rootfs rw\n", false, "rootfs at /"},
		{"overlayroot", overlay(real+"/overlay") + "40 22 0:22 / " + real + " rw - tmpfs tmpfs-root rw\n", false,
			"tmpfs at " + real + " under the overlay at /"},
		{"an overlay over a card", overlay(real+"/overlay") + "40 22 8:1 / " + real + " rw - ext4 /dev/sda1 rw\n",
			false, ""},
		{"an overlay that lies in itself", overlay(real + "/overlay"), false, ""},
		{"a container", overlay("/var/lib/docker/overlay2/4f/diff") +
			"40 22 0:50 / /var/lib/docker rw - tmpfs tmpfs rw\n", false, ""},
		{"raspi-config before bookworm", overlay("/upper/data"), true, "tmpfs under the overlay at /"},
		{"a sandbox with the same names", overlay("/upper/data"), false, ""},
		{"no mounts", "", false, ""},
		{"half a line", "22 1 179:2 / /\n", false, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if strings.Contains(tt.mounts, real+"/overlay") {
				if err := os.MkdirAll(filepath.Join(real, "overlay"), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			m := mounts{parseMounts(tt.mounts), tt.overlaid}
			if got := m.keeps("/var/lib/muster"); got.Memory != tt.want {
				t.Errorf("got %q, want %q", got.Memory, tt.want)
			}
		})
	}
}

// TestDataThatCannotBeArchived names what lies on another file system than the state
// directory, or leads there: nothing can be renamed between the two.
func TestDataThatCannotBeArchived(t *testing.T) {
	link := func(name string) func(dir, elsewhere string) error {
		return func(dir, elsewhere string) error { return os.Symlink(elsewhere, filepath.Join(dir, name)) }
	}
	for _, tt := range []struct {
		name  string
		make  func(dir, elsewhere string) error
		mount string // a directory of the state directory, or "elsewhere"
		want  string // behind the directory's own name
	}{
		{"one file system", nil, "", ""},
		{"etcd is a mount point", nil, "etcd", "/etcd is a mount point"},
		{"etcd is a link", link("etcd"), "", "/etcd is a symbolic link"},
		{"archive is a mount point", func(dir,
			_ string) error {
			return os.Mkdir(filepath.Join(dir, "archive"), 0o700)
		}, "archive",
			"/archive is on another file system"},
		{"archive leads to another disk", link("archive"), "elsewhere", "/archive is on another file system"},
		{"archive leads to the same disk", link("archive"), "", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir, elsewhere := t.TempDir(), t.TempDir()
			if tt.make != nil {
				if err := tt.make(dir, elsewhere); err != nil {
					t.Fatal(err)
				}
			}
			all := []mount{{id: "1", parent: "0", point: "/", kind: "ext4"}}
			switch tt.mount {
			case "":
			case "elsewhere":
				all = append(all, mount{id: "2", parent: "1", point: elsewhere, kind: "ext4"})
			default:
				all = append(all, mount{id: "2", parent: "1", point: filepath.Join(dir, tt.mount), kind: "ext4"})
			}
			want := tt.want
			if want != "" {
				want = dir + want
			}
			if got := (mounts{all: all}).keeps(dir).Fixed; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
