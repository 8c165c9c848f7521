package card

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestFindNamesAVolumeThatItMayNotRead(t *testing.T) {
	root := t.TempDir()
	files{"proc/self/mounts": "/dev/sdb1 /media/bob/bootfs vfat rw 0 0\n"}.writeTo(t, root)
	piOS.writeTo(t, filepath.Join(root, "media/bob/bootfs"))
	private := filepath.Join(root, "media/bob")
	defer os.Chmod(private, 0o700)
	for path, mode := range map[string]os.FileMode{filepath.Dir(root): 0o755, root: 0o755, private: 0,
		root + "/proc": 0o755, root + "/proc/self": 0o755, root + "/proc/self/mounts": 0o644} {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
	}
	if os.Geteuid() == 0 { // root may read everything
		const nobody = 65534
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		if err := unix.Setfsuid(nobody); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = unix.Setfsuid(0) }()
	}
	_, err := Computer{Root: root, User: "ann"}.Open("")
	if causeOf(err) != "card/denied" || !strings.Contains(err.Error(), "media/bob/bootfs") {
		t.Errorf("got %v", err)
	}
}
