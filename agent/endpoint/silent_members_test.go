package endpoint

import (
	"io"
	"os"
	"slices"
	"testing"
	"time"
)

func TestTriesAMemberLastThatFellSilent(t *testing.T) {
	e := startEndpoint(t)
	silent := mute(t)
	e.Aim(Members{Others: []string{silent}}, time.Hour)
	// The kernel gives up a connection whose window stays closed, as it does one to a dead board.
	if _, err := io.Copy(connect(t, e.Address.String()), neverEnding{}); os.IsTimeout(err) {
		t.Skipf("this kernel keeps a connection whose window is closed: %v", err)
	}
	m, _ := member(t, "a")
	e.Aim(Members{Others: []string{silent, m}}, time.Hour)
	eventually(t, "the silent member comes last in every draw", func() bool {
		for range 50 {
			if !slices.Equal(e.backends(), []string{m, silent}) {
				return false
			}
		}
		return true
	})
}

func TestSilentLast(t *testing.T) {
	now := time.Now()
	e := &Proxy{own: "own", silent: map[string]time.Time{"own": now, "new": now, "old": now.Add(-silenceMaxAge)}}
	got, want := e.silentLast([]string{"own", "new", "old", "never"}), []string{"own", "old", "never", "new"}
	if !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
