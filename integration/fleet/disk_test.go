package fleet

import (
	"slices"
	"testing"
)

func TestOnlyAnOvertakenJoinExcusesAnUnfinishedStart(t *testing.T) {
	const (
		overtaken = `20:22:03.139 ERR bootstrap failed error="error validating peerURLs {…}: member count is unequal"` + "\n"
		other     = `20:22:03.139 ERR bootstrap failed error="cannot fetch cluster info from peer urls"` + "\n"
	)
	archive := []string{"0001-corrupt-3d2111e8", "0002-unborn-12e30dcf", "0003-unborn-12e30dcf"}
	for log, want := range map[string][]string{
		"":                                archive,
		other:                             archive,
		overtaken + other:                 {archive[0], archive[2]},
		overtaken + overtaken + overtaken: {archive[0]},
	} {
		if got := withoutOvertakenJoins(slices.Clone(archive), log); !slices.Equal(got, want) {
			t.Errorf("after %q: %q, want %q", log, got, want)
		}
	}
}
