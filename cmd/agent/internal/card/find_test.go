package card

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFind(t *testing.T) {
	const own = "/dev/mmcblk0p1 /boot/firmware vfat rw 0 0\n/dev/sda2 /srv/copy ext4 rw 0 0\n"
	for name, tc := range map[string]struct {
		mounts string
		cards  []string
		want   string // the card that is found, or the cause of the error
	}{
		"none": {want: "card/none"},
		"by a desktop": {"/dev/sdb1 /media/ann/bootfs vfat rw 0 0\n", []string{"media/ann/bootfs"},
			"media/ann/bootfs"},
		"by hand":          {`/dev/sdb1 /mnt/my\040card vfat rw 0 0`, []string{"mnt/my card"}, "mnt/my card"},
		"on Fedora":        {"", []string{"run/media/ann/system-boot"}, "run/media/ann/system-boot"},
		"on macOS":         {"", []string{"Volumes/bootfs 1"}, "Volumes/bootfs 1"},
		"two":              {"", []string{"Volumes/bootfs", "Volumes/bootfs 1"}, "card/several"},
		"of another user":  {"", []string{"media/bob/bootfs"}, "card/none"},
		"a copy on a disk": {"", []string{"srv/copy"}, "card/none"},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			files{"proc/self/mounts": own + tc.mounts, "media/ann/photos/a.jpg": ""}.writeTo(t, root)
			for _, dir := range append(tc.cards, "boot/firmware") {
				piOS.writeTo(t, filepath.Join(root, dir))
			}
			c, err := Computer{Root: root, User: "ann"}.Open("")
			if got := causeOf(err) + strings.TrimPrefix(c.Dir, root+"/"); got != tc.want {
				t.Fatalf("got %q, %v, want %q", got, err, tc.want)
			}
			for _, dir := range tc.cards {
				if tc.want == "card/several" && !strings.Contains(err.Error(), dir) {
					t.Errorf("%v does not list %s", err, dir)
				}
			}
		})
	}
}

func TestOwnBootPartitionIsRefused(t *testing.T) {
	root := t.TempDir()
	piOS.writeTo(t, filepath.Join(root, "boot/firmware"))
	if err := os.Symlink("boot/firmware", filepath.Join(root, "link")); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"/boot", "/boot/firmware/", "/link", "/link/../firmware"} {
		if _, err := (Computer{Root: root}).Open(root + dir); causeOf(err) != "card/own" {
			t.Errorf("%s: %v", dir, err)
		}
	}
}
