package sshinstall

import (
	"context"
	"fmt"

	"muster/internal/quote"
)

// sudo is how the user of one host becomes root.
type sudo struct {
	password string // "": it needs none
}

// enter starts root's shell below the user's. The command "exit 0" returns to the user's shell. Any other end also ends
// the session, so that the user's shell never takes a password for a command.
func (u *sudo) enter(ctx context.Context, s *shell) error {
	back := "' || exit; " + s.printMarker()
	lines := []string{"sudo -n sh -c 'export LC_ALL=C; " + s.printReady() + "; exec sh" + back}
	if u.password != "" {
		// sudo takes further lines for further attempts, so nothing follows the password until root's shell has
		// started. That shell skips all lines up to the marker. If sudo did not ask after all, the password is not run
		// as a command.
		rootShell := fmt.Sprintf(`export LC_ALL=C; %[1]s; while read -r line && [ "$line" != %[2]s ]; do :; done; `+
			`%[1]s; exec sh`, s.printReady(), s.marker)
		lines = []string{s.printReady() + "; " + sudoWithPassword + " '" + rootShell + back, u.password, s.marker}
	}
	for _, line := range lines {
		if _, err := s.send(ctx, line); err != nil {
			return err
		}
	}
	return s.defineFunctions(ctx)
}

const (
	// openPipe makes a named pipe that lasts as long as the user's shell, and prints its path.
	openPipe = `folder=$(mktemp -d 2>&1) && trap 'rm -r "$folder"' EXIT && trap exit HUP PIPE TERM && ` +
		`mkfifo "$folder/pipe" && exec 3<>"$folder/pipe" && echo "$folder/pipe" || ! echo "$folder"`
	// fillPipe does not wait for the reader. The writer ends with the session, because it holds no reading end itself.
	fillPipe = `text=$(cat && echo .) && { (exec >"$folder/pipe" 2>&1 3<&-; printf %s "${text%.}") & }`
)

// feedSecret runs a script as root, with a secret as its input.
//
// sudo's option log_input records all that root's shell reads from the session. So the user's shell takes the secret,
// and root reads it from a named pipe, which stores nothing on the disk. The log still has all commands.
func (h *host) feedSecret(ctx context.Context, script, secret string) (string, error) {
	s := h.shell
	if h.sudo == nil {
		return s.feedText(ctx, script, secret)
	}
	if _, err := s.send(ctx, "exit 0"); err != nil {
		return "", err
	}
	pipe, err := s.send(ctx, openPipe+"; "+s.printMarker())
	if err != nil {
		return "", fmt.Errorf("cannot make a temporary pipe: %w", err)
	}
	if _, err := s.feedText(ctx, fillPipe, secret); err != nil {
		return "", err
	}
	if err := h.sudo.enter(ctx, s); err != nil {
		return "", err
	}
	return s.run(ctx, fmt.Sprintf("head -c %d %s | (%s)", len(secret), quote.Shell(pipe), script))
}
