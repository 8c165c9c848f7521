package via

import (
	"os/exec"
	"regexp"
	"strings"
	"time"
	"unicode"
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
