package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

// Input is the state of standard input in the place of a file.
type Input struct {
	Taken   bool   // an argument names it
	Profile []byte // what InputProfile has read
}

const InputName = "standard input"

// FileName is what messages call a file that is read.
func FileName(path string) string {
	if path == StandardStream {
		return InputName
	}
	return path
}

// WhyNoPrompt is the reason that the user cannot be asked.
func (a *App) WhyNoPrompt() string {
	if a.Input.Taken {
		return "standard input is used for the file, and is not a terminal"
	}
	return "not running in a terminal"
}

// OpenInput reads standard input until ctx ends. ifEmpty is the command's exit code for an empty file.
func (a *App) OpenInput(ctx context.Context, ifEmpty int) (io.ReadCloser, error) {
	r := bufio.NewReader(ContextReader(ctx, a.Stdin))
	if _, err := r.Peek(1); err == io.EOF {
		return nil, exit.New(ifEmpty, errors.New("standard input is empty"),
			`end the command with "< FILE", or check the command before the pipe`)
	} else if err != nil {
		return nil, fmt.Errorf("cannot read standard input: %w", err)
	}
	return io.NopCloser(r), nil
}

// InputProfile reads the text of a profile, and keeps it in memory: a temporary file would put the secret on a disk.
func (a *App) InputProfile(ctx context.Context) ([]byte, error) {
	if a.Input.Profile != nil { // "profile apply -" also finds the fleet with it
		return a.Input.Profile, nil
	}
	if output.IsTerminal(a.Stdin) {
		fmt.Fprintln(a.Stderr, "agent: paste the profile, then press Ctrl-D")
	}
	r, err := a.OpenInput(ctx, exit.BadUsage)
	if err == nil {
		a.Input.Profile, err = io.ReadAll(io.LimitReader(r, 1<<20)) // the parser refuses a text that is too long
	}
	return a.Input.Profile, err
}

// CopyInput copies standard input to a temporary file, for a command that must seek. The caller removes the file.
func (a *App) CopyInput(ctx context.Context, ifEmpty int) (*os.File, error) {
	ctx, stop := UntilSignal(ctx)
	defer stop()
	r, err := a.OpenInput(ctx, ifEmpty)
	if err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(a.ScratchDir(), "muster-input-")
	if err == nil {
		if _, err = io.Copy(io.NewOffsetWriter(f, 0), r); err == nil { // reads of f still begin at 0
			return f, nil
		}
		err = errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	if ctx.Err() != nil {
		return nil, errors.New("interrupted")
	}
	return nil, exit.New(exit.Failed, fmt.Errorf("cannot copy standard input to a temporary file: %w", err),
		"set TMPDIR to a directory with enough free space")
}

// StandardStream stands for standard input or output in the place of a file.
const StandardStream = "-"

// IsFile takes what looks like a path, or is one, for a file. Snapshots of a board have other names.
func IsFile(name string) bool {
	_, err := os.Stat(name)
	return err == nil || name == StandardStream || strings.Contains(name, "/")
}
