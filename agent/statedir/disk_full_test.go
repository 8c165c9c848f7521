package statedir

import (
	"syscall"
	"testing"

	"muster/bootstrap"
)

func TestExhausted(t *testing.T) {
	for name, c := range map[string]struct {
		disk  syscall.Statfs_t
		lacks bootstrap.Shortage
		full  bool
	}{
		"room":              {syscall.Statfs_t{Blocks: 900, Bavail: 500, Files: 900, Ffree: 500}, "", false},
		"no limits":         {syscall.Statfs_t{}, "", false},
		"reserved for root": {syscall.Statfs_t{Blocks: 900, Bfree: 500, Files: 900, Ffree: 500}, "", true},
		"one inode":         {syscall.Statfs_t{Blocks: 900, Bavail: 500, Files: 900, Ffree: 1}, bootstrap.NoInodes, true},
		"neither":           {syscall.Statfs_t{Blocks: 900, Files: 900}, "", true},
	} {
		c.disk.Bsize = 4096
		if lacks, full := exhausted(c.disk); lacks != c.lacks || full != c.full {
			t.Errorf("%s: %q, %v", name, lacks, full)
		}
	}
}

func TestShortage(t *testing.T) {
	d := &Dir{path: t.TempDir()}
	for err, want := range map[syscall.Errno]bootstrap.Shortage{syscall.ENOSPC: "",
		syscall.EDQUOT: bootstrap.OverQuota, syscall.EFBIG: bootstrap.OverSizeLimit} {
		if got := d.Shortage("write db: " + err.Error()); got != want || faultOf(err) != bootstrap.FaultFull {
			t.Errorf("%v: %q, fault %v", err, got, faultOf(err))
		}
	}
}
