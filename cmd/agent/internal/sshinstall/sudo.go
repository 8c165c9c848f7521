package sshinstall

import (
	"context"
	"errors"
	"fmt"
	"regexp"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

// errPassword ends the checks at once, because the next host would only ask again.
var errPassword = errors.New("the password for sudo was not accepted")

// wantsPassword matches the refusal of "sudo -n", in the words of sudo and of sudo-rs.
var wantsPassword = regexp.MustCompile(`(?i)password|authentication`)

const (
	// sudoWithPassword always reads a password from its input, even if sudo remembers an earlier one.
	sudoWithPassword = "sudo -S -k -p '' sh -c"

	rootHint = "log in as a user who may run any command with sudo, or as root, as in root@HOST"
)

// sudoer becomes root on one host after another, and remembers the password that worked last.
type sudoer struct {
	app      *cli.App
	password string
}

// becomeRoot replaces the user's shell with one of root that has the functions of host.sh.
func (u *sudoer) becomeRoot(ctx context.Context, s *shell, host string) error {
	ctx, cancel := context.WithTimeout(ctx, loginLimit)
	defer cancel()
	uid, err := s.run(ctx, "id -u")
	if err == nil && uid != "0" {
		err = u.sudo(ctx, s, host)
	}
	if err != nil {
		return err
	}
	return s.defineFunctions(ctx)
}

func (u *sudoer) sudo(ctx context.Context, s *shell, host string) error {
	_, err := s.run(ctx, "sudo -n sh -c :")
	refusal, refused := errors.AsType[*scriptError](err)
	switch {
	case err == nil:
		_, err = s.send(ctx, "exec sudo -n sh -c 'export LC_ALL=C; "+s.printReady()+"; exec sh'")
		return err
	case !refused:
		return err
	case !wantsPassword.MatchString(refusal.said):
		return exit.New(exit.Failed, fmt.Errorf("cannot become root: %w", err), rootHint)
	}
	if err := u.findPassword(ctx, s, host); err != nil {
		return err
	}
	// sudo takes further lines for further attempts, so nothing follows the password until root's shell has started.
	// That shell skips all lines up to the mark. If sudo did not ask after all, the password is not run as a command.
	rootShell := fmt.Sprintf(`export LC_ALL=C; %[1]s; while read -r line && [ "$line" != %[2]s ]; do :; done; %[1]s; `+
		`exec sh`, s.printReady(), s.mark)
	for _, line := range []string{s.printReady() + "; exec " + sudoWithPassword + " '" + rootShell + "'", u.password,
		s.mark} {
		if _, err := s.send(ctx, line); err != nil {
			return err
		}
	}
	return nil
}

// findPassword tries the password of the previous host, and otherwise asks.
func (u *sudoer) findPassword(ctx context.Context, s *shell, host string) error {
	// The input ends after one line, so sudo gets exactly one attempt, and its prompt does not matter.
	try := func() error {
		_, err := s.feedText(ctx, sudoWithPassword+" :", u.password+"\n")
		return err
	}
	prompt := "Password for sudo on " + host + ": "
	if u.password != "" {
		if err := try(); !errors.As(err, new(*scriptError)) {
			return err
		}
		prompt = host + " did not accept that password. " + prompt
	}
	if !output.IsTerminal(u.app.Stdin) || !output.IsTerminal(u.app.Stderr) {
		return exit.Fail("cannot ask for the password that sudo needs: "+u.app.WhyNoPrompt(),
			"run the command in a terminal, or log in as root or as a user whose sudo needs no password")
	}
	password, err := u.app.AskUnseen(ctx, prompt)
	if err != nil || password == "" {
		return exit.New(exit.Failed, fmt.Errorf("%w: none was entered", errPassword), "run the command again")
	}
	u.password = password
	if err = try(); errors.As(err, new(*scriptError)) {
		return exit.New(exit.Failed, fmt.Errorf("%w: %w", errPassword, err),
			"run the command again. If the password was right, "+rootHint)
	}
	return err
}
