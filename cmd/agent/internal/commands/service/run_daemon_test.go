package service

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"

	"muster/agent"
	"muster/cmd/agent/internal/exit"
)

// TestRunRestarts has an agent that was asked to restart: systemd brings it
// back, and anywhere else it becomes the program that its file is by now.
func TestRunRestarts(t *testing.T) {
	for name, c := range map[string]struct {
		environ []string
		failed  error
		code    int
		becomes []string
	}{
		"under systemd": {environ: []string{"NOTIFY_SOCKET=/run/systemd/notify"}, code: exit.Done},
		"anywhere else": {code: exit.Failed, // a real exec does not return
			becomes: append([]string{"/usr/bin/agent"}, os.Args...)},
		"that it cannot": {failed: errors.New("no such file"), code: exit.Failed,
			becomes: append([]string{"/usr/bin/agent"}, os.Args...)},
		"not when it ends": {environ: []string{"ENDS=1"}, code: exit.Done},
		"once more": {environ: []string{"MUSTER_STARTED_ANEW=1"}, code: exit.Failed,
			becomes: append([]string{"/usr/bin/agent"}, os.Args...)},
	} {
		t.Run(name, func(t *testing.T) {
			a := newTestApp(t)
			a.Environ = append(a.Environ, c.environ...)
			a.Executable = func() (string, error) { return "/usr/bin/agent", nil }
			var config agent.Config
			a.Daemon.RunAgent = func(_ context.Context, got agent.Config) error {
				config = got
				if _, ends := a.Getenv("ENDS"); ends {
					return nil
				}
				return agent.ErrRestart
			}
			var became []string
			a.Daemon.Exec = func(file string, args, environ []string) error {
				if !slices.Equal(environ, append(slices.Clip(a.Environ), "MUSTER_STARTED_ANEW=1")) {
					t.Errorf("another environment: %v", environ)
				}
				became = append([]string{file}, args...)
				return errors.Join(c.failed, errors.New("it did not become another program"))
			}
			code, _, errs := a.Do(t, "run")
			if code != c.code || !slices.Equal(became, c.becomes) {
				t.Errorf("exit %d, became %q, want %d and %q\n%s", code, became, c.code, c.becomes, errs)
			}
			if _, again := a.Getenv("MUSTER_STARTED_ANEW"); config.Restarted != again {
				t.Errorf("takes itself for one that was restarted: %v", config.Restarted)
			}
			if _, supervised := a.Getenv("NOTIFY_SOCKET"); supervised != (config.Patience > 0) {
				t.Errorf("waits %v when it is stopped", config.Patience)
			}
		})
	}
}
