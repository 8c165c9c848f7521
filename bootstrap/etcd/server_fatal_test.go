package etcd

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"muster/bootstrap/etcd/internal/etcdlog"
)

func TestLastLine(t *testing.T) {
	var out bytes.Buffer
	codes := make(chan int, 1)
	lg := etcdlog.NewZap(&bytes.Buffer{}, zerolog.InfoLevel,
		fatalHook{&reporter{out: &out}, func(c int) { codes <- c }, CodeFatal}, zapcore.WriteThenPanic)
	done := make(chan struct{})
	go func() {
		defer close(done)
		lg.Fatal("failed to save", zap.Error(errors.New("no space left")))
		t.Error("the goroutine went on")
	}()
	<-done
	if code := <-codes; code != CodeFatal {
		t.Errorf("code %d", code)
	}
	if want := `"why":"failed to save: no space left"`; !strings.Contains(out.String(), want) {
		t.Errorf("told the parent %s, want %s", &out, want)
	}
}
