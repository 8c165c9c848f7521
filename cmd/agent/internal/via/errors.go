package via

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The kinds of an [Error].
var (
	ErrNoSSH     = errors.New("the program ssh is needed to reach")
	ErrConnect   = errors.New("ssh cannot connect to")
	ErrLogin     = errors.New("ssh cannot log in to")
	ErrForbidden = errors.New("TCP forwarding is not allowed by the ssh host")
)

// Error says that nothing at the site can be reached, and so tells nothing about the boards. It matches its Kind.
type Error struct {
	Kind   error
	Host   string
	Detail string // may be ""
}

func (e *Error) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("%v %s: %s", e.Kind, e.Host, e.Detail), ": ")
}

func (e *Error) Unwrap() error { return e.Kind }

// loginFailure classifies what ssh has printed before it ended. Its exit status is 255 for every failure, and its
// messages are not translated.
func loginFailure(host, printed string, mayAsk bool) *Error {
	lines := strings.FieldsFunc(printed, func(r rune) bool { return r == '\r' || r == '\n' })
	for _, line := range slices.Backward(lines) {
		for _, sign := range []string{"Permission denied (", "Too many authentication failures",
			"Host key verification failed", "No supported authentication methods"} {
			if strings.Contains(line, sign) && mayAsk {
				return &Error{ErrLogin, host, line}
			} else if strings.Contains(line, sign) {
				return &Error{ErrLogin, host, "only a command's first attempt can ask for a password: " + line}
			}
		}
	}
	// After a jump host's own message, ssh adds lines that only say that its proxy has ended.
	if i := slices.IndexFunc(lines, func(line string) bool {
		return strings.HasPrefix(line, "kex_exchange_identification: ") || strings.HasPrefix(line, "stdio forwarding failed")
	}); i > 0 {
		lines = lines[:i]
	}
	last := strings.TrimPrefix(strings.Join(lines[max(0, len(lines)-2):], "; "), "ssh: ")
	return &Error{ErrConnect, host, cmp.Or(last, "ssh has ended without a message")}
}

// openFailures returns the host's reasons for the connections that it has not opened. ssh only prints them.
func openFailures(printed string) (reasons []string) {
	for line := range strings.Lines(printed) {
		if _, reason, found := strings.Cut(line, ": open failed: "); found {
			reasons = append(reasons, strings.TrimSpace(reason))
		}
	}
	return reasons
}

func openFailure(host, reason string) error {
	if strings.HasPrefix(reason, "administratively prohibited") {
		return &Error{Kind: ErrForbidden, Host: host}
	}
	return errors.New(strings.ToLower(strings.TrimPrefix(reason, "connect failed: ")))
}

// dialFailure explains a connection that the host has not opened, from what ssh has printed meanwhile. That may concern
// other connections too, so a reason counts only if all agree.
func dialFailure(host, printed string) error {
	reasons := slices.Compact(openFailures(printed))
	if len(reasons) != 1 {
		return errors.New("the ssh host cannot connect to it")
	}
	return openFailure(host, reasons[0])
}
