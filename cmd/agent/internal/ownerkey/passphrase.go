package ownerkey

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

func (o Options) newPassphrase(ctx context.Context, a *cli.App) (string, error) {
	const other = "or create a key without one by adding --no-passphrase"
	passphrase, err := o.passphrase(ctx, a, "Passphrase for the new key: ", ", "+other)
	if err != nil {
		return "", err
	}
	if passphrase == "" {
		return "", exit.Usage("give a passphrase, "+other, "the passphrase is empty")
	}
	if !o.asksPassphrase(a) {
		return passphrase, nil
	}
	again, err := o.passphrase(ctx, a, "Repeat the passphrase: ", "")
	if err == nil && again != passphrase {
		err = exit.Fail("the passphrases do not match", "no key was created. Try again")
	}
	return passphrase, err
}

// asksPassphrase reports whether the passphrase is typed. Read as a file, a terminal would show it.
func (o Options) asksPassphrase(a *cli.App) bool {
	return cmp.Or(o.PassphraseFile, cli.StandardStream) == cli.StandardStream && output.IsTerminal(a.Stdin)
}

// passphrase reads it from its file, or asks on the terminal. more continues the hint for scripts.
func (o Options) passphrase(ctx context.Context, a *cli.App, prompt, more string) (string, error) {
	from := cli.ContextReader(ctx, a.Stdin)
	switch {
	case o.PassphraseFile == "" && !output.IsTerminal(a.Stdin):
		return "", exit.Usage("give it with --passphrase-file FILE"+more, "cannot ask for the passphrase: %s",
			a.WhyNoPrompt())
	case o.asksPassphrase(a):
		line, err := a.AskUnseen(ctx, prompt)
		if err != nil {
			return "", &exit.Failure{Code: exit.Failed, Err: errors.New("no passphrase was given")}
		}
		return line, nil
	case o.PassphraseFile != cli.StandardStream:
		f, err := os.Open(o.PassphraseFile) // may be a pipe, as from <(pass show muster)
		if err != nil {
			return "", exit.Usage("name a file whose first line is the passphrase", "%w", err)
		}
		defer f.Close()
		from = f
	}
	line, err := bufio.NewReader(io.LimitReader(from, 4096)).ReadString('\n')
	if err != nil && err != io.EOF {
		return "", fmt.Errorf("cannot read the passphrase: %w", err)
	}
	return strings.TrimRight(line, "\r\n"), nil
}
