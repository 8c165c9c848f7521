// Package environ removes the environment variables that would change how the daemon or etcd behaves, because only the
// profile should configure Muster.
//
// A host often sets such variables for other programs: a proxy for apt, the settings of a stock etcd, or debugging
// switches. Go's own limits (GOMEMLIMIT, GOGC, GOMAXPROCS) are kept, so that the operator can set them.
package environ

import (
	"slices"
	"strings"
)

// Clean returns environ without the variables, and the settings of GODEBUG, that would change how the libraries of this
// program talk or store. removed has the names of the variables that were dropped or changed, sorted.
func Clean(environ []string) (kept, removed []string) {
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		switch {
		case forLibraries(name):
			removed = append(removed, name)
			continue
		case name == "GODEBUG":
			if rest := strings.Join(slices.DeleteFunc(strings.Split(value, ","), forProtocols), ","); rest != value {
				removed, entry = append(removed, name), name+"="+rest
			}
		}
		kept = append(kept, entry)
	}
	slices.Sort(removed)
	return kept, slices.Compact(removed)
}

// forLibraries covers what the packages of `go list -deps ./cmd/agent` read, apart from terminal settings and the
// service manager's variables.
func forLibraries(name string) bool {
	return hasPrefix(name, "ETCD_", "GRPC_", "OTEL_", "BBOLT_") ||
		slices.Contains([]string{"HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"}, strings.ToUpper(name)) ||
		// GOTRACEBACK changes the last words and the exit status, by which the agent tells why etcd ended.
		slices.Contains([]string{"DEBUG_HTTP2_GOROUTINES", "GOPROTODEBUG", "GOTRACEBACK"}, name)
}

// forProtocols reports whether a setting of GODEBUG changes HTTP/2 or cryptography. http2debug logs passwords, and
// fips140=only forbids the ciphers of gossip.
func forProtocols(setting string) bool {
	return hasPrefix(setting, "http2", "fips140", "tls", "x509")
}

func hasPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(s, p) })
}
