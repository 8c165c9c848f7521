package cli

import (
	"context"
	"errors"
	"io"
	"os"

	"golang.org/x/term"
)

// AskUnseen reads a line from the terminal without an echo, and leaves the terminal as it was even after Ctrl-C.
func (a *App) AskUnseen(ctx context.Context, prompt string) (string, error) {
	terminal, ok := a.Stdin.(*os.File)
	if !ok {
		return "", errors.New("standard input is not a terminal")
	}
	fd := int(terminal.Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return "", err
	}
	defer term.Restore(fd, before)
	ctx, stop := UntilSignal(ctx)
	defer stop()
	return term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{ContextReader(ctx, a.Stdin), a.Stderr}, "").ReadPassword(prompt)
}
