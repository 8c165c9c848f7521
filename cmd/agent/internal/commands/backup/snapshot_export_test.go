package backup

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
)

// TestFeed: a snapshot may be smaller than the pipe's buffer, or larger.
func TestFeed(t *testing.T) {
	for _, size := range []int{4 << 10, 1 << 20} {
		for command, want := range map[string]string{
			"cat >/dev/null":         "",
			"true":                   "before it had read",
			"head -c 100 >/dev/null": "before it had read",
			"exec <&-; true":         "before it had read",
			"cat >/dev/null; exit 3": "exit status 3",
			"kill -9 $$":             "killed",
		} {
			err := feed(exec.Command("sh", "-c", command), bytes.NewReader(make([]byte, size)))
			if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("%d bytes into %q: %v, want %q", size, command, err, want)
			}
		}
	}
}

func TestFeedKeepsTheCommandsFilesPrivate(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o022))
	path := filepath.Join(t.TempDir(), "lab.db")
	if err := feed(exec.Command("dd", "of="+path), strings.NewReader("values")); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the copy: %v, %v", info.Mode(), err)
	}
}

// TestBackupVerbsCheckTheirArgumentsFirst runs without an agent, so any later step would exit with another code.
func TestBackupVerbsCheckTheirArgumentsFirst(t *testing.T) {
	for args, want := range map[string]string{
		"snapshot export":                         "specify the COMMAND",
		"snapshot export cat":                     "you must name after --",
		"snapshot export -- no-such-program":      "without a shell",
		"snapshot export --stop -- cat":           "together with a COMMAND",
		"snapshot export --warn-after -1s -- cat": "must not be negative",
		"restore --yes":                           "needs a SNAPSHOT",
		"restore --yes --ago 1m 0001-7":           "--ago cannot be used together",
		"restore --yes --revision 5 --ago 1m":     "--ago cannot be used together",
		"restore --yes --revision 0":              "at least 1",
		"restore --yes --ago -5m":                 "greater than 0",
		"restore --yes --ago 10":                  "missing unit",
		"restore --yes --revision 5 --after 3":    "--after",
	} {
		if code, _, errs := newTestApp(t).Do(t, strings.Fields(args)...); code != exit.BadUsage ||
			!strings.Contains(errs,
				want) {
			t.Errorf("%s: exit %d, %s; want %q", args, code, errs, want)
		}
	}
}

func TestOnlyARepeatedExportStartsADeadline(t *testing.T) {
	seconds := func(d time.Duration) *int64 { return new(int64(d / time.Second)) }
	last := func(f control.Freshness) *control.BackupAge { return &control.BackupAge{Export: &f} }
	const week = 7 * 24 * time.Hour
	for name, c := range map[string]struct {
		age  *control.BackupAge
		want time.Duration
	}{
		"a trial":                       {last(control.Freshness{}), 0},
		"a trial long after another":    {last(control.Freshness{Age: seconds(week)}), 0},
		"the second run of a timer":     {last(control.Freshness{Age: seconds(24 * time.Hour)}), usualDeadline},
		"an overdue timer":              {last(control.Freshness{Age: seconds(week), Limit: seconds(usualDeadline)}), usualDeadline},
		"a trial beside a weekly timer": {last(control.Freshness{Age: seconds(time.Hour), Limit: seconds(week)}), week},
		"a trial after --stop":          {last(control.Freshness{Age: seconds(time.Hour), Limit: seconds(0)}), 0},
		"no export is reported":         {&control.BackupAge{}, 0},
		"unknown":                       {nil, usualDeadline},
	} {
		if got := deadlineAfter(c.age); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
