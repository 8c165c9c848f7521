package discovery

import (
	"testing"

	"github.com/rs/zerolog"
)

// TestSuspectIsTold: whoever suspects another board exchanges state with it, so that it can object.
func TestSuspectIsTold(t *testing.T) {
	a := start(t, config(t, 1))
	b := start(t, config(t, 2, a.config.Address))
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	a.SetShared([]byte("from a"))
	if _, err := a.bridge.Write([]byte("[INFO] memberlist: Suspect " + nodeName(boardID(2), b.config.self()) +
		" has failed, no acks received\n")); err != nil {
		t.Fatal(err)
	}
	for range tellTimes {
		receive(t, b, func(m Message) bool { return m.Shared && string(m.Payload) == "from a" })
	}
	eventually(t, waitLimit, "b counts as responsive", func() bool { return len(a.Unresponsive()) == 0 })
}

// TestSuspicionIsNoticed: memberlist says it in its log alone, in words that another version may change.
func TestSuspicionIsNoticed(t *testing.T) {
	var log lockedBuffer
	c := config(t, 1)
	c.Log = zerolog.New(&log)
	a := start(t, c)
	b := start(t, config(t, 2, a.config.Address))
	eventually(t, waitLimit, "a sees b", sees(a, 2))
	b.halt()
	eventually(t, waitLimit, "a suspects b", func() bool { return suspectPattern.MatchString(log.String()) })
	eventually(t, waitLimit, "b counts as unresponsive", func() bool { return len(a.Unresponsive()) == 1 })
}
