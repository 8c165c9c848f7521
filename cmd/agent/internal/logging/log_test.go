package logging

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"muster/cmd/agent/internal/cli"
)

func TestLogForms(t *testing.T) {
	for name, c := range map[string]struct {
		format  string
		journal bool
		want    string // a pattern of what stderr gets
	}{
		"auto under journald": {"auto", true,
			`^<4>peer joined error="no \\"quorum\\"" board=8f3a n=2\n<7>two\\nlines\n<3>broken\n` +
				`<3>\\x1b\[2J path="\\x1b\[2J"\n$`},
		"auto elsewhere": {"auto", false,
			`^\d\d:\d\d:\d\d\.\d{3} WRN peer joined error="no \\"quorum\\"" board=8f3a n=2\n`},
		"console": {"console", true, `^\d\d:\d\d:\d\d\.\d{3} WRN peer joined`},
		"json": {"json", true,
			`^\{"level":"warn","board":"8f3a","n":2,"error":"no \\"quorum\\"","time":".*","message":"peer joined"\}\n`},
	} {
		t.Run(name, func(t *testing.T) {
			var logged strings.Builder
			a := cli.New(nil, nil, nil, &logged)
			a.UnderJournal = func() bool { return c.journal }
			a.Global.LogFormat, a.Global.LogLevel = c.format, "debug"
			log := New(a)
			log.Warn().Str("board", "8f3a").Int("n", 2).Err(errors.New(`no "quorum"`)).Msg("peer joined")
			log.Debug().Msg("two\nlines")
			log.Trace().Msg("below the level")
			log.Error().Msg("broken")
			log.Error().Str("path", "\x1b[2J").Msg("\x1b[2J")
			if got := logged.String(); !regexp.MustCompile(c.want).MatchString(got) || strings.Contains(got, "below") {
				t.Errorf("got  %q\nwant %s", got, c.want)
			}
			if strings.Contains(logged.String(), "\x1b") {
				t.Error("an escape sequence, but stderr is no terminal")
			}
		})
	}
}

func TestJournalPriority(t *testing.T) {
	for level, want := range map[zerolog.Level]string{zerolog.TraceLevel: "<7>", zerolog.DebugLevel: "<7>",
		zerolog.InfoLevel: "<6>", zerolog.NoLevel: "<5>",
		zerolog.WarnLevel: "<4>", zerolog.ErrorLevel: "<3>", zerolog.FatalLevel: "<2>", zerolog.PanicLevel: "<2>"} {
		if got := journalPriority(level); got != want {
			t.Errorf("%v: %s, want %s", level, got, want)
		}
	}
}
