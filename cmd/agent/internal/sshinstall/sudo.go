package sshinstall

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

// errPassword ends the checks at once, because the next host would only ask again.
var errPassword = errors.New("the password for sudo was not accepted")

// These match refusals in the words of sudo and of sudo-rs.
var (
	wantsPassword = regexp.MustCompile(`(?i)password|authentication`)
	notAllowed    = regexp.MustCompile(`may not run sudo|not in the sudoers file|is not allowed to|I can't do that`)
)

const (
	// sudoWithPassword always reads a password from its input, even if sudo remembers an earlier one.
	sudoWithPassword = "sudo -S -k -p '' sh -c"

	// probe starts a second program, which sudo's option noexec forbids.
	probe      = " '/bin/sh -c : || exit 77'"
	noexecCode = 77

	// lacksPassword succeeds for a local account whose password is locked. One from a directory service looks locked too.
	lacksPassword = `grep -q "^$(id -un):" /etc/passwd && passwd --status | grep -q '^[^ ]* L '`

	rootHint = "log in as a user who may run any command with sudo, or as root, as in root@HOST"
)

// sudoer becomes root on one host after another, and remembers the password that worked last.
type sudoer struct {
	app      *cli.App
	password string
}

// becomeRoot starts a shell of root that has the functions of host.sh. It returns nil if that has taken no sudo.
func (u *sudoer) becomeRoot(ctx context.Context, s *shell, host string) (*sudo, error) {
	ctx, cancel := context.WithTimeout(ctx, loginLimit)
	defer cancel()
	uid, err := s.run(ctx, "id -u")
	if err != nil {
		return nil, err
	}
	if uid == "0" {
		return nil, s.defineFunctions(ctx)
	}
	way, err := u.findWay(ctx, s, host)
	if err != nil {
		return nil, err
	}
	return way, way.enter(ctx, s)
}

func (u *sudoer) findWay(ctx context.Context, s *shell, host string) (*sudo, error) {
	_, err := s.run(ctx, "sudo -n sh -c"+probe)
	refusal, refused := errors.AsType[*scriptError](err)
	switch {
	case !refused:
		return new(sudo), err
	case !wantsPassword.MatchString(refusal.said):
		return nil, cannotBecomeRoot(refusal)
	}
	// For a command, sudo first asks for the password, and only then admits that it would not help.
	_, err = s.run(ctx, "sudo -n -v")
	if refusal, refused := errors.AsType[*scriptError](err); refused && notAllowed.MatchString(refusal.said) {
		return nil, cannotBecomeRoot(refusal)
	}
	if _, err := s.run(ctx, lacksPassword); err == nil {
		return nil, exit.Fail("cannot become root, because sudo asks for a password, and this user does not have one",
			rootHint+". If the board has no such login, flash its SD card again, and give the user a password")
	}
	if err := u.findPassword(ctx, s, host); err != nil {
		return nil, err
	}
	return &sudo{u.password}, nil
}

// cannotBecomeRoot explains a refusal of sudo that no password would cure.
func cannotBecomeRoot(refusal *scriptError) error {
	const exempt = `log in as root, as in root@HOST. Or exempt your user by adding the line "Defaults:USER !%s" with visudo`
	switch {
	case refusal.code == noexecCode:
		return exit.Fail("cannot become root: sudo's option noexec keeps root's shell from starting programs",
			fmt.Sprintf(exempt, "noexec"))
	case strings.Contains(refusal.said, "must have a tty"):
		return exit.Fail("cannot become root: sudo's option requiretty demands a terminal, and this command uses none",
			fmt.Sprintf(exempt, "requiretty"))
	}
	return exit.New(exit.Failed, fmt.Errorf("cannot become root: %w", refusal), rootHint)
}

// findPassword tries the password of the previous host, and otherwise asks.
func (u *sudoer) findPassword(ctx context.Context, s *shell, host string) error {
	// The input ends after one line, so sudo gets exactly one attempt, and its prompt does not matter.
	try := func() error {
		_, err := s.feedText(ctx, sudoWithPassword+probe, u.password+"\n")
		refusal, refused := errors.AsType[*scriptError](err)
		switch {
		case !refused:
			return err
		case refusal.code == noexecCode || notAllowed.MatchString(refusal.said):
			return cannotBecomeRoot(refusal)
		}
		return exit.New(exit.Failed, fmt.Errorf("%w: %w", errPassword, err),
			"run the command again. If the password was right, "+rootHint)
	}
	prompt := "Password for sudo on " + host + ": "
	if u.password != "" {
		if err := try(); !errors.Is(err, errPassword) {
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
	return try()
}
