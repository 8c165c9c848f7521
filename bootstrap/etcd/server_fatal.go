package etcd

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"go.uber.org/zap/zapcore"

	"muster/bootstrap/etcd/internal/etcdlog"
)

// fatalHook is zap's hook for entries after which etcd cannot go on. It ends the
// process rather than the goroutine: a server that lost one of its goroutines
// can neither work nor be closed.
type fatalHook struct {
	r    *reporter
	exit func(int)
	code int
}

func (l fatalHook) OnWrite(e *zapcore.CheckedEntry, fields []zapcore.Field) {
	if e.Message == etcdlog.UnlistedPanic {
		runtime.Goexit()
	}
	why := e.Message
	m := zapcore.NewMapObjectEncoder()
	for _, f := range fields {
		f.AddTo(m)
	}
	if err, ok := m.Fields["error"]; ok {
		why = fmt.Sprintf("%s: %v", why, err)
	}
	last := message{Event: EventStopped, Why: why}
	// Where etcd has recovered a panic, it logs from the deferred call, so the frames of the panic are still there
	// (etcd v3.7.5).
	if _, recovered := m.Fields["panic"]; recovered || l.code == CodePanic {
		last.Stack = string(debug.Stack())
	}
	l.r.send(last)
	l.exit(l.code)
	runtime.Goexit()
}
