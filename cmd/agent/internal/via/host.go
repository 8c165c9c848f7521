package via

import (
	"context"
	"os/exec"
	"regexp"
	"strings"
	"time"
	"unicode"

	"muster/internal/quote"
)

// ValidHost reports whether ssh would take a text for a host, and could not take any part of it for an option.
func ValidHost(host string) bool {
	host = strings.TrimPrefix(host, "ssh://")
	name := host[strings.LastIndex(host, "@")+1:]
	odd := strings.ContainsFunc(host, func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) })
	return name != "" && name[0] != '-' && host[0] != '-' && host[0] != '@' && !odd
}

// withPort matches HOST:PORT, but not an IPv6 address.
var withPort = regexp.MustCompile(`^([^:]+|\[.+\]):\d+$`)

// HasPort reports whether a host has a port in a form that ssh does not take.
func HasPort(host string) bool {
	return withPort.MatchString(host[strings.LastIndex(host, "@")+1:]) && !strings.HasPrefix(host, "ssh://")
}

// target is what the user's ssh configuration makes of a host.
type target struct {
	user, name, port string
	forks            bool // ssh would go into the background after the login
}

// targetOf connects to nothing. It returns the zero value if ssh fails, because the login then reports why.
func targetOf(environ []string, host string) target {
	cmd := exec.Command("ssh", "-G", "--", host)
	cmd.Env, cmd.WaitDelay = environ, time.Second
	printed, _ := cmd.Output()
	values := map[string]string{}
	for line := range strings.Lines(string(printed)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		values[key] = value
	}
	return target{user: values["user"], name: values["hostname"], port: values["port"],
		forks: values["forkafterauthentication"] == "yes"}
}

// JumpOptions returns the options with which ssh reaches a host at the site over this tunnel's login. That host may be
// the tunnel's own.
func (t *Tunnel) JumpOptions(ctx context.Context, host string) ([]string, error) {
	m, err := t.ready(ctx)
	if err != nil {
		return nil, err
	}
	// If the master has gone, ssh would connect by itself. ProxyCommand=false prevents that.
	if own := t.target(); own.name != "" && own == targetOf(t.config.Environ, host) {
		return []string{"-S", m.socket, "-o", "ControlMaster=no", "-o", "ProxyCommand=false"}, nil
	}
	// A shared connection of the user may lead to the same address at another site.
	return []string{"-S", "none", "-o",
		"ProxyCommand=ssh -F /dev/null -S " + quote.Shell(m.socket) + " -o ProxyCommand=false -W '[%h]:%p' site"}, nil
}

// NotOpened explains the failure of an ssh that was run with JumpOptions, which is not told why the host has not opened
// its connection. It returns nil if that ssh has failed for another reason.
func (t *Tunnel) NotOpened(ctx context.Context, printed string) error {
	m, err := t.ready(ctx)
	if err != nil {
		return err
	}
	reasons := openFailures(m.printedSince(0))
	if len(reasons) == 0 || !strings.Contains(printed, "Stdio forwarding request failed") {
		return nil
	}
	return openFailure(m.host, reasons[len(reasons)-1])
}
