package etcdlog

import (
	"bytes"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

func TestRelay(t *testing.T) {
	for _, row := range []struct {
		name, line         string
		phase              Phase
		level, text, words string
		crashed            bool
	}{
		{"chatter", `{"level":"info","message":"hello","n":1}`, Serving, "debug", "hello", "", false},
		{"warning", `{"level":"warn","message":"slow","error":"disk"}`, Serving, "warn", "slow", "slow: disk", false},
		{"peer in the start", `{"level":"warn","message":"peer became inactive"}`, Starting, "debug", "became",
			"peer became inactive", false},
		{"peer later", `{"level":"warn","message":"peer became inactive"}`, Serving, "warn", "became",
			"peer became inactive", false},
		{"peer in the end", `{"level":"warn","message":"peer became inactive"}`, Ending, "debug", "became",
			"peer became inactive", false},
		{"error in the end", `{"level":"error","message":"disk"}`, Ending, "error", "disk", "disk", false},
		{"probe later", `{"level":"warn","message":"prober detected unhealthy status"}`, Serving, "debug",
			"prober detected", "", false},
		{"a refusal that its steward gets",
			`{"level":"warn","message":"rejecting member add request; local member has not been connected to ` +
				`majority peers, reconfigure breaks active quorum"}`, Serving, "debug", "rejecting", "", false},
		{"a member that is off", `{"level":"warn","message":"failed to get version","error":"dial tcp: i/o timeout"}`,
			Serving, "debug", "version", "", false},
		{"a read without a leader",
			`{"level":"warn","message":"timed out waiting for read index response (local node might have slow ` +
				`network)"}`, Serving, "debug", "timed out", "", false},
		{"fatal is the child's end", `{"level":"fatal","message":"disk full"}`, Serving, "error", "disk full",
			"disk full", false},
		{"crash", "panic: assertion failed", Serving, "error", "panic: assertion failed", "panic: assertion failed",
			true},
		{"crash of the runtime", "fatal error: out of memory", Serving, "error", "out of memory",
			"fatal error: out of memory", true},
		{"other text", "exec: no such file", Serving, "warn", "no such file", "exec: no such file", false},
		{"a number", "17", Serving, "warn", "17", "17", false},
		{"null", "null", Serving, "debug", "", "", false},
		{"long", "panic: " + strings.Repeat("é", 600), Serving, "error", "panic: ", "panic: " +
			strings.Repeat("é", 246) + "…", true},
	} {
		var b bytes.Buffer
		r := NewFilter(zerolog.New(&b))
		r.Enter(row.phase)
		r.Line([]byte(row.line + "\n"))
		r.Line([]byte("  \n"))
		m := decoded(t, b.Bytes())
		text, _ := m["message"].(string)
		if m["level"] != row.level || !strings.Contains(text, row.text) {
			t.Errorf("%s: logged %s", row.name, &b)
		}
		if words, crashed := r.LastWords(); words != row.words || crashed != row.crashed {
			t.Errorf("%s: last words %q, crashed %v", row.name, words, crashed)
		}
	}
}

// TestLastWords: the child's account of its end, or the first line of a crash,
// wins over later chatter.
func TestLastWords(t *testing.T) {
	r := NewFilter(zerolog.Nop())
	r.Line([]byte("panic: first"))
	r.Line([]byte("goroutine 1 [running]:"))
	r.Line([]byte(`{"level":"error","message":"another goroutine"}`))
	if words, _ := r.LastWords(); words != "panic: first" {
		t.Errorf("after a crash: %q", words)
	}
	r = NewFilter(zerolog.Nop())
	r.Line([]byte(`{"level":"error","message":"cause"}`))
	r.SetExitReason("")
	if words, _ := r.LastWords(); words != "cause" {
		t.Errorf("without an account: %q", words)
	}
	r.SetExitReason("account")
	if words, _ := r.LastWords(); words != "account" {
		t.Errorf("with an account: %q", words)
	}
}

func TestLines(t *testing.T) {
	var got []string
	long := strings.Repeat("x", 3*maxLine)
	Lines(strings.NewReader("one\n"+long+"\ntwo\nrest"),
		func(b []byte) { got = append(got, strings.TrimSpace(string(b))) })
	if len(got) != 4 || got[0] != "one" || len(got[1]) != maxLine || got[2] != "two" || got[3] != "rest" {
		t.Errorf("%d lines", len(got))
	}
}

func TestChildLevel(t *testing.T) {
	for level, want := range map[zerolog.Level]string{
		zerolog.TraceLevel: "info", zerolog.DebugLevel: "info", zerolog.InfoLevel: "warn", zerolog.ErrorLevel: "warn",
	} {
		if got := NewFilter(zerolog.Nop().Level(level)).ChildLevel(); got != want {
			t.Errorf("%v: child writes from %s, want %s", level, got, want)
		}
	}
}
