package cli

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"muster/agent/placing"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/quote"
	"muster/profiles"
)

func (a *App) CanConfirm(yes bool) error {
	if !yes && !(output.IsTerminal(a.Stdin) && output.IsTerminal(a.Stderr)) {
		return exit.Usage("add --yes to continue without confirmation", "cannot ask for confirmation: %s",
			a.WhyNoPrompt())
	}
	return nil
}

// Confirm says what is about to happen, and asks unless yes is set. The question
// goes to stderr, so that it is seen while the output goes to a file.
func (a *App) Confirm(ctx context.Context, yes bool, text string) error {
	text = output.Printable(a.FleetLine() + text)
	if yes {
		_ = a.Println(text)
		return nil
	}
	_ = output.Print(a.Stderr, text+" Continue? [y/N] ", 0)
	answer, err := bufio.NewReader(ContextReader(ctx, a.Stdin)).ReadString('\n')
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		if err == nil {
			return nil
		}
	}
	return exit.Fail("not confirmed", "nothing was changed. To continue, run the command again and answer y")
}

// FleetLine names the fleet that a command is about to change, which the command line need not show. It returns "" on a
// board whose profile cannot be read.
func (a *App) FleetLine() string {
	if l := a.Laptop; l.Fleet != nil {
		return fmt.Sprintf("Fleet: %s (from %s)\n", l.Profile.Cluster, quote.Text(FileName(l.ProfileFlag.Text)))
	}
	if p, err := profiles.Load(placing.ProfilePath(a.Global.ConfigDir)); err == nil {
		return "Fleet: " + p.Cluster + "\n"
	}
	return ""
}

// ConfirmOperation is Confirm for a request that the agent may still refuse. With yes it prints nothing yet: the caller
// calls announce once the request is accepted.
func (a *App) ConfirmOperation(ctx context.Context, yes bool, text string) (announce func(), err error) {
	if yes {
		return func() { _ = a.Confirm(ctx, true, text) }, nil
	}
	return func() {}, a.Confirm(ctx, false, text)
}
