package bootstrap

// Shortage is what a full disk lacks. The zero value, like any of a newer version, stands for free blocks.
type Shortage string

// The shortages with which a disk still shows free space.
const (
	NoInodes      Shortage = "inodes"
	OverQuota     Shortage = "quota"
	OverSizeLimit Shortage = "size"
)

// Words returns a predicate for "the disk", and the remedy.
func (s Shortage) Words() (fault, remedy string) {
	const then = "; leave etcd's own files alone; the board continues automatically"
	switch s {
	case NoInodes:
		return "has no inodes left", "it holds too many files, whatever their size: delete some; as root, " +
			"`du --inodes -xS -t 5000 MOUNT` lists the directories with the most (MOUNT is usually /)" + then
	case OverQuota:
		return "has reached a quota", "raise the disk quota of the agent's user or of its state directory" + then
	case OverSizeLimit:
		return "refuses large files", "lift the agent's file size limit (LimitFSIZE in systemd, ulimit -f in a " +
			"shell), then stop and start the agent"
	}
	return "is full", "make room on the disk: blocks reserved for root do not count, and a deleted file takes room " +
		"until the program that has it open ends" + then
}
