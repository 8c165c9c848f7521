package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/internal/durable"
	"muster/internal/quote"
	"muster/internal/spelling"
)

// commandGrace is how long the command of an export has to end after SIGTERM.
const commandGrace = 5 * time.Second

// usualDeadline is the time within which regular exports must follow each other, unless --warn-after is given.
const usualDeadline = 48 * time.Hour

// exportOptions are the flags of a command that pipes a snapshot or a dump into another.
type exportOptions struct {
	timeout   time.Duration
	warnAfter time.Duration
	stop      bool
}

func (o *exportOptions) add(cmd *cobra.Command) {
	o.warnAfter = usualDeadline
	f := cmd.Flags()
	f.DurationVar(&o.timeout, "timeout", o.timeout, "time limit for the command")
	f.Var((*spelling.DurationFlag)(&o.warnAfter), "warn-after", "warn if the next export does not follow within this time (0 "+
		"never warns)")
	f.BoolVar(&o.stop, "stop", false, "stop warning about overdue exports, without exporting")
}

func (o exportOptions) check(argv []string) error {
	if o.warnAfter < 0 || o.timeout <= 0 {
		return exit.Usage("specify a duration, such as 2h",
			"--warn-after must not be negative, and --timeout must be greater than 0")
	}
	if _, err := exec.LookPath(argv[0]); err != nil {
		return exit.Usage("COMMAND runs without a shell. For a pipeline, use: bash -o pipefail -c '…'", "%v", err)
	}
	return nil
}

// deadline returns the value for [control.Export.WarnAfter].
func (o exportOptions) deadline(cmd *cobra.Command, earlier *control.BackupAge) time.Duration {
	switch {
	case !cmd.Flags().Changed("warn-after"):
		return deadlineAfter(earlier)
	case o.warnAfter == 0:
		return control.NoMoreExports
	}
	return o.warnAfter
}

// pipeInto runs the command of an export, with further environment variables.
func (g *Group) pipeInto(ctx context.Context, argv []string, file io.Reader, environ ...string) error {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stdout, cmd.Stderr = g.Stdout, g.Stderr
	cmd.Env = append(cmd.Environ(), environ...)
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, commandGrace
	if err := feed(cmd, file); err != nil {
		return exit.New(exit.Failed, fmt.Errorf("%s: %w", quote.Text(argv[0]), err),
			"no external copy was recorded. Fix the command's error, and run the export again. If the command left an "+
				"incomplete file, do not keep that as a backup")
	}
	return nil
}

// deadlineAfter returns the deadline that an export without --warn-after sets, or 0 for none. A missed deadline raises
// the owner's alarm, so a trial must not start one.
// If the earlier exports are unknown, a timer must not lose its own.
func deadlineAfter(age *control.BackupAge) time.Duration {
	if age == nil {
		return usualDeadline
	}
	last := age.Export
	switch {
	case last == nil:
		return 0
	case last.Limit != nil: // 0 after --stop, which makes this export a first one
		return time.Duration(*last.Limit) * time.Second
	case last.Age != nil && time.Duration(*last.Age)*time.Second <= usualDeadline:
		return usualDeadline
	}
	return 0
}

func deadlineText(warnAfter time.Duration, stopCommand string) string {
	if warnAfter <= 0 {
		return "The fleet does not expect another export. To be warned when regular exports stop, use --warn-after."
	}
	return "The fleet expects the next export within " + control.Span(warnAfter) + ", and reports a missing one as " +
		"broken.\nIf you do not export regularly, run " + stopCommand + "."
}

// feed runs a command with a file piped into it, and fails unless it reads all of that and exits with 0. A small
// backup fits into the pipe, so a completed write proves nothing: feed keeps the reading end, and looks what is left.
func feed(cmd *exec.Cmd, file io.Reader) error {
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer r.Close()
	defer w.Close()
	cmd.Stdin = r
	if err := startPrivately(cmd); err != nil {
		return err
	}
	written := make(chan error, 1)
	go func() {
		_, err := io.Copy(w, file)
		written <- errors.Join(err, w.Close())
	}()
	if err := cmd.Wait(); err != nil {
		return err
	}
	if n, _ := r.Read(make([]byte, 1)); n > 0 {
		return errors.New("exited before it had read all of its input")
	}
	// The output may be the copy, which must be on the disk before the export counts.
	if out, ok := cmd.Stdout.(*os.File); ok {
		if err := durable.SettleOpen(out); err != nil {
			return fmt.Errorf("could not sync its output to disk: %w", err)
		}
	}
	return <-written
}

// startPrivately starts a command whose new files only their owner can read, because a backup has all data.
func startPrivately(cmd *exec.Cmd) error {
	defer syscall.Umask(syscall.Umask(0o077)) // a child can only inherit it
	return cmd.Start()
}
