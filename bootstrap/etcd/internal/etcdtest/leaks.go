package etcdtest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

// RunWithoutLeaks runs a package's tests and returns their exit code. It fails if they leave a goroutine or a process
// behind, because a leak in a member that runs for months would exhaust a small board.
func RunWithoutLeaks(m *testing.M) int {
	code := m.Run()
	if left := leftBehind(); left != "" {
		fmt.Println("FAIL: left behind after all tests:", left)
		return 1
	}
	return code
}

// leftBehind waits for the goroutines of Muster and etcd, and for child processes, and names those that do not end.
func leftBehind() string {
	left := ""
	for end := time.Now().Add(10 * time.Second); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		left = ""
		buf := make([]byte, 1<<20)
		stacks := strings.Split(string(buf[:runtime.Stack(buf, true)]), "\n\n")
		for _, s := range stacks[1:] { // the first is this one
			if strings.Contains(s, "muster/") || strings.Contains(s, "go.etcd.io/") {
				left += s + "\n\n"
			}
		}
		files, _ := filepath.Glob("/proc/self/task/*/children")
		for _, f := range files {
			if b, err := os.ReadFile(f); err == nil && len(bytes.TrimSpace(b)) > 0 {
				left += "processes " + string(b)
			}
		}
		if left == "" {
			return ""
		}
	}
	return left
}
