// Package emulated checks that the package works on the kind of machine that people install it on. It runs arm64
// machines in qemu, with Debian's kernel and systemd, 512 MB of memory, and a clock that may be wrong. The SD card has
// a FAT boot partition, and loses unsynced writes in a power cut. A machine is qemu's generic model or, with StockPi, a
// Raspberry Pi that runs cloud-init.
//
// Each machine gets its power and its network from one board of a boards.Lab, so a fault of that board affects the
// machine. Commands reach it through qemu's guest agent, which does not need the network.
//
// The system is built from Debian's mirror on first use, which takes some minutes, and is kept in CacheDir. The host is
// not changed. Its dpkg and apt do not see the other architecture, and arm64 programs run only in the user namespace
// that Emulate creates.
package emulated

// CacheDir keeps what was made from Debian's packages, some 400 MB. It can be removed at any time.
const CacheDir = "/var/cache/muster-tests/arm64"

// NeededToEmulate lists the programs that Emulate cannot do without, and the Debian package that brings each.
func NeededToEmulate() map[string]string {
	return map[string]string{"qemu-aarch64-static": "qemu-user-static", "mount": "mount"}
}

// Needed lists what machines need besides.
func Needed() map[string]string {
	return map[string]string{
		"qemu-system-aarch64": "qemu-system-arm", "fdtput": "device-tree-compiler", "mkfs.vfat": "dosfstools",
		"mcopy": "mtools", "sfdisk": "fdisk",
		"mmdebstrap": "mmdebstrap", "fakeroot": "fakeroot", "arch-test": "arch-test", "cpio": "cpio",
		"modprobe": "kmod",
		"mke2fs":   "e2fsprogs", "apt-get": "apt", "dpkg-deb": "dpkg",
	}
}
