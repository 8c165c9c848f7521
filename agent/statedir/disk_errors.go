package statedir

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// errorsFile is where the kernel counts the errors that it found in the file system of a path since that was made or
// last repaired; "" if it does not count them. Only ext4 does (Linux, fs/ext4/sysfs.go, errors_count).
func errorsFile(sys, path string) string {
	var at unix.Stat_t
	if err := unix.Stat(path, &at); err != nil {
		return ""
	}
	number := fmt.Sprintf("%d:%d", unix.Major(uint64(at.Dev)), unix.Minor(uint64(at.Dev)))
	disk, err := os.Readlink(filepath.Join(sys, "dev/block", number))
	if err != nil {
		return "" // it is not on a disk
	}
	return filepath.Join(sys, "fs/ext4", filepath.Base(disk), "errors_count")
}

// errorsEvery is how often the count is read. Reading it in every pass of the loop would add 4 % to the CPU time
// of an idle agent.
const errorsEvery = 10 * time.Second

// Errors is how many errors the kernel found in the file system of the state directory since it was made or last
// repaired; 0 also where nobody counts them.
func (s *Storage) Errors(now time.Time) int {
	if now.Sub(s.counted) < errorsEvery {
		return s.errors
	}
	s.counted = now
	if text, err := os.ReadFile(s.errorsFile); err == nil {
		s.errors, _ = strconv.Atoi(strings.TrimSpace(string(text)))
	}
	return s.errors
}

// HasErrors reports whether the kernel has counted any such error in the file system of a path, as of now.
func HasErrors(path string) bool {
	s := Storage{errorsFile: errorsFile("/sys", path)}
	return s.Errors(time.Now()) > 0
}
