// Package hardware detects that an SD card has been moved or cloned. A board's identity is stored on its disk, and two
// machines must never run the same etcd member. So the package compares this machine's fingerprints with those stored
// when the identity was created. Package bootstrap then decides whether this is the same board, a clone or a duplicate.
//
// The package also reads the under-voltage sensor of the power supply ([Supply]).
//
// # Fingerprints
//
// A strong fingerprint belongs to one machine for ever. The serial number in the device tree and a MAC address assigned
// by the manufacturer are strong. The machine-id is weak, because it is copied with the disk and may be the same on all
// boards of one image. A MAC address that the boot loader generates at each boot, as U-Boot does on boards without one,
// is weak too. The kernel calls such an address permanent, but it has the locally administered bit, which manufacturers
// may not set. The serial number in /proc/cpuinfo is not used: on a Raspberry Pi it repeats the device tree's, and
// elsewhere it is often zero.
//
// Only digests are stored, because serial numbers and addresses identify a person's property, and users paste files
// into bug reports. The [Nameplate] is shown to the fleet but not stored, and bug reports omit its number.
//
// The board ID derives from the strongest fingerprint. Changing the ranking would give a re-flashed machine another ID
// than it had before.
//
// # Matching
//
// In [Machine.Matches] one matching strong fingerprint is enough, so a board may get a new network interface. If no
// strong ones can be compared, the machine is different only if all weak ones differ. An unreadable fingerprint is
// unknown, not different: a USB network interface may appear seconds after the agent starts.
package hardware
