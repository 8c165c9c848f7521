package etcdlog

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// hooked counts the entries after which a process would end.
type hooked struct{ n int }

func (h *hooked) OnWrite(*zapcore.CheckedEntry, []zapcore.Field) { h.n++ }

func TestBridge(t *testing.T) {
	var b bytes.Buffer
	var fatal, panics hooked
	lg := NewZap(&b, zerolog.InfoLevel, &fatal, &panics)
	lg.Named("raft").With(zap.String("local-member-id", "18e5cb4824a28f0d")).Warn("slow fdatasync",
		zap.Duration("took", 1500*time.Millisecond), zap.Uint64("index", 1<<63+1),
		zap.Error(errors.New("disk")), zap.Strings("peers", []string{"a", "b"}), zap.String("level", "7"))
	for k, want := range map[string]any{
		"level": "warn", "message": "slow fdatasync", "logger": "raft", "local-member-id": "18e5cb4824a28f0d",
		"took": json.Number("1500"), "index": json.Number("9223372036854775809"), "error": "disk", "etcd-level": "7",
	} {
		if got := decoded(t, b.Bytes())[k]; got != want {
			t.Errorf("%s is %v, want %v", k, got, want)
		}
	}
	b.Reset()
	lg.Debug("not shown")
	if b.Len() > 0 {
		t.Errorf("below the level: %s", &b)
	}
	lg.Fatal("disk full")
	lg.Panic("bad page")
	if fatal.n != 1 || panics.n != 1 {
		t.Errorf("hooks were called %d and %d times", fatal.n, panics.n)
	}
	if !strings.Contains(b.String(), `"level":"fatal"`) || !strings.Contains(b.String(), `"level":"panic"`) {
		t.Errorf("levels of the end: %s", &b)
	}
	b.Reset()
	if lg.Panic(UnlistedPanic); !strings.Contains(b.String(), `"level":"info"`) {
		t.Errorf("a panic that the server survives: %s", &b)
	}
	b.Reset()
	for range 500 {
		lg.Warn("request cluster ID mismatch")
	}
	if n := strings.Count(b.String(), "\n"); n != 5 {
		t.Errorf("%d of 500 equal lines are shown, want 5", n)
	}
}

func decoded(t *testing.T, b []byte) map[string]any {
	t.Helper()
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.UseNumber()
	m := map[string]any{}
	if err := dec.Decode(&m); err != nil {
		t.Fatalf("%v: %s", err, b)
	}
	return m
}
