package outside

import (
	"strings"
	"testing"
	"time"
)

func TestRestartedOneByOne(t *testing.T) {
	texts := map[byte]string{'+': "etcd is ready", '-': "agent ended", '>': "leadership was transferred do=transfer"}
	// a leads, and a and b serve, when the look begins. Each event is a board and what it logs.
	for _, tt := range []struct {
		name, events string
		restarts     int
		err          string
	}{
		{name: "one at a time", events: "b- b+ a> a- a+", restarts: 2},
		{name: "only a follower", events: "b- b+", restarts: 1},
		{name: "a standby restarts meanwhile, and gets a seat later", events: "b- s- b+ s+", restarts: 1},
		{name: "an agent restarts twice before its etcd serves", events: "b- a> a- b- a+ b+", restarts: 2, err: "while b"},
		{name: "two at once", events: "b- a> a- b+ a+", restarts: 2, err: "a stopped at"},
		{name: "no hand-over", events: "b- b+ a- a+", restarts: 2, err: "without handing over"},
	} {
		logs, at := map[string][]LogLine{}, time.Unix(0, 0)
		const before = "a+ b+ a> a- b- a+ b+ "
		for event := range strings.FieldsSeq(before + tt.events) {
			at = at.Add(time.Second)
			logs[event[:1]] = append(logs[event[:1]], LogLine{at, texts[event[1]]})
		}
		restarts, err := RestartedOneByOne(logs, time.Unix(int64(len(strings.Fields(before))), 0), "a")
		if restarts != tt.restarts || (err != nil) != (tt.err != "") || err != nil && !strings.Contains(err.Error(), tt.err) {
			t.Errorf("%s: %d restarts, %v; want %d, %q", tt.name, restarts, err, tt.restarts, tt.err)
		}
	}
}
