// Package hardware recognizes the machine on which a board's identity was created. An identity reaches other machines
// when an SD card is moved or cloned. The package compares this machine's fingerprints with the stored ones; package
// bootstrap decides whether the result means a clone, a twin or the same board.
// It also reads the sensor of the machine's power [Supply].
//
// # Fingerprints
//
// The serial number in the device tree and a MAC address assigned by the maker are strong: they belong to one machine
// for ever. The machine-id is weak, because it is copied with the card; alone it would be the same on all boards of one
// image. A MAC address that the boot loader draws at each boot, as U-Boot does on boards without one, is weak too. The
// kernel calls such an address permanent, but it has the locally administered bit, which no maker may set. The serial
// number in /proc/cpuinfo is not used: on a Raspberry Pi it repeats the device tree's, and elsewhere it is often zero.
//
// Only digests are stored, because serial numbers and addresses identify a person's property, and owners paste files
// into bug reports. The [Nameplate] is shown to the fleet, but not stored, and a report omits its number.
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
