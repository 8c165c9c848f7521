package bootstrap

import "fmt"

// noDisk holds a board whose state lies in memory. Data that is there is not started
// either: after the next power cut it would be gone, or as old as the disk below it.
func noDisk(s State) Action {
	say := fmt.Sprintf("the state directory lies in memory (%s), and a power cut would empty it: this board takes no "+
		"part in founding and holds no seat", s.Disk.Memory)
	if s.Disk.State == DiskMember {
		say += "; its data is not started"
	}
	return hold(NoDisk, say, "put the state directory on a disk: keep it out of the overlay or the tmpfs, or mount a "+
		"file system there, and restart the agent; for a lab that may lose everything, set `accept_data_loss: true` "+
		"in the profile")
}

// fixedHint helps with every Disk.Fixed, whether there is data in it or not.
const fixedHint = "stop the agent, make it a plain directory of the state directory, with what it holds, and start " +
	"the agent; to have all of the state on another disk, mount that at the state directory itself"

// fixed holds a board without a member whose data directory could never be set aside.
func fixed(s State) Action {
	return hold(NoDisk, s.Disk.Fixed+": data could never be set aside from there, so this board takes no part in "+
		"founding and holds no seat", fixedHint)
}

// stateDirectory tells where the state directory lies while the board works all the same.
func stateDirectory(s State) []Warning {
	var all []Warning
	if s.Disk.Memory != "" && s.Want.AcceptsLoss {
		all = append(all, Warning{"disk/memory", "a power cut takes all data of this board", fmt.Sprintf(
			"the state directory lies in memory (%s), as `accept_data_loss` in the profile allows: "+
				"a power cut takes all data of this board, and boards that lose their data at the same time found a "+
				"new, empty cluster",
			s.Disk.Memory)})
	}
	if s.Disk.Fixed != "" && s.Row != NoDisk {
		all = append(all, Warning{"disk/fixed", "this board's data cannot be set aside",
			s.Disk.Fixed + ": data cannot be set aside from there when it has to be; " + fixedHint})
	}
	if s.Disk.Errors > 0 {
		// Without their number: it may grow all the time, and each new text is written to the log and to this very
		// disk.
		all = append(all, Warning{"disk/errors", "this board's disk has errors",
			"the kernel found errors in the file system of this board's data: check it at boot (fsck), which ends " +
				"this warning, and replace the card if they come back"})
	}
	return all
}
