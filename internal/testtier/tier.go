// Package testtier lets a scenario declare that it is slow or measures time, so that the commit check can stay short. A
// scenario that calls nothing here runs for every commit. docs/dev/testing.md describes the checks.
//
// tools/testreport finds the calls of Long, Extended and Timed in the source, so make them in the test function itself.
package testtier

import (
	"os"
	"testing"
	"time"
)

const (
	// LongEnv turns on the scenarios that only the release check runs.
	LongEnv = "MUSTER_LONG"
	// ExtendedEnv makes tools/testreport run the extended scenarios instead of all others.
	ExtendedEnv = "MUSTER_EXTENDED"
	// SpeedEnv turns on the limits on gaps and speed. Set it only while the machine does nothing else.
	SpeedEnv = "MUSTER_SPEED"
)

// Long leaves a scenario to the release check.
func Long(t testing.TB) {
	t.Helper()
	if !IsLong() {
		t.Skipf("only the release check runs it; %s=1 turns it on", LongEnv)
	}
}

// Extended leaves a scenario to `make search`, because the release check has no time for it. Whoever asks for it by
// name can run it like a long one.
func Extended(t testing.TB) {
	t.Helper()
	if !IsLong() {
		t.Skipf("only the extended suites run it; %s=1 turns it on", LongEnv)
	}
}

// IsLong reports whether this is the release check, in which a short scenario may do more.
func IsLong() bool { return os.Getenv(LongEnv) != "" }

// Limits are a scenario's limits on gaps and speed. A busy machine misses them by itself, so they apply only in
// `make speed`, which runs such scenarios a second time, one by one.
type Limits struct{ t testing.TB }

// Timed adds a scenario to `make speed`.
func Timed(t testing.TB) Limits { return Limits{t} }

// Measuring reports whether this is `make speed`.
func Measuring() bool { return os.Getenv(SpeedEnv) != "" }

// Apply reports whether the limits apply in this run.
func (Limits) Apply() bool { return Measuring() }

// AtMost prints how long something took. If the limits apply, it fails the test when that was too long.
func (l Limits) AtMost(what string, took, limit time.Duration) {
	l.t.Helper()
	report := l.t.Logf
	if took > limit && l.Apply() {
		report = l.t.Errorf
	}
	report("%s: %v; the limit on an idle machine is %v", what, took.Round(time.Millisecond), limit)
}
