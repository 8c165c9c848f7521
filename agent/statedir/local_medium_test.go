package statedir

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestDisksBelow(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.MkdirAll("sda/sda2", 0o700), os.WriteFile("sda/sda2/partition", nil, 0o600),
		os.MkdirAll("dm-0/slaves", 0o700), os.Symlink("../../sda/sda2", "dm-0/slaves/sda2")); err != nil {
		t.Fatal(err)
	}
	for device, want := range map[string][]string{"sda": {"sda"}, "sda/sda2": {"sda"}, "dm-0": {"sda"}, "gone": nil} {
		if got := disksBelow(device); !slices.Equal(got, want) {
			t.Errorf("%s is on %q, want %q", device, got, want)
		}
	}
}

func TestLocalMedium_OnTheSystemsDisk(t *testing.T) {
	if (mounts{}).disks("/") == nil {
		t.Skip("the root file system is not on a block device")
	}
	if got := LocalMedium("/", "/proc"); !strings.Contains(got, "operating system") {
		t.Errorf("with the data elsewhere, the root file system is %q", got)
	}
}
