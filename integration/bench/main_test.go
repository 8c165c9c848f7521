package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"

	"muster/integration/fleet"
)

// TestMain leaves the processors to the boards. What measures them needs little, and spreads over all of them
// otherwise.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	os.Exit(m.Run())
}

const (
	// roundsEnv overrides how often each of the two is measured.
	roundsEnv     = "MUSTER_ROUNDS"
	defaultRounds = 10
	// logsEnv names a directory for what the boards print in each round, at level debug, which costs some time itself.
	logsEnv = "MUSTER_BENCH_LOGS"

	// aim is what the ratio of means should not exceed at founding.
	aim = 0.35
)

// setting is the number that an environment variable sets for a benchmark, or its default.
func setting(b *testing.B, env string, byDefault int) int {
	b.Helper()
	text := os.Getenv(env)
	if text == "" {
		return byDefault
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		b.Fatalf("%s=%q: want a number from 1 on", env, text)
	}
	return n
}

// keepLogs writes what the boards printed into the directory that logsEnv names, if it does.
func keepLogs(f *fleet.Fleet, name string, logs []string) {
	f.T.Helper()
	dir := os.Getenv(logsEnv)
	if dir == "" {
		return
	}
	for i, text := range logs {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("%s-board-%d.log", name, i+1)), []byte(text),
			0o644); err != nil {
			f.T.Fatal(err)
		}
	}
}
