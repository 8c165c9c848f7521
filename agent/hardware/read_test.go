package hardware

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"muster/integration/boards"
)

func writeTree(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for path, content := range files {
		path = filepath.Join(root, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

const machineID = "0123456789abcdef0123456789abcdef\n"

func TestReadHardwareFromATree(t *testing.T) {
	eth0 := map[string]string{
		"sys/class/net/eth0/address":          "dc:a6:32:01:02:03\n",
		"sys/class/net/eth0/addr_assign_type": "0\n",
		"sys/class/net/eth0/device/uevent":    "",
		"sys/class/net/lo/address":            "00:00:00:00:00:00\n",
		"etc/machine-id":                      machineID,
	}
	with := func(more map[string]string) map[string]string {
		out := map[string]string{}
		for _, m := range []map[string]string{eth0, more} {
			maps.Copy(out, m)
		}
		return out
	}
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"a Raspberry Pi": {with(map[string]string{"proc/device-tree/serial-number": "10000000abcdef01\x00"}),
			"serial mac machine-id"},
		"the other path": {with(map[string]string{
			"sys/firmware/devicetree/base/serial-number": "10000000abcdef01\x00"}), "serial mac machine-id"},
		"serial of zeros": {with(map[string]string{"proc/device-tree/serial-number": "0000000000000000\x00"}),
			"mac machine-id"},
		"serial never filled": {with(map[string]string{"proc/device-tree/serial-number": "To be filled by O.E.M.\x00"}),
			"mac machine-id"},
		"no device tree":          {eth0, "mac machine-id"},
		"machine-id only":         {map[string]string{"etc/machine-id": machineID}, "machine-id"},
		"machine-id not there":    {map[string]string{"etc/machine-id": "uninitialized\n"}, ""},
		"machine-id empty":        {map[string]string{"etc/machine-id": ""}, ""},
		"empty, but an interface": {with(map[string]string{"etc/machine-id": "\n"}), "mac"},
		"nothing":                 {nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			h, err := Read(writeTree(t, c.files))
			if err != nil {
				t.Fatal(err)
			}
			var kinds []string
			for _, f := range h.Fingerprints {
				kinds = append(kinds, f.Kind)
				if len(f.Value) != 32 || strings.Contains(f.Value, "abcdef01") {
					t.Errorf("value %q", f.Value)
				}
			}
			if got := strings.Join(kinds, " "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if id := h.BoardID(); (id == "") != (c.want == "") || (id != "" && !boardID.MatchString(id)) {
				t.Errorf("board ID %q", id)
			}
		})
	}
}

func TestUnreadableIsNotAbsent(t *testing.T) {
	root := writeTree(t, map[string]string{"etc/machine-id": machineID, "proc/device-tree/serial-number/x": ""})
	h, err := Read(root)
	if err == nil || !strings.Contains(err.Error(), "serial-number") {
		t.Errorf("got %v", err)
	}
	if len(h.Fingerprints) != 1 {
		t.Errorf("the rest is lost: %+v", h)
	}
}

func TestReadHardwareHere(t *testing.T) {
	h, err := Read("/")
	if err != nil {
		t.Fatal(err)
	}
	again, err := Read("/")
	if err != nil || !slices.Equal(h.Fingerprints, again.Fingerprints) {
		t.Errorf("%+v, then %+v, %v", h, again, err)
	}
}

// TestReadHardwareInANamespace: of a board that is a network namespace, its cable's address tells which one it is.
func TestReadHardwareInANamespace(t *testing.T) {
	// The thread never leaves the namespaces, so it ends with this test.
	runtime.LockOSThread()
	err := unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWNS)
	if err == nil {
		err = errors.Join(unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""),
			unix.Mount("sysfs", "/sys", "sysfs", 0, ""))
	}
	if errors.Is(err, unix.EPERM) {
		boards.Refuse(t, "only root may make a network namespace")
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, link := range []netlink.Link{
		&netlink.Veth{Name: "eth0", HardwareAddr: mac(t, "02:00:00:00:00:11"),
			PeerName: "other"},
		&netlink.Bridge{Name: "br0", HardwareAddr: mac(t, "02:00:00:00:00:12")},
	} {
		if err := netlink.LinkAdd(link); err != nil {
			t.Fatal(err)
		}
	}
	h, err := Read("/")
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(h.Fingerprints, fingerprint(KindMAC, "02:00:00:00:00:11", Weak)) {
		t.Errorf("got %+v", h)
	}
}
