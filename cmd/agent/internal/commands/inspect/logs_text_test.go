package inspect

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestLogLinesCannotDriveATerminal(t *testing.T) {
	const bad = `\u001b[2J\r` + "\u009b\u202e\x7f\U000e0001"
	line := json.RawMessage(strings.ReplaceAll(`{"time":"X","level":"X","message":"X\nX","X":"X","list":["X"],"output":"X"}`, "X", bad))
	for _, got := range []string{logText(line, time.UTC), logJSON(line)} {
		if strings.ContainsFunc(got, func(r rune) bool { return r != '\n' && !strconv.IsGraphic(r) }) {
			t.Errorf("%q", got)
		}
	}
	if !json.Valid([]byte(logJSON(line))) {
		t.Errorf("no JSON: %s", logJSON(line))
	}
}

func TestLogText(t *testing.T) {
	line := `{"time":"2027-01-05T10:00:00.250+01:00","level":"error","message":"crashed","n":3,"why":"a b","output":"f()\n\tf.go:1\n"}`
	const want = "2027-01-05 09:00:00.250 ERROR crashed n=3 why=\"a b\"\n    f()\n        f.go:1\n"
	if got := logText(json.RawMessage(line), time.UTC); got != want {
		t.Errorf("got %q", got)
	}
}
