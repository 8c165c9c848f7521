package etcdtest

import (
	"regexp"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// rewordedCore changes log lines before Muster sees them, as another release of etcd might.
type rewordedCore struct {
	zapcore.Core
	words *regexp.Regexp
}

func (c rewordedCore) With(fields []zapcore.Field) zapcore.Core {
	return rewordedCore{c.Core.With(fields), c.words}
}

func (c rewordedCore) Check(e zapcore.Entry, ce *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	e.Message = c.words.ReplaceAllString(e.Message, "other words")
	return c.Core.Check(e, ce)
}

// Reword replaces what matches pattern in each log message.
func Reword(pattern string) zap.Option {
	return zap.WrapCore(func(c zapcore.Core) zapcore.Core { return rewordedCore{c, regexp.MustCompile(pattern)} })
}
