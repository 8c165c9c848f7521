package via

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"muster/internal/quote"
)

// The kinds of an [Error].
var (
	ErrNoSSH     = errors.New("the program ssh is needed to reach")
	ErrConnect   = errors.New("ssh cannot connect to")
	ErrLogin     = errors.New("ssh cannot log in to")
	ErrForbidden = errors.New("TCP forwarding is not allowed by the ssh host")
)

// Error says that ssh cannot use a host. If that is a tunnel's host, it tells nothing about the boards. It matches its
// Kind.
type Error struct {
	Kind   error
	Host   string
	Detail string // may be ""
	OldKey OldKey // zero unless a host key has changed
}

func (e *Error) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("%v %s: %s", e.Kind, e.Host, e.Detail), ": ")
}

func (e *Error) Unwrap() error { return e.Kind }

// OldKey is a host key that ssh has stored, and that the host no longer shows.
type OldKey struct {
	Name string // under which it is stored. It may be that of a jump host
	File string
}

// Removal returns the command that removes the key, and keeps a copy of the file.
func (k OldKey) Removal() string {
	return "ssh-keygen -f " + quote.Shell(k.File) + " -R " + quote.Shell(k.Name)
}

// changedKey matches the end of ssh's warning.
var changedKey = regexp.MustCompile(`Offending \S+ key in (/.+):\d+\s(?s:.*)[Hh]ost key for (\S+) has changed and `)

// loginFailure classifies what ssh has printed before it ended. Its exit status is 255 for every failure, and its
// messages are not translated.
func loginFailure(host, printed string, mayAsk bool) *Error {
	if m := changedKey.FindStringSubmatch(printed); m != nil {
		return &Error{Kind: ErrLogin, Host: host, OldKey: OldKey{Name: m[2], File: m[1]},
			Detail: "the host key of " + m[2] + " has changed since your last login"}
	}
	lines := strings.FieldsFunc(printed, func(r rune) bool { return r == '\r' || r == '\n' })
	for _, line := range slices.Backward(lines) {
		for _, sign := range []string{"Permission denied (", "Too many authentication failures",
			"Host key verification failed", "No supported authentication methods"} {
			if strings.Contains(line, sign) && mayAsk {
				return &Error{Kind: ErrLogin, Host: host, Detail: line}
			} else if strings.Contains(line, sign) {
				return &Error{Kind: ErrLogin, Host: host,
					Detail: "only a command's first attempt can ask for a password: " + line}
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
	return &Error{Kind: ErrConnect, Host: host, Detail: cmp.Or(last, "ssh has ended without a message")}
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

// NotOpenedError is the reason why a tunnel's host cannot connect to an address.
type NotOpenedError string

func (e NotOpenedError) Error() string { return string(e) }

func openFailure(host, reason string) error {
	if strings.HasPrefix(reason, "administratively prohibited") {
		return &Error{Kind: ErrForbidden, Host: host}
	}
	return NotOpenedError(strings.ToLower(strings.TrimPrefix(reason, "connect failed: ")))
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
