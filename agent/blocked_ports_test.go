package agent

import (
	"slices"
	"testing"
	"time"

	"muster/bootstrap"
)

func TestPortReportsLastAsLongAsTheFault(t *testing.T) {
	blocked := map[string][]bootstrap.Port{"b": {{Board: "b", Number: 2380}}}
	told := []bootstrap.Port{{Board: "a", Number: 2380}}
	var a, b portReports
	for _, step := range []struct {
		name   string
		second int
		fault  map[string][]bootstrap.Port
		lost   bool // the network drops the messages
		sent   int
		want   []bootstrap.Port
	}{
		{"all is well", 0, nil, false, 0, nil},
		{"a port is blocked", 1, blocked, false, 1, told},
		{"not at every pass", 2, blocked, false, 0, told},
		{"repeated", 45, blocked, false, 1, told},
		{"beyond the first message's life", 60, blocked, false, 0, told},
		{"retracted", 61, nil, false, 1, nil},
		{"only once", 62, nil, false, 0, nil},
		{"blocked again", 63, blocked, false, 1, told},
		{"the retraction is lost", 64, nil, true, 1, told},
		{"expired", 120, nil, false, 0, nil},
	} {
		now := time.Unix(int64(step.second), 0)
		messages := a.due(now, step.fault)
		if m, sent := messages["b"]; sent && !step.lost {
			b.hear(now, "a", m)
		}
		if got := b.active(now); len(messages) != step.sent || !slices.Equal(got, step.want) {
			t.Errorf("%s: %d messages, and b knows %v", step.name, len(messages), got)
		}
	}
}
