// Package logging formats the log for a terminal, for the systemd journal or as JSON, according to --log-format.
package logging

import (
	"bytes"
	"io"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/output"
	"muster/internal/quote"
)

// New returns the logger of the daemon, which writes to stderr in the form
// that --log-format asks for. copies get each line as JSON.
func New(a *cli.App, copies ...io.Writer) zerolog.Logger {
	to := func(w io.Writer) io.Writer { return zerolog.MultiLevelWriter(append([]io.Writer{w}, copies...)...) }
	level, _ := zerolog.ParseLevel(a.Global.LogLevel) // the flag accepts nothing that zerolog does not know
	switch {
	case a.Global.LogFormat == "json":
		return zerolog.New(to(a.Stderr)).Level(level).Hook(stamp{})
	case a.Global.LogFormat == "auto" && a.UnderJournal():
		return zerolog.New(to(newJournalWriter(a.Stderr))).Level(level)
	default:
		w := zerolog.ConsoleWriter{Out: a.Stderr, NoColor: !a.Colour(a.Stderr), TimeFormat: "15:04:05.000",
			FormatPrepare: escapeMessage}
		return zerolog.New(to(w)).Level(level).Hook(stamp{})
	}
}

// escapeMessage keeps control characters from the terminal. zerolog escapes them only in the other fields.
func escapeMessage(fields map[string]any) error {
	if message, ok := fields[zerolog.MessageFieldName].(string); ok {
		fields[zerolog.MessageFieldName] = output.Printable(strings.ReplaceAll(message, "\t", "    "))
	}
	return nil
}

// stamp adds the time in milliseconds: zerolog's own has whole seconds unless a
// global of it is changed, and a founding is over in one.
type stamp struct{}

func (stamp) Run(e *zerolog.Event, _ zerolog.Level, _ string) {
	e.Str(zerolog.TimestampFieldName, time.Now().Format("2006-01-02T15:04:05.000Z07:00"))
}

// journalWriter writes "<N>message key=value", which journald takes apart into
// priority and text. Its native protocol would keep the fields out of sight of
// a plain journalctl. No time: journald has its own.
type journalWriter struct {
	out     io.Writer
	console zerolog.ConsoleWriter // a pattern: each line is rendered into a buffer of its own
}

var _ zerolog.LevelWriter = (*journalWriter)(nil)

func newJournalWriter(out io.Writer) *journalWriter {
	console := zerolog.ConsoleWriter{NoColor: true, PartsOrder: []string{zerolog.MessageFieldName}}
	console.FieldsExclude = []string{zerolog.TimestampFieldName}
	console.FormatMessage = func(v any) string {
		s, _ := v.(string)
		// A second line would lose its priority.
		return quote.Text(s)
	}
	return &journalWriter{out: out, console: console}
}

func (w *journalWriter) Write(p []byte) (int, error) { return w.WriteLevel(zerolog.NoLevel, p) }

func (w *journalWriter) WriteLevel(level zerolog.Level, p []byte) (int, error) {
	line := bytes.NewBufferString(journalPriority(level))
	console := w.console
	console.Out = line
	if _, err := console.Write(p); err != nil {
		return 0, err
	}
	if _, err := w.out.Write(line.Bytes()); err != nil {
		return 0, err
	}
	return len(p), nil
}

// journalPriority maps levels to the syslog priorities of sd-daemon(3). Panic
// is critical, not emergency: journald may put that on every terminal.
func journalPriority(level zerolog.Level) string {
	switch level {
	case zerolog.TraceLevel, zerolog.DebugLevel:
		return "<7>"
	case zerolog.InfoLevel:
		return "<6>"
	case zerolog.WarnLevel:
		return "<4>"
	case zerolog.ErrorLevel:
		return "<3>"
	case zerolog.FatalLevel, zerolog.PanicLevel:
		return "<2>"
	default:
		return "<5>"
	}
}
