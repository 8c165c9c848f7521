// Package disks has the scenarios in which a disk fills up, fails or hangs, or the data on it is damaged.
package disks
