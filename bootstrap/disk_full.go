package bootstrap

import "muster/internal/problem"

// Shortage is what a full disk lacks. The zero value, like any of a newer version, stands for free blocks.
type Shortage string

// The shortages with which a disk still shows free space.
const (
	NoInodes      Shortage = "inodes"
	OverQuota     Shortage = "quota"
	OverSizeLimit Shortage = "size"
)

// Words returns a predicate for "the disk", and the remedy as a sentence.
func (s Shortage) Words() (fault, remedy string) {
	fault, r := s.explained()
	return fault, r.String()
}

// Remedy returns what ends the shortage.
func (s Shortage) Remedy() problem.Remedy {
	_, r := s.explained()
	return r
}

func (s Shortage) explained() (fault string, remedy problem.Remedy) {
	switch s {
	case NoInodes:
		return "has no inodes left", problem.NoInodes.Remedy()
	case OverQuota:
		return "has reached a quota", problem.OverDiskQuota.Remedy()
	case OverSizeLimit:
		return "has reached a file size limit", problem.OverFileSize.Remedy()
	}
	return "is full", problem.NoBlocks.Remedy()
}
